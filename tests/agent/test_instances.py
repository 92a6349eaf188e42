"""Several instances of a service on one member, each with its own checks, draining and events."""

import http.server
import resource
import signal
import socket
import threading
import unittest

import _agents
from _agents import until

OFTEN = ("--check-every", "100ms")
RARELY = ("--check-every", "365d")  # the second run of a program comes at any point of the interval


def instances(agent):
    return {one["id"]: one for one in agent.json("services", "--stale")["services"]}


def states(agent):
    """As people see them: {"web:80": "starting"}."""
    return {
        name: one["health"] if one["state"] == "failing" else one["state"] for name, one in instances(agent).items()
    }


class Server(http.server.ThreadingHTTPServer):
    """Responds with the status that it had when the request came, as soon as `may_respond` is set."""

    def __init__(self, ip):
        super().__init__((ip, 0), Handler)
        self.status, self.requests, self.may_respond = 200, [], threading.Event()
        self.may_respond.set()
        self.is_holding = False
        self.id = f"web:{ip}:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, *_):
        pass  # an aborted check

    def stop(self):
        self.may_respond.set()
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status = self.server.status
        self.server.requests.append((self.path, self.headers["Host"]))
        if not self.server.may_respond.is_set():
            self.server.is_holding = True
            self.server.may_respond.wait()
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


class Instances(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def server(self, ip="127.0.0.2"):
        server = Server(ip)
        self.addCleanup(server.stop)
        return server

    def program(self, name, text):
        path = self.agents.folder / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return path

    def lines_of(self, program):
        path = program.with_suffix(".out")
        return path.read_text().splitlines() if path.exists() else []

    def test_all_members_know_each_instance(self):
        first = self.agents.start("--service", "web:80 tag=a,b weight=5, web:81,web:10.0.0.2:80 strict")
        second = self.agents.start(join=first)
        until(lambda: len(instances(second)) == 3, first, second)
        known = instances(second)
        self.assertEqual(
            {name: (one["address"], one["tags"], one["weight"], one["strict"]) for name, one in known.items()},
            {
                "web:80": ("127.0.0.1:80", ["a", "b"], 5, False),
                "web:81": ("127.0.0.1:81", [], 1, False),
                "web:10.0.0.2:80": ("10.0.0.2:80", [], 1, True),
            },
        )
        self.assertRegex(second.run("services")[1], r"TAGS +REASON\n(.*\n)*.* 127.0.0.1:80 +a, b, weight=5\n")
        self.assertIn("web:80, web:81, web:10.0.0.2:80", second.run("members")[1])
        code, out, _ = second.run("wait", "--service", "web", "--instances", "3")
        self.assertEqual((code, out), (0, "3 instances of web are passing\n"))
        err = second.run("wait", "--service", "db", "--instances", "2", "--timeout", "0")[2]
        self.assertIn("0 of 2 instances of db are passing", err)
        self.assertEqual(second.run("wait", "--service", "web:10.0.0.2:80")[0], 0)
        code, _, err = second.run("wait", "--service", "web:81", "--instances", "2", "--timeout", "0")
        self.assertEqual(code, 1)
        self.assertIn("1 of 2 instances of web:81 are passing", err)

    def test_a_flag_replaces_the_instances_of_the_file(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("service web:80\nservice web:81\nservice db:1\n")
        agent = self.agents.start("--config", config, "--service", "WEB:82", "--service", "WEB:83")
        self.assertEqual(set(states(agent)), {"WEB:82", "WEB:83", "db:1"})

    def test_the_limit_is_named_and_a_failed_reload_changes_nothing(self):
        def write(numbers):
            config.write_text("name one\n" + "".join(f"service web:10.0.0.{i}:80\n" for i in numbers))

        config = self.agents.folder / "agent.conf"
        write(range(1, 41))
        agent = self.agents.start("--config", config, "--kv", "off")
        self.assertEqual(agent.run("drain", "web:10.0.0.1:80"), (0, "", ""))
        before = states(agent)
        self.assertEqual(len(before), 40)
        write(range(2, 250))
        code, _, err = agent.run("reload")
        self.assertEqual(code, 1)
        self.assertRegex(err, r"agent.conf:\d+: .*web:10.0.0.\d+:80 does not fit beside the \d+ instances.* 1,000")
        self.assertEqual(states(agent), before)

    def test_draining_selects_instances_and_warns_of_the_last(self):
        agent = self.agents.start("--service", "web:80, web:10.0.0.2:80, web:10.0.0.2:81, web:10.0.0.3:81")
        for selector, expected in (
            ("web:80", {"web:80"}),
            ("web:127.0.0.1:80", {"web:80"}),
            ("web:81", {"web:10.0.0.2:81", "web:10.0.0.3:81"}),
        ):
            self.assertEqual(agent.run("drain", selector), (0, "", ""))
            self.assertEqual({name for name, state in states(agent).items() if state == "draining"}, expected)
            self.assertEqual(agent.run("undrain", "web"), (0, "", ""))
        self.assertIn('no instance "web:82": did you mean web:80?', agent.run("drain", "web:82")[2])
        warning = "selkie: warning: web has no passing instance left in the cluster\n"
        self.assertEqual(agent.run("drain", "web"), (0, "", warning))
        self.assertEqual(set(states(agent).values()), {"draining"})
        self.assertEqual(agent.run("drain", "web"), (0, "", ""))

    def test_each_instance_has_its_own_checks_reasons_events_and_metrics(self):
        good, bad = self.server("127.0.0.2"), self.server("127.0.0.3")
        bad.status = 503
        handler = self.program("on", 'echo "$SELKIE_SERVICE_ID $SELKIE_SERVICE_IP $SELKIE_SERVICE_TAGS" >>"$0.out"')
        services = f"{good.id} check-host=shop.example, {bad.id} tag=canary check-timeout=1m"
        first = self.agents.start("--service", services, "--check", "web=http:/health timeout=1m", *OFTEN)
        second = self.agents.start("--on", f"service-failing:{bad.id},service-failing:{good.id}={handler}", join=first)
        until(lambda: states(second) == {good.id: "passing", bad.id: "failing"}, first, second)
        reason = f"http://127.0.0.3:{bad.server_port}/health: HTTP 503"
        until(lambda: instances(second)[bad.id]["reason"] == reason, first, second)
        self.assertEqual(good.requests[0], ("/health", "shop.example"))
        self.assertIn(f"the service {bad.id} is failing: {reason}", first.text())
        self.assertEqual(set(until(lambda: self.lines_of(handler), second)), {f"{bad.id} 127.0.0.3 canary"})
        metrics = first.run("stats", "--prometheus")[1]
        self.assertIn(f'selkie_instance_state{{service="web",id="{bad.id}",state="failing"}} 1\n', metrics)
        self.assertEqual(
            [line for line in metrics.splitlines() if line.startswith("selkie_service_state")],
            ['selkie_service_state{service="web",state="passing"} 1'],
        )

    def test_a_check_has_its_own_interval_timeout_and_failures(self):
        counts = self.program("counts", 'echo >>"$0.out"; exit 1')
        flags = ("--service", "often:1,slow:2,patient:3 check-grace=1h", "--check", "patient=every=100ms false")
        flags += ("--check", f"often=every=100ms failures=5 {counts}")
        agent = self.agents.start(*flags, "--check", "slow=timeout=50ms failures=1 sleep 99", *RARELY)
        until(lambda: "the service often is failing" in agent.text(), agent)
        self.assertIn(len(self.lines_of(counts)), range(5, 1000))
        until(lambda: "the service slow is failing: sleep: timed out after 0.05 s" in agent.text(), agent)
        self.assertEqual(states(agent), {"often:1": "failing", "slow:2": "failing", "patient:3": "starting"})

    def test_a_program_gets_its_instance_and_nothing_of_systemd(self):
        check = self.program("check", 'env >"$0.new" && mv "$0.new" "$0.out"')
        notify = {"NOTIFY_SOCKET": str(self.agents.folder / "notify")}
        agent = self.agents.start("--service", "db:[fd00::2]:5432", "--check", f"db={check}", environment=notify)
        variables = dict(line.partition("=")[::2] for line in until(lambda: self.lines_of(check), agent))
        self.assertEqual(
            [variables[f"SELKIE_SERVICE_{name}"] for name in ("ADDRESS", "IP", "PORT")],
            ["[fd00::2]:5432", "fd00::2", "5432"],
        )
        self.assertNotIn("NOTIFY_SOCKET", variables)

    def test_a_port_is_checked_at_the_address_that_clients_get(self):
        port = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1000)).getsockname()[1]
        flags = ("--service", f"own:{port},local:{port},other:1", "--check", f"local=tcp:localhost:{port}")
        flags += ("--check", f"own=tcp:{port}", "--check", f"other=tcp:{port}")
        agent = self.agents.start(*flags, bind="127.0.0.2:0")
        expected = {f"own:{port}": "failing", f"local:{port}": "passing", "other:1": "passing"}
        until(lambda: states(agent) == expected, agent)
        self.assertEqual(instances(agent)[f"own:{port}"]["reason"], f"tcp:127.0.0.2:{port}: connection refused")

    def test_undrain_waits_for_a_check_that_began_afterwards(self):
        server = self.server()
        agent = self.agents.start("--service", f"{server.id} check-path=/ check-timeout=1h check-grace=1h", *OFTEN)
        until(lambda: states(agent) == {server.id: "passing"}, agent)
        self.assertEqual(agent.run("drain", "web")[0], 0)
        server.may_respond.clear()
        until(lambda: server.is_holding, agent)
        server.status = 500  # the new version; the old one still owes its 200
        self.assertEqual(agent.run("undrain", "--timeout", "0", "web")[0], 1)
        server.may_respond.set()
        until(lambda: "HTTP 500" in (instances(agent)[server.id]["reason"] or ""), agent)
        self.assertNotIn("passing", agent.text().partition("draining")[2])
        self.assertEqual(states(agent), {server.id: "starting"})
        self.assertRegex(agent.run("undrain", "--timeout", "0", "web")[2], "not pass its health checks yet: .* 500")
        server.status = 200
        self.assertEqual(agent.run("undrain", "--timeout", "100s", "web"), (0, "", ""))
        self.assertEqual(states(agent), {server.id: "passing"})

    def test_a_restart_of_the_agent_is_no_failure(self):
        check = self.program("check", 'until [ -e "$0.good" ]; do sleep 0.05; done')
        good = check.with_suffix(".good")
        handler = self.program("handler", 'echo "$SELKIE_EVENT" >>"$0.out"')
        starts = self.program("starts", 'echo "$SELKIE_SERVICE_ID" >>"$0.out"')
        handlers = ("--on", f"service={handler}", "--on", f"service-starting={starts}")
        watcher = self.agents.start(*handlers, "--failed-after", "1h")
        flags = ("--name", "one", "--failed-after", "1h", "--service", "web:80 check-timeout=1h")
        flags += ("--check", f"web={check}")
        for _ in range(2):
            good.unlink(missing_ok=True)
            agent = self.agents.start(*flags, "--on", f"service-failing={handler}", join=watcher)
            until(lambda: states(watcher) == {"web:80": "starting"}, agent, watcher)
            self.assertEqual(instances(watcher)["web:80"]["state"], "failing")  # for clients of version 0.2
            watcher.until_prints(r"web +starting +one +\S+ +not checked yet", "services", "--state", "starting")
            good.touch()
            until(lambda: self.lines_of(handler)[-1:] == ["service-passing"], agent, watcher)
            agent.signal(signal.SIGTERM)
            until(lambda: self.lines_of(handler)[-1:] == ["service-removed"], agent, watcher)
        self.assertEqual(self.lines_of(handler), ["service-passing", "service-removed"] * 2)
        until(lambda: self.lines_of(starts) == ["web:80"] * 2, watcher)

    def test_shell_syntax_is_reported_and_never_passes(self):
        flags = ("--service", "db:1,web:2", "--check", "db=true | grep -q master", "--check", "web=localhost:8080")
        agent = self.agents.start(*flags, "--on", "event=echo a > b", "--join", "exec:true && true", *OFTEN)
        until(lambda: states(agent) == {"db:1": "failing", "web:2": "failing"}, agent)
        for what in ("check true", "handler echo", "seed program true"):
            self.assertRegex(agent.text(), f" error .*the {what}.*sh -c")
        self.assertIn("sh -c", instances(agent)["db:1"]["reason"])
        self.assertIn("put tcp: or http:// before it", instances(agent)["web:2"]["reason"])

    def test_a_comma_in_the_query_of_a_check_starts_no_service(self):
        agent = self.agents.start("--service", "web:1 check-path=/h?a=1,b:2, db:3 check=tcp,api:4 tag=a, dns:5")
        names = sorted(one["id"] for one in agent.json("services")["services"])
        self.assertEqual(names, ["api:4", "db:3", "dns:5", "web:1"])

    def test_a_lack_of_descriptors_fails_no_service(self):
        server = self.server()
        services = f"{server.id} check=tcp check-failures=1,db:1"
        agent = self.agents.start("--service", services, "--check", "db=failures=1 timeout=1m true", *OFTEN)
        until(lambda: set(states(agent).values()) == {"passing"}, agent)
        usual = resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (3, usual[1]))
        until(lambda: all(f"cannot check the service {name}" in agent.text() for name in ("web", "db")), agent)
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, usual)
        self.assertNotIn("failing", agent.text())

    def test_settings_and_registrations_leave_each_other_alone(self):
        config = self.agents.folder / "agent.conf"
        settings = "service web:80\ncheck web=failures=1 false\n"
        config.write_text(settings)
        agent = self.agents.start("--config", config)
        for instance in ("web:81", "api:1"):
            self.assertEqual(agent.run("register", instance)[0], 0)
        expected = {"web:80": "failing", "web:81": "passing", "api:1": "passing"}
        until(lambda: states(agent) == expected, agent)
        config.write_text("service db:1\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertIn("in the settings", agent.run("register", "db:1")[2])
        origins = {name: one["origin"] for name, one in instances(agent).items()}
        self.assertEqual(origins, {"db:1": "settings", "web:81": "registration", "api:1": "registration"})
        self.assertEqual(agent.run("drain", "--all", "--reason", "new disk")[0], 0)
        self.assertRegex(agent.run("services")[1], r"api +draining .* maintenance: new disk\n")


if __name__ == "__main__":
    unittest.main()
