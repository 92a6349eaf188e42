"""Version 0.14.1: `provisional` in the owners of a job. The variable SELKIE names the program."""

import json
import os
import subprocess
import tempfile
import unittest

SELKIE = os.environ["SELKIE"]
SECONDS = 120  # far more than anything here takes


class Agent(unittest.TestCase):
    def test_a_lone_agent_is_not_a_provisional_owner(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        options = {"cwd": folder, "env": {**os.environ, "SELKIE_SOCKET": f"{folder}/s"}}
        agent = subprocess.Popen([SELKIE, "agent", "--bind", "127.0.0.1:0"], stderr=subprocess.DEVNULL, **options)
        self.addCleanup(agent.wait)
        self.addCleanup(agent.kill)
        subprocess.check_output([SELKIE, "wait", "--timeout", f"{SECONDS}s"], **options)
        answer = json.loads(subprocess.check_output([SELKIE, "owner", "--job", "--json", "backup"], **options))
        self.assertIs(answer["owners"][0]["self"], True)
        self.assertIs(answer["provisional"], False)


if __name__ == "__main__":
    unittest.main()
