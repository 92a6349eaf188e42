"""Elections in which a handler fails or is busy, or the service or the quorum is missing."""

import signal
import unittest

from _agents import _selkie, until
from test_elections import Case


class Failures(Case):
    def test_a_leader_whose_start_handler_fails_steps_down_and_backs_off(self):
        (self.folder / "fail-m1").touch()
        first = self.start("m1", "election db quorum=1 priority=9", on="leader:*")
        until(lambda: self.runs().count("m1 db start") == 2, first)  # it tries again
        self.assertRegex(first.text(), "election db: stepping down and backing off")
        self.assertIn("election db: backing off: this member is not a candidate for 5 s", first.text())
        first.until_prints(r"\ndb .* backoff \(\d+ s\)\n", "leader", "--all")
        self.start("m2", "election db quorum=1")
        self.wait_for("m2 db start")
        self.assertRegex(first.run("stats", "--prometheus")[1], r'selkie_election_failures_total{election="db"} [23]')

    def test_a_start_that_times_out_has_failed_whatever_its_exit_status(self):
        hang = "sh -c 'trap \"exit 0\" TERM; [ $SELKIE_IS_LEADER = no ] || { sleep 1000 & wait; }'"
        member = self.start("m1", "election db quorum=1", "handler-timeout 500ms", f"on leader:db={hang}", on="event")
        until(lambda: "election db: stepping down and backing off" in member.text(), member)
        self.assertIn("stopped the handler sh: it timed out", member.text())

    def test_a_service_that_matches_no_instance_is_reported(self):
        member = self.start("m1", "election db quorum=1 service=bd", "service db:1")
        until(lambda: "service=bd must match exactly one of its instances, and matches none" in member.text(), member)
        self.assertEqual(self.election(member)["state"], "unhealthy")
        self.refused(member, ["db"], "no voter is a live candidate")

    def test_validate_reports_names_that_may_be_misspelled(self):
        def notices(service, election):
            flags = ("--service", "db:1", "--election", f"db quorum=1 service={service}")
            flags += ("--on", f"leader:{election}=/bin/true")
            code, _, err = _selkie.run("validate", "--bind", "127.0.0.1", *flags)
            self.assertEqual(code, 0, err)
            return err

        self.assertRegex(notices("bd", "dbx"), "warning: --election db: .* no service bd.*\n.*info: --on leader:dbx: ")
        self.assertNotRegex(notices("db", "DB"), "--election|--on")

    def test_a_handover_interrupts_the_start_handler_and_reports_a_failed_stop(self):
        (self.folder / "hang-m1").touch()
        first = self.start("m1", "election db quorum=2 priority=1")
        second = self.start("m2", "election db quorum=2")
        self.wait_for("m1 db start")
        self.wait_for_candidates(2, first, second)
        self.assertEqual(first.run("leader", "db", "--transfer")[0], 0)
        self.wait_for("m1 db start", "m1 db stop", "m2 db start")
        self.assertRegex(first.text(), "(?s)leads until its work has stopped.*stopped the handler.*there is no leader")
        self.assertNotIn("may still run", first.text())

        for name in ("stuck-m1", "stuck-m2"):
            (self.folder / name).touch()
        self.refused(second, ["db", "--transfer"], "no longer leads db, but its service may still run: the handler")
        self.assertIn("election db: this member's service may still run: the handler", second.text())
        self.wait_for("m1 db start")
        code, _, err = first.run("drain", "--all")
        self.assertEqual(code, 1, err)
        self.assertIn("no longer leads db, but its service may still run: the handler", err)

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
