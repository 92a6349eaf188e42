"""spin explores all states of lease.pml: it is safe as specified, and unsafe without any one of its safety rules."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

MODEL = pathlib.Path(__file__).with_name("lease.pml")
OVERLAP, TERMS, SECOND_LEADER = r"lease\[k\]==0", r"term\[c\]>latest_led_term", r"latest_led_term==0"


def check(*defines):
    """Returns the report of the verifier. For small models, optimising it would take longer than running it."""
    level = "-O1" if "CAMPAIGNS=3" in defines else "-O0"
    with tempfile.TemporaryDirectory() as folder:
        shutil.copy(MODEL, folder)
        for command in (
            ["spin", *(f"-D{define}" for define in defines), "-a", MODEL.name],
            ["cc", level, "-w", "-DSAFETY", "-DNOREDUCE", "-DBFS", "pan.c", "-o", "pan"],
            ["./pan", "-w22"],
        ):
            done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True)
        return done.stdout


@unittest.skipUnless(shutil.which("spin"), "spin is missing (Debian: spin)")
class ModelTest(unittest.TestCase):
    def assert_safe(self, *defines):
        report = check(*defines)
        self.assertIn("errors: 0", report)
        self.assertNotRegex(report, "(?i)not completed|too small|out of memory")
        print(defines, re.search(r"\S+ states, stored", report)[0])

    def assert_violates(self, invariant, *defines):
        self.assertRegex(check(*defines), f"assertion violated.*{invariant}")


class Lease(ModelTest):
    def test_leases_never_overlap_and_terms_rise(self):
        self.assert_safe()

    def test_right_wall_clocks_replace_snapshots(self):
        self.assert_safe("RIGHT_WALL_CLOCKS")

    def test_without_both_leases_still_never_overlap(self):
        self.assert_safe("NO_SNAPSHOTS", "ONLY_LEASES")

    def test_a_host_with_a_stop_timeout_can_rely_on_its_last_lease(self):
        self.assert_safe("STOP_TIMEOUT")
        self.assert_violates(OVERLAP, "STOP_TIMEOUT", "RELEASE_BEFORE_STOP", "ONLY_LEASES")

    def test_extended_leases_never_overlap(self):
        self.assert_safe("LEASE=1", "EXTENSION=2", "STOP_TIMEOUT")
        for defect in ("RESTARTS_WITH_SHORTER_LEASE", "VOTE_SHRINKS", "COUNTS_WHAT_IT_ASKED"):
            with self.subTest(defect):
                self.assert_violates(OVERLAP, "LEASE=1", "EXTENSION=2", "ONLY_LEASES", defect)

    def test_extended_leases_never_overlap_when_voters_are_replaced(self):
        self.assert_safe("LEASE=1", "EXTENSION=2", "NO_SNAPSHOTS", "NO_TERMS", "ONLY_LEASES")

    def test_the_model_elects_one_leader_after_another(self):
        self.assert_violates(SECOND_LEADER, "NEVER_A_SECOND_LEADER")

    def test_leases_overlap_without_any_of_their_rules(self):
        for defect in ("SHARED_VOTES", "SHORT_VOTE", "NO_QUARANTINE", "LEASE_FROM_REPLY"):
            with self.subTest(defect):
                self.assert_violates(OVERLAP, defect, "ONLY_LEASES")

    def test_terms_fall_or_repeat_without_any_of_their_rules(self):
        for defect in ("NO_FLOOR", "NO_SNAPSHOTS", "LEASE_RESUMES"):
            with self.subTest(defect):
                self.assert_violates(TERMS, defect)


if __name__ == "__main__":
    unittest.main()
