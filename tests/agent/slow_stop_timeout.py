"""`selkie run --leader --stop-timeout` gives a command more than the default of 30 seconds."""

import subprocess
import unittest

import _agents
import _manual
from _agents import _selkie, until
from _supervised import Election

# The command exits at once, and leaves the work to a process that survives the SIGTERM for its group.
SLOW = "trap '' TERM; trap '(sleep 36; note stop) & kill -KILL $job; exit 0' INT; sleep 1000 & job=$!; note start; wait"


@unittest.skipIf(_selkie.PORTABLE, "`run --leader` needs Linux")
class LongStop(unittest.TestCase):
    def test_the_lease_and_the_leave_wait_for_the_command(self):
        agents = self.enterContext(_agents.Agents())
        agent = agents.start("--election", "scheduler quorum=1 supervised", name="m1")
        election = Election(self, agents.folder, "scheduler")
        words = _manual.block("docs/failover.md", "selkie run --leader scheduler --stop").split()
        election.supervise(agent, SLOW, flags=words[words.index("scheduler") + 1:words.index("--")])
        until(election.runs, agent)
        subprocess.run([_selkie.SELKIE, "leave", "--socket", agent.socket], check=True, timeout=90)
        self.assertEqual(election.actions(), ["start m1", "stop m1"])


if __name__ == "__main__":
    unittest.main()
