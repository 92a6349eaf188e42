"""Named elections in which a handler fails or is busy, or the service is missing."""

import signal
import unittest

from _agents import until
from test_elections import Case


class Failures(Case):
    def test_a_leader_whose_start_handler_fails_steps_down_and_backs_off(self):
        (self.folder / "fail-m1").touch()
        first = self.start("m1", "election db priority=9", "lead", on="leader:*")
        until(lambda: self.runs().count("m1 db start") == 2, first)  # it tries again
        self.assertRegex(first.text(), "election db: stepping down and backing off")
        self.start("m2", "election db")
        self.wait_for("m2 db start")
        self.assertEqual([run for run in self.runs() if run.startswith("m1  ")], ["m1  start"])  # the unnamed one stays
        self.assertRegex(first.run("stats", "--prometheus")[1], r'selkie_election_failures_total{election="db"} [23]')

    def test_a_service_that_matches_no_instance_is_reported(self):
        member = self.start("m1", "election db service=bd", "service db:1")
        until(lambda: "service=bd must match exactly one of its instances, and matches none" in member.text(), member)
        self.assertEqual(self.election(member)["state"], "unhealthy")
        self.refused(member, ["db"], "no voter is a live candidate")

    def test_losing_the_lease_does_not_wait_for_a_busy_handler(self):
        """First the handler is still starting and ignores SIGTERM. Then it is busy with another event."""
        first = self.start("m1", "election db quorum=2", on="leader:db,event")
        (self.folder / "hang-m1").touch()
        second = self.start("m2", "election db quorum=2 service=none")
        self.wait_for("m1 db start")
        second.signal(signal.SIGSTOP)
        until(lambda: "stopped the handler" in first.text() or "m1 db stop" in self.runs(), first)
        self.assertIn("this member no longer leads", first.text())
        self.wait_for("m1 db start", "m1 db stop")

        (self.folder / "hang-m1").unlink()
        second.signal(signal.SIGCONT)
        self.wait_for("m1 db start")
        first.run("event", "deploy")
        self.wait_for("m1  busy")
        second.signal(signal.SIGSTOP)
        self.wait_for("m1  busy", "m1 db stop")
        self.assertNotIn("timed out", first.text())


if __name__ == "__main__":
    unittest.main()
