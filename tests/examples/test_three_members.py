"""The program of docs/firmware.md prints what the page shows. tests/firmware runs it on bare metal."""

import subprocess
import unittest

import _manual
import _selkie


class ThreeMembers(unittest.TestCase):
    def test_the_page_shows_what_it_prints(self):
        printed = subprocess.check_output([_selkie.BUILD / "examples" / "three_members"], text=True, timeout=60)
        self.assertEqual(printed.strip(), _manual.block("docs/firmware.md", "alice: member-up").strip())


if __name__ == "__main__":
    unittest.main()
