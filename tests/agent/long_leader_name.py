"""`selkie leader` without a name means the unnamed election, which a cluster may not have."""

import unittest

import _agents
from _agents import until


class WithoutName(unittest.TestCase):
    def start(self, *flags):
        flags += ("--profile", "local", "--election", "db quorum=1", "--election", "cron quorum=1")
        agent = self.enterContext(_agents.Agents()).start(*flags)
        until(lambda: agent.run("leader", "db")[0] == 0, agent)
        return agent

    def test_the_named_elections_are_listed_instead_of_a_missing_leader(self):
        agent = self.start("--name", "one")
        for words in ((), ("--json",), ("--transfer",), ("--transfer", "one")):
            with self.subTest(words):
                code, _, err = agent.run("leader", *words)
                self.assertEqual(code, 1)
                self.assertIn("cron, db", err)
                self.assertNotIn("no leader", err)
        self.assertIn("`selkie leader db --transfer`", agent.run("leader", "--transfer", "db")[2])

    def test_an_unnamed_election_without_a_leader_is_reported_as_that(self):
        code, _, err = self.start("--lead", "--quorum", "2").run("leader")
        self.assertEqual(code, 1)
        self.assertIn("there is no leader", err)


if __name__ == "__main__":
    unittest.main()
