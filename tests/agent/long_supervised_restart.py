"""What follows when `selkie run --leader` has stopped its command, and the term goes on."""

import types
import unittest

import _agents
import _selkie
from _agents import until
from _supervised import POLITE, Election

# A command runs for this long only if its supervisor has reported it to the agent.
REPORTED = f"{POLITE}; sleep 2"


@unittest.skipIf(_selkie.PORTABLE, "`run --leader` needs Linux")
class TwoVoters(unittest.TestCase):
    leader_program = other_program = supervisor_program = _selkie.SELKIE

    def setUp(self):
        agents = self.enterContext(_agents.Agents())
        flags = ("--election", "db quorum=2 supervised")
        self.leader = agents.start("--name", "m1", *flags, name="m1", program=self.leader_program)
        self.other = agents.start("--name", "m2", *flags, name="m2", join=self.leader, program=self.other_program)
        self.link = agents.folder / "leader.link"
        self.link.symlink_to(self.leader.socket)
        self.election = Election(self, agents.folder, "db")
        linked = types.SimpleNamespace(socket=self.link)
        self.election.supervise(linked, REPORTED, name="m1", program=self.supervisor_program)
        until(self.election.runs, self.leader)

    def interrupt_supervisor(self):
        """Keeps the renewals from the supervisor. Unlike an outage, that cannot end the lease on a slow machine."""
        self.link.unlink()
        until(lambda: "stop m1" in self.election.actions(), self.leader)
        self.link.symlink_to(self.leader.socket)
        until(lambda: len(self.election.runs()) > 2, self.leader, self.other)


class Restart(TwoVoters):
    def test_another_candidate_takes_over(self):
        self.election.supervise(self.other)
        self.leader.until_prints('"can_lead": 2', "leader", "db", "--json")
        self.interrupt_supervisor()
        self.assertEqual(self.election.actions(), ["start m1", "stop m1", "start m2"])
        self.assertIn("election db: handing over, because", self.leader.text())
        self.assertNotIn("backing off", self.leader.text())

        self.assertEqual(self.other.run("leader", "db", "--transfer")[0], 0)
        until(lambda: self.election.actions()[3:] == ["stop m2", "start m1"], self.leader, self.other)

    def test_the_only_candidate_starts_its_command_again(self):
        self.interrupt_supervisor()
        self.assertEqual(self.election.actions(), ["start m1", "stop m1", "start m1"])
        self.assertNotIn("backing off", self.leader.text())


if __name__ == "__main__":
    unittest.main()
