"""Version 0.12: `lease=` in state/agent.conf, and `selkie wait --ready`. The variable SELKIE names the program."""

import os
import pathlib
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
SECONDS = 120  # far more than anything here takes
SETTINGS = pathlib.Path(__file__).resolve().parents[1] / "state/agent.conf"


class Agent(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.options = {"cwd": folder, "env": {**os.environ, "SELKIE_SOCKET": f"{folder}/s"}}

    def status_of(self, *words):
        return subprocess.run([SELKIE, *words], capture_output=True, timeout=SECONDS, **self.options).returncode

    def start(self, *flags):
        agent = subprocess.Popen([SELKIE, "agent", *flags], stderr=subprocess.DEVNULL, **self.options)
        self.addCleanup(agent.wait)
        self.addCleanup(agent.kill)

    def test_the_first_election_waits_for_the_lease_of_the_settings(self):
        self.assertEqual(self.status_of("validate", "--config", SETTINGS), 0)
        start = time.monotonic()
        self.start("--config", SETTINGS)
        while self.status_of("leader", "short") != 0:
            self.assertLess(time.monotonic() - start, SECONDS)
            time.sleep(0.1)
        self.assertGreater(time.monotonic() - start, 4)

    def test_only_a_running_agent_is_ready(self):
        self.assertEqual(self.status_of("wait", "--ready", "--timeout", "0"), 1)
        self.start("--bind", "127.0.0.1:0")
        self.assertEqual(self.status_of("wait", "--ready", "--timeout", "100s"), 0)


if __name__ == "__main__":
    unittest.main()
