"""A site that works with the previous release keeps its addresses, which identify its voters and owners and are in its
firewalls. Three voters with snapshots and the store are upgraded one by one, restarted one by one, lose their power,
are shut down, are rolled back, and are upgraded again. No member is ever listed at another address, no write is lost,
and no two leaders overlap."""

import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _address_case  # noqa: E402
import _earlier  # noqa: E402
import _leaders  # noqa: E402
import _topologies as build  # noqa: E402
from _address_case import HOLD_S  # noqa: E402
from _topologies import IPV6, ON_LO, PRIVATE, PRIVATE_SEEDS, PUBLIC, TAILNET, TUNNEL  # noqa: E402
from _topology import MEMBERS, each  # noqa: E402

SETTLED_S = 42  # a member may move after 30 s, and looks at its routes every 5 s


class Site(_address_case.Case):
    def setUp(self):
        super().setUp()
        self.upgraded = set()

    def selkie(self, machine):
        return super().selkie(machine) if machine in self.upgraded else _earlier.previous() / "bin/selkie"

    def flags(self, machine):
        voter = ("--election", "e quorum=2") if machine in MEMBERS else ()
        return (*super().flags(machine), *voter)

    def identities(self):
        rows = [row for machine in MEMBERS for row in self.rows(machine) if row["name"] in set(MEMBERS)]
        return {(row["name"], row["host"], row["generation"]) for row in rows}

    def assert_unchanged(self, step):
        print(step, flush=True)
        self.until_members(**self.addresses)
        moves = {(name, host) for name, host, _ in self.identities() - self.earlier_identities}
        self.assertEqual(moves - set(self.addresses.items()), set(), step)
        self.assert_writes_arrive()

    def assert_no_leaders_overlap(self, at_least=1):
        _leaders.assert_no_overlap(self, {machine: self.agents[machine] for machine in MEMBERS}, at_least)

    def assert_site_works(self, step):
        self.assert_unchanged(step)
        self.assert_services_reachable(self.addresses)
        for machine in MEMBERS:
            self.agents[machine].until_prints("^[abc]\\b", "leader", "e")
        self.until(lambda: len({self.agents[machine].run("leader", "e")[1] for machine in MEMBERS}) != 1)
        self.assert_no_leaders_overlap()

    def form(self, pattern, addresses):
        self.start_in_order()
        if pattern or addresses:
            self.addresses = self.until_members(pattern, **addresses)
        else:
            time.sleep(SETTLED_S)
            self.addresses = self.until_members(**{machine: self.own_address(machine) for machine in MEMBERS})
        if "x" in self.net.join:
            self.start("x")
        self.earlier_identities = self.identities()
        self.assert_site_works(f"the previous release has {self.addresses}")

    def upgrade(self):
        for machine in self.order:
            self.upgraded.add(machine)
            self.restart(machine)
            self.assert_unchanged(f"{machine} is upgraded")
        time.sleep(HOLD_S)
        self.assert_site_works("all are upgraded")

    def restart_in_turn(self):
        for machine in self.order:
            self.restart(machine)
            self.assert_unchanged(f"{machine} has restarted")

    def stop_and_start_all(self, how, step):
        """The last machine to stop is the first to start, and is alone for a moment."""
        self.stop(self.order, how)
        for machine in self.order[::-1]:
            self.start(machine)
            time.sleep(2)
        self.assert_site_works(step)

    def roll_back(self):
        for machine in self.order:
            self.upgraded.remove(machine)
            self.restart(machine)
            self.assert_unchanged(f"{machine} is rolled back")
        self.assert_site_works("all are rolled back")

    def assert_keeps(self, pattern=None, **addresses):
        """Without addresses, those of the previous release depend on chance."""
        self.form(pattern, addresses)
        self.upgrade()
        self.restart_in_turn()
        self.stop_and_start_all(signal.SIGKILL, "after a power cut")
        self.stop_and_start_all(signal.SIGTERM, "after a shutdown")
        time.sleep(HOLD_S)
        self.assert_site_works("before the rollback")
        self.roll_back()
        self.upgrade()


class TwoOpenNetworks(Site):
    """The default route is on the public network. `join` names the private one, unless a test changes that."""

    def setUp(self):
        super().setUp()
        build.public_and_private(self.net)
        self.net.join_all(PRIVATE_SEEDS)

    def test_the_same_seeds_everywhere(self):
        self.assert_keeps(PRIVATE)

    def test_the_same_seeds_and_no_snapshots(self):
        self.has_snapshots = False
        self.assert_keeps(PRIVATE)

    def test_a_seed_without_join(self):
        self.net.join.update(a=None, b="10.0.0.1", c="10.0.0.1")
        self.assert_keeps(PRIVATE)

    def test_a_seed_without_join_and_no_snapshots(self):
        self.has_snapshots = False
        self.test_a_seed_without_join()

    def test_a_seed_without_join_and_a_laptop_on_the_public_network(self):
        build.laptop(self.net, "198.51.100.1")
        self.net.join.update(a=None, b="10.0.0.1", c="10.0.0.1")
        self.assert_keeps(PRIVATE)

    def test_a_seed_without_join_that_is_named_on_both_networks(self):
        self.net.join.update(a=None, b="198.51.100.1", c="10.0.0.1")
        self.assert_keeps()

    def test_the_name_of_the_seed_is_on_loopback_there(self):
        self.net.name("host1", "127.0.1.1", on="a")
        self.net.join_all("host1")
        self.assert_keeps(PRIVATE)

    def test_one_advertises_its_public_address(self):
        self.net.advertise["a"] = "198.51.100.1"
        self.assert_keeps(PRIVATE, a="198.51.100.1")

    def test_one_binds_to_its_public_address(self):
        self.net.join_all("10.0.0.1,10.0.0.2")
        self.net.flags["c"] = ("--bind", "198.51.100.3")
        self.assert_keeps(PRIVATE, c="198.51.100.3")

    def test_one_names_the_public_network(self):
        self.net.join.update(a="10.0.0.1,10.0.0.2", b="10.0.0.1,10.0.0.2", c="198.51.100.1,198.51.100.2")
        self.assert_keeps(PRIVATE, c="198.51.100.3")

    def test_seeds_on_both_networks(self):
        self.net.join_all("10.0.0.1,198.51.100.2")
        self.assert_keeps(PUBLIC)

    def test_a_name_with_addresses_on_both_networks(self):
        self.net.name("host1", *each(PRIVATE).values(), *each(PUBLIC).values())
        self.net.join_all("host1")
        self.assert_keeps()

    def test_a_public_load_balancer_with_private_back_ends(self):
        self.net.nic("balancer", "eth0", "public", "198.51.100.100/24")
        self.net.nic("balancer", "eth1", "private", "10.0.0.100/24")
        self.net.forward("balancer")
        self.net.publish("balancer", "198.51.100.100", "10.0.0.1", "udp dport 7946")
        self.net.nft("balancer", "postrouting", "masquerade")
        self.net.join_all("198.51.100.100")
        self.assert_keeps(PUBLIC)

    def test_a_floating_seed(self):
        self.net.ip("a", "address add 10.0.0.100/24 dev eth1")
        self.net.join_all("10.0.0.100")
        self.assert_keeps(PRIVATE)

    def test_a_seed_with_an_address_without_a_subnet(self):
        self.net.ip("a", "address add 10.0.0.100/32 dev eth1")
        self.net.join_all("10.0.0.100")
        self.assert_keeps(PRIVATE)

    def test_join_lan(self):
        self.net.join_all("lan")
        self.assert_keeps(PUBLIC)

    def test_join_lan_and_seeds_as_with_the_packaged_settings(self):
        self.net.join_all(f"lan,{PRIVATE_SEEDS}")
        self.assert_keeps(PRIVATE)


class OtherNetworks(Site):
    def test_a_public_seed_that_is_named_by_its_address_in_a_vpn(self):
        self.net.nic("a", "eth0", "internet", "203.0.113.1/24")
        for machine, number in each("{}", "bc").items():
            self.net.nat_router(f"site-{machine}", f"203.0.113.{number}/24", f"192.168.{number}.254/24")
            self.net.nic(machine, "eth0", f"site-{machine}", f"192.168.{number}.2/24", via=f"192.168.{number}.254")
        for machine, address in each("10.8.0.{}/24").items():
            self.net.nic(machine, "tun0", "vpn", address)
        self.net.name("host1", "10.8.0.1")
        self.net.advertise["a"] = "203.0.113.1"
        self.assert_keeps("10.8.0.{}", a="203.0.113.1")

    def test_a_monitor_on_a_management_network(self):
        """The firewalls admit only the monitor there. It reaches the members through a router."""
        build.flat(self.net)
        for machine, address in each("172.30.0.{}/24").items():
            self.net.nic(machine, "mgmt", "management", address)
            self.net.nft(machine, "input", "iifname mgmt ip saddr != 172.30.0.9 drop")
        self.net.nic("router", "eth0", "lan", "10.0.0.254/24")
        self.net.nic("router", "mgmt", "management", "172.30.0.254/24")
        self.net.forward("router")
        self.net.nic("x", "eth0", "management", "172.30.0.9/24", via="172.30.0.254")
        self.net.join = dict.fromkeys("abcx", PRIVATE_SEEDS)
        self.assert_keeps(PRIVATE)

    def test_a_seed_that_routes_between_the_networks_of_the_others(self):
        self.net.nic("a", "eth0", "left", "10.1.0.1/24")
        self.net.nic("a", "eth1", "right", "10.2.0.1/24", via="10.2.0.254")
        self.net.forward("a")
        self.net.nic("b", "eth0", "left", "10.1.0.2/24", via="10.1.0.1")
        self.net.nic("c", "eth0", "right", "10.2.0.3/24", via="10.2.0.1")
        self.net.join.update(b="10.1.0.1", c="10.2.0.1")
        self.assert_keeps()

    def test_wireguard(self):
        build.two_sites(self.net)
        self.net.start_tunnels()
        self.net.join_all("100.64.0.1,100.64.0.3")
        self.assert_keeps(TUNNEL)

    def test_a_tailnet_with_one_seed(self):
        build.flat(self.net)
        build.tailnet(self.net)
        self.net.join_all("100.1.7.1")
        self.assert_keeps(TAILNET)

    def test_ipv6_on_a_network_with_both_families(self):
        build.dual_stack(self.net)
        self.net.join_all("2001:db8:1::1,2001:db8:1::2")
        self.assert_keeps(IPV6)

    def test_a_seed_that_advertises_ipv6_and_has_a_name_with_both_families(self):
        build.dual_stack(self.net)
        self.net.advertise["a"] = "2001:db8:1::1"
        self.assert_keeps(IPV6)

    def test_published_ports(self):
        build.published_ports(self.net, "ab")
        self.net.advertise = each(PRIVATE, "ab")
        self.assert_keeps(PRIVATE)

    def test_containers_on_the_bridge_of_docker(self):
        build.containers_of_a(self.net, "docker0")
        self.assert_keeps("172.18.0.{}", a="10.0.0.1")

    def test_containers_on_a_bridge_with_a_name(self):
        build.containers_of_a(self.net, "br-app")
        self.assert_keeps("172.18.0.{}")

    def test_seeds_on_a_real_bridge(self):
        build.public_and_private(self.net, "br-lan")
        self.net.join_all(PRIVATE_SEEDS)
        self.assert_keeps(PRIVATE)

    def test_routes_that_leave_from_lo(self):
        build.routed_hosts(self.net, links="10.1")
        self.net.join_all("10.1.1.1,10.1.2.1")
        self.assert_keeps(ON_LO)


if __name__ == "__main__":
    _earlier.previous()  # may have to be built
    _address_case.main(side_by_side=32)  # each waits for minutes
