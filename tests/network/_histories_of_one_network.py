"""The histories of slow_histories.py in which each machine has one network."""

import time

import _topologies as build
from _address_case import usually
from _history import FORMED_S, SEEDS, History
from _topologies import PRIVATE
from _topology import each


class OneNetwork(History):
    """Most sites. Nothing may be slow, and nothing is worth a warning."""

    def check_routine(self):
        self.boot("a")
        self.start("bc")
        self.assert_joins(PRIVATE)
        self.assert_after(FORMED_S, PRIVATE)
        self.assert_no_complaints()
        self.restart_in_turn()
        self.assert_after(8, PRIVATE)
        self.assert_no_complaints()
        self.cut_power()
        self.start("cba")
        self.assert_joins(PRIVATE)
        self.assert_after(12, PRIVATE)
        self.assert_no_complaints()
        self.assert_logs_are_quiet()

    def test_the_same_two_seeds(self):
        build.flat(self.net)
        self.net.join_all(SEEDS)
        self.check_routine()

    def test_lan_on_hosts_of_docker(self):
        build.flat(self.net)
        self.net.nic_each("docker0", "docker{}", "172.17.0.1/16")
        self.net.nic_each("br-0123456789ab", "compose{}", "172.18.0.1/16")
        self.net.join_all("lan")
        self.check_routine()

    def test_a_seed_without_join_whose_name_has_both_families(self):
        build.flat(self.net)
        build.add_ipv6(self.net)
        self.check_routine()

    def test_no_snapshots_and_one_name_for_all(self):
        build.flat(self.net)
        build.name_all(self.net, PRIVATE)
        self.net.join_all("all")
        self.has_snapshots = False
        self.check_routine()

    @usually("credential/first")
    def test_a_lease_is_late_after_a_reboot(self):
        build.flat(self.net)
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.assert_no_complaints()
        self.stop("c")
        self.net.ip("c", "address delete 10.0.0.3/24 dev eth0")
        self.boot("c")
        time.sleep(8)
        self.net.ip("c", "address add 10.0.0.3/24 dev eth0", "route replace default via 10.0.0.254")
        self.assert_joins(PRIVATE)
        self.assert_after(10, PRIVATE)
        self.assert_no_complaints()
        self.assert_logs_are_quiet()

    def test_a_machine_moves_to_another_vlan_and_the_only_seed_is_retired(self):
        build.flat(self.net)
        self.net.router("router", lan="10.0.0.254/24", vlan="10.1.0.254/24")
        self.form("lan,10.0.0.1", PRIVATE)
        self.stop("c")
        self.net.ip("c", "address delete 10.0.0.3/24 dev eth0")
        self.net.connect("c", "eth0", "vlan")
        self.net.ip("c", "address add 10.1.0.3/24 dev eth0", "route replace default via 10.1.0.254")
        self.boot("c")
        self.assert_joins(PRIVATE, c="10.1.0.3")
        time.sleep(FORMED_S)
        self.assertEqual(self.agents["a"].run("drain", "--all")[0], 0)
        self.assertEqual(self.agents.pop("a").run("leave")[0], 0)
        time.sleep(5)
        self.restart_in_turn("c")
        self.assert_after(20, b="10.0.0.2", c="10.1.0.3")
        self.assert_no_complaints()
        self.assert_logs_are_quiet()

    def give_pod_address(self, pod, address):
        """As Calico does."""
        self.net.ip("node", f"route add {address} dev to-{pod}")
        routes = "route replace 169.254.1.1 dev eth0", "route replace default via 169.254.1.1"
        self.net.ip(pod, f"address add {address}/32 dev eth0", *routes)

    def test_a_pod_returns_with_its_volume_in_another_subnet(self):
        for pod, address in each(PRIVATE).items():
            self.net.nic("node", f"to-{pod}", f"link-{pod}", "169.254.1.1/32")
            self.net.nic(pod, "eth0", f"link-{pod}")
            self.give_pod_address(pod, address)
        self.net.forward("node")
        build.name_all(self.net, PRIVATE)
        self.form("all", PRIVATE)
        self.assert_no_complaints()
        self.stop("c")
        self.net.ip("c", "address delete 10.0.0.3/32 dev eth0")
        self.give_pod_address("c", "10.7.3.9")
        self.start("c")
        self.assert_joins(PRIVATE, c="10.7.3.9")
        self.net.name("all", "10.0.0.1", "10.0.0.2", "10.7.3.9")
        self.assert_after(15, PRIVATE, c="10.7.3.9")
        self.assert_no_complaints()
        self.restart_in_turn("c")
        self.assert_after(5, PRIVATE, c="10.7.3.9")
        self.assert_no_complaints()
        self.assert_logs_are_quiet()
