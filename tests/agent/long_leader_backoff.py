"""Which exits of the command of `selkie run --leader` make its member back off."""

import unittest

import _agents
from _agents import _selkie, until
from _supervised import Election

# The election, its command, and whether that is a failure.
COMMANDS = [
    ("piped", "false | cat; exit", True),
    ("early-error", "exit 1", True),
    ("late-error", "sleep 10; exit 1", True),
    ("late-signal", "sleep 10; kill -KILL $$", True),
    ("time-limit", "sleep 10; exit 0", False),
]


@unittest.skipIf(_selkie.PORTABLE, "`run --leader` needs Linux")
class Backoff(unittest.TestCase):
    def test_only_status_0_after_10_seconds_is_no_failure(self):
        agents = self.enterContext(_agents.Agents())
        agent = agents.start(*(f"--election={name} quorum=1 supervised" for name, _, _ in COMMANDS))
        supervisors = [Election(self, agents.folder, name).supervise(agent, command) for name, command, _ in COMMANDS]
        for supervisor, (name, _, is_failure) in zip(supervisors, COMMANDS):
            with self.subTest(name):
                status = supervisor.wait(10 + _agents.DEADLINE)
                agent.until_prints('"state": "unsupervised"', "leader", name, "--json")
                warning = f"election {name}: stepping down and backing off"
                if is_failure:
                    until(lambda warning=warning: warning in agent.text(), agent)
                else:
                    self.assertEqual(status, 0)
                    self.assertNotIn(warning, agent.text())
                    self.assertEqual(_agents.request(agent, "GET", f"leader?election={name}")[1]["backoff_s"], 0)


if __name__ == "__main__":
    unittest.main()
