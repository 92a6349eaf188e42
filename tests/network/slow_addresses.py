"""Agents whose network changes slowly: it comes minutes after the start, or others are reached another way later."""

import time
import unittest

import _network
from _network import _agents, run


class Hosts(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())

    def test_the_network_comes_after_five_minutes(self):
        self.network.start_member(self.network.add_host("10.0.0.1/24"))
        host = self.network.add_host()
        member = self.network.start_member(host, "--join", "10.0.0.1")
        time.sleep(300)
        self.assertEqual(len(_network.entries(member.log.read_bytes())), 1)
        run("ip", "-n", host, "address", "add", "10.0.0.2/24", "dev", "eth0")
        self.network.agree("joined when the network came", within=15)

    def test_others_are_reached_another_way(self):
        """The member keeps its address while that may be a matter of seconds, and then moves without a failure."""
        for number in (1, 2):
            host = self.network.add_host(f"10.0.0.{number}/24")
            self.network.add_link(host, "eth1", f"10.1.0.{number}/24")
            self.network.start_member(host, "--join", "10.0.0.1")
        self.network.agree("all joined", within=15)
        member = self.network.members[1]
        route = ("10.0.0.1/32", "dev", "eth1", "src", "10.1.0.2")
        for action, seconds in (("add", 20), ("delete", 20), ("add", 20)):
            run("ip", "-n", member.namespace, "route", action, *route)
            time.sleep(seconds)
            self.assertEqual(member.address, "10.0.0.2:7946")
        reports = _network.Reports(self.network.members)
        _agents.until(lambda: member.address == "10.1.0.2:7946", member)
        self.network.agree("the member moved", within=15)
        self.assertEqual(reports.failures(), [])


if __name__ == "__main__":
    _network.main()
