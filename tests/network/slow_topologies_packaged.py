"""The topologies of slow_topologies.py, with the packaged settings: each agent has `join lan` before its seeds."""

import re
import time

import _address_case
import _topologies as build
import slow_topologies
from _topology import MEMBERS


class Packaged:
    is_packaged = True
    has_programs = False  # they do not read these settings

    def rows(self, machine):
        """`lan` can meet a member on another network before a seed answers. That address then stays listed as left."""
        return [row for row in super().rows(machine) if row["status"] != "left"]


class Common(Packaged, slow_topologies.Common):
    def assert_warns(self, machine, *parts):
        """`b` and `c` meet through `lan`, so a seed that they cannot join is only a notice in `selkie status`."""
        pattern = ".*".join(map(re.escape, (parts[0], "`advertise", *parts[1:])))
        self.until(lambda: not re.search(pattern, "\n".join(self.warnings(machine))) and f"{machine} does not warn")
        self.agents[machine].until_prints(pattern, "status")


class WithoutSettings(Packaged, slow_topologies.WithoutSettings):
    def test_of_the_addresses_of_a_name_the_advertised_one_wins(self):
        """Unless `lan` is faster than the name. The cluster then works with both families."""
        build.dual_stack(self.net)
        self.net.advertise = {"a": "2001:db8:1::1"}
        self.start_in_order()
        time.sleep(15)
        self.assert_works(**{machine: self.own_address(machine) for machine in MEMBERS})


class WithOneSettingForAll(Packaged, slow_topologies.WithOneSettingForAll):
    pass


class WithWarnings(Packaged, slow_topologies.WithWarnings):
    pass


if __name__ == "__main__":
    _address_case.main()
