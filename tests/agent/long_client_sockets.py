"""Client sockets: what their rights allow, and that a client gets no further."""

import contextlib
import grp
import json
import os
import pathlib
import re
import signal
import socket
import stat
import subprocess
import sys
import types
import unittest

import _manual
import _registration
import _selkie
from _agents import DEADLINE, Connection, request, until
from _registration import instances, stop

ROUTES = re.findall(r'\{"([A-Z]+)", "/v1/([^"]*)"', (_selkie.SOURCE / "agent/api/api.c").read_text())
STORED = """{"version": 1, "registrations": [{"instance": "web:1"}, {"instance": "web:2", "client_socket": "%s"}]}"""


class Case(_registration.Case):
    def setUp(self):
        super().setUp()
        self.web, self.other = self.client("web"), self.client("other")

    def client(self, name):
        """It can stand for an agent in a request."""
        return types.SimpleNamespace(socket=self.agents.folder / f"{name}.client")

    def serve(self, *flags, web="service:web,service:api-*,store-read", other="service:web", **options):
        sockets = f"{self.web.socket} allow={web}", f"{self.other.socket} allow={other}"
        return self.start("--client-socket", sockets[0], "--client-socket", sockets[1], *flags, **options)

    def refuse(self, client, route, service, message, status=403, **fields):
        answer = request(client, "POST", route, {"service": service, **fields})
        self.assertEqual(answer[0], status, answer)
        self.assertIn(message, answer[1]["error"])

    def refuse_all_changes(self, client, service, message):
        for route in "register", "drain", "undrain", "deregister":
            self.refuse(client, route, service, message)

    def run_through(self, client, *words):
        return _selkie.run(*words, "--socket", client.socket)

    def open(self, client, method, path, body=None):
        """The response to a request whose connection stays open."""
        connection = self.enterContext(contextlib.closing(Connection(client)))
        connection.request(method, path, body and json.dumps(body))
        return self.enterContext(connection.getresponse())


class Rights(Case):
    def test_the_example_of_the_manual_works(self):
        setting = _manual.file("docs/registration.md", "/etc/selkie/conf.d/web.conf")
        setting = setting.replace("/run/selkie-web/agent.sock", str(self.web.socket))
        config = self.agents.folder / "web.conf"
        config.write_text(setting.replace("group=web", f"group={os.getgid()}"))
        agent = self.start("--config", config)
        peer = self.agents.start(join=agent)
        until(lambda: len(agent.members()) == 2, agent)
        _, *commands = _manual.block("docs/registration.md", "export SELKIE_SOCKET").commands
        for command, expected in zip(commands, ({"web:8080": "passing"}, {"web:8080": "draining"}, {}), strict=True):
            code, _, err = self.run_through(self.web, *command.split()[1:])
            self.assertEqual(code, 0, err)
            until(lambda: instances(peer) == expected, peer)

    def test_every_other_change_is_refused(self):
        agent = self.serve(other="store-read")
        allowed = {"register", "report", "drain", "undrain", "deregister"}
        for method, path in ROUTES:
            for client in (self.other,) if path in allowed else (self.web, self.other):
                if method != "GET" and path != "monitor":
                    status, answer = request(client, method, path, {})
                    self.assertEqual(status, 403, path)
                    self.assertIn("right service:" if path in allowed else "only the control socket", answer["error"])
        self.assertNotIn(": POST ", agent.text())

    def test_commands_work_and_print_the_missing_right(self):
        agent = self.serve("--name", "db-1")
        self.assertEqual(request(agent, "POST", "kv/set", {"key": "a", "value": "b"})[0], 200)
        self.assertIn("db-1", self.run_through(self.other, "members")[1])
        self.assertEqual(self.run_through(self.web, "kv", "get", "--stale", "a")[1].strip(), "b")
        for words, right, expected in (("kv get a", "store-read", 5), ("register db:1", "service:db", 1)):
            code, _, err = self.run_through(self.other, *words.split())
            self.assertEqual(code, expected)
            self.assertIn(f"lacks the right {right}", err)
        self.assertIn("only the control socket", self.run_through(self.web, "drain", "--all")[2])
        for path in "kv", "kv/watch":
            self.assertEqual(request(self.other, "GET", path)[0], 403)

    def test_a_socket_without_rights_only_reads(self):
        agent = self.start("--client-socket", self.web.socket)
        self.register(agent, "db:1")
        self.assertIn("registered db:1", self.run_through(self.web, "monitor", "log", "--last", "100")[1])
        self.refuse_all_changes(self.web, "web:1", "lacks the right service:")
        self.assertEqual(request(self.web, "GET", "kv")[0], 403)

    def test_a_client_reads_no_more_than_tcp(self):
        self.serve("--on", "event=/bin/true hunter2", "--join", "exec:/bin/true hunter2")
        self.assertNotIn("hunter2", json.dumps(request(self.web, "GET", "agent")[1]))
        self.assertEqual(request(self.web, "GET", "owners?key=a&job=true&quorum=1")[0], 403)
        self.assertEqual(self.open(self.web, "GET", "/healthz").status, 200)

    def test_patterns_are_literals_or_prefixes_in_any_case(self):
        self.serve()
        for service in "WEB:1", "api-a:1", "API-b:1":
            self.register(self.web, service)
        for name in "we", "web2", "api", "xapi-a", "store-read":
            self.refuse_all_changes(self.web, f"{name}:1", f"lacks the right service:{name}")

    def test_the_only_query_is_that_for_views(self):
        agent = self.serve()
        view = {"name": "selkie:view", "payload": agent.address, "timeout_s": 1}
        others = {"name": "selkie:keys"}, {"name": "a"}, {"payload": "a"}, {"timeout_s": 2}, {"timeout_s": None}
        for change in (*others, {"tags": ["a=b"]}):
            self.assertEqual(request(self.web, "POST", "query", {**view, **change})[0], 403, change)
        statuses = [self.open(self.web, "POST", "/v1/query", view).status for _ in range(30)]
        self.assertEqual((statuses[0], set(statuses)), (200, {200, 503}))
        self.register(self.web, "web:1")
        self.assertEqual(self.run_through(self.web, "drain", "web:1")[0], 0)
        self.assertEqual(self.run_through(self.web, "undrain", "web:1")[0], 0)


class Commands(Case):
    def test_a_job_is_refused_whichever_member_owns_it(self):
        agent = self.serve("--tag", "role=here")
        self.agents.start("--tag", "role=there", join=agent)
        until(lambda: len(agent.members()) == 2, agent)
        for flags in "--tag role=here", "--tag role=there", "--tag role=here --no-overlap", "--quorum 2":
            code, out, err = _selkie.run("run", "--socket", self.web.socket, "--one", "a", *flags.split(), "echo", "b")
            self.assertEqual((code, out), (1, ""), flags)
            self.assertRegex(err, r"^selkie run: a does not run: .* the control socket.*\n$")

    def test_advice_suits_a_client(self):
        self.assertNotIn("selkie agent", self.run_through(self.web, "members")[2])
        self.assertNotIn("client socket", _selkie.run("help", "run")[1])
        agent = self.serve("--service", "web:1")
        self.register(agent, "web:2")
        self.refuse(self.web, "register", "web:2", "another owner holds web:2")
        self.refuse(self.web, "register", "web:1", "it is the operator's", 400)

    def test_wait_needs_no_right(self):
        agent = self.serve("--service", "db:1", other="store-read")
        peer = self.agents.start(join=agent)
        for flags in "--members 2", "--joined --synced", "--service db":
            code, _, err = self.run_through(self.other, "wait", *flags.split(), "--timeout", f"{DEADLINE // 2}s")
            self.assertEqual((code, err), (0, ""))
        self.assertEqual(self.run_through(self.other, "wait", "--timeout", "0")[0], 0)  # despite the rate limit
        self.assertNotIn("refused /v1/query", agent.text())
        peer.signal(signal.SIGSTOP)
        self.addCleanup(peer.signal, signal.SIGCONT)
        self.assertEqual(self.run_through(self.other, "wait", "--members", "2", "--timeout", "0")[0], 1)


class Instances(Case):
    def test_instances_of_others_are_out_of_reach(self):
        agent = self.serve("--service", "web:1", "--service", "api-a:4")
        self.register(agent, "web:2")
        self.register(self.other, "web:3")
        self.register(agent, "web:127.0.0.1:5")
        self.register(self.web, "web:6")
        before = instances(agent)
        for service in "web:2", "WEB:3":
            self.refuse_all_changes(self.web, service, "not registered through this client socket")
        for route in "drain", "undrain", "deregister":
            for service in "web:1", "api-a:4", "web:5":
                self.refuse(self.web, route, service, "not registered through this client socket")
            self.refuse(self.web, route, "web", "cannot change a whole service")
        self.refuse(self.web, "register", "web:1", "in the settings", 400)
        self.refuse(self.web, "register", "web:5", "exists already", 400)
        self.refuse(self.web, "register", "web:7", "unknown field", 400, client_socket=str(self.other.socket))
        self.assertEqual(instances(agent), before)

    def test_missing_and_lost_instances_have_their_own_errors(self):
        agent = self.serve()
        for route in "drain", "undrain", "deregister":
            self.refuse(self.web, route, "web:1", "has no instance web:1", 404)
        self.register(self.web, "web:1", ttl_s=1)
        until(lambda: request(agent, "GET", "services?stale=true")[1]["lost"], agent)
        self.refuse(self.web, "deregister", "web:1", "only the operator can clear it")
        self.assertEqual(request(self.web, "POST", "deregister", {"service": "web", "lost": True})[0], 403)
        self.assertEqual(request(agent, "POST", "deregister", {"service": "web:1"})[1]["forgotten"], 1)

    def test_a_client_cannot_deregister_the_loss_of_the_operators_instance(self):
        def lost():
            return [each["id"] for each in request(agent, "GET", "services?stale=true")[1]["lost"]]

        for flags in (), ("--kv", "off"):
            agent = self.serve(*flags)
            self.register(agent, "web:1", ttl_s=1)
            self.register(self.web, "web:2", ttl_s=1)
            until(lambda: len(lost()) == 2, agent)
            self.refuse(self.web, "deregister", "web:1", "only the operator can clear it")
            self.register(self.web, "web:3")  # a client's instance counts like any other
            self.assertEqual(len(lost()), 1, flags)
            self.register(agent, "web:4")
            self.assertEqual(lost(), [])
            request(agent, "POST", "deregister", {"service": "web"})
            stop(agent)

    def test_a_second_instance_cannot_depose_a_leader(self):
        elections = "--election", "a quorum=1 service=web", "--election", "b quorum=1 service=api-b"
        self.serve("--service", "web:1", *elections)
        self.refuse(self.web, "register", "WEB:2", "an election needs exactly one", 400)
        for _ in range(2):
            self.register(self.web, "api-b:1")

    def test_the_operator_can_take_an_instance_over(self):
        agent = self.serve()
        self.register(self.web, "web:1")
        self.register(agent, "web:1")
        self.refuse_all_changes(self.web, "web:1", "not registered through")

    def test_a_check_is_no_program_and_stays_at_the_members_address(self):
        self.serve()
        elsewhere = self.enterContext(socket.create_server(("127.0.0.2", 0)))
        port = elsewhere.getsockname()[1]
        here = self.enterContext(socket.create_server(("127.0.0.1", port)))
        here.settimeout(DEADLINE)
        self.refuse_all_changes(self.web, f"web:127.0.0.2:{port}", "at the member's address")
        for check in "/bin/true", f"tcp:127.0.0.2:{port}", f"file://{self.file}":
            self.refuse(self.web, "register", "web:1", "check=tcp is expected", 400, check=check)
        for path in f"@127.0.0.2:{port}/", "/ client_socket=a", "/\r\nA: b":
            self.refuse(self.web, "register", "web:1", "check-path", 400, check_path=path)
        path = f"//127.0.0.2:{port}/"
        self.register(self.web, f"web:{port}", check_path=path, check_host="127.0.0.2")
        with here.accept()[0] as check:
            self.assertIn(f"GET {path} ", check.recv(1000).decode())

    def test_owners_survive_a_reload_and_a_restart(self):
        agent = self.serve()
        self.register(self.web, "web:1")
        self.assertEqual(request(agent, "POST", "reload"), (200, {"waiting_for_restart": [], "warnings": []}))
        self.refuse_all_changes(self.other, "web:1", "not registered through")
        stop(agent)
        self.serve()
        self.refuse_all_changes(self.other, "web:1", "not registered through")
        self.assertEqual(request(self.web, "POST", "deregister", {"service": "web:1"})[0], 200)

    def test_a_stored_entry_without_an_owner_belongs_to_the_operator(self):
        self.file.write_text(STORED % self.web.socket)
        self.assertEqual(set(instances(self.serve())), {"web:1", "web:2"})
        self.refuse_all_changes(self.web, "web:1", "not registered through")
        self.assertTrue(self.register(self.web, "web:2")["renewed"])

    def test_a_stored_entry_gives_no_power_over_the_settings(self):
        self.file.write_text(STORED % self.web.socket)
        agent = self.serve("--service", "web:2")
        self.refuse(self.web, "drain", "web:2", "not registered through")
        self.refuse(self.web, "deregister", "web:2", "not registered through")
        self.assertEqual(instances(agent)["web:2"], "passing")

    def test_an_instance_goes_with_its_right(self):
        self.file.write_text(STORED % self.web.socket)
        agent = self.serve(web="service:db")
        self.assertEqual(set(instances(agent)), {"web:1"})
        self.assertIn("with the right service:web", agent.text())


class Conflicts(Case):
    def configure(self, text=""):
        config = self.agents.folder / "agent.conf"
        config.write_text(f"log-level info\n{text}\n")
        return config

    def test_a_reload_evicts_conflicting_instances(self):
        agent = self.serve("--config", self.configure())
        cases = {
            "service web:1": {"web:1", "web:2"},
            "service web:127.0.0.1:1": {"web:127.0.0.1:1", "web:2"},
            "service web:127.0.0.2:1": {"web:127.0.0.2:1", "web:2"},
            "service web:3\nelection a quorum=1 service=web": {"web:3"},
            "election a quorum=1 service=web": {"web:2"},
        }
        for text, expected in cases.items():
            self.register(self.web, "web:2")
            self.register(self.web, "web:1")
            self.configure(text)
            self.assertEqual(request(agent, "POST", "reload")[0], 200, text)
            self.assertEqual(set(instances(agent)), expected, text)
            self.assertEqual(request(self.web, "POST", "register", {"service": "web:1"})[0], 400, text)
            until(lambda: set(self.stored()) == expected & {"web:2"}, agent)
            self.configure()
            self.assertEqual(request(agent, "POST", "reload")[0], 200)
        self.assertIn(f"evicting web:1 of the client socket {self.web.socket}", agent.text())

    def test_a_change_that_fails_evicts_nothing(self):
        agent = self.serve("--config", self.configure(), "--kv", "off")
        self.register(self.web, "web:1")
        request(agent, "POST", "drain", {"service": "web:1"})
        self.configure("service web:1\nservice web:2\nservice web:127.0.0.1:2")
        self.register(agent, "zz:1")
        self.assertEqual(request(agent, "POST", "reload")[0], 400)
        self.assertEqual(request(agent, "PATCH", "tags", {"a": "x" * 450, "b": "x" * 450})[0], 200)
        self.refuse(agent, "register", "web:1", "does not fit", 400, tags=["a" * 60, "b" * 60])
        self.assertEqual(instances(agent), {"zz:1": "passing", "web:1": "draining"})
        self.assertEqual(request(self.web, "POST", "deregister", {"service": "web:1"})[0], 200)

    def test_a_registration_evicts_a_wrapper_and_tells_it(self):
        agent = self.serve("--election", "a quorum=1 service=api-a")
        for own, operators in ("web:1", "web:1"), ("web:2", "web:127.0.0.2:2"), ("api-a:1", "api-a:2"):
            stream = self.open(self.web, "POST", "/v1/register", {"service": own, "attached": True})
            self.register(agent, operators)
            self.assertEqual(set(instances(agent)), {operators})
            self.assertEqual([json.loads(line)["event"] for line in stream], ["registered", "deregistered"])
            self.assertIn(request(self.web, "POST", "register", {"service": own})[0], (400, 403))
            request(agent, "POST", "deregister", {"service": operators})

    def test_a_restart_evicts_for_good(self):
        for flags in "--service web:1", "--service web:3 --election a":
            entry = {"instance": "web:1", "client_socket": str(self.web.socket)}
            self.file.write_text(json.dumps({"version": 1, "registrations": [entry]}))
            agent = self.serve(*("a quorum=1 service=web" if word == "a" else word for word in flags.split()))
            stop(agent)
            self.assertEqual(self.stored(), [], flags)
            self.assertIn("evicting web:1", agent.text())
            self.assertNotIn("cannot restore", agent.text())

    def test_stored_instances_yield_in_either_order(self):
        entries = [{"instance": name, "client_socket": str(self.web.socket)} for name in ("web:1", "api-a:1")]
        entries += [{"instance": "web:127.0.0.2:1"}, {"instance": "api-a:2"}]
        for order in entries, entries[::-1]:
            self.file.write_text(json.dumps({"version": 1, "registrations": order}))
            agent = self.serve("--election", "a quorum=1 service=api-a")
            self.assertEqual(set(instances(agent)), {"web:127.0.0.2:1", "api-a:2"})
            attached = {"service": "web:1", "attached": True}
            self.assertEqual(self.open(agent, "POST", "/v1/register", attached).status, 200)
            stop(agent)


class Drains(Case):
    def attach(self, client, service="web:1", **fields):
        body = {"service": service, "attached": True, **fields}
        self.assertEqual(self.open(client, "POST", "/v1/register", body).status, 200)

    def drain(self, client):
        self.assertEqual(request(client, "POST", "drain", {"service": "web:1"})[0], 200)

    def test_the_operator_does_not_inherit_the_drain_of_a_client(self):
        for register in self.register, self.attach:
            agent = self.serve()
            register(self.web, "web:1")
            self.drain(self.web)
            stop(agent)
            for state in "passing", "draining":
                agent = self.serve("--service", "web:1")
                self.assertEqual(instances(agent), {"web:1": state})
                self.drain(agent)
                stop(agent)
            self.snapshot.unlink()

    def test_a_client_keeps_its_own_drain(self):
        agent = self.serve()
        self.register(self.web, "web:1")
        self.attach(self.web, "web:2")
        for service in "web:1", "web:2":
            request(self.web, "POST", "drain", {"service": service})
        for restarts in 1, 2:
            for _ in range(restarts):
                stop(agent)
                agent = self.serve()
            self.attach(self.web, "web:2", resumed=True)
            self.assertEqual(instances(agent), {"web:1": "draining", "web:2": "draining"})

    def test_a_stored_instance_stays_drained_if_version_0_4_wrote_only_the_snapshot(self):
        agent = self.serve()
        self.register(self.web, "web:1")
        file = pathlib.Path(f"{self.snapshot}.registrations")
        before = file.read_text().replace('"owns_drains": true,', "")
        self.drain(self.web)
        stop(agent)
        file.write_text(before)
        self.assertEqual(instances(self.serve()), {"web:1": "draining"})

    def test_a_client_neither_inherits_nor_ends_the_drain_of_the_operator(self):
        agent = self.serve()
        self.attach(agent)
        self.drain(agent)
        for resumed in False, True:
            stop(agent)
            agent = self.serve()
            self.attach(self.web, "WEB:1", resumed=resumed)
            self.assertEqual(list(instances(agent).values()), ["passing"])
            self.attach(agent, resumed=True)
            self.assertEqual(instances(agent), {"web:1": "draining"})


class Limits(Case):
    def test_clients_leave_half_of_the_members_bytes(self):
        agent = self.serve(web="service:*", other="service:*")
        for client, letter in (self.web, "a"), (self.other, "b"):
            for number in range(10, 27):  # 14 bytes each, of 250
                self.register(client, f"{letter}{number}:1", tags=["t"], weight=65535, strict=True)
            self.refuse(client, "register", f"{letter}99:1", "its limit is 250")
            self.refuse(client, "register", f"{letter}10:1", "its limit is 250", tags=["t" * 20])
            self.register(client, f"{letter}10:1", tags=["u"])
        self.assertEqual(request(agent, "PATCH", "tags", {"a": "x" * 400})[0], 200)
        self.register(agent, "db:1")

    def test_changes_have_a_rate_limit(self):
        self.serve()
        self.register(self.web, "web:1")
        for count in range(5000):
            if (status := request(self.web, "POST", "drain", {"service": "web:1"})[0]) != 200:
                break
        self.assertEqual(status, 503)
        self.assertGreaterEqual(count, 99)
        self.register(self.other, "web:2")
        until(lambda: request(self.web, "POST", "undrain", {"service": "web:1"})[0] == 200)

    def test_lost_instances_cannot_fill_the_store(self):
        agent = self.serve(web="service:*")

        def lose(client, name):
            body = {"service": f"{name}:1", "attached": True, "report_loss": True}
            with contextlib.closing(Connection(client)) as connection:
                connection.request("POST", "/v1/register", json.dumps(body))
                self.assertEqual(connection.getresponse().status, 200)

        for number in range(198):
            lose(agent, f"a{number}")
            until(lambda: number % 20 or not instances(agent))
        until(lambda: not instances(agent), agent)
        for number in range(5):
            lose(self.web, f"b{number}")
        until(lambda: not instances(agent), agent)
        self.assertEqual(len(request(agent, "GET", "kv?stale=true&prefix=selkie/lost/")[1]["entries"]), 200)

    def test_a_client_gets_only_its_share_of_streams(self):
        agent = self.serve(other="store-read")
        for path in "/v1/kv/watch", "/v1/events":
            self.assertEqual([self.open(self.web, "GET", path).status for _ in range(17)], [200] * 16 + [503])
            for client in self.other, agent:
                self.assertEqual(self.open(client, "GET", path).status, 200)

    def test_a_full_client_socket_keeps_nobody_else_out(self):
        agent = self.start("--client-socket", f"{self.web.socket} allow=store-read")
        streams = [self.open(self.web, "GET", path) for path in ("/v1/kv/watch", "/v1/events") * 32]
        waiting = self.enterContext(contextlib.closing(Connection(self.web)))
        waiting.request("GET", "/v1/members")
        for path in "/v1/kv/watch", "/v1/events", "/v1/members":
            self.assertEqual(self.open(agent, "GET", path).status, 200)
        waiting.sock.settimeout(0)
        self.assertRaises(BlockingIOError, waiting.sock.recv, 1)
        waiting.sock.settimeout(DEADLINE)
        streams[0].close()
        self.assertEqual(waiting.getresponse().status, 200)


class Files(Case):
    def test_a_socket_is_private_replaces_a_stale_one_and_is_removed(self):
        agent = self.serve(other=f"store-read group={os.getgid()}")
        modes = [stat.S_IMODE(client.socket.stat().st_mode) for client in (self.web, self.other)]
        self.assertEqual(modes, [0o600, 0o660])
        agent.signal(signal.SIGKILL)
        agent.exit_code()
        stop(self.serve())
        self.assertFalse(self.web.socket.exists() or self.other.socket.exists())

    def test_a_failed_start_leaves_no_socket_and_takes_none(self):
        self.start("--client-socket", f"{self.other.socket} allow=store-read")
        flags = "--client-socket", f"{self.web.socket} allow=store-read {self.other.socket} allow=store-read"
        with self.assertRaisesRegex(AssertionError, "another process uses this path"):
            self.agents.start(*flags)
        self.assertFalse(self.web.socket.exists())
        self.assertEqual(request(self.other, "GET", "members")[0], 200)

    def test_a_reload_reports_a_change_and_keeps_the_rights(self):
        config = self.agents.folder / "agent.conf"
        config.write_text(f"client-socket {self.web.socket} allow=service:web\n")
        agent = self.start("--config", config)
        config.write_text(f"client-socket {self.web.socket} allow=service:db\n")
        self.assertEqual(request(agent, "POST", "reload")[1]["waiting_for_restart"], ["client-socket"])
        self.refuse(self.web, "register", "db:1", "lacks the right")

    def test_a_variable_has_several_sockets_and_replaces_the_file(self):
        config, unused = self.agents.folder / "agent.conf", self.client("unused")
        config.write_text(f"client-socket {unused.socket} allow=service:web\n")
        variable = f"{self.web.socket} allow=service:a,store-read {self.other.socket} allow=service:b"
        self.start("--config", config, environment={"SELKIE_CLIENT_SOCKET": variable})
        self.register(self.web, "a:1")
        self.register(self.other, "b:1")
        self.assertFalse(unused.socket.exists())

    def test_validate_names_the_line_and_the_mistake(self):
        folder = self.agents.folder
        config = folder / "agent.conf"
        start = f"socket {folder}/s\nsnapshot {folder}/n\nkv-file {folder}/k\n"
        start += f"client-socket {folder}/c allow=service:*\n"
        mistakes = {
            "a allow=store-read": "an absolute path is expected first, as in /run/selkie-web/agent.sock",
            "/a allow=": "1 to 400 characters",
            "/a alow=store-read": "did you mean allow",
            "/a allow=all": 'unknown right "all"',
            "/a allow=store-read,": 'unknown right ""',
            "/a allow=service:*b": "a prefix and one final *",
            "/a allow=store-read group=no-such-group": 'no group "no-such-group"',
            f"{folder}/c allow=store-read": "given twice",
            f"{folder}/./c allow=store-read": "for another client socket",
            f"{folder}/s allow=store-read": "for the control socket",
            f"{folder}/n.registrations allow=store-read": "for the snapshot",
            f"{folder}/k.lock allow=store-read": "for the key-value store",
            f"{config} allow=store-read": "not a socket",
            " ".join(f"/{number} allow=store-read" for number in range(8)): "at most 8",
        }
        for text, message in mistakes.items():
            config.write_text(f"{start}client-socket {text}\n")
            code, _, err = _selkie.run("validate", config)
            self.assertNotEqual(code, 0, text)
            self.assertRegex(err, f"agent.conf:5: .*{re.escape(message)}")
        config.write_text(f"{start}client-socket {folder}/d allow=store-read\n")
        self.assertEqual(_selkie.run("validate", config), (0, "the settings are valid\n", ""))
        self.assertEqual(list(folder.iterdir()), [config])

    def test_validate_warns_of_an_open_directory_and_a_missing_group(self):
        folder = self.agents.folder
        folder.chmod(0o777)
        config, program = folder / "agent.conf", folder / "selkie"  # the build may be in a private directory
        config.write_text(f"socket {folder}/s\nclient-socket {folder}/c group=54321\n")
        config.chmod(0o644)
        program.write_bytes(pathlib.Path(_selkie.SELKIE).read_bytes())
        program.chmod(0o755)
        user = 65534 if os.geteuid() == 0 else None
        done = subprocess.run([program, "validate", config], user=user, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, "agent.conf:2: .*other users can write to")
        self.assertRegex(done.stderr, "agent.conf:2: .*not in the group 54321")


class Users(Case):
    def test_changes_are_logged_with_their_user_and_without_values(self):
        agent = self.serve()
        for _ in range(2):  # the renewal is no change
            self.register(self.web, "web:1")
        for route in "drain", "undrain", "deregister":
            request(self.web, "POST", route, {"service": "web:1"})
        request(agent, "POST", "kv/set", {"key": "hunter2", "value": "hunter2"})
        request(agent, "POST", "query", {"name": "a\nb%s", "payload": "hunter2"})
        stop(agent)  # so that the log is complete
        lines = re.findall(rf"info +uid {os.getuid()}\b.*? on (.*)", agent.text())
        expected = [f"{self.web.socket}: POST /v1/{r} web:1" for r in ("register", "drain", "undrain", "deregister")]
        self.assertEqual(lines[:5], [*expected, "the control socket: POST /v1/kv/set"])
        self.assertRegex(lines[5], r"POST /v1/query a\S+b%s$")
        self.assertNotIn("hunter2", agent.text())

    def test_repeats_and_refusals_are_logged_once_and_then_counted(self):
        agent = self.serve()
        for number in range(20):
            request(agent, "POST", "kv/set", {"key": "a", "value": "b"})
            request(self.web, "POST", "register", {"service": f"db:{number + 1}"})
            for client in self.web, self.other:
                request(client, "POST", "kv/set", {})
        request(agent, "POST", "kv/delete", {"key": "a"})
        stop(agent)
        lines = re.findall(r"info +(?:(\d+) more from )?uid .*? on (.*)", agent.text())
        repeated = ["the control socket: POST /v1/kv/set", f"{self.web.socket}: refused /v1/register"]
        repeated += [f"{client.socket}: refused /v1/kv/set" for client in (self.web, self.other)]
        first = [("", line) for line in (*repeated, "the control socket: POST /v1/kv/delete")]
        self.assertEqual(lines, first + [("19", line) for line in repeated])

    @unittest.skipUnless(os.geteuid() == 0 and sys.platform == "linux", "only root can act as another user")
    def test_only_the_group_can_connect(self):
        group = grp.getgrgid(1)
        self.agents.folder.chmod(0o755)
        agent = self.serve(web=f"service:web group={group.gr_name}")
        program = self.agents.folder / "selkie"  # the build may be in a private directory
        program.write_bytes(pathlib.Path(_selkie.SELKIE).read_bytes())
        program.chmod(0o755)

        def register(client, gid):
            command = program, "register", "web:1", "--socket", client.socket
            done = subprocess.run(command, user=65534, group=gid, extra_groups=[], capture_output=True, text=True)
            return done.stderr

        self.assertIn(f"member of the group {group.gr_name}", register(self.web, 65534))
        for client in agent, self.other:
            self.assertIn("permission denied", register(client, group.gr_gid))
        self.assertEqual(register(self.web, group.gr_gid), "")
        self.assertRegex(agent.text(), r"uid 65534 \(nobody\) on \S+web.client: POST /v1/register web:1")


if __name__ == "__main__":
    unittest.main()
