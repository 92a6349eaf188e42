"""spin explores all states of orphans.pml: it is safe as specified, and unsafe without any one of its rules."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

MODEL = pathlib.Path(__file__).with_name("orphans.pml")


def check(*defines):
    """Returns the report of the verifier."""
    with tempfile.TemporaryDirectory() as directory:
        shutil.copy(MODEL, directory)
        for command in (
            ["spin", *(f"-D{define}" for define in defines), "-a", MODEL.name],
            ["cc", "-O0", "-w", "-DSAFETY", "-DNOREDUCE", "pan.c", "-o", "pan"],
            ["./pan", "-w22"],
        ):
            done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=True)
        return done.stdout


@unittest.skipUnless(shutil.which("spin"), "spin is missing (Debian: spin)")
class Orphans(unittest.TestCase):
    def test_a_revocation_deletes_nothing_and_an_endorsement_ends_the_orphans(self):
        report = check()
        self.assertIn("errors: 0", report)
        self.assertNotRegex(report, "(?i)not completed|too small|out of memory")
        print(re.search(r"\S+ states, stored", report)[0])

    def test_each_rule_is_needed(self):
        for defect, invariant in (
            ("ACCEPT_ORPHANS", "nothing_new"),
            ("COPY_IS_NEW_WRITE", "keeps_(valid|orphan)"),
            ("ANY_VALID_RECORD", "keeps_orphan"),
            ("ANY_ORPHAN_YIELDS", "keeps_orphan"),
            ("COPY_REPLACES_LATER_ORPHANS", "keeps_orphan"),
            ("COUNT_ALONE", "endorsed"),
            ("FUTURE_ORPHANS_STAY", "unpinned"),
        ):
            with self.subTest(defect):
                self.assertRegex(check(defect), f"assertion violated {invariant}")


if __name__ == "__main__":
    unittest.main()
