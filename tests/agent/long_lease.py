"""The setting `lease=` of an election. timed/slow_long_lease.py has the long outages."""

import signal
import time
import unittest

import _agents
import _selkie
from _agents import request, until
from _status import until_finding
from _supervised import Election


class Lease(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_voters_and_observers_explain_the_wait_for_the_first_leader(self):
        candidate = self.agents.start("--election", "db quorum=2 lease=60s")
        self.assertNotIn("lease", until_finding(candidate, "no-leader"), "a voter is missing, so waiting does not help")
        self.assertNotIn("lease", candidate.run("leader", "db")[2])
        witness = self.agents.start("--election", "db quorum=2 witness lease=1m", join=candidate)
        observer = self.agents.start(join=candidate)
        for agent, hint in (candidate, "lease of 60 s"), (witness, "lease of 60 s"), (observer, "lease"):
            until_finding(agent, "no-leader", hint)
            until(lambda: "lease" in agent.run("leader", "db")[2], agent)

    @unittest.skipIf(_selkie.PORTABLE, "`run --leader` needs Linux")
    def test_after_a_reload_the_command_outlasts_a_pause_of_its_supervisor(self):
        settings = self.agents.folder / "agent.conf"
        settings.write_text("election db quorum=1 supervised lease=3s\n")
        agent = self.agents.start("--config", settings, name="m1")
        election = Election(self, self.agents.folder, "db")
        supervisor = election.supervise(agent)
        until(election.runs, agent)
        settings.write_text("election db quorum=1 supervised lease=60s\n")
        self.assertEqual(agent.run("reload"), (0, "", ""))
        time.sleep(2)  # for a renewal and the next grant, which no route shows
        before = election.runs()
        supervisor.send_signal(signal.SIGSTOP)
        time.sleep(3.5)  # longer than the default lease
        self.assertEqual(request(agent, "GET", "leader?election=db")[1]["state"], "leader")
        supervisor.send_signal(signal.SIGCONT)
        self.assertTrue(election.is_running())
        self.assertEqual(election.runs(), before)


if __name__ == "__main__":
    unittest.main()
