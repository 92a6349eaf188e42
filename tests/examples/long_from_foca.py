"""The program that was ported from foca gets its broadcast, and the notifications that docs/from-foca.md describes."""

import os
import subprocess
import unittest

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "from_foca")


class FromFoca(unittest.TestCase):
    def lines_of(self, name):
        done = subprocess.run([PROGRAM], capture_output=True, text=True, timeout=60, check=True)
        return [line.split(": ")[1] for line in done.stdout.splitlines() if line.startswith(name)]

    def test_a_restart_is_a_rename_without_up_or_down(self):
        expected = ["member-up bob 200", "active alice 7", "rename bob 201, was 200", "member-down bob 201"]
        self.assertEqual(self.lines_of("alice"), [*expected, "idle alice 7"])

    def test_a_member_that_restarts_with_a_losing_number_rejoins(self):
        first_run = ["member-up alice 7", "active bob 200", "job 5 exited with 42"]
        second_run = ["member-up alice 7", "rejoin bob 201, was 101", "active bob 201"]
        self.assertEqual(self.lines_of("bob"), [*first_run, *second_run, "defunct bob 201"])


if __name__ == "__main__":
    unittest.main()
