"""The web UI's views of elections, in Chromium, compared with `selkie leader`."""

import json
import signal
import unittest

import _page
from _agents import until


class Elections(_page.Case):
    def wait_until_voters_agree(self):
        def agrees():
            voters = json.loads(self.first.run("leader", "cron", "--json")[1])["voter_list"]
            shown = zip(self.browser.texts("#voters tbody th"), self.browser.texts("#voters tbody .state"))
            return list(shown) == sorted((voter["name"], voter["voter_state"]) for voter in voters)

        until(agrees, self.first)

    def test_an_election_says_what_is_missing_for_a_failover_and_for_a_leader(self):
        browser, flags = self.browser, ("--service", "cron:1", "--election", "cron quorum=2 service=cron")
        first = self.start("a", *flags, "--election", "solo quorum=1", is_patient=False)
        others = [self.start(name, *flags, is_patient=False) for name in "bc"]
        self.view("view=elections", "cron", "has a leader", "1 leader, 2 candidates", selector="#elections")
        browser.activate("#elections a", "cron")
        browser.wait_for_text(f"{first.leader_of('cron')['name']} leads", "cron.leader.selkie", selector="#view")
        self.wait_until_voters_agree()

        for agent in others:
            agent.run("drain", "cron")
        browser.wait_for_text("a leads", "cannot fail over", "Ineligible: b and c", selector="#subject-banner")
        self.assertNotIn("solo", browser.text("#view"))
        self.wait_until_voters_agree()
        self.wait_for_badge("elections", "1")

        for agent in others:
            agent.signal(signal.SIGKILL)
        advice = "needs 2 votes, so start 1 more voter", "selkie leader cron --drop-missing"
        warnings = "probably cut off", "two leaders"
        browser.wait_for_text("knows of no leader", *advice, *warnings, selector="#subject-banner")
        self.assertEqual(browser.text("#view").count("--drop-missing"), 1)
        self.assertNotIn("`", browser.text("#view"))
        self.assertRegex(first.run("status")[1], "(?s)probably cut off.*selkie leader cron --drop-missing")
        browser.wait_for_text("No leader of cron", "a is the leader of cron", selector="#history")
        self.wait_for_mark("#subject-banner", "failed")
        browser.check_widths("election")
        self.assertNotIn("--drop-missing", self.view("view=elections", "no leader", "probably cut off"))
        self.view("election=solo", "a leads")
        self.wait_for_mark("#subject-banner", "alive")


if __name__ == "__main__":
    unittest.main()
