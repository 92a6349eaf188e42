"""The command with which users test their system."""

import subprocess
import unittest

import _manual
import _selkie


class SelfTest(unittest.TestCase):
    def test_it_passes_on_linux(self):
        command = _manual.block("docs/platforms.md", "scripts/selftest").strip()
        done = subprocess.run([command, _selkie.BUILD], cwd=_selkie.SOURCE, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("selkie's libraries work on this system", done.stdout)
        self.assertIn("selkie's agent works on this system", done.stdout)
        self.assertIn("ok     the README's program starts", done.stdout)


if __name__ == "__main__":
    unittest.main()
