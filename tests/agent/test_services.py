"""Services that a member offers: all members know them and their states, and handlers are told."""

import json
import signal
import unittest

import _agents
from _agents import _selkie, until


def services(agent, name=None):
    """Those of all members, or of one: "web:8080 passing"."""
    return {
        f"{service['name']}:{service['port']} {service['state']}"
        for member in agent.json("members")["members"]
        if name in (None, member["name"])
        for service in member["services"]
    }


class Services(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_all_members_know_the_services_of_one(self):
        flags = ("--service", "web:8080", "--service", "metrics:9100, api:80", "--service", "db:1")
        first = self.agents.start("--name", "one", *flags)
        second = self.agents.start("--name", "two", join=first)
        all_passing = {"web:8080 passing", "metrics:9100 passing", "api:80 passing", "db:1 passing"}
        self.assertEqual(services(first), all_passing)
        until(lambda: services(second, "one") == all_passing, first, second)
        self.assertEqual(services(second, "two"), set())
        web = next(one for one in first.json("members")["members"][0]["services"] if one["name"] == "web")
        self.assertEqual(web["address"], "127.0.0.1:8080")

    def test_monitors_and_handlers_are_notified(self):
        handler = self.agents.folder / "handler"
        handler.write_text(
            "#!/bin/sh\n"
            'echo "$SELKIE_EVENT $SELKIE_SERVICE_NAME $SELKIE_SERVICE_ADDRESS $SELKIE_MEMBER_NAME" >>"$0.out"\n'
        )
        handler.chmod(0o755)
        out = self.agents.folder / "handler.out"
        patient = ("--failed-after", "1h")  # a failure would be told, too
        handlers = ("--on", f"service-passing:WEB,service-removed:web={handler}", "--on", f"*={handler}x")
        first = self.agents.start(*patient, *handlers)
        second = self.agents.start(*patient, "--name", "two", "--service", "web:80,db:1", join=first)
        until(lambda: out.exists() and out.read_text(), first)
        self.assertEqual(second.run("leave")[0], 0)
        until(lambda: out.read_text().count("\n") == 2, first)
        self.assertEqual(
            out.read_text(), "service-passing web 127.0.0.1:80 two\nservice-removed web 127.0.0.1:80 two\n"
        )
        text = first.run("monitor", "--json", "--last", "9", "service:db")[1]
        lines = [json.loads(line) for line in text.splitlines()]
        self.assertEqual([line["kind"] for line in lines], ["service-passing", "service-removed"])
        self.assertEqual([line["service"]["state"] for line in lines], ["passing", "removed"])
        self.assertRegex(first.run("monitor", "--last", "99")[1], r"service-removed db:1, of two 127.0.0.1:\d+\n")

    def test_services_are_listed_and_filtered(self):
        first = self.agents.start("--name", "one", "--service", "web:80,db:1")
        second = self.agents.start("--name", "two", "--service", "web:81", join=first)
        until(lambda: len(first.json("services")["services"]) == 3, first, second)
        self.assertEqual(first.run("drain", "db")[:2], (0, ""))
        table = [line.split() for line in second.run("services")[1].splitlines()]
        self.assertEqual(
            table,
            [
                ["SERVICE", "STATE", "MEMBER", "ADDRESS", "REASON"],
                ["db", "draining", "one", "127.0.0.1:1"],
                ["web", "passing", "one", "127.0.0.1:80"],
                ["web", "passing", "two", "127.0.0.1:81"],
            ],
        )
        self.assertRegex(second.run("members")[1], r"TAGS +SERVICES\n(.*\n)?.* db:1 draining, web:80\n")
        for flags, count in (
            (("--name", "WEB"), 2),
            (("--name", "w*", "--member", "two"), 1),
            (("--state", "draining", "--state", "failing"), 1),
            (("--state", "failing"), 0),
        ):
            self.assertEqual(len(first.json("services", *flags)["services"]), count, flags)
        self.assertIn("did you mean passing?", first.run("services", "--state", "pasing")[2])

    def test_all_members_know_a_drained_service_when_the_command_returns(self):
        first = self.agents.start("--name", "one", "--service", "web:80", "--service", "db:1")
        others = [self.agents.start(join=first) for _ in range(4)]
        until(lambda: all(services(other) == {"web:80 passing", "db:1 passing"} for other in others), *others)
        for _ in range(3):
            self.assertEqual(first.run("drain", "web", "DB")[:2], (0, ""))
            for other in others:
                self.assertEqual(services(other), {"web:80 draining", "db:1 draining"})
            self.assertEqual(first.run("undrain", "web", "db"), (0, "", ""))
            for other in others:
                self.assertEqual(services(other), {"web:80 passing", "db:1 passing"})
        code, out, err = first.run("drain", "wep")
        self.assertEqual((code, out), (1, ""))
        self.assertEqual(err, 'selkie drain: this member has no service "wep": did you mean web?\n')

    def test_draining_waits_for_a_member_that_is_paused(self):
        first = self.agents.start("--service", "web:80", "--failed-after", "1h")
        second = self.agents.start("--failed-after", "1h", join=first)
        until(lambda: len(services(second)) == 1 and len(first.members()) == 2, first, second)
        address = second.address
        second.signal(signal.SIGSTOP)
        code, out, err = first.run("drain", "--timeout", "100ms", "web")
        expected = f"selkie drain: done, but {address} does not answer this agent: see `selkie reachability`\n"
        self.assertEqual((code, out, err.splitlines(keepends=True)[-1]), (1, "", expected))
        self.assertEqual(services(first), {"web:80 draining"})
        second.signal(signal.SIGCONT)
        self.assertEqual(first.run("drain", "web")[:2], (0, ""))
        self.assertEqual(services(second), {"web:80 draining"})

    def test_a_service_stays_drained_after_a_restart(self):
        snapshot = self.agents.folder / "snapshot"
        flags = ("--service", "web:80", "--service", "db:1", "--snapshot", snapshot)
        for number, end in enumerate((signal.SIGKILL, signal.SIGTERM)):
            agent = self.agents.start(*flags, name=f"run-{number}")
            if number == 0:
                self.assertEqual(agent.run("drain", "web")[:2], (0, ""))
                until(lambda: snapshot.exists() and b"web" in snapshot.read_bytes(), agent)
            self.assertEqual(services(agent), {"web:80 draining", "db:1 passing"})
            agent.signal(end)
            agent.exit_code()
        agent = self.agents.start(*flags)
        self.assertEqual(services(agent), {"web:80 draining", "db:1 passing"})

    def test_a_reload_changes_services(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("name one\nservice web:80\nservice old:1\n")
        agent = self.agents.start("--config", config)
        self.assertEqual(agent.run("drain", "web")[:2], (0, ""))
        config.write_text("name one\nservice web:81, new:2\nservice api:3\n")
        self.assertEqual(agent.run("reload"), (0, "", ""))
        changed = {"web:81 draining", "new:2 passing", "api:3 passing"}
        self.assertEqual(services(agent), changed)
        config.write_text("name one\nservice web:82\ntag large=" + "x" * 985 + "\n")
        code, out, err = agent.run("reload")
        self.assertEqual((code, out), (1, ""))
        self.assertIn("the limit is 1,000", err)
        self.assertEqual(services(agent), changed)
        config.write_text("name one\nservice web:80\n")
        self.assertEqual(agent.run("reload"), (0, "", ""))
        self.assertEqual(services(agent), {"web:80 draining"})

    def test_metrics_have_the_services_of_the_member(self):
        agent = self.agents.start("--service", "web:80,db:1")
        self.assertEqual(agent.run("drain", "db")[:2], (0, ""))
        metrics = agent.run("stats", "--prometheus")[1]
        self.assertIn('selkie_service_state{service="db",state="draining"} 1\n', metrics)
        self.assertIn('selkie_service_state{service="web",state="passing"} 1\n', metrics)
        self.assertIn('selkie_services{state="draining"} 1\n', metrics)

    def test_invalid_services_are_refused(self):
        for text, complaint in (
            ("web", "has no port: NAME:PORT is expected"),
            ("my/web:80", '"my/web" is not a service name'),
            ("a" * 64 + ":80", "is not a service name"),
            ("web:0", '"0" is not a port: 1 to 65535 is expected'),
            ("web:65536", '"65536" is not a port'),
            ("web:8o", '"8o" is not a port'),
            ("web:80,WEB:80 strict", "the instance WEB:80 is given twice, with different options"),
            ("web:80 check-every=1s", "--service web:80: there are options for a check, but no check"),
        ):
            code, out, err = _selkie.run("agent", "--service", text)
            self.assertEqual((code, out, err.count("\n")), (2, "", 1), err)
            self.assertIn(complaint, err)

    def test_the_number_of_services_is_limited(self):
        many = ",".join(f"{'long-name' * 6}-{i}:80" for i in range(20))
        code, out, err = _selkie.run("agent", "--bind", "127.0.0.1:0", "--kv", "off", "--service", many)
        self.assertEqual((code, out, err.count("\n")), (1, "", 1), err)
        self.assertIn("the limit is 1,000", err)


if __name__ == "__main__":
    unittest.main()
