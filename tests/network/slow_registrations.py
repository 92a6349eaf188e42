"""Registrations among five machines: how fast a killed command leaves DNS, and what constant change leaves behind."""

import os
import pathlib
import re
import signal
import subprocess
import time
import unittest

import _network
from _network import _agents, _selkie

import _dns
from _registration import instances, request

KILLS = int(os.environ.get("SELKIE_KILLS", 20))
WARM_UP = 1100  # registrations until each agent's list of the last 1,000 removed instances is full
REGISTRATIONS = WARM_UP + int(os.environ.get("SELKIE_REGISTRATIONS", 500))
PER_SECOND = 10
AT_ONCE = 50  # registrations in the cluster


def private_kib(member):
    return int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{member.process.pid}/status").read_text())[1])


def heap_kib(member):
    mappings = pathlib.Path(f"/proc/{member.process.pid}/smaps").read_text()
    return int(re.search(r"\[heap\]\n(?:.*\n)*?Rss:\s*(\d+)", mappings)[1])


def open_files(member):
    return len(os.listdir(f"/proc/{member.process.pid}/fd"))


def records(member):
    """How many addresses its DNS has for the service."""
    code, count = _dns.ask(member.dns, "api.service.selkie")
    return count if code == "NOERROR" else 0


class Registrations(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        _network.run("ip", "address", "add", "10.0.0.100/24", "dev", self.network.prefix)
        self.members = self.network.members
        for number in range(1, 6):
            host, dns = self.network.add_host(f"10.0.0.{number}/24"), f"10.0.0.{number}:8600"
            snapshot = self.network.agents.folder / f"{number}.snapshot"
            self.network.start_member(host, "--join", "10.0.0.1", "--dns", dns, "--snapshot", snapshot).dns = dns
        self.network.agree("start")

    def kill_once(self, member, victim):
        """Seconds until no member's DNS has the instance."""
        register = [_selkie.SELKIE, "register", "--socket", member.socket, "api:172.17.0.2:7000"]
        with subprocess.Popen([*register, "--", "sh", "-c", "echo $$; exec sleep 600"], stdout=subprocess.PIPE) as run:
            try:
                command = int(run.stdout.readline())
                _agents.until(lambda: all(records(each) == 2 for each in self.members))
                begin = time.monotonic()
                os.kill(command if victim == "command" else run.pid, signal.SIGKILL)
                while any(records(each) != 1 for each in self.members) and time.monotonic() - begin < 10:
                    time.sleep(0.005)
                return time.monotonic() - begin
            finally:
                run.kill()

    def test_a_killed_command_leaves_the_dns_of_every_member_within_a_second(self):
        request(self.members[0], "POST", "register", {"service": "api:172.17.0.1:7000"})
        times = sorted(self.kill_once(self.members[i % 5], ("command", "wrapper")[i % 2]) for i in range(KILLS))
        print(f"out of all DNS: median {times[KILLS // 2]:.3f} s, slowest of {KILLS} {times[-1]:.3f} s", flush=True)
        self.assertLess(times[-1], 1)

    def test_members_agree_and_memory_is_flat_while_registrations_come_and_go(self):
        def instance(number):
            """The member, and an id that no other registration has."""
            return self.members[number % 5], f"web{number % 7}:172.17.{number // 250}.{number % 250 + 1}:8080"

        reports, begin = _network.Reports(self.members), time.monotonic()
        for number in range(REGISTRATIONS):
            time.sleep(max(0, begin + number / PER_SECOND - time.monotonic()))
            member, name = instance(number)
            status, answer = request(member, "POST", "register", {"service": name, "tags": [f"v{number}"]})
            self.assertEqual((status, answer.get("warning")), (200, None), answer)
            if number >= AT_ONCE:
                member, name = instance(number - AT_ONCE)
                self.assertEqual(request(member, "POST", "deregister", {"service": name})[0], 200)
            if number == WARM_UP:
                memory, heaps, files = (list(map(size, self.members)) for size in (private_kib, heap_kib, open_files))
        growth = [private_kib(each) - before for each, before in zip(self.members, memory)]
        heap_growth = [heap_kib(each) - before for each, before in zip(self.members, heaps)]
        ended = time.monotonic()
        wanted = {instance(number)[1]: "passing" for number in range(REGISTRATIONS - AT_ONCE, REGISTRATIONS)}
        _agents.until(lambda: all(instances(each) == wanted for each in self.members))
        print(f"{REGISTRATIONS} in {ended - begin:.0f} s; agreement {time.monotonic() - ended:.2f} s later", flush=True)
        print(f"KiB after the warm-up: {memory}, growth: {growth}, of the heap: {heap_growth}", flush=True)
        self.assertLess(time.monotonic() - ended, 5)
        self.assertEqual(reports.failures(), [])
        self.assertLess(max(heap_growth), 96)
        elsewhere = [total - heap for total, heap in zip(growth, heap_growth)]
        self.assertLess(max(elsewhere), 384)  # the history, whose size is fixed, fills up to 320 KiB
        _agents.until(lambda: all(open_files(each) <= before for each, before in zip(self.members, files)))


if __name__ == "__main__":
    _network.main()
