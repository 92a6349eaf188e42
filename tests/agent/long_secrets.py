"""The arguments of programs, the query and password of URLs, and what a check has received reach no log, metric, TCP
client or other member."""

import contextlib
import http.client
import http.server
import itertools
import json
import re
import threading
import unittest

import _agents
from _agents import _selkie, request, until
from _consul_api import ask

SECRET = "hunter2hunter2"
ROUTES = ("/metrics", "/v1/metrics", "/v1/agent", "/v1/members", "/v1/stats", "/v1/why?member=one")
ROUTES += ("/v1/status", "/v1/services?stale=true")  # without stale, a member that has not joined waits 20 s


class NotFound(http.server.BaseHTTPRequestHandler):
    """Repeats the URL in its error, as web frameworks do."""

    def do_GET(self):
        self.send_response(404)
        self.end_headers()
        self.wfile.write(f"Cannot GET {self.path}\n".encode())

    def log_message(self, *_):
        pass


class LostDatabase(NotFound):
    """Has a secret of its own in each part of the response."""

    def do_GET(self):
        self.send_response(int(self.path[1:]), SECRET)
        self.send_header("Location", f"http://db-1/{SECRET}")
        self.end_headers()
        self.wfile.write(f"no db://{SECRET}\n".encode())


def reasons(services):
    return {service["name"]: service["reason"] or "" for service in services["services"]}


def get(agent, path):
    with contextlib.closing(http.client.HTTPConnection(agent.json("info")["http"], timeout=_agents.DEADLINE)) as client:
        client.request("GET", path)
        return client.getresponse().read().decode()


class Secrets(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.usage = self.agents.folder / "usage"
        self.usage.write_text('#!/bin/sh\necho "cannot use $*" >&2\nexit 2\n')
        self.usage.chmod(0o755)

    def start(self, *flags):
        return self.agents.start("--name", "one", "--http", "127.0.0.1:0", "--check-every", "200ms", *flags)

    def serve(self, page):
        """Returns the URL of the server."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), page)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def wait_for_log(self, agent, *texts):
        until(lambda: all(text in agent.text() for text in texts), agent)

    def assert_hidden(self, agent):
        """`selkie monitor` prints what /v1/events sends."""
        outputs = {path: get(agent, path) for path in ROUTES}
        outputs.update(log=agent.text(), events=agent.run("monitor", "--last", "1000")[1])
        for where, text in outputs.items():
            self.assertNotEqual(text, "", where)
            self.assertNotIn(SECRET, text, where)

    def test_a_seed_is_named_by_its_program(self):
        seeds = [f"exec:{self.usage} --token {SECRET}", f"exec:{self.usage} --token={SECRET}"]
        agent = self.start("--join", seeds[0], "--join", seeds[1])
        names = [f"exec:{self.usage}", f"exec:{self.usage}#2"]
        until(lambda: all(seed["error"] for seed in agent.json("info")["seeds"]), agent)
        self.wait_for_log(agent, ": exit code 2: cannot use ")
        self.assert_hidden(agent)
        self.assertEqual([seed["seed"] for seed in json.loads(get(agent, "/v1/agent"))["seeds"]], names)
        self.assertEqual(re.findall(r'seed="(.*)"', get(agent, "/metrics")), names)
        self.assertEqual([seed["seed"] for seed in agent.json("info")["seeds"]], seeds)

    def test_info_shows_arguments_only_as_json(self):
        programs = f"{self.usage} --token {SECRET}", f"'{self.usage} {SECRET}'", f"TOKEN={SECRET} {self.usage}"
        flags = [f"--on=member-left:role=db={program}" for program in programs]
        agent = self.start(*flags, *(f"--join=exec:{program}" for program in programs))
        text = agent.run("info")[1]
        self.assertNotIn(SECRET, text)
        self.assertIn(f"member-left:role=db={self.usage} ...\n", text)
        self.assertIn(f"exec:{self.usage} ...: ", text)
        self.assertEqual(agent.run("info", "--json")[1].count(SECRET), 2 * len(programs))

    def test_an_argument_that_is_printed_as_a_host_is_masked(self):
        digits = "918273645546"  # refused without a DNS query
        agent = self.start("--join", f"exec:echo {digits}")
        self.wait_for_log(agent, "cannot resolve a seed: exec:echo")
        self.assertNotIn(digits, agent.text() + get(agent, "/v1/agent"))

    def test_the_reason_of_a_failing_check_has_none(self):
        url = f"{self.serve(NotFound)}/health"
        checks = {
            "url": (f"{url}?key={SECRET}", f"{url}: HTTP 404: Cannot GET /health***"),
            "output": (f"{self.usage} -p{SECRET}", f"{self.usage}: exit code 2: cannot use ***"),
            "script": (f"sh -c '{self.usage} {SECRET}'", "sh: exit code 2: cannot use ***"),
            "variable": (f"PASSWORD={SECRET} true", "PASSWORD: no such file or directory"),
            "quoted": (f"'true {SECRET}'", "true: no such file or directory"),
            "scheme": (f"redis://:{SECRET}@db-1", "redis: no such file or directory"),
        }
        flags = [f"--service={name}:1" for name in checks] + [f"--check={n}={c}" for n, (c, _) in checks.items()]
        agent = self.start(*flags)

        def is_final(found):
            self.assertNotIn(SECRET, str(found))
            return found == {name: reason for name, (_, reason) in checks.items()}

        until(lambda: is_final(reasons(agent.json("services"))), agent)
        self.assert_hidden(agent)

    def test_only_the_control_socket_gets_the_first_line_of_a_failing_check(self):
        url, program = self.serve(LostDatabase), self.agents.folder / "check"
        program.write_text(f"#!/bin/sh\necho no db://{SECRET}\n[ $1 = kill ] && kill -9 $$\nexit $1\n")
        program.chmod(0o755)
        failing = {
            "page": (f"{url}/503", f"{url}/503: HTTP 503"),
            "moved": (f"{url}/302", f"{url}/302: HTTP 302"),
            "exits": (f"{program} 2", f"{program}: exit code 2"),
            "killed": (f"{program} kill", f"{program}: killed by signal 9"),
        }
        public = {name: reason for name, (_, reason) in failing.items()}
        flags = [f"--service={name}:1" for name in failing] + [f"--check={n}={c}" for n, (c, _) in failing.items()]
        flags += ["--service=warns:1", f"--check=warns=warning-status=429 {url}/429"]
        client_socket, events = self.agents.folder / "client.sock", self.agents.folder / "events"
        flags += ["--client-socket", client_socket, f"--on=service-failing=sh -c '(env; cat) >>{events}'"]
        agent = self.start(*flags, "--consul-api", "127.0.0.1:0")
        other = self.agents.start(join=agent)

        own = {**public, "warns": f"{url}/429: HTTP 429"}
        quoting = {name: f"{reason}: no db://{SECRET}" for name, reason in own.items()}
        until(lambda: reasons(agent.json("services")) == quoting, agent)

        until(lambda: all(reasons(other.json("services")).get(name) for name in public), agent, other)
        self.assertEqual(reasons(other.json("services")), {**public, "warns": ""})
        self.assertEqual(reasons(json.loads(get(agent, "/v1/services"))), own)
        self.assertEqual(reasons(json.loads(_selkie.run("services", "--json", "--socket", client_socket)[1])), own)
        for checks in ask(agent, "agent/checks").json.values(), ask(agent, "health/state/any").json:
            self.assertEqual({check["Output"] for check in checks if check["ServiceName"]}, set(own.values()))
        until(lambda: all(own[name] in get(agent, "/v1/reasons") for name in ("page", "warns")), agent)  # the web UI
        self.assertNotIn(SECRET, get(agent, "/v1/reasons"))
        until(lambda: events.exists() and all(name in events.read_text() for name in public), agent)
        self.assertNotIn(SECRET, events.read_text())
        self.wait_for_log(agent, *public.values())
        self.assert_hidden(agent)

    def test_a_failing_handler_is_named_by_its_program(self):
        for mode, kind in (((), "event"), (("--serf-handlers",), "user")):
            agent = self.start("--on", f"{kind}={self.usage} --token {SECRET}", *mode)
            agent.run("event", "test")
            self.wait_for_log(agent, "failed with exit code 2", "cannot use ")
            self.assert_hidden(agent)

    def test_only_the_control_socket_and_the_log_get_the_output_of_a_handler_or_a_seed_program(self):
        digits = "918273645546"  # as a host, it is refused without a DNS query
        fails, prints = self.agents.folder / "fails", self.agents.folder / "prints"
        for program, script in (fails, f"echo no db://{SECRET} >&2; exit 2"), (prints, f"echo {digits}"):
            program.write_text(f"#!/bin/sh\n{script}\n")
            program.chmod(0o755)
        client_socket = self.agents.folder / "client.sock"
        secrets = {f"--on=event={fails}": SECRET, f"--join=exec:{fails}": SECRET, f"--join=exec:{prints}": digits}
        for flag, secret in secrets.items():
            with self.subTest(flag):
                client_socket = client_socket.with_suffix(f"{client_socket.suffix}1")
                agent = self.start(flag, "--client-socket", client_socket)
                live = http.client.HTTPConnection(agent.json("info")["http"], timeout=_agents.DEADLINE)
                self.addCleanup(live.close)
                live.request("GET", "/v1/events?last=1000")
                stream = live.getresponse()
                request(agent, "POST", "event", {"name": "deploy"})
                self.wait_for_log(agent, secret)
                self.assertIn(secret, agent.run("monitor", "--last", "1000")[1])

                agent.run("tags", "set", "marker=last-line")
                outputs = {path: get(agent, path) for path in ROUTES}
                lines = itertools.takewhile(lambda line: b"last-line" not in line, stream)
                outputs["stream"] = b"".join(lines).decode()
                for command in ("monitor", "--last", "1000"), ("status",), ("info", "--json"):
                    outputs[command] = _selkie.run(*command, "--socket", client_socket)[1]
                    self.assertNotEqual(outputs[command], "")
                self.assertEqual([where for where, text in outputs.items() if secret in text], [])
                if "--on" in flag:
                    self.assertIn("failed with exit code 2", outputs["stream"])
                else:
                    self.assertIn(secret, agent.json("info")["seeds"][0]["error"])
                    self.assertIn("log", json.loads(outputs["/v1/agent"])["seeds"][0]["error"])

    def test_errors_in_settings_quote_none(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("service web:1\n")
        agent = self.start("--config", config)
        for setting, value in (
            ("check", f"db=curl -u me:{SECRET}"),
            ("check", f"curl -u me:{SECRET}"),
            ("check", f"curl -u me:{SECRET} http://db-1/?a=b"),
            ("check", f"http://db-1/?key={SECRET}"),
            ("check", f"web=https://db-1:x/?key={SECRET}"),
            ("check", f"web=https://me:{SECRET}@db-1/"),
            ("check", f"web=http://me:{SECRET}@db-1/"),
            ("check", f"web=http://me:{SECRET}/more@db-1/"),
            ("check", f"web=http://db-1 --token {SECRET}"),
            ("check", f"web=http://db-1:0/?key={SECRET}"),
            ("check", f"web=tcp:me:{SECRET}@db-1:1"),
            ("check", f"web=tcp:db-1:1?key={SECRET}"),
            ("check", f"web=true {SECRET}" + 70 * " x"),
            ("join", f"db-1,exec:list {SECRET}"),
            ("join", f"https://db-1/hosts?key={SECRET}"),
            ("on", f"./notify {SECRET}"),
            ("on", f"./notify {SECRET} --channel=ops"),
            ("on", f"member-joined=./notify {SECRET}"),
        ):
            with self.subTest(f"{setting} {value}"):
                code, _, err = _selkie.run("agent", "--service", "web:1", f"--{setting}", value)
                self.assertEqual((code, SECRET in err), (2, False), err)
                config.write_text(f"service web:1\n{setting} {value}\n")
                code, _, err = agent.run("reload")
                self.assertEqual((code, SECRET in err), (1, False), err)
        self.assert_hidden(agent)

    def test_a_key_in_place_of_a_setting_is_not_logged(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("service web:1\n")
        agent = self.start("--config", config)
        for count, key in enumerate((_selkie.run("keygen")[1], "c2Vsa2llJ3MgdGVzdCBrZQ=="), 1):
            config.write_text(f"service web:1\n{key}")
            self.assertRegex(agent.run("reload")[2], r"agent.conf:2: this looks like a key")
            until(lambda: agent.text().count("reload failed") == count, agent)
            self.assertNotIn(key[:16], agent.text())

    def test_arguments_that_lack_their_quotes_are_not_repeated(self):
        for flags in (("--join", "exec:list"), ("--check", "web=check"), ("--on", "event=notify")):
            code, _, err = _selkie.run("agent", *flags, SECRET)
            self.assertEqual((code, SECRET in err, "in quotes" in err), (2, False, True), err)


if __name__ == "__main__":
    unittest.main()
