"""Three machines form a cluster on the most common networks: `a` is the seed host1, and has no `join` unless a test
says so. slow_topologies.py has the other networks."""

import _address_case
import _topologies as build
from _address_case import usually
from _topologies import PRIVATE, VAGRANT


class Common(_address_case.Case):
    has_programs = True

    @usually("key/first")
    def test_vagrant(self):
        build.vagrant(self.net)
        self.assert_forms(VAGRANT)

    @usually("credential/last")
    def test_a_firewalled_public_network(self):
        build.public_firewalled(self.net)
        self.assert_forms(PRIVATE)

    @usually("key/last")
    def test_the_same_join_everywhere_announces_no_guess(self):
        build.public_and_private(self.net)
        self.net.join_all("10.0.0.1")
        self.assert_forms(PRIVATE)

    @usually("key/first")
    def test_members_advertise_different_families(self):
        """Their packets leave from two source addresses."""
        build.dual_stack(self.net)
        self.net.join_all("host1")
        self.net.advertise = {"b": "2001:db8:1::2"}
        self.assert_forms(PRIVATE, b="2001:db8:1::2")

    @usually("credential/first")
    def test_the_seed_is_behind_a_published_port(self):
        build.published_ports(self.net, "a")
        self.start_in_order()
        for machine in "bc":
            self.assert_warns(machine, "172.17.0.2:7946", "that machine")
        self.assert_works_with({"a": "10.0.0.1"}, PRIVATE)


if __name__ == "__main__":
    _address_case.main()
