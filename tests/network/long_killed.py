"""A process is killed. Its machine refuses packets from then on, unless that is gone, too."""

import time
import unittest

import _network
from _agents import until

MEMBERS = 5
QUICK = 0.5  # seconds, within which a process that starts again does not fail


def start(network, failed_after):
    """Start members that know each other."""
    for number in range(1, MEMBERS + 1):
        start_one(network, network.add_host(f"10.0.0.{number}/24"), failed_after)
    network.agree("all joined")


def start_one(network, host, failed_after):
    flags = ("--failed-after", failed_after, "--join", "10.0.0.1,10.0.0.2")
    return network.start_member(host, *flags)


class Killed(unittest.TestCase):
    def test_all_know_long_before_silent_members_fail(self):
        with _network.Network() as network:
            start(network, "10m")
            *others, killed = network.members
            reports = _network.Reports(others)
            network.kill(killed)
            until(lambda: len(reports.failures()) == len(others), *others)
            self.assertEqual(reports.failed(), {"10.0.0.5:7946"})

    def test_a_dead_machine_has_the_time_of_silent_members(self):
        with _network.Network() as network:
            start(network, "5s")
            *others, killed = network.members
            reports = _network.Reports(others)
            network.divide([killed], others)
            begin = time.monotonic()
            network.kill(killed)
            until(reports.failures, *others)
            self.assertGreater(time.monotonic() - begin, 5)
            until(lambda: len(reports.failures()) == len(others), *others)

    def test_a_process_that_starts_again_at_once_does_not_fail(self):
        with _network.Network() as network:
            start(network, "10m")
            for _ in range(10):
                *others, killed = network.members
                reports = _network.Reports(others)
                network.kill(killed)
                begin = time.monotonic()
                start_one(network, killed.namespace, "10m")
                quick = time.monotonic() - begin < QUICK
                network.agree("it is back")
                if quick:
                    time.sleep(3)  # longer than the others need to know of a killed process
                    self.assertEqual(reports.failures(), [])
                    return
            self.skipTest(f"this machine takes longer than {QUICK} s to start an agent")


if __name__ == "__main__":
    _network.main()
