"""The program of docs/firmware.md prints three_members.txt. tests/firmware runs it on bare metal."""

import subprocess
import unittest

import _selkie


class ThreeMembers(unittest.TestCase):
    def test_the_members_see_each_other_join_and_fail(self):
        printed = subprocess.check_output([_selkie.BUILD / "examples" / "three_members"], text=True, timeout=60)
        self.assertEqual(printed.strip(), (_selkie.SOURCE / "tests/examples/three_members.txt").read_text().strip())


if __name__ == "__main__":
    unittest.main()
