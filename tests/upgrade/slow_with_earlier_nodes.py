"""Nodes of the previous release and of this version form one cluster, in simulated time: runs the programs that use
program/versions.h."""

import pathlib
import re
import statistics
import subprocess
import tempfile
import unittest

import _earlier


class MixedCluster(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.previous = _earlier.library(_earlier.previous(), "libselkie-node.so")
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.prefix = _earlier.current(cls.folder)

    def run_seeds(self, name, seeds):
        """Build a program, run it with each seed, and return what all runs printed."""
        versions = _earlier.PROGRAMS / "versions.c"
        calls = re.findall(r"\bX\(\w+, (\w+),", versions.read_text())
        wrapped = ["selkie_schedule_push", *(f"selkie_node_{call}" for call in calls)]
        common = _earlier.ROOT / "tests/common"
        sources = [_earlier.PROGRAMS / f"{name}.c", versions, common / "network.c", common / "authority.c"]
        flags = [f"-Wl,--wrap={function}" for function in wrapped]
        program = _earlier.link(self.folder / name, self.prefix, ["selkie-node", "selkie"], *sources, *flags)
        output = ""
        for seed in seeds:
            done = subprocess.run([program, self.previous, str(seed)], stdout=subprocess.PIPE, text=True)
            with self.subTest(seed=seed):
                self.assertEqual(done.returncode, 0, done.stdout)
            output += done.stdout
        return output

    def test_events_queries_and_messages_arrive(self):
        self.run_seeds("mixed_nodes", range(1, 21))

    def test_messages_keep_their_guarantees_under_faults(self):
        self.run_seeds("mixed_messages", range(1, 101))

    def test_requests_get_their_responses_and_rejections(self):
        self.run_seeds("mixed_requests", range(1, 11))

    def test_requests_to_owners_get_their_responses_under_faults(self):
        self.run_seeds("mixed_owner_requests", range(1, 21))

    def test_the_store_survives_an_upgrade_and_a_rollback_with_faults(self):
        self.run_seeds("mixed_store", range(1, 101))

    def test_writes_and_deletes_reach_all_full_stores_and_the_traffic_at_rest_has_not_grown(self):
        mixtures = 0b0001, 0b0010, 0b0111, 0b1010, 0b1110, 0b1111
        with_credentials = 0b1_0101, 0b1_1010
        print(self.run_seeds("mixed_full_store", (*mixtures, *with_credentials)), end="")

    def test_there_is_a_leader_apart_from_handovers(self):
        gaps = [int(gap) for gap in re.findall(r"handover (\d+) ms", self.run_seeds("mixed_leader", range(1, 201)))]
        print(f"{len(gaps)} handovers: median {statistics.median(gaps)} ms, longest {max(gaps)} ms")

    def test_long_leases_do_not_overlap_beside_earlier_voters(self):
        output = self.run_seeds("mixed_leases", range(1, 101))
        mixed_s = sum(int(seconds) for seconds in re.findall(r"mixed for (\d+) s", output))
        self.assertGreater(mixed_s, 1000, "long leases hardly ever ran beside earlier voters")

    def test_impaired_members_move_keys_in_both_versions_but_no_jobs(self):
        self.run_seeds("mixed_impaired", range(1, 11))

    def test_elections_on_a_bad_network_take_at_most_1_s_longer(self):
        print(self.run_seeds("election_under_loss", [1]), end="")

    def test_traffic_at_rest_has_not_grown(self):
        print(self.run_seeds("traffic_at_rest", [1]), end="")


if __name__ == "__main__":
    unittest.main()
