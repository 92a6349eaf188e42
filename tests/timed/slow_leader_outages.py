"""The command of `selkie run --leader` in short outages, with real clocks. node/leader/long_outages.c simulates many
more outages, with the margins that these tests confirm."""

import contextlib
import pathlib
import signal
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import _agents  # noqa: E402
from _agents import until  # noqa: E402
from _supervised import POLITE, STUBBORN, Election  # noqa: E402


@contextlib.contextmanager
def paused(*agents):
    for agent in agents:
        agent.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for agent in agents:
            agent.signal(signal.SIGCONT)


class Outages(unittest.TestCase):
    def begin(self, setup):
        """Only the leader has a supervisor, so it is the only candidate."""
        agents = self.enterContext(_agents.Agents())
        flags = ("--election", "db quorum=2 supervised")
        self.leader = agents.start("--name", "m1", *flags, name="m1")
        self.voters = [agents.start("--name", name, *flags, name=name, join=self.leader) for name in ("m2", "m3")]
        self.election = Election(self, agents.folder, "db")
        self.supervisor = self.election.supervise(self.leader, setup)
        until(self.election.runs, self.leader)

    def test_the_command_outlasts_a_second_without_a_quorum(self):
        self.begin(POLITE)
        for step in range(10):
            time.sleep(1 + step * 0.125)  # so that the outages begin at different times after a renewal
            with paused(*self.voters):
                time.sleep(1)
        self.assertEqual(self.election.actions(), ["start m1"])

    def test_after_a_longer_outage_another_candidate_runs_the_command(self):
        self.begin(POLITE)
        self.election.supervise(self.voters[0])
        self.leader.until_prints('"can_lead": 2', "leader", "db", "--json")
        with paused(self.leader):
            until(lambda: "stop m1" in self.election.actions(), self.leader)
        until(lambda: len(self.election.runs()) > 2, self.leader)
        self.assertEqual(self.election.actions(), ["start m1", "stop m1", "start m2"])

    def test_without_a_quorum_the_command_has_time_to_stop(self):
        self.begin("trap 'sleep 0.4; note stop; exit 0' TERM")
        with paused(*self.voters):
            time.sleep(2.5)  # SIGTERM comes within 1.9 s
            self.assertEqual(self.election.actions(), ["start m1", "stop m1"])
        self.assertNotIn("killed the command", self.election.log())

    def test_the_command_is_killed_soon_if_all_voters_stop_together(self):
        self.begin(STUBBORN)
        began = time.monotonic()
        for agent in (self.leader, *self.voters):
            agent.signal(signal.SIGTERM)
        until(lambda: "killed the command" in self.election.log(), self.leader)
        self.assertAlmostEqual(time.monotonic() - began, 2.5, delta=1)

    def test_the_command_can_stop_slowly_if_its_supervisor_stops_before_the_agents(self):
        self.begin("trap 'sleep 4; note stop; exit 0' TERM")
        self.supervisor.terminate()
        self.assertEqual(self.supervisor.wait(_agents.DEADLINE), 0)
        self.assertEqual(self.election.actions(), ["start m1", "stop m1"])


if __name__ == "__main__":
    unittest.main()
