"""The promise of docs/processes.md that takes half a minute to check."""

import signal
import subprocess
import time
import unittest

import _agents
from _agents import DEADLINE, _selkie


class Lingering(unittest.TestCase):
    def test_a_group_is_killed_30_seconds_after_its_command_has_exited(self):
        agent = self.enterContext(_agents.Agents()).start()
        command = [_selkie.SELKIE, "register", "--socket", agent.socket, "api:1", "--drain-delay", "0", "--"]
        script = "(trap '' TERM; echo started; exec sleep 1000); true"
        wrapper = subprocess.Popen([*command, "sh", "-c", script], stdout=subprocess.PIPE, start_new_session=True)
        self.addCleanup(wrapper.kill)
        wrapper.stdout.readline()
        begin = time.monotonic()
        wrapper.terminate()
        wrapper.communicate(timeout=DEADLINE)  # the output ends when the whole group is gone
        self.assertGreaterEqual(time.monotonic() - begin, 30)
        self.assertEqual(wrapper.returncode, -signal.SIGTERM)


if __name__ == "__main__":
    unittest.main()
