"""Short histories of sites. slow_histories.py has the others, and gives these their full time."""

import time

import _address_case
import _history
import _topologies as build
from _history import FORMED_S, SEEDS
from _network import _agents
from _topologies import PRIVATE, PUBLIC
from _topology import each


class Short:
    def test_the_private_network_is_late_after_a_power_cut(self):
        build.public_and_private(self.net)
        self.form(f"lan,{SEEDS}", PRIVATE)
        self.cut_power()
        self.net.ip_each("address delete 10.0.0.{}/24 dev eth1")
        self.boot()
        time.sleep(6)
        self.net.ip_each("address add 10.0.0.{}/24 dev eth1")
        self.assert_after(45, PRIVATE)
        self.restart_together()
        self.assert_after(40, PRIVATE)

    def test_private_seeds_are_added_to_a_cluster_that_lan_has_formed(self):
        build.public_and_private(self.net)
        self.form("lan", PUBLIC)
        self.net.join_all(f"lan,{SEEDS}")
        self.restart_together()
        self.assert_after(42, PRIVATE)

    def test_the_range_of_a_vpn_lies_inside_that_of_a_lan(self):
        for machine, subnet in each("192.168.{}", "ab").items():
            self.net.nic(machine, "eth0", f"office-{machine}", f"{subnet}.5/24", via=f"{subnet}.1")
        self.net.nic("c", "eth0", "office-c", "10.1.1.3/8", via="10.0.0.1")
        self.net.nic_each("wg0", "vpn", "10.8.0.{}/24")
        self.form("10.8.0.1,10.8.0.2", "10.8.0.{}")
        self.assert_after(12, "10.8.0.{}")


class WithShortWaits(Short, _history.History):
    grace_s = _agents.DEADLINE  # a busy machine must not block a merge

    def assert_after(self, seconds, pattern=None, **addresses):
        super().assert_after(min(seconds, FORMED_S), pattern, **addresses)


if __name__ == "__main__":
    _address_case.main()
