"""`selkie drain --all`: a machine in maintenance gives up its services, its jobs and its candidacy."""

import unittest

import _agents
import _loopback
from _agents import until
from _registration import instances, request, stop


def member(agent, name):
    return next(iter(request(agent, "GET", f"members?name={name}&status=alive")[1]["members"]), {})


def job_owners(agent):
    answers = (request(agent, "GET", f"owners?job=true&key=job{number}")[1] for number in range(40))
    return {owner["name"] for answer in answers for owner in answer["owners"]}


def leader(agent):
    return (agent.leader_of("db") or {}).get("name")


def set_maintenance(agent, enabled, **fields):
    return request(agent, "POST", "maintenance", {"enabled": enabled, **fields})


class Maintenance(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.addresses = {}

    def start(self, name, *flags, **options):
        """An agent that keeps its address and its snapshot when it starts again."""
        bind = self.addresses.setdefault(name, _loopback.free_address())
        snapshot = self.agents.folder / f"{name}.snapshot"
        return self.agents.start("--name", name, "--snapshot", snapshot, *flags, name=name, bind=bind, **options)

    def test_services_and_jobs_move_away_and_return(self):
        a = self.start("a", "--service", "web:80", "--service", "db:5432")
        b = self.start("b", "--service", "web:81", join=a)
        until(lambda: len(instances(a)) == len(instances(b)) == 3 and job_owners(b) == {"a", "b"}, a, b)
        code, out, err = a.run("drain", "--all", "--reason", "kernel update")
        self.assertEqual((code, out, err.count("\n")), (0, "", 1), err)
        self.assertIn("db has no passing instance left", err)
        self.assertEqual(instances(b), {"web:80": "draining", "db:5432": "draining", "web:81": "passing"})
        self.assertEqual(job_owners(b), {"b"})
        self.assertRegex(b.run("members")[1], r"MAINTENANCE\na [^=]* kernel update\nb ")
        request(a, "POST", "register", {"service": "new:1"})
        self.assertEqual(instances(a)["new:1"], "draining")
        self.assertIn("until `selkie undrain --all`", a.run("undrain", "web")[2])
        request(a, "POST", "drain", {"service": "db"})
        self.assertEqual(a.run("undrain", "--all"), (0, "", ""))
        self.assertEqual([name for name, state in instances(b).items() if state != "passing"], ["db:5432"])
        self.assertEqual((member(b, "a")["maintenance"], member(b, "a")["tags"]), (None, {}))
        self.assertEqual(job_owners(b), {"a", "b"})

    def test_the_weight_returns_with_the_changes_made_meanwhile(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("tag weight=5\n")
        a = self.start("a", "--config", config)

        def reload(text):
            config.write_text(text)
            return a.run("reload")

        def set_weight():
            self.assertIn("after `selkie undrain --all`", a.run("tags", "set", "weight=9")[2])

        for change, weight in (
            (lambda: request(a, "PATCH", "tags", {"zone": "a"}), "5"),
            (lambda: reload("tag weight=7\n"), "7"),
            (lambda: self.assertEqual(reload(f"tag weight=8\ntag long={'x' * 990}\n")[0], 1), "7"),
            (set_weight, "9"),
            (lambda: request(a, "PATCH", "tags", {"weight": "0"}), "0"),
            (lambda: reload("tag zone=a\n"), None),
        ):
            set_maintenance(a, True)
            change()
            self.assertEqual(member(a, "a")["tags"]["weight"], "0")
            set_maintenance(a, False)
            self.assertEqual(member(a, "a")["tags"].get("weight"), weight)

    def test_it_survives_a_restart_without_a_moment_in_service(self):
        flags = ("--service", "web:80", "--tag", "weight=5")
        b = self.start("b")
        a = self.start("a", *flags, join=b)
        until(lambda: instances(b), b)
        self.assertEqual(a.run("drain", "--all", "--reason", "reboot")[0], 0)
        stop(a)
        until(lambda: not member(b, "a"), b)
        logged = len(b.text())
        a = self.start("a", *flags)
        self.assertIn("in maintenance until `selkie undrain --all`: reboot", a.text())
        seen = until(lambda: (found := member(b, "a")).get("tags") and found, b)
        self.assertEqual((seen["maintenance"], seen["tags"]), ("reboot", {"weight": "0"}))
        self.assertNotIn("passing", b.text()[logged:])
        self.assertEqual(set_maintenance(a, True), (200, {"maintenance": "reboot", "warning": None}))
        set_maintenance(a, False)
        self.assertEqual(member(a, "a")["tags"], {"weight": "5"})
        stop(a)
        self.assertIsNone(member(self.start("a", *flags), "a")["maintenance"])

    def test_the_leader_steps_down_and_still_votes(self):
        flags = ("--election", "db quorum=2")
        agents = {"a": self.start("a", *flags)}
        agents["b"] = self.start("b", *flags, join=agents["a"])
        first = until(lambda: next((name for name, agent in agents.items() if leader(agent) == name), None))
        [second] = set(agents) - {first}
        self.assertEqual(agents[first].run("drain", "--all")[0], 0)
        self.assertNotEqual(leader(agents[first]), first)
        until(lambda: leader(agents[second]) == second)
        set_maintenance(agents[first], False)
        set_maintenance(agents[second], True)
        until(lambda: leader(agents[first]) == first)

    def test_drain_waits_until_the_leader_has_stopped_its_work(self):
        busy = self.agents.folder / "busy"
        handler = f"leader:db=sh -c 'while test -e {busy}; do sleep 0.1; done'"
        a = self.start("a", "--election", "db quorum=1", "--on", handler)
        until(lambda: leader(a) == "a", a)
        busy.touch()
        code, _, err = a.run("drain", "--all", "--timeout", "300ms")
        self.assertEqual(code, 1)
        self.assertIn("still stopping its work as the leader", err)
        busy.unlink()
        self.assertEqual(a.run("drain", "--all"), (0, "", ""))

    def test_it_survives_a_crash(self):
        a = self.start("a")
        set_maintenance(a, True, reason="a marker")
        until(lambda: any(b"a marker" in file.read_bytes() for file in self.agents.folder.glob("a.snapshot")), a)
        a.process.kill()
        a.exit_code()
        self.assertEqual(member(self.start("a"), "a")["maintenance"], "a marker")

    def test_undrain_waits_for_a_new_check(self):
        healthy = self.agents.folder / "healthy"
        healthy.touch()
        a = self.start("a", "--service", "web:80", "--check", f"web=test -e {healthy}", "--check-every", "365d")
        until(lambda: instances(a) == {"web:80": "passing"}, a)
        set_maintenance(a, True)
        healthy.unlink()
        code, _, err = a.run("undrain", "--all", "--timeout", "300ms")
        self.assertEqual((code, instances(a)), (1, {"web:80": "failing"}))
        self.assertIn("does not pass its health checks yet", err)

    def test_instances_make_room_for_the_reason(self):
        for count in range(69, 73):  # member data has room for 71
            a = self.start(f"{count % 10}", *(f"--service=service-{i}:{9000 + i}" for i in range(count)))
            for reason in "", "kernel update", 100 * "x":
                self.assertEqual(set_maintenance(a, True, reason=reason)[0], 200, (count, reason))
                self.assertEqual(list(instances(a).values()), count * ["draining"])
                set_maintenance(a, False)
                self.assertEqual(list(instances(a).values()), count * ["passing"])

    def test_refusals_change_nothing(self):
        a = self.agents.start("--name", "a", "--tag", f"long={'x' * 900}")
        for body in ({}, {"enabled": 1}, {"enabled": False, "reason": "x"}, {"enabled": True, "reason": 1}):
            self.assertEqual(request(a, "POST", "maintenance", body)[0], 400)
        for reason, message in (("x" * 101, "at most 100"), ("a\nb", "one line"), ("x" * 100, "1,000")):
            self.assertIn(message, set_maintenance(a, True, reason=reason)[1]["error"])
        for length in range(99, 0, -1):  # passes the lengths at which the reason fits, but the weight does not
            self.assertEqual((member(a, "a")["maintenance"], list(member(a, "a")["tags"])), (None, ["long"]))
            if set_maintenance(a, True, reason="x" * length)[0] == 200:
                break
        self.assertEqual(member(a, "a")["tags"]["weight"], "0")
        self.assertIn("a restart ends the maintenance", a.run("drain", "--all")[2])
        for words in ("drain", "drain --all web", "drain web --reason x", "undrain --all --reason x"):
            self.assertEqual(a.run(*words.split())[0], 2, words)


if __name__ == "__main__":
    unittest.main()
