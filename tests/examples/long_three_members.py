"""A reader changes three_members.c: its options, so that its static memory is too small, or its story."""

import re
import subprocess
import unittest

import _selkie
from _amalgamation import Amalgamation

SOURCE = (_selkie.SOURCE / "examples/three_members.c").read_text()
ARRAY = re.compile(r"(?:engine|timer)_memory\[\d+\]")


class ThreeMembers(unittest.TestCase):
    def test_it_reports_a_replacement_that_comes_before_the_crash_is_noticed(self):
        program = Amalgamation(self).build(SOURCE.replace("SELKIE_S(15)", "SELKIE_S(2)"))
        printed = subprocess.check_output([program], text=True)
        self.assertNotIn("member-down", printed)
        self.assertIn("alice: dave replaces carol", printed)

    def test_it_prints_the_sizes_with_which_it_runs(self):
        engine = Amalgamation(self)
        for options in (".max_members = 32", ".max_members = 8, .max_data_size = 64"):
            with self.subTest(options=options):
                source = SOURCE.replace(".max_members = 8", options)
                refused = subprocess.run([engine.build(source)], capture_output=True, text=True)
                needed = ARRAY.findall(refused.stdout)
                self.assertEqual((refused.returncode, len(needed)), (1, 2), refused.stdout)

                for too_small, large_enough in zip(ARRAY.findall(source), needed):
                    source = source.replace(too_small, large_enough)
                self.assertIn("alice: member-up dave", subprocess.check_output([engine.build(source)], text=True))


if __name__ == "__main__":
    unittest.main()
