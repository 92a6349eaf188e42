"""Elections: their settings, handlers, health, handovers, and how they are shown."""

import json
import signal
import time
import unittest

import _agents
import _dns
import _loopback
import _manual
import _selkie
from _agents import until

# `runs` lists what all members do, in order. The files `fail-NAME`, `hang-NAME`, `slow-NAME` and
# `stuck-NAME` change a member.
HANDLER = """#!/bin/sh
cd "$1"
note() { echo "$SELKIE_SELF_NAME $SELKIE_ELECTION $*" >>runs; }
case $SELKIE_IS_LEADER in
yes) touch "$SELKIE_SELF_NAME.$SELKIE_ELECTION"; note start
    if [ -e "hang-$SELKIE_SELF_NAME" ]; then trap '' TERM; flock start.lock sleep 100; fi
    [ ! -e "fail-$SELKIE_SELF_NAME" ] ;;
no) [ -e "$SELKIE_SELF_NAME.$SELKIE_ELECTION" ] || exit 0
    if [ -e "stuck-$SELKIE_SELF_NAME" ]; then exit 1; fi
    if [ -e "slow-$SELKIE_SELF_NAME" ]; then sleep 1; fi
    flock start.lock rm "$SELKIE_SELF_NAME.$SELKIE_ELECTION"; note stop ;;
*) note busy; until [ ! -e runs ] || [ -e release ]; do sleep 0.2; done ;;
esac
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        (self.folder / "handler").write_text(HANDLER)
        (self.folder / "handler").chmod(0o755)
        (self.folder / "runs").touch()

    def configure(self, name, *lines, on="leader:db"):
        path = self.folder / f"{name}.conf"
        path.write_text("\n".join((f"on {on}={self.folder}/handler {self.folder}", *lines)))
        return path

    def start(self, name, *lines, on="leader:db"):
        flags = ("--name", name, "--profile", "local", "--config", self.configure(name, *lines, on=on))
        return self.agents.start(*flags, name=name, join=self.agents.all[0] if self.agents.all else None)

    def runs(self):
        return (self.folder / "runs").read_text().splitlines()

    def wait_for(self, *runs):
        """Wait until the last runs of the handlers are these."""
        until(lambda: tuple(self.runs()[-len(runs) :]) == runs)

    @staticmethod
    def election(member, name="db"):
        return next((one for one in member.json("leader", "--all")["elections"] if one["name"] == name), {})

    def wait_for_candidates(self, count, *members):
        until(lambda: all(self.election(member).get("can_lead") == count for member in members), *members)

    def refused(self, member, words, complaint, status=1):
        code, out, err = member.run("leader", *words)
        self.assertEqual((code, out, err.count("\n")), (status, "", 1), err)
        self.assertIn(complaint, err)


class Witness(Case):
    def test_a_witness_gives_its_vote_and_never_leads(self):
        line = _manual.block("docs/leader.md", "election scheduler quorum=2 witness").strip().replace("scheduler", "db")
        witness = self.start("w", line)
        first = self.start("m1", "election db quorum=2")
        self.wait_for("m1 db start")
        second = self.start("m2", "election db quorum=2")
        self.wait_for_candidates(2, witness, first, second)
        self.assertEqual([self.election(witness)[field] for field in ("state", "voters")], ["witness", 3])
        until(lambda: witness.run("status")[0] == 0, witness)
        self.refused(second, ("db", "--transfer", "w"), "is a witness")

        time.sleep(4)  # until the new voter counts
        first.signal(signal.SIGKILL)
        self.wait_for("m2 db start")

        # Two witnesses are a quorum, but have nobody to elect.
        self.configure("m2", "election db quorum=2 witness")
        self.assertEqual(second.run("reload"), (0, "", ""))
        self.wait_for("m2 db stop")
        self.wait_for_candidates(0, witness, second)
        self.assertNotIn("w db start", self.runs())

        self.configure("w", "election db quorum=2")
        self.assertEqual(witness.run("reload"), (0, "", ""))
        self.wait_for("w db start")


class FreePort(Case):
    def test_a_voter_warns_once(self):
        flags = ("--profile", "local", "--election", "db quorum=1", "--election", "mail quorum=1")
        free, fixed = self.agents.start(*flags, bind="127.0.0.1:0"), self.agents.start(*flags)
        for member in free, fixed:
            until(lambda: member.text().count(" leads, term ") == 2, member)
        self.assertEqual([member.text().count("votes on a free port") for member in (free, fixed)], [1, 0])

    def test_it_also_warns_if_it_becomes_a_voter_under_a_leader_that_it_knows(self):
        first = self.start("m1", "election db quorum=1")
        late = self.agents.start("--profile", "local", "--config", self.configure("m2"), bind="127.0.0.1:0", join=first)
        until(lambda: " leads, term " in late.text(), late)
        self.configure("m2", "election db quorum=1")
        self.assertEqual(late.run("reload")[0], 0)
        until(lambda: "votes on a free port" in late.text(), late)


class Names(Case):
    def test_each_election_has_its_own_leader_and_handlers(self):
        first = self.start("m1", "election DB quorum=1", "election cache quorum=1")
        self.wait_for("m1 db start")
        second = self.start("m2", "election jobs quorum=1", on="leader:mail")
        table = r"\ncache +m1 .* observer\ndb +m1 .*\njobs +m2 .* leader\n"
        second.until_prints(table, "leader", "--all")
        self.assertEqual(self.runs(), ["m1 db start"])
        term = second.json("leader", "db")["leader"]["term"]
        self.assertEqual(second.run("leader", "Db")[1], f"m1  {first.address}  {term}\n")

        events = map(json.loads, second.run("monitor", "--json", "--last", 99, "leader:db")[1].splitlines())
        self.assertEqual([(event["election"], event["term"]) for event in events], [("db", term)])
        self.assertIn(" leader:jobs m2 ", second.run("monitor", "--last", 99)[1])
        self.assertEqual(second.run("monitor", "--last", 99, "leader:mail")[1], "")
        metrics = second.run("stats", "--prometheus")[1].splitlines()
        for line in ('leader{election="jobs"} 1', 'leader{election="db"} 0', f'term{{election="db"}} {term}'):
            self.assertIn(f"selkie_election_{line}", metrics)

        far = 4_000_000_000_000_000
        self.assertGreater(second.json("leader", "db", "--raise-term", far)["leader"]["term"], far)
        self.assertLess(second.json("leader", "cache")["leader"]["term"], far)
        self.wait_for("m1 db start", "m1 db stop", "m1 db start")
        self.refused(second, ["nosuch"], 'no member votes in an election "nosuch"')
        self.refused(second, ["db", "--transfer"], "there is no other candidate")
        self.refused(second, ["db", "--transfer", "m2"], 'm2 is not a live candidate: its state in this')
        self.refused(first, ["db", "--transfer", "m2"], "m2 is not a live candidate: it does not vote, ")
        self.refused(second, ["db", "--transfer", "m9"], 'there is no live member "m9"')
        self.refused(second, ["db", "--all"], "use only one of", status=2)


class Roles(Case):
    ROLES = [f"service db:5432 id=db-{role} tag={role} check-ttl=1h" for role in ("replica", "primary")]

    def set_role(self, member, role, other):
        self.assertEqual(member.run("report", f"db-{other}", "failing")[0], 0)
        self.assertEqual(member.run("report", f"db-{role}", "passing")[0], 0)

    def test_a_voter_leads_only_while_its_server_has_the_role(self):
        line = _manual.block("docs/leader.md", "election vacuum").strip()
        dns = _loopback.free_address()
        member = self.start("m1", line, *self.ROLES, on="leader:vacuum")
        witness = self.start("w", "election vacuum quorum=2 witness", f"dns {dns}")
        self.set_role(member, "replica", "primary")
        member.until_prints("passing.*db-replica", "services")
        self.assertEqual(self.election(member, "vacuum")["state"], "unhealthy")
        self.set_role(member, "primary", "replica")
        self.wait_for("m1 vacuum start")
        until(lambda: _dns.ask(dns, "vacuum.leader.selkie", _dns.SRV) == ("NOERROR", 1), witness)
        self.set_role(member, "replica", "primary")
        self.wait_for("m1 vacuum stop")
        self.assertNotIn("must match exactly one", member.text())

    def test_one_candidate_is_a_problem_only_while_no_other_server_could_take_the_role(self):
        line = _manual.block("docs/leader.md", "election vacuum").strip()
        primary = self.start("m1", line, *self.ROLES, on="leader:vacuum")
        replica = self.start("m2", line, *self.ROLES, on="leader:vacuum")
        witness = self.start("w", "election vacuum quorum=2 witness")
        self.set_role(primary, "primary", "replica")
        self.set_role(replica, "replica", "primary")
        self.wait_for("m1 vacuum start")
        until(lambda: witness.run("status")[0] == 0, witness)
        self.assertEqual(replica.run("report", "db-replica", "failing")[0], 0)
        until(lambda: "cannot fail over" in witness.run("status")[1], witness)

    def test_a_service_that_names_no_single_role_is_reported(self):
        for service, more, code, text in (
            ("db", [], 2, "service=TAG.NAME"),
            ("primary.db", ["service db:5433"], 2, "the same address and port"),
            (".db", [], 2, "not the name of a tag"),
            ("primry.db", [], 0, "no service primry.db"),
        ):
            path = self.configure("m1", f"election db quorum=2 service={service}", *self.ROLES, *more)
            result = _selkie.run("validate", "--bind", "127.0.0.1", "--config", path)
            self.assertEqual(result[0], code, result)
            self.assertIn(text, result[2])


class Handover(Case):
    def test_the_old_handler_finishes_first_whatever_ends_the_term(self):
        first = self.start("m1", "election db quorum=2 service=db", "service db:1")
        second = self.start("m2", "election db quorum=2 witness")
        self.wait_for("m1 db start")
        self.configure("m2", "election db quorum=2 priority=9")
        self.assertEqual(second.run("reload")[0], 0)
        third = self.start("m3", "election db quorum=2 priority=1")
        self.wait_for_candidates(3, first, second, third)
        self.assertEqual(self.runs(), ["m1 db start"])  # priority unseats nobody
        for name in ("m1", "m2", "m3"):
            (self.folder / f"slow-{name}").touch()

        self.assertEqual(first.run("drain", "db")[0], 0)
        self.wait_for("m1 db stop", "m2 db start")
        self.assertEqual(self.election(first)["state"], "draining")
        self.assertEqual(first.run("undrain", "db")[0], 0)
        self.wait_for_candidates(3, first, second, third)

        third.until_prints("^m2 ", "leader", "db")
        self.assertEqual(third.json("leader", "db", "--transfer", "m1")["leader"]["name"], "m1")
        self.assertIn("m2 db stop", self.runs())
        self.wait_for("m2 db stop", "m1 db start")
        self.assertEqual(third.json("leader", "db", "--transfer", "m1")["leader"]["name"], "m1")
        self.assertEqual(first.json("leader", "db", "--transfer")["leader"]["name"], "m2")
        self.wait_for("m2 db stop", "m1 db start", "m1 db stop", "m2 db start")

        self.assertEqual(second.run("drain", "--all")[0], 0)
        self.wait_for("m2 db stop", "m3 db start")
        self.assertEqual(self.election(second)["state"], "maintenance")
        self.assertEqual(second.run("undrain", "--all")[0], 0)
        self.wait_for_candidates(3, first, second, third)

        self.configure("m3")
        self.assertEqual(third.run("reload")[0], 0)
        self.wait_for("m3 db stop", "m2 db start")
        self.assertEqual(self.election(third)["state"], "observer")


if __name__ == "__main__":
    unittest.main()
