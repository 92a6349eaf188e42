"""`selkie status` names faults of networks, disks and clocks, and stays quiet during planned work."""

import concurrent.futures
import contextlib
import http.client
import re
import resource
import signal
import threading
import time
import unittest

import _network
from _network import _agents, _selkie

import _clock  # noqa: I100  _network adds its directory to the path
from _credentials import write_secret
from _status import findings, problems, until_finding, until_healthy, until_notice

HANDOVER_S = 3


class Case(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())

    def start(self, number, *flags, **options):
        host = self.network.add_host(f"10.0.0.{number}/24")
        flags = "--join", "10.0.0.1", *flags
        return self.network.start_member(host, *flags, name=f"host{number}", **options)

    def start_cluster(self, *flags):
        members = [self.start(number, *flags) for number in (1, 2, 3)]
        self.network.agree("all have joined")
        for member in members:
            member.until_prints(r"(?s)(host\d.*){3}", "members")  # names arrive after their members
        until_healthy(*members)
        return members

    def show(self, agent):
        print(f"{agent.log.stem}:\n{agent.run('status')[1]}", flush=True)


class Faults(Case):
    def test_blocked_gossip(self):
        *others, cut = self.start_cluster()
        self.network.divide([cut], others)
        until_finding(cut, "partition", "All 2 other members", "cut off")
        until_finding(others[0], "SelkieMemberFailed", "host3 failed")
        self.show(cut)

    def test_a_repaired_fault_comes_after_a_present_one(self):
        first, _, third = self.start_cluster()
        self.network.key = write_secret(self.network.agents.folder / "other.key", _selkie.run("keygen")[1])
        stranger = self.start(4)
        third.signal(signal.SIGKILL)
        _agents.until(lambda: list(problems(first)) == ["foreign-packets", "member-failed"], first)
        stranger.signal(signal.SIGKILL)
        time.sleep(30)
        _agents.until(lambda: list(problems(first)) == ["member-failed", "foreign-packets"], first)

    def test_one_path_loses_packets_in_one_direction(self):
        first, second, _ = self.start_cluster()
        self.network.cut(([first], [second]))
        until_finding(second, "indirect-probes")
        self.show(second)

    def test_large_packets_are_dropped(self):
        first, _, third = self.start_cluster()
        for member in self.network.members:
            member.run("wait", "--synced")
        self.network.filter(f'oifname "{third.namespace}" meta length > 600 drop')
        first.run("kv", "set", "large", 5000 * "x")
        until_finding(third, "SelkieStoreLinkTimeouts", "large datagrams")
        self.show(third)

    def test_a_full_disk_is_named_before_a_write_fails(self):
        disk = self.network.agents.folder / "disk"
        disk.mkdir()
        _network.run("mount", "-t", "tmpfs", "-o", "size=64k", "none", disk)
        self.addCleanup(_network.run, "umount", "--lazy", disk)
        agent, observer = self.start(1, "--kv-file", disk / "kv"), self.start(2)
        until_healthy(agent, observer)
        with contextlib.suppress(OSError):
            (disk / "large").write_bytes(bytes(1 << 17))
        until_finding(observer, "member-problem", "host1 (disk-full)")  # although nobody has asked host1
        until_finding(agent, "disk-full", str(disk))
        agent.run("kv", "set", "large", 9000 * "x")
        until_finding(agent, "SelkieStoreFileFails")
        self.show(agent)
        (disk / "large").unlink()
        until_healthy(agent, observer)

    def test_checks_that_cannot_run_are_named_on_another_machine(self):
        observer = self.start(1)
        agent = self.start(2, "--service", "web:80", "--check", "web=every=1s true")
        observer.until_prints("web.*passing", "services")
        limits = resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (8, limits[1]))
        until_finding(observer, "member-problem", "host2 (checks-cannot-run)")
        self.assertRegex(observer.run("services")[1], "web.*passing")
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, limits)
        until_finding(agent, "checks-cannot-run", "the service web")

    def test_the_local_firewall_refuses_packets(self):
        *_, agent = self.start_cluster()
        rules = "table ip own {\nchain output {\ntype filter hook output priority 0\nudp dport 7946 drop\n}\n}\n"
        _network.run("nsenter", f"--net=/run/netns/{agent.namespace}", "nft", "-f", "-", text=rules)
        until_finding(agent, "sends-fail", "cannot send to 10.0.0.")
        self.show(agent)
        _network.run("nsenter", f"--net=/run/netns/{agent.namespace}", "nft", "flush", "ruleset")
        _agents.until(lambda: "sends-fail" not in findings(agent), agent)

    def test_a_machine_that_is_switched_off_is_the_only_problem(self):
        first, _, third = self.start_cluster()
        _network.run("ip", "-n", third.namespace, "link", "set", "eth0", "down")
        _network.run("ip", "-n", first.namespace, "neighbour", "flush", "all")
        until_finding(first, "SelkieMemberFailed", "host3 failed")
        time.sleep(15)  # for the errors of ARP
        self.assertEqual(list(problems(first)), ["member-failed"])

    def test_others_cannot_reach_the_advertised_address(self):
        self.start(1)
        agent = self.start(2, "--advertise", "10.0.0.99")
        until_finding(agent, "join-fails", "cannot join through the seed")
        self.show(agent)

    def test_a_clock_is_ahead(self):
        first = self.start(1)
        clock = _clock.Clock(self.network.agents.folder / "clock")
        clock.set_error(_clock.HOUR)
        self.start(2, environment=clock.environment)
        until_notice(first, "clock-skew", "host2 started 60 min in the future")


class PlannedWork(Case):
    def find_problems(self, has_ended, restarting):
        """Returns the longest time for which an agent had no leader, and all other problems."""
        longest_s, began, others = 0, {}, set()
        while not has_ended.wait(0.05):
            for agent in list(self.network.members):
                with contextlib.suppress(OSError, http.client.HTTPException):
                    found = problems(agent) if agent not in restarting else {}
                    if found.pop("no-leader", None):
                        longest_s = max(longest_s, time.monotonic() - began.setdefault(agent, time.monotonic()))
                    else:
                        began.pop(agent, None)
                    others |= {finding["text"] for finding in found.values() if agent not in restarting}
        return longest_s, others

    def flags(self, number):
        folder = self.network.agents.folder
        healthy = folder / f"{number}.healthy"
        healthy.touch()
        key = folder / f"{number}.key"
        self.network.key = key if key.exists() else write_secret(key, self.first_key)
        files = "--snapshot", folder / f"{number}.snapshot", "--kv-file", folder / f"{number}.kv"
        service = "--service", "web:80", "--check", f"web=every=1s test -e {healthy}"
        return *files, *service, "--election", "web quorum=2 service=web"

    def change(self, agent, *command):
        code, _, err = agent.run(*command)
        self.assertEqual(code, 0, err)

    def deploy(self):
        for number, agent in enumerate(self.network.members, 1):
            healthy = self.network.agents.folder / f"{number}.healthy"
            self.change(agent, "drain", "web")
            healthy.unlink()
            time.sleep(3)  # the service is down for long enough to fail its check
            healthy.touch()
            self.change(agent, "undrain", "web")

    def rotate_key(self):
        new = write_secret(self.network.agents.folder / "new.key", _selkie.run("keygen")[1])
        agent = self.network.members[0]

        def fingerprints():
            return set(re.findall(r"\b[0-9a-f]{8,}\b", agent.run("keys")[1]))

        (old,) = fingerprints()
        self.change(agent, "keys", "install", new)
        self.change(agent, "keys", "use", *fingerprints() - {old})
        self.change(agent, "keys", "remove", old)

    def reboot(self, agent, restarting):
        self.change(agent, "drain", "--all")
        restarting.add(agent)
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        time.sleep(12)  # longer than any timeout of probes and links
        flags = "--join", "10.0.0.2", *self.flags(1)
        again = self.network.agents.start(
            "--key", self.network.key, "--name", "host1", *flags, name="host1", namespace=agent.namespace
        )
        until_healthy(again)
        self.network.members.append(again)
        self.change(again, "undrain", "--all")

    def test_a_deployment_a_key_rotation_and_maintenance_are_no_problem(self):
        self.first_key = self.network.key.read_text()
        members = [self.start(number, *self.flags(number)) for number in (1, 2, 3)]
        for agent in members:
            self.change(agent, "wait", "--service", "web", "--instances", "3")
        until_healthy(*members)
        has_ended, restarting = threading.Event(), set()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            watcher = pool.submit(self.find_problems, has_ended, restarting)
            try:
                self.deploy()
                self.rotate_key()
                self.reboot(members[0], restarting)
                time.sleep(6)  # the next sample of the counters
            finally:
                has_ended.set()
        longest_s, others = watcher.result()
        print(f"no leader for at most {longest_s:.1f} s")
        self.show(members[1])
        self.assertEqual(others, set())
        self.assertLessEqual(longest_s, HANDOVER_S)


if __name__ == "__main__":
    _network.main()
