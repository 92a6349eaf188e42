"""The operator sees the voters of an election, and drops those that are missing."""

import re
import signal
import unittest

import _agents
import _manual
from _agents import until
from _status import findings, until_finding, until_healthy

(DROP,) = _manual.section("docs/leader.md", "If most voters are lost")
DROP_WORDS = DROP.split()[1:]


class Voters(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def start(self, name, quorum=2, words="", join=None):
        flags = ("--election", f"scheduler quorum={quorum} {words}".strip()) if quorum else ()
        flags += ("--snapshot", self.agents.folder / f"{name}.snapshot")
        return self.agents.start("--name", name, "--profile", "local", *flags, name=name, join=join)

    def states(self, agent):
        voters = agent.json("leader", "scheduler", "--voters")["voter_list"]
        return {one["name"]: one["voter_state"] for one in voters}

    def start_site(self, count, quorum=2):
        """m1 leads, and all voters have seats."""
        first = self.start("m1", quorum, "priority=1")
        voters = [first, *(self.start(f"m{number}", quorum, join=first) for number in range(2, count + 1))]
        until(lambda: self.states(first).get("m1") == "leader", first)
        for voter in voters:
            until(lambda: self.votes_needed(voter) == count // 2 + 1, voter)
        return voters

    def votes_needed(self, agent):
        return agent.json("leader", "scheduler", "--voters")["votes_needed"]

    def test_five_voters_with_a_quorum_of_two_are_healthy(self):
        voters = self.start_site(5)
        until_healthy(voters[0])
        self.assertIn(" 2 (needs 3) ", voters[0].run("leader", "--all")[1])
        self.start("witness", words="witness", join=voters[0])
        voters[4].signal(signal.SIGKILL)
        expected = {"m1": "leader", "m5": "failed", "witness": "ineligible"}
        expected |= {name: "candidate" for name in ("m2", "m3", "m4")}
        until(lambda: self.states(voters[1]) == expected, voters[1])
        self.assertRegex(voters[1].run("leader", "scheduler", "--voters")[1], r"(?m)^m5 +127\S+ +failed$")

    def test_missing_voters_are_named_and_dropped(self):
        *lost, survivor = self.start_site(3, quorum=1)
        observer = self.start("web", quorum=None, join=survivor)
        observer.until_prints(r"(?s)(m\d .*){3}", "leader", "scheduler", "--voters")
        for voter in lost:
            voter.signal(signal.SIGKILL)
        command = f"`{DROP.strip()}`"
        until_finding(survivor, "SelkieNoLeader", "Candidate: m3. Missing: m", "m1", "m2", f"{command} on this member")
        until_finding(observer, "SelkieNoLeader", "2 voters", f"{command} on m3")
        status, _, message = survivor.run("leader", "scheduler")
        self.assertEqual(status, 1)
        self.assertRegex(message, rf"m\d and m\d are missing.*{re.escape(command)}")
        metrics = survivor.run("stats", "--prometheus")[1]
        self.assertIn('selkie_election_missing_voters{election="scheduler"} 2', metrics)
        self.assertRegex(metrics, r'selkie_election_voter_state\{election="scheduler",name="m1",\S+"missing"\} 1')

        status, _, message = observer.run(*DROP_WORDS)
        self.assertEqual(status, 1)
        self.assertIn(f"{command} on m3", observer.run("leader", "scheduler")[2])
        self.assertIn("does not vote, so nothing was dropped", message)
        status, output, _ = survivor.run(*DROP_WORDS)
        self.assertEqual((status, output.split()[0]), (0, "m3"))
        until(lambda: "no-leader" not in findings(observer), observer)

    def test_a_drop_without_a_quorum_says_so_and_counts_for_new_voters(self):
        *lost, survivor = self.start_site(4)
        for voter in lost:
            voter.signal(signal.SIGKILL)
        until(lambda: "are missing" in survivor.run("leader", "scheduler")[2], survivor)
        until(lambda: list(self.states(survivor).values()).count("missing") == 3, survivor)
        self.assertIn("start enough new voters for the quorum", survivor.run("leader", "scheduler")[2])
        until_finding(survivor, "SelkieNoLeader", "start enough new voters for the quorum")
        status, _, message = survivor.run(*DROP_WORDS)
        self.assertEqual(status, 1)
        self.assertRegex(message, "(?s)are dropped.*the quorum is 2. Start more voters")
        self.assertIn("misses no voters, so nothing was dropped", survivor.run(*DROP_WORDS)[2])
        self.start("new", join=survivor)
        until(lambda: "leader" in self.states(survivor).values(), survivor)

    def test_a_forced_leave_lets_the_survivor_of_a_pair_lead(self):
        leader, survivor = self.start_site(2, quorum=1)
        leader.signal(signal.SIGKILL)
        until(lambda: "m1 is missing" in survivor.run("leader", "scheduler")[2], survivor)
        self.assertEqual(survivor.run("force-leave", "m1")[0], 0)
        until(lambda: self.states(survivor) == {"m2": "leader"}, survivor)

    def test_the_last_voter_leads_after_the_others_have_stopped(self):
        *stopped, last = self.start_site(3, quorum=1)
        for voter in stopped:
            voter.signal(signal.SIGTERM)
        until(lambda: self.states(last) == {"m3": "leader"}, last)


if __name__ == "__main__":
    unittest.main()
