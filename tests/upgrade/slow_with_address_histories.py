"""Histories of sites that begin with version 0.7, whose snapshot has only the last address of a member."""

import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _address_case  # noqa: E402
import _earlier  # noqa: E402
import _topologies as build  # noqa: E402
from _history import SEEDS, History  # noqa: E402
from _topologies import PRIVATE, PUBLIC, UNIQUE_LOCAL  # noqa: E402

PUBLIC_SEEDS = "198.51.100.1,198.51.100.2"


class Upgrades(History):
    def setUp(self):
        super().setUp()
        build.public_and_private(self.net)
        self.is_upgraded = False

    def selkie(self, machine):
        return super().selkie(machine) if self.is_upgraded else _earlier.release(_earlier.VERSION_0_7) / "bin/selkie"

    def upgrade(self):
        """An upgrade that skips releases stops all members first."""
        self.is_upgraded = True
        self.restart_together()

    def test_the_cluster_moves_between_a_rollback_and_the_second_upgrade(self):
        self.form(PUBLIC_SEEDS, PUBLIC)
        self.upgrade()
        self.assert_after(5, PUBLIC)
        self.assert_no_complaints()
        self.is_upgraded = False
        self.net.join_all(SEEDS)
        self.restart_together()
        self.assert_after(10, PRIVATE)
        self.net.join_all("lan")
        self.upgrade()
        self.assert_after(40, PRIVATE)
        self.assert_no_complaints()

    def check_seeds_that_0_7_ignores(self, seeds):
        self.net.join_all(f"lan,{seeds}")
        self.restart_in_turn()
        self.assert_after(5, PRIVATE)
        self.upgrade()
        self.assert_after(40, PRIVATE)

    def test_the_only_seed_is_a_retired_one_on_the_public_network(self):
        self.form(SEEDS, PRIVATE)
        self.check_seeds_that_0_7_ignores("198.51.100.9")

    def test_the_seeds_are_public_and_only_their_public_ports_are_open(self):
        self.form(SEEDS, PRIVATE)
        self.net.nft("c", "input", "ct state established accept", "iifname eth0 udp dport { 7946, 17946 } drop")
        self.check_seeds_that_0_7_ignores(PUBLIC_SEEDS)

    def test_a_member_whose_seeds_contradict_its_address_boots_long_before_the_others(self):
        self.form("lan", PUBLIC)
        self.net.join_all(f"lan,{SEEDS}")
        self.stop("abc")
        self.is_upgraded = True
        self.boot("c")
        time.sleep(45)
        self.assertEqual(self.own_address("c"), "198.51.100.3")
        self.boot("ab")
        self.assert_after(15, PUBLIC)

    def test_a_member_advertises_a_deprecated_address(self):
        self.net.nic_each("eth2", "ipv6", "fd00::{}/64")
        time.sleep(2)
        self.form("fd00::1,fd00::2", UNIQUE_LOCAL)
        self.net.ip("c", "address add fd00::13/64 dev eth2 nodad")
        self.net.ip("c", "address change fd00::3/64 dev eth2 nodad preferred_lft 0")
        self.assert_stays(7, UNIQUE_LOCAL)
        self.upgrade()
        self.assert_stays(15, UNIQUE_LOCAL)

    def test_private_seeds_are_added_after_the_upgrade(self):
        self.form("lan", PUBLIC)
        self.upgrade()
        self.assert_after(5, PUBLIC)
        self.net.join_all(f"lan,{SEEDS}")
        self.restart_in_turn()
        self.assert_after(20, PRIVATE)
        self.assert_no_complaints()


if __name__ == "__main__":
    _earlier.release(_earlier.VERSION_0_7)  # may have to be built
    _address_case.main()
