"""Ten agents take as long to notice a fault, and to agree after it, as `selkie sim --nodes` says of the same fault."""

import re
import signal
import time
import unittest

import _network
from _agents import _selkie
from _slow_network import SlowNetwork

SEEDS = "--seeds 1..200"
SETTLED = 15  # seconds before the fault: all have joined, and have snapshots
SIMULATED_JOIN = 60  # the same in the simulator, where losses also hit the members while they join
WATCHED = 10  # seconds after the fault
MARGIN = 1.5  # seconds by which agents may differ from all seeds, because the machine is busy
DEADLINE = 60
CHANGE = re.compile(r'(10[.0-9]+):7946 (joined|restarted|left|failed)"')


def predict(fault, seconds, flags):
    """The least and the most time until all noticed the fault, and until all agreed after its end."""
    end = SIMULATED_JOIN + seconds
    flags = f"--duration {end + WATCHED}s --{fault}@{SIMULATED_JOIN}s,for={seconds}s {flags} {SEEDS}"
    flags = f"--nodes --members 10 --refuse yes {flags}"  # the hosts of killed agents refuse packets
    found = _selkie.result(flags)["points"][0]["distributions"]
    if found["healthy_false_downs"]["max"] > 0 or found["all_down_s"]["never"] + found["agreed_s"]["never"] > 0:
        raise AssertionError(f"selkie sim {flags}: {found}")
    noticed, agreed = ((found[name]["min"], found[name]["max"]) for name in ("all_down_s", "agreed_s"))
    return noticed, tuple(max(0, seconds - end) for seconds in agreed)


def seconds_until_agreed(members, since):
    """They have reported each other, and the failure of all others."""
    for member in members:
        while known_by(member) != len(members):
            if time.monotonic() > since + DEADLINE:
                raise AssertionError(f"{member.log.stem} knows {known_by(member)} of {len(members)} members")
            time.sleep(0.1)
    return time.monotonic() - since


def known_by(member):
    """Members are reported with their names, up to a second after the count in `selkie info`."""
    known = {"itself"}
    for address, change in CHANGE.findall(member.text()):
        (known.add if change in ("joined", "restarted") else known.discard)(address)
    return len(known)


class Predictions(unittest.TestCase):
    def start(self, network):
        self.network = self.enterContext(network)
        self.hosts = [network.add_host(f"10.0.0.{number}/24") for number in range(1, 11)]
        for host in self.hosts:
            self.start_on(host)

    def start_on(self, host):
        name = f"--name=host-{self.hosts.index(host) + 1}"
        self.network.start_member(host, name, f"--snapshot={self.network.agents.folder}/{host}", "--join=10.0.0.1")

    def compare(self, fault, seconds, begin, end, flags="--latency 0ms..1ms"):
        """The fault hits the last members, as many as it says."""
        count = int(fault.split()[1])
        seconds_until_agreed(self.network.members, time.monotonic())
        time.sleep(SETTLED)
        hit, others = self.network.members[-count:], self.network.members[:-count]
        reports = _network.Reports(others)
        start = time.monotonic()
        begin(hit)
        noticed = seconds_until_agreed(others, start)
        time.sleep(max(0, start + seconds - time.monotonic()))
        start = time.monotonic()
        end(hit)
        agreed = seconds_until_agreed(self.network.members, start)
        time.sleep(WATCHED)
        self.assertEqual(reports.failed(), {f"10.0.0.{number}:7946" for number in range(11 - count, 11)})

        measured = {"noticed": noticed, "agreed after it": agreed}
        for (what, value), (least, most) in zip(measured.items(), predict(fault, seconds, flags)):
            print(f"{fault} {flags}: {what}: {value:.1f} s, predicted {least:.1f} to {most:.1f} s", flush=True)
            self.assertGreater(value, least - MARGIN)
            self.assertLess(value, most + MARGIN)

    def kill(self, members):
        for member in members:
            self.network.kill(member)

    def restart(self, members):
        for member in members:
            self.start_on(member.namespace)

    def cut_off(self, members):
        self.network.divide(members, [member for member in self.network.members if member not in members])

    def test_a_partition(self):
        self.start(_network.Network())
        self.compare("split 3", 45, self.cut_off, lambda _: self.network.filter())

    def test_two_crashes(self):
        self.start(_network.Network())
        self.compare("crash 2", 25, self.kill, self.restart)

    def test_a_pause(self):
        def send(number):
            return lambda members: [member.signal(number) for member in members]

        self.start(_network.Network())
        self.compare("pause 1", 15, send(signal.SIGSTOP), send(signal.SIGCONT))

    def check_loss(self, percent):
        self.start(_network.Network())
        self.network.lose(percent)
        self.compare("crash 1", 30, self.kill, self.restart, f"--latency 0ms..1ms --loss {percent}%")

    def test_a_crash_at_10_percent_loss(self):
        self.check_loss(10)

    def test_a_crash_at_30_percent_loss(self):
        self.check_loss(30)

    def test_a_crash_while_packets_are_slow(self):
        self.start(SlowNetwork(least=0.05, most=0.05, repeated=0))
        self.compare("crash 1", 25, self.kill, self.restart, "--latency 50ms")


if __name__ == "__main__":
    _network.main()
