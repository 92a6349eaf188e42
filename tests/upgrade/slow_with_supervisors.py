"""`selkie run --leader` works with an agent of the other version. An upgrade restarts only one of them at a time."""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import _earlier  # noqa: E402
import long_supervised_restart  # noqa: E402


class OnlyTheLeadersAgentIsUpgraded(long_supervised_restart.Restart):
    @classmethod
    def setUpClass(cls):
        cls.supervisor_program = cls.other_program = _earlier.previous() / "bin/selkie"


class TheLeadersAgentIsNotUpgraded(long_supervised_restart.TwoVoters):
    @classmethod
    def setUpClass(cls):
        cls.leader_program = _earlier.previous() / "bin/selkie"

    def test_the_command_starts_again_after_an_interruption(self):
        self.interrupt_supervisor()
        self.assertEqual(self.election.actions(), ["start m1", "stop m1", "start m1"])


if __name__ == "__main__":
    unittest.main()
