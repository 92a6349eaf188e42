"""Agents on hosts with several networks, or with none yet: each tells the others an address that they reach."""

import signal
import time
import unittest

import _network
from _network import _agents, run

WAITS = "no interface of this machine has an address that others can reach: waiting for one"

SILENT = "table ip silent { chain in { type filter hook input priority 0; udp dport 53 drop; tcp dport 53 drop; }; }"


def address(action, host, value, device="eth0"):
    run("ip", "-n", host, "address", action, value, "dev", device, *(["nodad"] if ":" in value else []))


def default_route(host, via):
    run("ip", "-n", host, "route", "replace", "default", "via", via)


class Hosts(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())

    def expect_address(self, member, expected):
        _agents.until(lambda: member.address == expected, member)

    def add_docker_host(self, value):
        """Docker has the first interface, and its bridge has the same address on all machines."""
        host = self.network.add_host()
        run("ip", "-n", host, "link", "set", "eth0", "name", "docker0")
        address("add", host, "172.17.0.1/16", "docker0")
        run("ip", "-n", host, "link", "set", "docker0", "up")
        self.network.add_link(host, "eth0", value)
        return host

    def test_the_bridge_of_docker_comes_last(self):
        for number in range(1, 4):
            host = self.add_docker_host(f"10.0.0.{number}/24")
            if number == 2:
                default_route(host, "10.0.0.99")
            member = self.network.start_member(host, "--join", "10.0.0.1,10.0.0.2,10.0.0.3")
            self.assertEqual(member.address, f"10.0.0.{number}:7946")
        self.network.agree("all joined")

    def test_a_seed_behind_a_vpn(self):
        """Others reach the address there, and not that of the default route."""
        seed = self.network.add_host("10.8.0.1/24")
        self.network.start_member(seed)
        host = self.network.add_host("10.0.0.2/24")
        default_route(host, "10.0.0.99")
        self.network.add_link(host, "tun0", "10.8.0.2/24")
        member = self.network.start_member(host, "--join", "10.8.0.1")
        self.expect_address(member, "10.8.0.2:7946")
        self.network.agree("joined through the VPN")

        later = self.network.add_host("10.3.0.3/24")
        default_route(later, "10.3.0.99")
        self.network.add_link(later, "tun0", "10.8.0.3/24")
        member = self.network.start_member(later)
        self.assertEqual(member.address, "10.3.0.3:7946")
        self.assertEqual(member.run("join", "10.8.0.1", "--wait", "30s")[0], 0)
        self.expect_address(member, "10.8.0.3:7946")

    def test_one_of_two_interfaces_goes_away(self):
        for number in (1, 2):
            host = self.network.add_host(f"10.0.0.{number}/24")
            self.network.add_link(host, "eth1", f"10.1.0.{number}/24")
            self.network.start_member(host, "--join", "10.0.0.1,10.1.0.1")
        member = self.network.members[1]
        self.assertEqual(member.address, "10.0.0.2:7946")
        self.network.agree("all joined")
        reports = _network.Reports(self.network.members)
        run("ip", "-n", member.namespace, "link", "set", "eth0", "down")
        run("ip", "-n", member.namespace, "route", "add", "10.0.0.1/32", "dev", "eth1")
        self.expect_address(member, "10.1.0.2:7946")
        self.network.agree("the member moved")
        self.assertEqual(reports.failures(), [])
        run("ip", "-n", member.namespace, "link", "set", "eth0", "up")
        time.sleep(7)
        self.assertEqual(member.address, "10.1.0.2:7946")  # it stays where others reach it

    def test_another_address_that_changes_nothing(self):
        """A virtual address comes and goes, for example that of a balancer."""
        host = self.network.add_host("10.0.0.1/24")
        member = self.network.start_member(host)
        address("add", host, "10.0.0.100/24")
        address("add", host, "8.8.4.4/32")
        time.sleep(7)
        self.assertEqual(member.address, "10.0.0.1:7946")
        self.assertEqual(member.text().count("advertising"), 1)

    def check_late_network(self, seed, *values):
        """The agent answers commands, says once that it waits, and joins by itself."""
        self.network.start_member(self.network.add_host(seed))
        host = self.network.add_host()
        run("ip", "-n", host, "link", "set", "eth0", "down")
        member = self.network.start_member(host, "--join", seed.split("/")[0])
        time.sleep(5)  # a silent seed would be reported by then
        self.assertEqual([entry["message"] for entry in _network.entries(member.log.read_bytes())], [WAITS])
        self.assertEqual(member.run("tags", "set", "role=web")[0], 0)
        run("ip", "-n", host, "link", "set", "eth0", "up")
        for value in values:
            address("add", host, value)
        self.network.agree("joined when the network came")
        return member

    def test_the_network_comes_late(self):
        self.assertEqual(self.check_late_network("10.0.0.1/24", "10.0.0.2/24").address, "10.0.0.2:7946")

    def test_a_network_with_ipv6_only_comes_late(self):
        self.assertEqual(self.check_late_network("fd00::1/64", "fd00::2/64").address, "[fd00::2]:7946")

    def test_the_network_comes_late_without_a_key(self):
        self.network.is_encrypted = False
        self.check_late_network("10.0.0.1/24", "10.0.0.2/24")

    def test_docker_starts_before_the_network(self):
        self.network.start_member(self.network.add_host("10.0.0.1/24"))
        host = self.network.add_host()
        run("ip", "-n", host, "link", "add", "docker0", "type", "veth", "peer", "name", "container")
        address("add", host, "172.17.0.1/16", "docker0")
        for device in ("docker0", "container"):
            run("ip", "-n", host, "link", "set", device, "up")
        member = self.network.start_member(host, "--join", "10.0.0.1")
        address("add", host, "10.0.0.2/24")
        self.expect_address(member, "10.0.0.2:7946")
        self.network.agree("joined when the network came")

    def test_a_silent_name_server(self):
        """Snapshots are written all the same, and the agent ends as soon as it has left."""
        host = self.network.add_host("10.0.0.1/24", "10.0.0.53/24")
        run("nsenter", f"--net=/run/netns/{host}", "nft", "-f", "-", text=SILENT)
        self.network.start_member(host)
        resolver = self.network.agents.folder / "resolv.conf"
        resolver.write_text("nameserver 10.0.0.53\noptions timeout:30 attempts:5\n")
        run("mount", "--bind", resolver, "/etc/resolv.conf")
        self.addCleanup(run, "umount", "/etc/resolv.conf")
        snapshot = self.network.agents.folder / "snapshot"
        names = ",".join(f"host-{number}.selkie.example" for number in range(10))
        member = self.network.start_member(
            self.network.add_host("10.0.0.2/24"), "--join", f"{names},10.0.0.1", "--snapshot", snapshot
        )
        self.network.agree("joined through the seed with an address")
        _agents.until(lambda: snapshot.exists() and snapshot.stat().st_size > 50, member)  # with the other one
        start = time.monotonic()
        member.signal(signal.SIGTERM)
        self.assertEqual(member.exit_code(), 0)
        self.assertLess(time.monotonic() - start, 20)  # the name server would take 150

    def test_a_seed_that_is_a_member_makes_room_for_another(self):
        """Each of the addresses leads to the same member."""
        values = [f"10.0.1.{number}" for number in range(1, 71)]
        self.network.start_member(self.network.add_host("10.0.0.1/16", *(f"{value}/16" for value in values)))
        member = self.network.start_member(self.network.add_host("10.0.0.2/16"), "--join", "10.0.0.1")
        for value in values:
            self.assertEqual(member.run("join", value), (0, "joined: the cluster has 2 members\n", ""))
        silent = [f"10.0.2.{number}" for number in range(1, 65)]
        self.assertEqual(member.run("join", "--wait", "0", *silent)[0], 0)
        code, _, complaint = member.run("join", "--wait", "0", "10.0.2.65")
        self.assertEqual(code, 1)
        self.assertIn("too many seeds: the agent is still trying to join 64 others", complaint)


if __name__ == "__main__":
    _network.main()
