"""The commands of `selkie run --leader` do not overlap when the leader changes."""

import signal
import unittest

import _agents
import _loopback
import _selkie
from _agents import until
from _supervised import STUBBORN, Election


@unittest.skipIf(_selkie.PORTABLE, "`run --leader` needs Linux")
class Failover(unittest.TestCase):
    def start(self, number):
        flags = ("--name", f"m{number}", "--election", "db quorum=2 supervised", "--join", ",".join(self.addresses))
        return self.agents.start(*flags, "--profile", "local", name=f"m{number}", bind=self.addresses[number])

    def begin(self, setup, *flags):
        """The third member only votes. Returns the numbers of the leader and of the other candidate."""
        self.agents = self.enterContext(_agents.Agents())
        self.addresses = [_loopback.free_address() for _ in range(3)]
        self.members = [self.start(number) for number in range(3)]
        self.election = Election(self, self.agents.folder, "db")
        for member in self.members[:2]:
            self.election.supervise(member, setup, flags=flags)
        leader = int(until(self.election.runs, *self.members)[0][1][1:])
        return leader, 1 - leader

    def expect(self, *actions):
        until(lambda: len(self.election.actions()) >= len(actions), *self.members)
        self.assertEqual(self.election.actions(), list(actions))

    def test_a_handover_waits_for_a_command_that_stops_for_longer_than_the_lease(self):
        old, new = self.begin("trap 'sleep 4; note stop; exit 0' TERM")
        self.members[2].until_prints(r"db +m\d +\S+ +\d+ +2 ", "leader", "--all")
        self.assertEqual(self.members[2].json("leader", "db", "--transfer")["leader"]["name"], f"m{new}")
        self.expect(f"start m{old}", f"stop m{old}", f"start m{new}")

    def transfer(self, old):
        """Returns what the command prints to stderr."""
        self.members[old].until_prints(r"db +m\d +\S+ +\d+ +2 ", "leader", "--all")
        code, _, err = self.members[old].run("leader", "db", "--transfer")
        self.assertEqual(code, 0, err)
        return err

    def test_a_handover_uses_the_stop_signal_and_reports_only_a_command_that_had_to_be_killed(self):
        """The first command survives both signals, and later ones stop on SIGINT."""
        first = "touch ran; trap 'note sigint' INT"
        later = "trap 'note stop; kill -KILL $!; exit 0' INT"
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.SIG_IGN))  # as after `&`
        setup = f"{STUBBORN}; if [ -e ran ]; then {later}; else {first}; fi"
        old, new = self.begin(setup, "--stop-signal", "int", "--stop-timeout", "3s")
        self.assertIn("was killed", self.transfer(old))
        self.expect(f"start m{old}", f"sigint m{old}", f"start m{new}")
        for leader in (new, old):
            until(lambda leader=leader: self.election.actions()[-1] == f"start m{leader}", *self.members)
            self.assertEqual(self.transfer(leader), "")
            self.assertIn(f"stop m{leader}", self.election.actions())

    def test_a_command_is_killed_in_time_when_its_agent_is_frozen_or_killed(self):
        old, new = self.begin(STUBBORN)
        self.members[old].signal(signal.SIGSTOP)
        self.expect(f"start m{old}", f"sigterm m{old}", f"start m{new}")
        self.assertIn("selkie run: killed the command", self.election.log())
        self.members[old].signal(signal.SIGCONT)
        self.members[new].signal(signal.SIGKILL)
        self.expect(f"start m{old}", f"sigterm m{old}", f"start m{new}", f"sigterm m{new}", f"start m{old}")

        self.members[new] = self.start(new)  # its supervisor connects again
        self.members[new].until_prints('"state": "candidate"', "leader", "db", "--json")
        terms = [term for action, _, term in self.election.runs() if action == "start"]
        self.assertEqual(terms, sorted(set(terms)))


if __name__ == "__main__":
    unittest.main()
