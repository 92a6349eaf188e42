"""Ten agents on hosts with addresses of IPv6 or both families, behind NAT, and on links with small packets."""

import time
import unittest

import _network
from _network import _agents, run

SMALL = 1280  # bytes: what each IPv6 network carries at least

# A router that lets hosts behind it send, and passes on to one of them what arrives at the port of agents.
NAT = """
table ip nat {
    chain out { type nat hook postrouting priority 100; oifname "eth0" masquerade; }
    chain in { type nat hook prerouting priority -100; iifname "eth0" udp dport 7946 dnat to 192.168.0.2; }
}
"""


def change_address(member, change, address):
    run("ip", "-n", member.namespace, "address", change, f"{address}/24", "dev", "eth0")


class Hosts(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())

    def check(self, what):
        """All agree, and nobody reports a failure."""
        self.network.agree(what, within=5)
        self.assertEqual(_network.watch(self.network.members, 30), [])
        self.network.agree("all still agree", within=1)

    def test_ipv6_only(self):
        self.network.start(10, "fd00::{}/64")
        self.assertEqual(self.network.members[1].address, "[fd00::2]:7946")
        self.check("all joined over IPv6")

    def test_members_of_both_families(self):
        for number in range(1, 11):
            address = f"fd00::{number}" if number % 2 else f"10.0.0.{number}"
            flags = ["--advertise", address, "--join", "10.0.0.2"]
            host = self.network.add_host(f"fd00::{number}/64", f"10.0.0.{number}/24")
            self.network.start_member(host, *flags)
        self.check("all joined over IPv4 and IPv6")

    def check_new_addresses(self, changes):
        """Members get other addresses, and nobody reports a failure."""
        self.network.start(10)
        self.check("all joined")
        reports = _network.Reports(self.network.members)
        for member, old, _ in changes:
            change_address(self.network.members[member], "delete", old)
        for member, _, new in changes:
            change_address(self.network.members[member], "add", new)
        for member, _, new in changes:
            _agents.until(lambda: self.network.members[member].address == f"{new}:7946")
        self.check("all know the new addresses")
        self.assertEqual(reports.failures(), [])

    def test_a_host_that_gets_another_address(self):
        self.check_new_addresses([(4, "10.0.0.5", "10.0.0.55")])

    def test_two_hosts_that_swap_their_addresses(self):
        self.check_new_addresses([(4, "10.0.0.5", "10.0.0.6"), (5, "10.0.0.6", "10.0.0.5")])
        logs = [member.text() for member in self.network.members]
        time.sleep(10)
        for member, log in zip(self.network.members, logs):
            self.assertEqual(member.text(), log, "the log has warnings about packets to oneself")

    def test_a_host_that_has_only_ipv6_for_a_while(self):
        """Others may not have IPv6. So a member of a cluster waits for its next IPv4 address, and a member that nobody
        knows returns to IPv4 when it can."""
        lone = self.network.start_member(self.network.add_host("10.0.0.5/24", "fd00::5/64"))
        seed = self.network.start_member(self.network.add_host("10.0.0.1/24"))
        known = self.network.start_member(self.network.add_host("10.0.0.6/24", "fd00::6/64"), "--join", "10.0.0.1")
        _agents.until(lambda: "10.0.0.6:7946" in seed.run("members")[1], seed)
        change_address(lone, "delete", "10.0.0.5")
        change_address(known, "delete", "10.0.0.6")
        time.sleep(12)
        self.assertEqual(known.address, "10.0.0.6:7946")
        change_address(lone, "add", "10.0.0.55")
        change_address(known, "add", "10.0.0.66")
        _agents.until(lambda: lone.address == "10.0.0.55:7946", lone)
        _agents.until(lambda: known.address == "10.0.0.66:7946", known)

    def test_a_member_behind_nat(self):
        self.network.start(9)
        router = self.network.add_host("10.0.0.99/24")
        host = self.network.add_host("192.168.0.2/24")
        run("ip", "link", "set", host, "nomaster")  # from the switch to the router
        run("ip", "link", "set", host, "netns", router, "name", "inside")
        run("ip", "-n", router, "address", "add", "192.168.0.1/24", "dev", "inside")
        run("ip", "-n", router, "link", "set", "inside", "up")
        run("ip", "-n", host, "route", "add", "default", "via", "192.168.0.1")
        run("nsenter", f"--net=/run/netns/{router}", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        run("nsenter", f"--net=/run/netns/{router}", "nft", "-f", "-", text=NAT)
        self.network.start_member(host, "--advertise", "10.0.0.99", "--join", "10.0.0.1")
        self.check("all joined, one behind NAT")

    def test_small_packets_only(self):
        """Fragments get lost, and what the members tell each other needs more than a packet."""
        self.network.filter("ip frag-off & 0x3fff != 0 drop", f"meta length > {SMALL} drop")
        for number in range(1, 11):
            host = self.network.add_host(f"10.0.0.{number}/24")
            run("ip", "-n", host, "link", "set", "eth0", "mtu", str(SMALL))
            tags = [f"--tag={key}=" + "x" * 50 for key in "abcdef"]
            self.network.start_member(host, *tags, "--join", "10.0.0.1")
        self.check("all joined with small packets")
        for member in self.network.members:
            self.assertEqual({len(other["tags"]) for other in member.json("members")["members"]}, {6})


if __name__ == "__main__":
    _network.main()
