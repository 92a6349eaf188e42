"""The unnamed election, and elections without a quorum."""

import re
import unittest

from _agents import _selkie, until
from test_elections import Case


class Unnamed(Case):
    def test_it_is_an_election_beside_the_named_ones(self):
        first = self.start("m1", "lead", "quorum 1", "election db quorum=1")
        second = self.start("m2", "election jobs quorum=1", on="leader")
        second.until_prints(r"\(unnamed\) +m1 .*\ndb +m1 .*\njobs +m2 .* leader\n", "leader", "--all")
        self.wait_for("m1 db start")
        self.assertEqual(self.runs(), ["m1 db start"])
        self.assertNotIn("leader:", second.run("monitor", "--last", 99, "leader")[1])
        self.refused(second, ["--transfer", "db"], "is an election, not a member: use `selkie leader db")
        metrics = first.run("stats", "--prometheus")[1].splitlines()
        self.assertIn("selkie_leader_quorum 1", metrics)
        self.assertIn("selkie_leader_voters 1", metrics)
        far = 4_000_000_000_000_000
        self.assertGreater(second.json("leader", "--raise-term", far)["leader"]["term"], far)

    def test_its_leader_stays_if_the_start_handler_fails(self):
        (self.folder / "fail-m1").touch()
        member = self.start("m1", "election db quorum=1", "lead", on="leader:*")
        until(lambda: self.runs().count("m1 db start") == 2, member)
        self.assertEqual([run for run in self.runs() if run.startswith("m1  ")], ["m1  start"])


class WithoutQuorum(Case):
    def test_validate_warns_of_a_named_election_without_a_quorum(self):
        path = self.configure("m1", "election db", "election db2 quorum=2", "lead")
        code, _, err = _selkie.run("validate", "--bind", "127.0.0.1", path)
        self.assertEqual((code, err.count("quorum=")), (0, 1), err)
        self.assertRegex(err, "warning: .*m1.conf:2: --election db: .*quorum=")

    def test_the_log_warns_once_of_each_election_without_a_quorum(self):
        member = self.start("m1", "election db", "election cache quorum=1")

        def warned_of():
            return re.findall(r"warning .*--election (\w+): .*quorum=", member.text())

        until(lambda: warned_of() == ["db"], member)
        self.configure("m1", "election db", "election cache", "election mail")
        for new_warnings in 2, 0:
            code, _, err = member.run("reload")
            self.assertEqual((code, err.count("quorum=")), (0, new_warnings), err)
        until(lambda: member.text().count("reloaded the settings") == 2, member)
        self.assertEqual(warned_of(), ["db", "cache", "mail"])
        until(lambda: member.run("status")[0] == 0, member)

    def test_settings_that_need_a_quorum_or_a_candidate_are_refused(self):
        for flags, complaint in (
            (("--quorum", "2"), "--quorum only applies to leader candidates: add --lead"),
            (("--lead", "--quorum", "0"), "--quorum 0: "),
            (("--election", "db supervised"), "supervised needs a quorum"),
            (("--election", "db lease=15s"), "lease= needs a quorum"),
            (("--election", "db witness"), "witness needs a quorum"),
        ):
            code, out, err = _selkie.run("agent", *flags)
            self.assertEqual((code, out, err.count("\n")), (2, "", 1), err)
            self.assertIn(complaint, err)


if __name__ == "__main__":
    unittest.main()
