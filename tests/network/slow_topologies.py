"""Three machines form a cluster on the networks that machines really have, or a warning names the machine that needs
`advertise`. `a` is the seed host1, and has no `join` unless a test says so."""

import time

import _address_case
import _topologies as build
from _address_case import usually
from _topologies import IPV6, ON_LO, PRIVATE, PRIVATE_SEEDS, PUBLIC, TAILNET, TUNNEL, VAGRANT
from _topology import MEMBERS, NUMBER, each
from long_topologies import Common  # noqa: F401  `make slow` runs all topologies


class WithoutSettings(_address_case.Case):
    has_programs = True

    def test_one_network(self):
        build.flat(self.net)
        self.assert_forms(PRIVATE)

    def test_the_private_address_is_a_second_one_of_the_public_interface(self):
        for machine, number in each("{}").items():
            addresses = f"198.51.100.{number}/24", f"192.168.128.{number}/17"
            self.net.nic(machine, "eth0", "lan", *addresses, via="198.51.100.254")
            self.net.firewall(machine, "ip daddr 192.168.128.0/17")
        self.net.name("host1", "192.168.128.1")
        self.assert_forms("192.168.128.{}")

    def test_a_strict_reverse_path_filter_and_a_router_between_racks(self):
        for machine, rack in ("a", 1), ("b", 2), ("c", 2):
            self.net.nic(machine, "eth0", "public", f"198.51.100.{NUMBER[machine]}/24", via="198.51.100.254")
            self.net.nic(machine, "eth1", f"rack{rack}", f"10.0.{rack}.{NUMBER[machine]}/24")
            self.net.ip(machine, f"route add 10.0.0.0/16 via 10.0.{rack}.254")
            self.net.sysctl(machine, "ipv4/conf/all/rp_filter", 1)
        for rack in (1, 2):
            self.net.nic("router", f"eth{rack}", f"rack{rack}", f"10.0.{rack}.254/24")
        self.net.forward("router")
        self.net.name("host1", "10.0.1.1")
        self.assert_forms("10.0.2.{}", a="10.0.1.1")

    def test_a_stateful_firewall_and_a_seed_that_replies_from_another_address(self):
        build.flat(self.net)
        self.net.ip("a", "address add 10.0.0.11/24 dev eth0")
        self.net.name("host1", "10.0.0.11")
        for machine in MEMBERS:
            self.net.firewall(machine)
        self.assert_forms(PRIVATE)

    def test_the_seed_is_named_by_its_public_address_in_a_cloud(self):
        build.clouds(self.net)
        self.assert_forms("10.1.0.{}")

    # ---- Tunnels ----

    def test_a_lan_and_a_tunnel(self):
        build.two_sites(self.net)
        self.net.start_tunnels()
        self.assert_forms(TUNNEL)

    def test_two_sites_with_the_same_addresses(self):
        build.two_sites(self.net, "192.168.1", number=1)
        self.net.start_tunnels()
        self.assert_forms(TUNNEL)

    def test_the_tunnel_starts_after_the_agents(self):
        build.two_sites(self.net)
        self.start_in_order()
        time.sleep(4)
        self.net.start_tunnels()
        self.excused.add("store-link")  # both ends begin WireGuard's handshake at once, and wait for 5 s
        self.assert_works(TUNNEL)

    def test_a_tailnet_with_the_same_join_everywhere(self):
        """The seed's own /32 does not count, but it is also the route to the first contact."""
        build.flat(self.net)
        build.tailnet(self.net)
        self.net.join_all("100.1.7.1")
        self.assert_forms(TAILNET)

    # ---- IPv6 ----

    @usually("key/first")
    def test_ipv4_wins_if_the_seed_has_both_families(self):
        build.dual_stack(self.net)
        self.assert_forms(PRIVATE)

    def test_only_ipv6(self):
        build.dual_stack(self.net, only_ipv6=MEMBERS)
        self.net.name("host1", "2001:db8:1::1")
        self.assert_forms(IPV6)

    def test_one_machine_has_only_ipv6(self):
        build.dual_stack(self.net, only_ipv6="c")
        self.net.name("host1", "2001:db8:1::1")
        self.assert_forms(IPV6)

    def test_of_the_addresses_of_a_name_the_advertised_one_wins(self):
        build.dual_stack(self.net)
        self.net.advertise = {"a": "2001:db8:1::1"}
        self.assert_forms(IPV6)

    # ---- Bridges and lo ----

    def test_local_bridges_and_no_default_route(self):
        bridges = {"docker0": "172.17", "br-5f0a3c21d9e7": "172.18", "cni0": "10.244", "virbr0": "192.168"}
        for machine, address in each("10.0.0.{}/24").items():
            for device, network in bridges.items():
                self.net.nic(machine, device, f"{machine}-{network}", f"{network}.0.1/16")
            self.net.nic(machine, "eth0", "lan", address)
        self.net.name("host1", "10.0.0.1")
        self.assert_forms(PRIVATE)

    def check_first_contact_from_a_container(self, bridge):
        """`b` is a container on `a`. `c` has a route to it, and a bridge with the same address as that of `a`."""
        for machine in "ac":
            self.net.nic(machine, "eth0", "lan", f"10.0.0.{NUMBER[machine]}/24", via="10.0.0.254")
            self.net.nic(machine, bridge, f"docker-{machine}", "172.17.0.1/16")
        self.net.nic("b", "eth0", "docker-a", "172.17.0.2/16", via="172.17.0.1")
        self.net.forward("a")
        self.net.ip("c", "route add 172.17.0.2 via 10.0.0.1")
        self.net.join.update(b="172.17.0.1", c="10.0.0.1")
        self.start_in_order("ab")
        self.until_members(a="10.0.0.1", b="172.17.0.2")
        self.start("c")
        self.assert_works(PRIVATE, b="172.17.0.2")

    def test_the_first_contact_comes_over_the_bridge_of_docker(self):
        self.check_first_contact_from_a_container("docker0")

    def test_the_first_contact_comes_over_a_bridge_of_docker_compose(self):
        self.check_first_contact_from_a_container("br-5f0a3c21d9e7")

    def test_the_private_network_is_on_a_real_bridge(self):
        build.public_firewalled(self.net, "br-lan")
        self.net.join_all(PRIVATE_SEEDS)
        self.assert_forms(PRIVATE)

    def test_the_only_routed_address_is_on_lo(self):
        build.routed_hosts(self.net, links="169.254")
        self.net.nft("router", "forward", "ip daddr 169.254.0.0/16 drop")
        self.assert_forms(ON_LO)

    # ---- Seeds ----

    def test_the_seed_joins_its_own_name_on_loopback(self):
        """As in /etc/hosts of Debian."""
        build.vagrant(self.net)
        self.net.name("host1", "127.0.1.1", on="a")
        self.net.join_all("host1")
        self.assert_forms(VAGRANT)

    def test_all_join_a_floating_address_without_a_subnet(self):
        build.public_and_private(self.net)
        self.net.ip("a", "address add 10.0.0.100/32 dev eth1")
        self.net.join_all("10.0.0.100")
        self.assert_forms(PRIVATE)

    def test_of_seeds_on_two_networks_the_default_route_wins(self):
        build.public_and_private(self.net)
        self.net.join_all("10.0.0.1,198.51.100.1")
        self.assert_forms(PUBLIC)

    def test_of_seeds_on_two_other_networks_the_first_wins(self):
        build.public_and_private(self.net)
        for machine, address in each("10.5.0.{}/24").items():
            self.net.nic(machine, "eth2", "storage", address)
        self.net.join_all("10.5.0.1,10.0.0.1")
        self.assert_forms("10.5.0.{}")

    def test_join_lan_stays_on_the_network_of_the_default_route(self):
        """The other network comes first in the list of interfaces, and so do its broadcasts."""
        for machine, number in each("{}").items():
            self.net.nic(machine, "eth0", "storage", f"10.5.0.{number}/24")
            self.net.nic(machine, "eth1", "lan", f"10.0.0.{number}/24", via="10.0.0.254")
        self.net.join_all("lan")
        self.assert_forms(PRIVATE)

    def test_join_lan_finds_the_only_shared_network(self):
        build.vagrant(self.net)
        self.net.join_all("lan")
        self.assert_forms(VAGRANT)

    def test_seeds_precede_join_lan(self):
        """As with the packaged settings."""
        build.public_and_private(self.net)
        self.net.join_all(f"lan,{PRIVATE_SEEDS}")
        self.assert_forms(PRIVATE)


class WithOneSettingForAll(_address_case.Case):
    has_programs = True

    def assert_forms_with(self, advertise, pattern):
        self.net.advertise = dict.fromkeys(MEMBERS, advertise)
        self.assert_forms(pattern)

    def test_an_interface_overrules_the_seeds_but_the_agent_listens_everywhere(self):
        build.public_and_private(self.net)
        self.net.join_all("198.51.100.1")
        self.assert_forms_with("interface:eth1", PRIVATE)

    def test_a_range_overrules_the_seeds_but_the_agent_listens_everywhere(self):
        build.public_and_private(self.net)
        self.net.join_all("198.51.100.1")
        self.assert_forms_with("10.0.0.0/8", PRIVATE)

    def test_a_range_of_ipv6(self):
        build.dual_stack(self.net)
        self.assert_forms_with("2001:db8::/32", IPV6)

    def test_a_range_selects_an_address_on_lo_that_no_route_selects(self):
        build.routed_hosts(self.net, links="10.1")
        for machine, gateway in each("10.1.{}.0").items():
            self.net.ip(machine, f"route replace default via {gateway}")
        self.assert_forms_with("10.9.0.0/16", ON_LO)

    def test_a_range_overrules_the_snapshot(self):
        build.public_and_private(self.net)
        self.net.name("host1", "198.51.100.1")
        self.assert_forms(PUBLIC)
        self.assert_works_with(dict.fromkeys(MEMBERS, "10.0.0.0/8"), PRIVATE)

    def check_waiting(self, advertise):
        """The seed answers on the public network meanwhile."""
        build.public_and_private(self.net)
        self.net.join_all("198.51.100.1")
        self.net.advertise = dict.fromkeys(MEMBERS, advertise)
        self.net.ip("c", "link delete eth1")
        self.start_in_order()
        self.until_members(**each(PRIVATE, "ab"))
        time.sleep(5)
        self.assert_no_other_members("ab")
        self.assertIn(advertise.removeprefix("interface:"), self.warnings("c")[0])
        self.net.nic("c", "eth1", "private", "10.0.0.3/24")
        self.assert_works(PRIVATE)

    def test_the_agent_waits_for_the_interface(self):
        self.check_waiting("interface:eth1")

    def test_the_agent_waits_for_an_address_in_the_range(self):
        self.check_waiting("10.0.0.0/8")


class WithWarnings(_address_case.Case):
    has_programs = True

    def test_a_joiner_is_behind_a_published_port(self):
        build.published_ports(self.net, "c")
        self.start_in_order()
        self.assert_warns("c", "172.17.0.2:7946", "this node")
        self.stop("c")
        # The others have heard of `c` at that address, and may have declared it failed before it left.
        wrong = "172.17.0.2:7946"
        self.until(lambda: self.agents["a"].members().get(wrong) in ("alive", "suspect"))
        self.agents["a"].run("force-leave", wrong)
        self.until(lambda: [machine for machine in "ab" if self.agents[machine].members().get(wrong, "left") != "left"])
        self.assert_works_with({"c": "10.0.0.3"}, PRIVATE)

    def test_all_containers_have_the_same_address(self):
        build.published_ports(self.net, MEMBERS)
        self.start_in_order()
        for machine in "bc":
            self.assert_warns(machine, "172.17.0.2:7946", "both")
        self.assert_works_with(each(PRIVATE), PRIVATE)

    def test_each_machine_is_in_another_cloud(self):
        build.clouds(self.net, b=2, c=3)
        self.start_in_order()
        for machine in "bc":
            self.assert_warns(machine, "10.1.0.1:7946")
        self.assert_works_with(each("203.0.113.{}"), "203.0.113.{}")

    def test_a_cluster_on_a_lan_gets_a_member_through_a_tunnel(self):
        build.two_sites(self.net)
        self.net.start_tunnels()
        self.net.name("host1", "192.168.1.1", on="ab")
        self.start_in_order("ab")
        self.until_members(**each("192.168.1.{}", "ab"))
        self.start("c")
        self.assert_warns("c", "192.168.1.1:7946", "advertise interface:")
        self.assert_no_other_members("ab")
        self.assert_works_with(dict.fromkeys(MEMBERS, "interface:wg0"), TUNNEL)

    def start_newcomer_on_another_network(self):
        """`c` names the seed by its public address, and `b` has no way to the public network."""
        build.public_and_private(self.net)
        self.net.ip("b", "link delete eth0")
        self.net.name("host1", "198.51.100.1", on="c")
        self.start_in_order("ab")
        self.until_members(**each(PRIVATE, "ab"))
        self.start("c")
        self.assert_warns("c", "10.0.0.1", "198.51.100.3")
        self.assertEqual([self.own_address(machine) for machine in MEMBERS], ["10.0.0.1", "10.0.0.2", "198.51.100.3"])
        self.used.add(("c", "198.51.100.3"))

    def test_a_newcomer_on_another_network_sets_advertise(self):
        self.start_newcomer_on_another_network()
        self.assert_works_with({"c": "10.0.0.3"}, PRIVATE)

    def test_a_newcomer_on_another_network_renames_its_seed(self):
        self.start_newcomer_on_another_network()
        self.net.name("host1", "10.0.0.1")
        self.assert_works_with({}, PRIVATE)


if __name__ == "__main__":
    _address_case.main()
