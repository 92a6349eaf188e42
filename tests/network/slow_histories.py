"""Histories of sites: after outages, restarts and changes of the networks, each member has the address that its
operator expects. `join lan` stands for the packaged settings. upgrade/slow_with_address_histories.py has those
with 0.7."""

import time

import _address_case
import _topologies as build
import long_histories
from _address_case import usually
from _histories_of_one_network import OneNetwork  # noqa: F401  it runs beside the others
from _history import FORMED_S, NEW, SEEDS, History
from _topologies import PRIVATE, PUBLIC, TUNNEL, UNIQUE_LOCAL
from _topology import MEMBERS, NUMBER, each


class Short(long_histories.Short, History):
    pass


class FirstStarts(History):
    def test_a_private_network_lies_inside_the_range_of_a_shared_one(self):
        self.net.nic_each("eth0", "lan", "192.168.1.{}/16", via="192.168.1.254")
        self.net.nic_each("eth1", "private", "192.168.56.{}/24")
        self.form("192.168.56.1,192.168.56.2", "192.168.56.{}")
        self.assert_after(4, "192.168.56.{}")

    def test_a_tailnet_lies_inside_the_range_of_a_carrier(self):
        for machine, subnet in each("192.168.{}", "ab").items():
            self.net.nic(machine, "eth0", f"office-{machine}", f"{subnet}.5/24", via=f"{subnet}.1")
        self.net.nic("c", "eth0", "carrier", "100.77.1.3/10", via="100.64.0.1")
        self.net.nic_each("tailscale0", "tailnet", "100.101.0.{}/32")
        self.net.ip_each("rule add table 52")
        for machine, address in each("100.101.0.{}").items():
            self.net.ip_each(f"route add {address} dev tailscale0 table 52", on=MEMBERS.replace(machine, ""))
        self.form("100.101.0.1,100.101.0.2", "100.101.0.{}")
        self.assert_after(12, "100.101.0.{}")

    def check_temporary_addresses(self):
        build.flat(self.net)
        for machine in MEMBERS:
            self.net.sysctl(machine, "ipv6/conf/eth0/use_tempaddr", 2)
            self.net.sysctl(machine, "ipv6/conf/eth0/accept_dad", 0)
        self.net.ip_each("address add fd00::{}/64 dev eth0 mngtmpaddr nodad")
        time.sleep(2)
        self.form("fd00::1,fd00::2", UNIQUE_LOCAL)
        self.assert_after(4, UNIQUE_LOCAL)

    def test_routes_prefer_temporary_addresses(self):
        self.check_temporary_addresses()

    def test_the_range_of_advertise_has_temporary_addresses(self):
        self.net.advertise = dict.fromkeys(MEMBERS, "fd00::/64")
        self.check_temporary_addresses()

    def test_a_machine_with_only_ipv6_joins_first(self):
        self.net.nic_each("eth0", "lan", "10.0.0.{}/24", via="10.0.0.254", on="ac")
        self.net.nic("b", "eth0", "lan")
        build.add_ipv6(self.net)
        time.sleep(2)
        self.net.join_all("lan,host1")
        self.boot("ab")
        time.sleep(8)
        self.boot("c")
        self.assert_after(20, UNIQUE_LOCAL)
        self.assert_no_complaints()
        self.assertNotIn("10.0.0.1", [row["host"] for row in self.rows("b")])

    def test_only_a_rule_for_the_port_leads_to_the_private_network(self):
        self.net.nic_each("eth0", "uplink{}", "198.51.100.{}/24", via="198.51.100.254")
        self.net.nic_each("eth1", "private")
        self.net.ip_each("address add 10.0.0.{}/24 dev eth1 noprefixroute", "route add 10.0.0.0/24 dev eth1 table 7")
        self.net.ip_each("rule add ipproto udp dport 7946 table 7")
        self.form(SEEDS, PRIVATE)
        self.assert_after(4, PRIVATE)

    def test_host_routes_and_firewalls_select_the_second_card_in_one_subnet(self):
        build.flat(self.net)
        self.net.nic_each("eth1", "private")
        self.net.ip_each("address add 10.0.0.1{}/24 dev eth1 metric 200")
        for machine, address in each("10.0.0.1{}").items():
            self.net.ip_each(f"route add {address} dev eth1", on=MEMBERS.replace(machine, ""))
            self.net.nft(machine, "input", "iifname eth0 udp dport 7946 drop")
        self.form("10.0.0.11,10.0.0.12", "10.0.0.1{}")
        self.assert_after(12, "10.0.0.1{}")

    @usually("key/first")
    def test_the_only_seed_is_a_balancer_that_hides_its_clients(self):
        """It leads `a` to itself."""
        build.private_and_uplinks(self.net)
        self.net.router("balancer", private="10.0.0.50/24")
        self.net.publish("balancer", "10.0.0.50", "10.0.0.2", "ip saddr 10.0.0.3 udp dport 7946")
        self.net.publish("balancer", "10.0.0.50", "10.0.0.1", "udp dport 7946")
        self.net.nft("balancer", "postrouting", "masquerade")
        self.form("10.0.0.50", PRIVATE)
        self.assert_after(7, PRIVATE)
        self.restart_in_turn("ab")
        self.assert_after(8, PRIVATE)

    def check_retired_seed(self):
        self.accepts_notice = True
        self.form(f"{SEEDS},10.9.9.9", PRIVATE)
        self.assert_after(12, PRIVATE)

    def test_a_retired_seed_is_behind_the_default_route(self):
        build.public_and_private(self.net)
        self.check_retired_seed()

    def test_a_retired_seed_is_behind_a_default_route_that_leads_to_no_member(self):
        build.private_and_uplinks(self.net)
        self.check_retired_seed()

    def check_late_private_network(self, seeds):
        self.net.nic_each("eth0", "public", "198.51.100.{}/24", via="198.51.100.254")
        self.net.join_all(f"lan,{seeds}")
        self.boot()
        time.sleep(12)
        self.net.nic_each("eth1", "private", "10.0.0.{}/24")
        self.assert_after(45, PRIVATE)
        self.cut_power()
        self.boot()
        self.assert_after(15, PRIVATE)

    def test_the_private_network_is_late(self):
        self.check_late_private_network(SEEDS)

    def test_the_private_network_is_late_and_has_one_name_for_all(self):
        build.name_all(self.net, PRIVATE)
        self.accepts_notice = True
        self.check_late_private_network("all")

    def test_the_agents_are_installed_before_the_tailnet_that_resolves_their_seeds(self):
        build.two_offices(self.net)
        self.add_election()
        self.net.join_all("lan,host1,host3")
        self.boot()
        time.sleep(15)
        self.restart_in_turn("b")
        for machine in "cba":
            self.net.nic_each("tailscale0", "tailnet", "100.64.0.{}/32", on=machine)
            self.net.ip(machine, "route add 100.64.0.0/10 dev tailscale0")
            time.sleep(3)
        self.net.name("host1", "100.64.0.1")
        self.net.name("host3", "100.64.0.3")
        self.assert_after(40, TUNNEL)
        self.assert_elects_and_writes()
        self.cut_power()
        self.boot("cba")
        self.assert_after(12, TUNNEL)

    def test_a_branch_is_installed_while_it_is_on_its_backup_line(self):
        self.accepts_notice = True
        self.net.nic_each("eth0", "lan", "10.0.0.{}/24", via="10.0.0.254", on="ab")
        self.net.router("router", lan="10.0.0.254/24", main="10.1.0.254/24", backup="10.2.0.254/24")
        self.net.nic("c", "eth1", "main", "10.1.0.3/24")
        self.net.nic("c", "eth2", "backup", "10.2.0.3/24", via="10.2.0.254")
        self.add_election()
        self.net.join_all(f"lan,{SEEDS}")
        self.boot()
        time.sleep(20)
        self.net.ip("c", "route replace default via 10.1.0.254")
        self.assert_after(50, PRIVATE, c="10.1.0.3")
        self.assert_elects_and_writes()
        self.restart_in_turn("c")
        self.assert_after(5, PRIVATE, c="10.1.0.3")


class PowerCuts(History):
    def test_self_assigned_addresses_come_before_the_leases_and_stay_beside_them(self):
        build.flat(self.net)
        self.form("lan", PRIVATE)
        self.cut_power()
        self.net.ip_each("address delete 10.0.0.{}/24 dev eth0")
        self.net.ip_each("address add 169.254.7.{}/16 dev eth0 brd + scope link")
        self.boot()
        time.sleep(8)
        self.net.ip_each("address add 10.0.0.{}/24 dev eth0", "route replace default via 10.0.0.254")
        self.assert_after(50, PRIVATE)
        self.restart_together()
        self.assert_after(40, PRIVATE)

    def check_late_ipv4(self, seeds):
        build.flat(self.net)
        build.add_ipv6(self.net)
        self.form(seeds, PRIVATE)
        self.cut_power()
        self.net.ip_each("address delete 10.0.0.{}/24 dev eth0")
        self.boot()
        time.sleep(8)
        self.net.ip_each("address add 10.0.0.{}/24 dev eth0", "route replace default via 10.0.0.254")
        self.assert_after(45, PRIVATE)
        self.restart_together()
        self.assert_after(40, PRIVATE)

    def test_ipv6_comes_before_the_lease_with_seeds(self):
        self.check_late_ipv4("host1,host2")

    def test_ipv6_comes_before_the_lease_with_lan(self):
        self.check_late_ipv4("lan")

    def check_late_vpn(self, seeds):
        vpn = "address add 100.64.0.{}/32 dev wg0", "route replace 100.64.0.0/24 dev wg0"
        build.two_offices(self.net)
        self.net.nic_each("wg0", "vpn")
        self.net.ip_each(*vpn)
        self.form(seeds, TUNNEL)
        self.cut_power("ab")
        self.net.ip_each("address delete 100.64.0.{}/32 dev wg0", on="ab")
        self.boot("ab")
        time.sleep(8)
        self.net.ip_each(*vpn, on="ab")
        self.assert_after(50, TUNNEL)
        self.restart_together("ab")
        self.assert_after(45, TUNNEL)

    def test_the_vpn_of_one_office_is_late_with_seeds(self):
        self.check_late_vpn("100.64.0.1,100.64.0.3")

    def test_the_vpn_of_one_office_is_late_with_lan_and_seeds(self):
        self.check_late_vpn("lan,100.64.0.1,100.64.0.3")

    def test_two_voters_get_the_leases_of_each_other(self):
        build.flat(self.net)
        self.add_election()
        self.form("10.0.0.1", PRIVATE)
        self.cut_power("bc")
        self.net.ip_each("address delete 10.0.0.{}/24 dev eth0", on="bc")
        self.net.ip("b", "address add 10.0.0.3/24 dev eth0")
        self.net.ip("c", "address add 10.0.0.2/24 dev eth0")
        self.net.ip("a", "neigh flush all")
        self.boot("bc")
        self.assert_after(30, PRIVATE, b="10.0.0.3", c="10.0.0.2")

    def test_a_stray_router_hands_out_leases_before_the_real_server(self):
        build.flat(self.net)
        build.add_ipv6(self.net)
        self.add_election()
        self.form("lan", PRIVATE)
        self.cut_power()
        self.net.ip_each("address delete 10.0.0.{}/24 dev eth0", on="bc")
        self.net.ip_each("address add 192.168.0.{}/24 dev eth0", "route replace default via 192.168.0.1", on="bc")
        self.boot("bca")
        time.sleep(40)
        for machine, lease in ("b", "10.0.0.2"), ("c", "10.0.0.33"):
            self.net.ip_each("address delete 192.168.0.{}/24 dev eth0", on=machine)
            time.sleep(6)
            self.net.ip(machine, f"address add {lease}/24 dev eth0", "route replace default via 10.0.0.254")
        self.assert_after(30, PRIVATE, c="10.0.0.33")
        self.assert_elects_and_writes()

    def test_one_machine_boots_long_before_the_others_with_only_lan(self):
        build.public_and_private(self.net)
        self.form(SEEDS, PRIVATE)
        self.net.join_all("lan")
        self.restart_in_turn()
        self.cut_power()
        self.boot("a")
        time.sleep(50)
        self.boot("bc")
        self.assert_after(15, PRIVATE)
        self.assert_no_complaints()
        self.assert_logs_are_quiet()


class Outages(History):
    def test_the_first_of_two_networks_drops_all_packets_with_only_lan(self):
        """The members return at the next search of `lan`, 255 s after their start."""
        build.public_and_private(self.net)
        self.add_election()
        self.form("lan", PUBLIC)
        self.net.isolate(MEMBERS, "eth0")
        time.sleep(70)
        self.net.connect(MEMBERS, "eth0", "public")
        self.assert_after(200, PUBLIC)
        self.assert_elects_and_writes()

    def test_a_network_that_drops_all_packets_returns_with_new_leases(self):
        build.public_and_private(self.net)
        self.form("lan", PUBLIC)
        self.net.isolate(MEMBERS, "eth0")
        self.assert_after(70, PRIVATE)
        for machine in MEMBERS:
            self.net.sysctl(machine, "ipv4/conf/all/promote_secondaries", 1)
        self.net.ip_each("address add 198.51.100.1{}/24 dev eth0", "address delete 198.51.100.{}/24 dev eth0")
        self.net.connect(MEMBERS, "eth0", "public")
        self.assert_within(260, lambda: self.find_wrong_list(each("198.51.100.1{}")))  # at the next search of `lan`

    def test_the_private_switch_reboots(self):
        build.public_and_private(self.net)
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.net.unplug(MEMBERS, "eth1")
        time.sleep(25)
        self.net.plug(MEMBERS, "eth1")
        self.assert_after(50, PRIVATE)
        self.restart_together()
        self.assert_after(12, PRIVATE)

    def check_link_before_forwarding(self, seeds, switch):
        device, home, other = {"public": ("eth0", PUBLIC, PRIVATE), "private": ("eth1", PRIVATE, PUBLIC)}[switch]
        build.public_and_private(self.net)
        self.form(seeds, home)
        self.net.unplug(MEMBERS, device)
        self.assert_after(45, other)
        self.net.isolate(MEMBERS, device)
        self.net.plug(MEMBERS, device)
        self.assert_stays(20, other)
        self.restart_in_turn("c")
        self.assert_stays(42, other)
        self.net.connect(MEMBERS, device, switch)
        self.assert_after(15, home)

    def test_a_switch_has_link_long_before_it_forwards_with_lan_and_seeds(self):
        self.check_link_before_forwarding(f"lan,{SEEDS}", "private")

    def test_a_switch_has_link_long_before_it_forwards_with_only_lan(self):
        self.check_link_before_forwarding("lan", "public")

    def test_a_switch_has_link_long_before_it_forwards_with_lan_and_one_seed(self):
        self.check_link_before_forwarding("lan,10.0.0.1", "private")

    def test_a_switch_has_link_long_before_it_forwards_with_seeds_on_both_networks(self):
        self.check_link_before_forwarding(f"198.51.100.1,198.51.100.2,{SEEDS}", "public")

    def test_a_member_without_a_snapshot_restarts_while_the_private_switch_is_off(self):
        build.public_and_private(self.net)
        self.has_snapshots = False
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.net.unplug(MEMBERS, "eth1")
        time.sleep(15)
        self.restart_in_turn("c")
        time.sleep(12)
        self.net.plug(MEMBERS, "eth1")
        self.assert_after(40, PRIVATE)

    def test_all_restart_while_a_switch_is_off_and_its_ports_return_one_by_one(self):
        build.public_and_private(self.net)
        self.add_election()
        self.form("lan", PUBLIC)
        self.net.unplug(MEMBERS, "eth0")
        time.sleep(20)
        self.restart_in_turn()
        time.sleep(5)
        self.net.plug("b", "eth0")
        time.sleep(35)
        self.net.plug("ac", "eth0")
        self.assert_after(25, PUBLIC)
        self.assert_elects_and_writes()

    def test_a_mobile_uplink_has_the_default_route_while_a_cable_is_out(self):
        build.flat(self.net)
        self.net.nic("c", "wwan0", "mobile", "192.168.8.100/24")
        self.net.ip("c", "route add default via 192.168.8.1 metric 700")
        self.form(SEEDS, PRIVATE)
        self.net.ip("c", "address delete 10.0.0.3/24 dev eth0")
        time.sleep(15)
        self.net.ip("c", "address add 10.0.0.3/24 dev eth0")
        self.assert_after(12, PRIVATE)

    def test_a_lease_lapses_beside_a_floating_address(self):
        floating = "10.0.0.100/24 dev eth0"
        build.flat(self.net)
        self.net.sysctl("c", "ipv4/conf/all/promote_secondaries", 1)
        self.form(SEEDS, PRIVATE)
        self.net.ip("c", f"address add {floating}")
        self.assert_after(6, PRIVATE)
        self.net.ip("c", "address delete 10.0.0.3/24 dev eth0")
        time.sleep(7)
        self.net.ip("c", "address add 10.0.0.3/24 dev eth0")
        self.assert_after(40, PRIVATE)
        self.cut_power("c")
        self.net.ip("c", "address flush dev eth0", "address add 10.0.0.3/24 dev eth0", f"address add {floating}")
        self.boot("c")
        self.assert_after(10, PRIVATE)
        self.net.ip("c", f"address delete {floating}")
        self.net.ip("b", f"address add {floating}")
        self.net.ip("a", "neigh flush all")
        self.assert_after(15, PRIVATE)

    def test_the_link_of_a_seed_flaps_after_a_join_by_hand_on_another_network(self):
        build.public_and_private(self.net)
        self.net.nic("d", "eth0", "public", "198.51.100.4/24", via="198.51.100.1")
        self.net.forward("a")
        self.add_election()
        self.net.join.update(b="10.0.0.1", c="10.0.0.1")
        self.boot("abcd")
        time.sleep(FORMED_S)
        self.agents["a"].run("join", "198.51.100.4")
        self.assert_after(10, PRIVATE, d="198.51.100.4")
        for seconds in (3, 45, 3):
            self.net.unplug("a", "eth1")
            time.sleep(seconds)
            self.net.plug("a", "eth1")
            time.sleep(4)
        self.assert_after(50, PRIVATE, d="198.51.100.4")
        self.assert_elects_and_writes()


class RoutesOfVpns(History):
    """The far end of the VPN hides the address of `c`, which the others cannot reach."""

    def add_gateway(self):
        self.net.router("gateway", lan="10.0.0.9/24", vpn="100.64.0.9/24")
        self.net.nft("gateway", "postrouting", "oifname lan masquerade")

    def test_a_machine_accepts_a_route_to_its_own_subnet(self):
        build.flat(self.net)
        self.add_gateway()
        self.form(SEEDS, PRIVATE)
        self.accepts_notice = True
        self.net.nic("c", "tailscale0", "vpn", "100.64.0.3/24")
        self.net.ip("c", "rule add table 52", "route add 10.0.0.0/24 via 100.64.0.9 table 52")
        self.assert_after(20, PRIVATE)
        self.assert_after(40, PRIVATE)
        self.restart_in_turn("c")
        self.assert_after(20, PRIVATE)

    def test_a_branch_uses_an_exit_node_for_a_minute(self):
        self.net.nic_each("eth0", "lan", "10.0.0.{}/24", via="10.0.0.254", on="ab")
        self.net.router("router", lan="10.0.0.254/24", branch="10.1.0.254/24")
        self.net.nic("c", "eth0", "branch", "10.1.0.3/24", via="10.1.0.254")
        self.add_gateway()
        self.form(SEEDS, PRIVATE, c="10.1.0.3")
        self.net.nic("c", "wg0", "vpn", "100.64.0.3/24")
        self.net.ip("c", "route add 0.0.0.0/1 via 100.64.0.9", "route add 128.0.0.0/1 via 100.64.0.9")
        self.assert_after(60, PRIVATE, c="10.1.0.3")
        self.net.ip("c", "link delete wg0")
        self.assert_after(25, PRIVATE, c="10.1.0.3")


class Machines(History):
    def test_a_wrong_advertise_is_removed(self):
        build.flat(self.net)
        self.net.ip("c", "address add 10.0.0.100/24 dev eth0")
        self.net.advertise["c"] = "10.0.0.100"
        self.form(SEEDS, PRIVATE, c="10.0.0.100")
        del self.net.advertise["c"]
        self.restart_in_turn("c")
        self.assert_after(40, PRIVATE)

    def test_advertise_is_removed_after_it_has_moved_the_cluster(self):
        build.public_and_private(self.net)
        self.form("lan", PUBLIC)
        self.net.advertise = dict.fromkeys(MEMBERS, "interface:eth1")
        self.restart_in_turn()
        self.assert_after(15, PRIVATE)
        self.net.advertise = {}
        self.restart_in_turn()
        self.assert_after(40, PRIVATE)

    def test_a_second_card_in_the_same_subnet_takes_over_the_route(self):
        build.flat(self.net)
        self.form(SEEDS, PRIVATE)
        self.net.nic("c", "eth1", "lan", "10.0.0.13/24")
        self.net.ip("c", "route delete 10.0.0.0/24 dev eth0", "route add 10.0.0.0/24 dev eth0 metric 100")
        self.assert_after(15, PRIVATE)
        self.assert_no_complaints()
        self.restart_in_turn("c")
        self.assert_after(15, PRIVATE)

    def test_an_ipv6_address_is_deprecated_beside_its_successor(self):
        self.net.nic_each("eth0", "lan", "fd00::{}/64")
        time.sleep(2)
        self.form("fd00::1,fd00::2", UNIQUE_LOCAL)
        self.net.ip_each("address add fd00::1{}/64 dev eth0 nodad")
        self.assert_stays(7, UNIQUE_LOCAL)
        self.net.ip_each("address change fd00::{}/64 dev eth0 nodad preferred_lft 0", on="bc")
        self.assert_after(7, UNIQUE_LOCAL, c="fd00::13")  # `join` names the address of `b`
        self.restart_in_turn("bc")
        self.assert_after(7, UNIQUE_LOCAL, c="fd00::13")
        self.assert_no_complaints()

    def test_a_disk_is_copied(self):
        build.flat(self.net)
        self.net.nic("d", "eth0", "lan", "10.0.0.4/24", via="10.0.0.254")
        self.form(SEEDS, PRIVATE)
        self.assert_writes_arrive()
        self.copy_disk("c", "d")
        self.net.join["d"] = SEEDS
        self.boot("d")
        self.assert_after(10, PRIVATE, d="10.0.0.4")

    def test_a_copy_boots_unplugged_with_the_address_of_its_original(self):
        build.flat(self.net)
        self.add_election()
        self.form(SEEDS, PRIVATE)
        self.copy_disk("c", "d")
        self.net.nic("d", "eth0", "nowhere", "10.0.0.3/24")
        self.net.join["d"] = SEEDS
        self.boot("d")
        time.sleep(30)
        self.net.ip("d", "address delete 10.0.0.3/24 dev eth0", "address add 10.0.0.4/24 dev eth0")
        self.net.connect("d", "eth0", "lan")
        self.assert_after(20, PRIVATE, d="10.0.0.4")

    def test_an_image_has_run_with_only_its_nat_card(self):
        self.net.nic_each("eth0", "nat{}", "10.0.2.15/24", via="10.0.2.2")
        self.net.join_all("lan")
        self.boot("a")
        self.start_beside("a", "127.0.0.1:7946")
        time.sleep(6)
        self.stop("ax")
        for copy in "bc":
            self.copy_disk("a", copy, files=["snapshot"])
        self.net.nic_each("eth1", "private", "10.0.0.{}/24")
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.assert_after(49, PRIVATE)

    def test_a_laptop_with_two_members_is_undocked(self):
        self.net.nic("a", "eth0", "lan", "10.0.0.1/24", via="10.0.0.254")
        self.boot("a")
        self.start_beside("a", "127.0.0.1:7946")
        self.assert_after(6, a="10.0.0.1", x="10.0.0.1")
        self.net.ip("a", "address delete 10.0.0.1/24 dev eth0")
        time.sleep(3)
        self.net.nic("a", "wlan0", "wireless", "192.168.1.9/24", via="192.168.1.1")
        self.assert_after(25, a="192.168.1.9", x="192.168.1.9")
        self.assert_after(50, a="192.168.1.9", x="192.168.1.9")

    def test_an_address_moves_to_a_bridge_that_later_gets_another_lease(self):
        build.flat(self.net)
        self.form(SEEDS, PRIVATE)
        self.net.ip("c", "link add br0 up type bridge", "address flush dev eth0", "link set eth0 master br0")
        self.net.ip("c", "address add 10.0.0.3/24 dev br0")
        time.sleep(12)
        self.net.ip("c", "address delete 10.0.0.3/24 dev br0")
        time.sleep(15)
        self.net.ip("c", "address add 10.0.0.33/24 dev br0")
        self.assert_after(8, PRIVATE, c="10.0.0.33")
        self.assert_after(20, PRIVATE, c="10.0.0.33")

    def test_a_machine_moves_to_a_branch_and_keeps_its_static_address(self):
        build.flat(self.net)
        self.net.router("router", lan="10.0.0.254/24", branch="192.168.1.254/24")
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.stop("c")
        self.net.isolate("c", "eth0")
        self.net.nic("c", "eth1", "branch", "192.168.1.7/24")
        self.net.ip("c", "route replace default via 192.168.1.254", "route delete 10.0.0.0/24")
        self.boot("c")
        self.assert_after(60, PRIVATE, c="192.168.1.7")


class Migrations(History):
    def test_by_new_seeds_and_a_rolling_restart(self):
        build.public_and_private(self.net)
        self.add_election()
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.add_new_network()
        self.net.join_all("lan,10.5.0.1,10.5.0.2")
        self.restart_in_turn("cba")
        self.assert_after(45, NEW)
        self.assert_elects_and_writes()
        self.net.ip_each("link delete eth1")
        self.assert_after(10, NEW)
        self.restart_in_turn()
        self.assert_after(8, NEW)

    def test_by_new_records_of_one_name_for_all(self):
        build.private_and_uplinks(self.net)
        build.name_all(self.net, PRIVATE)
        self.form("all", PRIVATE)
        self.accepts_notice = True
        self.add_new_network()
        build.name_all(self.net, NEW)
        self.restart_in_turn("cba")
        self.assert_after(45, NEW)

    def test_a_seed_without_join_follows_when_the_old_network_is_blocked(self):
        build.private_and_uplinks(self.net)
        self.net.join.update(b="10.0.0.1", c="10.0.0.1")
        self.boot()
        self.assert_after(FORMED_S, PRIVATE)
        self.add_new_network()
        self.net.join.update(b="10.5.0.1", c="10.5.0.1")
        self.restart_in_turn("bc")
        time.sleep(5)
        self.net.isolate(MEMBERS, "eth1")
        self.assert_after(70, NEW)
        self.cut_power()
        self.boot()
        self.assert_after(15, NEW)

    def test_the_old_vlan_is_deleted_with_only_lan(self):
        build.flat(self.net)
        self.form("lan", PRIVATE)
        self.add_new_network()
        time.sleep(3)
        self.net.isolate(MEMBERS, "eth0")
        self.net.ip_each("route replace default via 10.5.0.254")
        self.assert_after(80, NEW)
        self.restart_together()
        self.assert_after(20, NEW)

    def test_a_member_that_keeps_its_old_card_follows_the_others_with_only_lan(self):
        build.flat(self.net)
        self.form("lan", PRIVATE)
        self.add_new_network()
        self.net.ip_each("link delete eth0", "route replace default via 10.5.0.254", on="ab")
        self.assert_after(80, NEW)

    def test_the_private_network_is_cancelled_and_nobody_edits_join(self):
        build.public_and_private(self.net)
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.net.ip_each("link delete eth1")
        self.assert_after(75, PUBLIC)

    def name_seeds(self, pattern):
        for machine, address in each(pattern, "ab").items():
            self.net.name(f"host{NUMBER[machine]}", address)

    def test_a_second_range_replaces_the_first_machine_by_machine(self):
        build.private_and_uplinks(self.net)
        self.name_seeds(PRIVATE)
        self.form("host1,host2", PRIVATE)
        self.net.ip_each("address add 10.5.0.{}/24 dev eth1")
        self.name_seeds(NEW)
        for machine in "cba":
            self.net.ip_each("address delete 10.0.0.{}/24 dev eth1", on=machine)
            time.sleep(6)
        self.assert_after(20, NEW)
        self.assert_after(50, NEW)

    def test_a_new_router_gives_all_machines_another_range(self):
        build.flat(self.net)
        self.add_election()
        self.form("lan", PRIVATE)
        lease = "address add 192.168.1.{}/24 dev eth0", "route replace default via 192.168.1.254"
        self.net.ip_each("address delete 10.0.0.{}/24 dev eth0", *lease)
        self.assert_after(20, "192.168.1.{}")
        self.assert_after(45, "192.168.1.{}")

    def test_the_provider_changes_the_prefix_of_ipv6(self):
        self.net.nic_each("eth0", "lan", "2001:db8:1::{}/64", via="fe80::1 dev eth0")
        time.sleep(2)
        self.form("lan", "2001:db8:1::{}")
        self.net.ip_each("address add 2001:db8:2::{}/64 dev eth0 nodad")
        self.net.ip_each("address change 2001:db8:1::{}/64 dev eth0 preferred_lft 0")
        time.sleep(50)
        self.net.ip_each("address delete 2001:db8:1::{}/64 dev eth0")
        self.assert_after(25, "2001:db8:2::{}")


if __name__ == "__main__":
    _address_case.main(side_by_side=64)  # each waits for minutes
