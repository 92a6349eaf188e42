"""One member leads an election, and the programs of handlers follow it."""

import json
import signal
import unittest

import _agents
from _agents import until

# A service that runs where the leader is. `runs` has what all machines do, in order.
SERVICE = """#!/bin/sh
[ "$SELKIE_IS_LEADER" = yes ] && do=start || do=stop
echo "$SELKIE_SELF_NAME begins to $do" >>"$1/runs"
sleep "$2"
cat >"$1/$SELKIE_SELF_NAME.input"
env | grep ^SELKIE_ >"$1/$SELKIE_SELF_NAME.env"
echo "$SELKIE_SELF_NAME has done $do" >>"$1/runs"
echo "$do $SELKIE_LEADER_TERM $SELKIE_MEMBER_NAME" >"$1/$SELKIE_SELF_NAME.state"
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        (self.folder / "service").write_text(SERVICE)
        (self.folder / "service").chmod(0o755)

    def handler(self, seconds=0):
        return f"leader:db={self.folder}/service {self.folder} {seconds}"

    def start(self, name, *flags, join=None, seconds=0):
        flags = ("--name", name, "--profile", "local", "--on", self.handler(seconds), *flags)
        return self.agents.start(*flags, name=name, join=join)

    def start_all(self, count, quorum, seconds=0):
        flags = ("--election", f"db quorum={quorum}")
        first = self.start("m1", *flags, seconds=seconds)
        names = [f"m{number}" for number in range(2, count + 1)]
        return [first, *(self.start(name, *flags, join=first, seconds=seconds) for name in names)]

    def read(self, name):
        path = self.folder / name
        return path.read_text() if path.exists() else ""

    def leader(self, members):
        """Wait until all know the same leader, and the service runs only there. Returns it, and its term."""

        def find():
            leaders = [member.leader_of("db") for member in members]
            if not all(leaders):
                return None
            name, term = leaders[0]["name"], leaders[0]["term"]
            expected = [f"{'start' if one['self'] else 'stop'} {term} {name}\n" for one in leaders]
            is_right = [self.read(f"{member.log.stem}.state") for member in members] == expected
            return is_right and [(member, term) for member, one in zip(members, leaders) if one["self"]]

        found = until(find, *members)
        self.assertEqual(len(found), 1)
        return found[0]


class Leader(Case):
    def test_another_member_leads_when_the_leader_crashes(self):
        members = self.start_all(3, quorum=3)  # a majority also with the late voter
        first, term = self.leader(members)
        self.assertEqual(first.run("leader", "db")[1], f"{first.log.stem}  {first.address}  {term}\n")
        response = _agents.request(first, "GET", "leader?election=db")[1]
        self.assertEqual(first.json("leader", "db").keys(), response.keys())
        late = self.start("late", "--election", "db quorum=3", join=members[0])
        self.assertEqual(self.leader([*members, late]), (first, term))  # it stays
        first.signal(signal.SIGKILL)
        others = [member for member in members if member != first] + [late]
        second, later = self.leader(others)
        self.assertNotEqual(second, first)
        self.assertGreater(later, term)
        log = others[0].run("monitor", "--last", "100", "leader:db")[1].splitlines()
        self.assertEqual(log[-1].split()[1:], ["leader:db", second.log.stem, second.address])

    def test_the_next_leader_begins_when_the_last_one_has_stopped(self):
        """`selkie leave` waits for the handler that stops the service. The start may be interrupted."""
        members = self.start_all(3, quorum=2, seconds=1)
        until(lambda: "begins to start" in self.read("runs"), *members)
        name = next(line.split()[0] for line in self.read("runs").splitlines() if line.endswith("start"))
        first = next(member for member in members if member.log.stem == name)
        self.assertEqual(first.run("leave"), (0, "", ""))
        second, _ = self.leader([member for member in members if member != first])
        runs = [line for line in self.read("runs").splitlines() if name in line or "start" in line]
        begin = runs.index(f"{name} begins to start")
        self.assertEqual(
            [run for run in runs[begin:] if run != f"{name} has done start"],
            [
                f"{name} begins to start",
                *(f"{name} begins to stop", f"{name} has done stop"),
                *(f"{second.log.stem} begins to start", f"{second.log.stem} has done start"),
            ],
        )

    def test_a_busy_handler_stops_the_service_between_two_terms(self):
        """Otherwise the service would go on with the old term as its fencing token."""
        gate = self.folder / "gate"
        wait = f'[ $do = stop ] || until [ -e {gate} ]; do sleep 0.1; done'
        (self.folder / "service").write_text(SERVICE.replace('sleep "$2"', wait))
        member = self.start("m1", "--election", "db quorum=1")
        until(lambda: "begins to start" in self.read("runs"), member)
        member.json("leader", "db", "--raise-term", Terms.FAR)
        gate.touch()
        self.leader([member])
        begun = [line.split()[-1] for line in self.read("runs").splitlines() if "begins" in line]
        self.assertEqual(begun[-3:], ["start", "stop", "start"])

    def test_a_leader_that_is_leaving_refuses_a_reload(self):
        gate = self.folder / "gate"
        wait = f"[ $do = start ] || until [ -e {gate} ]; do sleep 0.1; done"
        (self.folder / "service").write_text(SERVICE.replace('sleep "$2"', wait))
        gate.touch()
        member = self.start("m1", "--election", "db quorum=1")
        self.leader([member])
        gate.unlink()
        member.signal(signal.SIGTERM)
        until(lambda: self.read("runs").endswith("begins to stop\n"), member)
        status, answer = _agents.request(member, "POST", "reload", {})
        gate.touch()
        self.assertEqual((status, member.exit_code()), (503, 0), answer)

    def test_leave_reports_a_handler_that_failed_to_stop(self):
        (self.folder / "service").write_text(SERVICE + "[ $do = start ]\n")
        member = self.start("m1", "--election", "db quorum=1")
        self.leader([member])
        code, out, err = member.run("leave")
        self.assertEqual((code, out, member.exit_code()), (1, "", 0))
        self.assertIn(f"may still run: election db: the handler {self.folder}/service failed to stop", err)

    def test_handlers_are_told_as_others_are(self):
        member = self.start("m1", "--election", "db quorum=1", "--tag", "role=db")
        _, term = self.leader([member])
        for variable in (
            "SELKIE_EVENT=leader",
            "SELKIE_ELECTION=db",
            "SELKIE_IS_LEADER=yes",
            f"SELKIE_LEADER_TERM={term}",
            "SELKIE_MEMBER_NAME=m1",
            f"SELKIE_MEMBER_ADDRESS={member.address}",
            "SELKIE_MEMBER_TAG_ROLE=db",
            "SELKIE_SELF_NAME=m1",
        ):
            self.assertIn(variable, self.read("m1.env").splitlines())
        event = json.loads(self.read("m1.input"))
        self.assertEqual((event["kind"], event["term"], event["member"]["name"]), ("leader", term, "m1"))


class Terms(Case):
    FAR = 4_000_000_000_000_000

    def test_a_follower_raises_the_term_and_snapshots_keep_it(self):
        flags = ("--election", "db quorum=2")
        members = [self.start("m1", *flags, "--snapshot", self.folder / "m1.snapshot")]
        members.append(self.start("m2", *flags, "--snapshot", self.folder / "m2.snapshot", join=members[0]))
        members.append(self.start("follower", join=members[0]))
        self.leader(members)
        self.assertGreater(members[2].json("leader", "db", "--raise-term", self.FAR)["leader"]["term"], self.FAR)
        _, term = self.leader(members)
        for member in members:
            member.signal(signal.SIGKILL)
            member.exit_code()
        members = [self.start("m1", *flags, "--snapshot", self.folder / "m1.snapshot")]
        members.append(self.start("m2", *flags, join=members[0]))
        self.assertGreater(self.leader(members)[1], term)

    def test_a_term_that_is_too_high_is_refused(self):
        code, out, err = self.start("m1").run("leader", "db", "--raise-term", 2**53)
        self.assertEqual((code, out), (2, ""))
        self.assertIn("--raise-term", err)

    def test_a_snapshot_that_cannot_be_written_does_not_prevent_an_election(self):
        (self.folder / "state").mkdir()
        member = self.start("m1", "--election", "db quorum=1", "--snapshot", self.folder / "state" / "snapshot")
        self.leader([member])
        (self.folder / "state").rename(self.folder / "gone")
        self.assertGreater(member.json("leader", "db", "--raise-term", self.FAR)["leader"]["term"], self.FAR)
        self.assertIn("cannot write the snapshot", member.text())


if __name__ == "__main__":
    unittest.main()
