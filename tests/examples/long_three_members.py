"""A reader changes the options of three_members.c, so that its static memory is too small."""

import re
import subprocess
import unittest

import _selkie
from _amalgamation import Amalgamation

SOURCE = (_selkie.SOURCE / "examples/three_members.c").read_text()
ARRAY = re.compile(r"(?:engine|timer)_memory\[\d+\]")


class ThreeMembers(unittest.TestCase):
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
