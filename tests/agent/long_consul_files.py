"""The setting consul-files, its older form, and `consul reload`."""

import http.server
import json
import os
import socket
import threading
import sys
import unittest

import _consul_api
from _agents import _selkie, request, until
from _consul_api import ask
from _registration import instances, stop

SECRET = "hunter2"
TTL = {"ttl": "1h"}


def script(text, *arguments, **fields):
    return {"args": ["/bin/sh", "-c", text, *arguments], "interval": "1s", **fields}


def service(name, **fields):
    return {"service": {"name": name, "port": 80, **fields}}


class Echo(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(503)
        self.end_headers()
        self.wfile.write(self.headers["X-Key"].encode())


class Files(_consul_api.Case):
    def setUp(self):
        super().setUp()
        self.directory = self.agents.folder / "consul.d"
        self.directory.mkdir()
        self.setting = "--consul-files", self.directory

    def write(self, name, contents):
        contents = contents if isinstance(contents, (str, bytes)) else json.dumps(contents)
        (self.directory / name).write_bytes(contents if isinstance(contents, bytes) else contents.encode())

    def start_with_files(self, *flags):
        self.agent = self.start("m0", *_consul_api.EVERYTHING, *self.setting, *flags)

    def statuses(self):
        return {name: check["Status"] for name, check in ask(self.agent, "agent/checks").json.items()}

    def state(self):
        return ask(self.agent, "agent/services").json, self.statuses()

    def assert_reload_is_refused(self, place, reason):
        before, log = self.state(), self.agent.text()
        answer = ask(self.agent, "agent/reload", "PUT")
        expected = f"{self.directory}/{place}: the reload is refused, and nothing has changed: the agent's log has"
        self.assertEqual((answer.status, answer.text.strip()), (500, f"{expected} the reason"))
        until(lambda: reason in self.agent.text()[len(log) :], self.agent)
        status, answer = request(self.agent, "POST", "reload", {})
        self.assertEqual(status, 400)
        self.assertIn(f"{self.directory}/{place}", answer["error"])
        self.assertNotIn(SECRET, answer["error"] + self.agent.text())
        self.assertEqual(self.state(), before)

    def test_scripts_have_the_statuses_of_consul_and_their_arguments_stay_secret(self):
        words = ["", "a 'b' \"c\"", "x;\n|"]
        checks = [script(f"exit {status}", id=f"exit{status}", status="warning") for status in (0, 2)]
        checks += [script("exit 1", id="exit1"), script("kill -9 $$", id="killed", status="passing")]
        checks += [script(f'printf "%s," "$@" >{self.directory}/.words', "sh", *words, id="words")]
        checks += [script('echo "denied: $0"; exit 3', f"--password={SECRET}", id="secret", status="passing")]
        checks += [script("exec sleep 600", id="hung", timeout="100ms", status="passing")]
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Echo))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        url = f"http://127.0.0.1:{server.server_port}/"
        checks += [{"id": "header", "http": url, "header": {"X-Key": [SECRET]}, "status": "passing"}]
        self.write("web.json", service("web", checks=checks, token=SECRET))
        self.start_with_files()
        expected = {"exit0": "passing", "exit1": "warning", "words": "passing"}
        expected |= dict.fromkeys(("exit2", "killed", "secret", "hung", "header"), "critical")
        until(lambda: self.statuses() == expected, self.agent)
        self.assertEqual((self.directory / ".words").read_text(), ",".join(words) + ",")
        found = ask(self.agent, "agent/checks").json["secret"]
        self.assertEqual((found["Type"], found["Output"]), ("script", "/bin/sh: exit code 3"))
        self.until(self.agent, "health/service/web", len)
        texts = [ask(self.agent, path).text for path in ("agent/checks", "agent/services", "health/service/web")]
        texts += [str(request(self.agent, "GET", path)) for path in ("services", "members", "agent")]
        self.assertNotIn(SECRET, "".join(texts) + self.agent.text())

    def test_a_reload_follows_the_files_and_nothing_is_stored(self):
        snapshot = "--snapshot", self.agents.folder / "snapshot"
        self.write("a.json", {"services": [{"name": "web", "port": 80, "check": TTL}, {"name": "db"}]})
        self.write("0-check.json", {"check": {"id": "disk", "name": "disk", "service_id": "db", **TTL}})
        self.write("gone.json", service("gone"))
        self.start_with_files(*snapshot, "--service", "own:1")
        self.put(self.agent, "agent/service/register", {"Name": "registered"})
        self.put(self.agent, "agent/check/pass/service:web")
        self.put(self.agent, "agent/service/maintenance/db?enable=true")
        self.write("a.json", {"services": [{"name": "web", "port": 81, "check": TTL}, {"name": "db"}]})
        self.write("0-check.json", {"check": {"id": "disk", "name": "disk", "service_id": "web", **TTL}})
        (self.directory / "gone.json").rename(self.directory / "gone.json.bak")
        self.write("new.json", service("new"))
        self.put(self.agent, "agent/reload")
        services, statuses = self.state()
        self.assertEqual((set(services), services["web"]["Port"]), ({"web", "db", "new", "own:1", "registered"}, 81))
        expected = {"service:web": "passing", "disk": "critical", "_service_maintenance:db": "critical"}
        self.assertEqual(statuses, expected)
        self.assertEqual(ask(self.agent, "agent/checks").json["disk"]["ServiceID"], "web")
        (self.directory / "new.json").unlink()
        self.assertEqual(self.agent.run("reload")[0], 0)
        self.assertNotIn("new", instances(self.agent))
        stop(self.agent)
        self.assertEqual(set(instances(self.start("m0", *snapshot))), {"registered"})

    def test_a_ttl_check_keeps_its_status_when_its_service_gets_another_id(self):
        snapshot = "--snapshot", self.agents.folder / "snapshot"
        checks = [{"id": "up", **TTL}, {"id": "down", "status": "passing", **TTL}]
        self.write("web.json", service("web", id="first", checks=checks))
        self.start_with_files(*snapshot)
        self.put(self.agent, "agent/check/pass/up")
        self.put(self.agent, "agent/check/fail/down")
        self.write("web.json", service("web", id="reloaded", checks=checks))
        self.put(self.agent, "agent/reload")
        self.assertEqual(self.statuses(), {"up": "passing", "down": "critical"})
        stop(self.agent)
        self.write("web.json", service("web", id="restarted", checks=[*checks, {"id": "new", **TTL}]))
        self.start_with_files(*snapshot)
        self.assertEqual(self.statuses(), {"up": "passing", "down": "critical", "new": "critical"})

    def test_a_new_port_with_a_new_check_does_not_pass_for_a_moment(self):
        self.write("web.json", service("web"))
        self.start_with_files()
        reader = self.agents.start(join=self.agent)
        until(lambda: "web:80 passing" in reader.text(), reader)
        self.write("web.json", service("web", port=81, check=TTL))
        self.put(self.agent, "agent/reload")
        until(lambda: "web:81 failing" in reader.text(), reader)
        self.assertNotIn("web:81 passing", reader.text())

    def test_consul_reload_reads_no_other_setting_and_needs_the_access_register(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("consul-anonymous catalog\nservice old:1\n")
        token = self.agents.folder / "token"
        token.write_text(_selkie.run("keygen")[1])
        token.chmod(0o600)
        agent = self.start("m0", *self.setting, "--config", config, "--consul-token", token)
        config.write_text("service new:1\nno-such-setting\n")
        self.write("web.json", service("web"))
        self.assertEqual((ask(agent, "agent/reload", "PUT").status, set(instances(agent))), (403, {"old:1"}))
        self.assertEqual(ask(agent, "agent/reload", "PUT", X_Consul_Token=token.read_text().strip()).status, 200)
        self.assertEqual(set(instances(agent)), {"old:1", "web"})
        self.assertEqual(ask(self.start("m1", *_consul_api.EVERYTHING), "agent/reload", "PUT").status, 501)

    def test_no_client_changes_an_instance_of_a_file_or_runs_a_script(self):
        self.write("web.json", service("web", check=TTL))
        self.start_with_files()
        before, check = self.state(), script(f"touch {self.directory}/ran")
        for path, body in (
            ("service/register", {"Name": "web", "Port": 81}),
            ("service/register", {"Name": "other", "ID": "web"}),
            ("service/register", {"Name": "other", "Check": {"CheckID": "service:web", **TTL}}),
            ("service/register", {"Name": "other", "Check": check}),
            ("service/deregister/web", None),
            ("check/register", {"Name": "more", "ServiceID": "web", **TTL}),
            ("check/register", {"Name": "more", "ServiceID": "web", **check}),
            ("check/deregister/service:web", None),
        ):
            self.assertIn(ask(self.agent, f"agent/{path}", "PUT", body).status, (400, 404), (path, body))
        for body in {"service": "web:81", "id": "web"}, {"service": "a:1", "checks": [{"args": check["args"]}]}:
            self.assertEqual(request(self.agent, "POST", "register", body)[0], 400, body)
        error = request(self.agent, "POST", "register", {"service": "a:1", "checks": [{"program": "a"}]})[1]["error"]
        self.assertIn("there are tcp, http, grpc, ttl_s, id,", error)
        self.write("script.txt", service("other", check=check))
        self.assertIn("cannot be registered", self.agent.run("register", self.directory / "script.txt")[2])
        self.assertNotEqual(self.agent.run("deregister", "id=web")[0], 0)
        self.assertEqual(self.state(), before)

    def test_a_stored_registration_cannot_run_a_script(self):
        definition = json.dumps({"service": "a:1", "id": "a", "checks": [{"args": ["/bin/true"]}]})
        stored = {"version": 1, "registrations": [], "definitions": [{"definition": definition}]}
        (self.agents.folder / "snapshot.registrations").write_text(json.dumps(stored))
        self.start_with_files("--snapshot", self.agents.folder / "snapshot")
        until(lambda: "only the settings of the agent can run a program" in self.agent.text(), self.agent)
        self.assertEqual(instances(self.agent), {})

    def test_a_wrong_file_is_named_with_its_position_and_changes_nothing(self):
        self.write("a.json", service("web", check={**TTL, "status": "passing"}))
        self.write("b.json", service("gone"))
        self.start_with_files("--service", "own:1 id=own")
        self.put(self.agent, "agent/service/register", {"Name": "registered"})
        (self.directory / "b.json").unlink()
        self.write("c.json", service("new"))
        orphan = {"name": "c", "service_id": "nobody", **TTL}
        grpc_checks = 129 * [{"grpc": "127.0.0.1:1", "grpc_use_tls": True}]
        for contents, position, reason in (
            ("", "", "the file is empty"),
            ("# generated\n", ": line 1, column 1", "not valid JSON"),
            ('service { name = "a" }', "", "this is HCL"),
            (f'{{\n"encrypt": "{SECRET}', ": line 2, column 19", "not valid JSON"),
            (f'{{"encrypt": {SECRET}}}', ": line 1, column 18", "not valid JSON"),
            (bytes(100), ":1", "zero bytes"),
            ((8 << 20) * " " + "{}", "", "at most 8 MiB"),
            ({"services": [{"name": "a"}, {"name": "b", "prot": 1}]}, ": service 2", 'unknown field "prot"'),
            (service("a", checks=[TTL, {"ttl": "1ms"}]), ": service 1: check 2", '"TTL"'),
            (service("a", check={"args": f"curl {SECRET}"}), ": service 1: check 1", "a list of strings"),
            (service("a", check={**script("true"), "docker_container_id": "a"}), ": service 1: check 1", "Docker"),
            (service("a", check={"script": f"curl {SECRET}"}), ": service 1: check 1", 'keep only "args"'),
            (service("a", checks=grpc_checks), ": service 1", "128 of them"),
            (service("web"), ": service 1", "a.json: service 1"),
            (service("own"), ": service 1", "the setting `service`"),
            ({"check": orphan}, ": check 1", 'defines its service "nobody"'),
            ({"check": {**orphan, "service_id": "web", "ttl": "1ms"}}, ": check 1", '"TTL"'),
            ({"checks": [{"name": "memory", **TTL}, orphan]}, ": check 2", "defines its service"),
            ({"check": {"name": "c", "sevice_id": "web", **TTL}}, ": check 1", 'unknown field "sevice_id"'),
            ({"check": {"name": "c", "ServiceID": "web", "udp": "127.0.0.1:1"}}, ": check 1", '"udp"'),
        ):
            with self.subTest(reason):
                self.write("wrong.json", contents)
                self.assert_reload_is_refused(f"wrong.json{position}", reason)
        (self.directory / "wrong.json").unlink()
        for create, reason in (os.mkfifo, "a regular file"), (lambda path: path.symlink_to("none"), "No such file"):
            create(self.directory / "wrong.json")
            self.assert_reload_is_refused("wrong.json", reason)
            (self.directory / "wrong.json").unlink()

    def test_the_log_has_no_failure_before_a_result_and_repeats_no_reason(self):
        self.write("web.json", service("web", checks=3 * [TTL]))
        self.write("db.json", service("db", checks=4 * [TTL]))
        self.start_with_files()
        self.put(self.agent, "agent/check/fail/service:db:4")
        for name in "web", "db":
            for number in 1, 2, 3:
                self.put(self.agent, f"agent/check/pass/service:{name}:{number}")
        self.put(self.agent, "agent/reload")
        until(lambda: "reloaded the files" in self.agent.text(), self.agent)
        counts = [self.agent.text().count(f"the service {name} is ") for name in ("web", "db")]
        self.assertEqual(counts, [0, 1])

    def test_a_check_that_fails_from_the_start_is_logged_once(self):
        runs = self.directory / ".runs"
        runs.touch()
        self.write("web.json", service("web", check=script(f"echo >>{runs}; exit 2", interval="100ms")))
        self.write("db.json", service("db", check={"ttl": "1s"}))
        self.start_with_files()
        until(lambda: "the service db is failing: TTL check: TTL expired" in self.agent.text(), self.agent)
        until(lambda: len(runs.read_text()) >= 3, self.agent)
        self.assertEqual(self.agent.text().count("the service web is failing: /bin/sh: exit code 2"), 1)

    def test_the_log_has_the_reason_that_remains_after_a_check_recovers(self):
        self.write("web.json", service("web", checks=[script("exit 2"), TTL]))
        self.start_with_files()
        until(lambda: "the service web is failing: /bin/sh" in self.agent.text(), self.agent)
        self.put(self.agent, "agent/check/fail/service:web:2")
        self.put(self.agent, "agent/check/pass/service:web:2")
        until(lambda: "the service web is still failing: /bin/sh: exit code 2" in self.agent.text(), self.agent)

    def test_the_log_has_the_place_of_a_setting_that_refuses_the_reload(self):
        def assert_refused(logged):
            answer = ask(agent, "agent/reload", "PUT")
            self.assertEqual(answer.status, 500)
            self.assertTrue(answer.text.startswith(f"{self.directory}: the reload is refused"), answer.text)
            until(lambda: f"keeping the current services: {config}:{logged}" in agent.text(), agent)

        config = self.agents.folder / "agent.conf"
        config.write_text(f"consul-files {self.directory}\ncheck web=tcp\n")
        self.write("web.json", service("web"))
        agent = self.start("m0", *_consul_api.EVERYTHING, "--config", config)
        (self.directory / "web.json").unlink()
        assert_refused("2: --check web: ")
        self.write("web.json", service("web"))
        config.write_text("# moved\n" + config.read_text())
        self.assertEqual(agent.run("reload")[0], 0)
        self.directory.rename(self.agents.folder / "moved")
        assert_refused(f"2: --consul-files {self.directory}: No such file")

    def test_a_half_written_file_changes_nothing(self):
        text = json.dumps(service("web", check={**TTL, "status": "passing"}))
        self.write("web.json", text)
        self.start_with_files()
        before = self.state()
        for length in range(len(text)):
            self.write("web.json", text[:length])
            answer = ask(self.agent, "agent/reload", "PUT")
            self.assertEqual((answer.status, "web.json" in answer.text), (500, True))
        self.assertEqual(self.state(), before)

    def test_files_as_people_save_them(self):
        encodings = "utf-8-sig", "utf-8"
        for encoding in encodings:
            text = json.dumps(service(encoding), indent=2).replace("\n", "\r\n")
            self.write(f"{encoding}.json", text.encode(encoding))
        for name in "web.json~", "web.json.bak", "#web.json#", ".web.json.swp", ".#web.json", "web.hcl.old", ".web.hcl":
            self.write(name, f"not JSON {SECRET}")
        self.write(".hidden.json", service("hidden"))
        (self.directory / "..data").mkdir()
        self.write("agent.json", {"encrypt": SECRET, "acl": {"tokens": {"agent": SECRET}}})
        self.write("late.json", service("late", check={**TTL, "deregister_critical_service_after": "1m"}))
        self.start_with_files()
        self.assertEqual(set(instances(self.agent)), {*encodings, "late"})
        log = self.agent.text()
        self.assertRegex(log, r"info .*/\.hidden\.json is skipped: hidden")
        self.assertNotRegex(log, r"\.\.data|\.swp|/\.+ is skipped")
        self.assertRegex(log, r"info .*/\.web\.hcl is skipped: hidden")
        self.assertRegex(log, r"warning .*/late\.json: service 1: deregister_critical_service_after has no effect")
        self.assertRegex(log, r"/agent\.json: skipping .*: encrypt, acl\n")
        self.assertEqual((log.count("agent.json"), log.count(SECRET)), (1, 0))

    def test_blocks_as_hcl2json_writes_them(self):
        blocks = {
            "meta": [{"version": "1"}],
            "weights": [{"passing": 5, "warning": 2}],
            "tagged_addresses": [{"lan": [{"address": "10.0.0.1", "port": 81}]}],
            "check": [{"http": "http://127.0.0.1:9/", "header": [{"Accept": ["text/plain"]}]}],
            "connect": [{}],
        }
        self.write("web.json", {"service": [{"name": "web", "port": 80, **blocks}]})
        self.start_with_files()
        web = ask(self.agent, "agent/services").json["web"]
        self.assertEqual((web["Meta"], web["Weights"]), ({"version": "1"}, {"Passing": 5, "Warning": 2}))
        self.assertEqual(web["TaggedAddresses"], {"lan": {"Address": "10.0.0.1", "Port": 81}})
        self.write("web.json", service("web", meta=[{"a": "1"}, {"b": "2"}]))
        self.assert_reload_is_refused("web.json: service 1", "an object is expected")
        self.write("web.json", service("web", connect=[{"sidecar_service": [{}]}]))
        self.assert_reload_is_refused("web.json: service 1", "no service mesh")

    def test_validate_and_the_start_check_the_files(self):
        def validate(*flags):
            return _selkie.run("validate", "--socket", self.agents.folder / "socket", *self.setting, *flags)

        self.write("web.json", service("web"))
        self.assertEqual(validate("--check", "web=tcp", "--election", "db service=web quorum=1")[::2], (0, ""))
        self.assertRegex(validate("--kv", "off")[2], r"web\.json: service 1: .*`kv on`")
        self.assertIn("/none: No such file", validate("--consul-files", self.directory / "none")[2])
        self.write("web.json", service("web", check={"args": ["/missing"]}))
        self.assertEqual(validate()[0], 3)
        self.write("web.json", "{")
        self.assertRegex(validate()[2], r"web\.json: line 1, column 1")
        with self.assertRaisesRegex(AssertionError, r"the agent ended: .*web\.json: line 1"):
            self.start_with_files()

    def test_a_script_that_has_gone_missing_does_not_block_a_reload(self):
        self.write("check", "#!/bin/sh\n")
        (self.directory / "check").chmod(0o755)
        self.write("web.json", service("web", check={"args": [f"{self.directory}/check"]}))
        self.start_with_files()
        (self.directory / "check").unlink()
        self.put(self.agent, "agent/reload")
        until(lambda: "cannot run" in self.agent.text(), self.agent)

    def test_consul_reload_lets_a_file_win_over_a_registration(self):
        self.start_with_files()
        self.put(self.agent, "agent/service/register", {"Name": "web", "Port": 1})
        self.write("web.json", service("web"))
        self.put(self.agent, "agent/reload")
        self.assertEqual(self.state()[0]["web"]["Port"], 80)
        until(lambda: "the registration web is not in use" in self.agent.text(), self.agent)
        (self.directory / "web.json").unlink()
        self.put(self.agent, "agent/reload")
        self.assertEqual(self.state()[0]["web"]["Port"], 1)

    def test_a_script_that_is_not_installed_yet_fails_only_its_check(self):
        program = self.agents.folder / "check-new"
        self.write("old.json", service("old"))
        self.start_with_files()
        (self.directory / "old.json").unlink()
        self.write("new.json", service("new", check={"args": [str(program), SECRET], "interval": "1s"}))
        self.put(self.agent, "agent/reload")
        status, answer = request(self.agent, "POST", "reload", {})
        self.assertEqual(status, 200)
        self.assertIn(f"({program}) cannot run", answer["warnings"][0])
        until(lambda: instances(self.agent) == {"new": "failing"}, self.agent)
        self.assertEqual(_selkie.run("validate", "--socket", self.agents.folder / "socket", *self.setting)[0], 3)
        program.symlink_to("/bin/true")
        until(lambda: instances(self.agent) == {"new": "passing"}, self.agent)
        self.assertNotIn(SECRET, self.agent.text())

    def test_a_check_of_the_whole_machine_applies_to_all_instances_from_its_first_result(self):
        def expect(state):
            until(lambda: instances(self.agent) == dict.fromkeys(("web", "named", "plain:81"), state), self.agent)
            for name in "web", "named":
                self.assertEqual(len(ask(self.agent, f"health/service/{name}?passing").json), state == "passing")
            self.assertEqual(ask(self.agent, "agent/health/service/id/web").status, 200 if state == "passing" else 503)

        space = self.directory / ".space"
        checks = [script(f"test -e {space} || exit 2", name="disk"), {"name": "beat", "ttl": "1s", "status": "passing"}]
        self.write("all.json", {**service("web"), "checks": checks})
        self.start_with_files("--service", "plain:81")
        self.put(self.agent, "agent/service/register", {"Name": "named", "Address": "db.test", "Port": 82})
        expect("failing")
        self.assertIn("/bin/sh: exit code 2", self.agent.run("services")[1])
        self.put(self.agent, "agent/reload")  # the check keeps its result
        expect("failing")
        space.touch()
        self.agent.until_prints("failing check beat of the machine", "status")
        expect("passing")  # the TTL has expired, but an initial status is no report
        self.put(self.agent, "agent/check/pass/beat")
        expect("failing")  # when the TTL expires
        self.write("all.json", service("web"))
        self.put(self.agent, "agent/reload")
        expect("passing")

    def test_a_leftover_check_of_the_whole_machine_is_skipped_until_it_has_passed(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        address, program = f"localhost:{closed.getsockname()[1]}", self.agents.folder / "uninstalled"
        orphan = self.agents.folder / "orphan"
        orphan.write_text(f"#!{self.agents.folder}/no-interpreter\n")
        orphan.chmod(0o755)
        leftovers = [{"args": [str(program)]}, {"args": [str(orphan)]}, script(str(program))]
        leftovers += [{"args": [interpreter, str(program)]} for interpreter in ("/bin/sh", sys.executable)]
        leftovers += [{"tcp": address}, {"http": f"http://{address}/"}]
        checks = [{"name": f"old{number}", "interval": "1s", **check} for number, check in enumerate(leftovers)]
        self.write("all.json", {**service("web"), "checks": [*checks, {"name": "beat", "ttl": "1s"}]})
        self.start_with_files()
        self.until(self.agent, "agent/checks", lambda found: all(check["Output"] for check in found.values()))
        self.assertIn("skips the failing check old0 of the machine", self.agent.run("status")[1])
        self.assertEqual(instances(self.agent), {"web": "passing"})
        self.assertNotIn("all instances of this agent are failing", self.agent.text())
        program.symlink_to("/bin/true")
        until(lambda: self.statuses()["old0"] == "passing", self.agent)
        program.unlink()
        until(lambda: instances(self.agent) == {"web": "failing"}, self.agent)

    def test_the_status_names_the_checks_of_the_machine_that_have_no_result(self):
        checks = [script("sleep 600", name="slow", timeout="10m"), {"name": "beat", "ttl": "1h"}]
        self.write("all.json", {**service("web"), "checks": checks})
        self.start_with_files()
        status = self.agent.until_prints("check slow of the machine has no result yet", "status")
        self.assertIn("skips the failing check beat of the machine", status)
        self.assertNotIn("Healthy", status)

    def test_a_failure_that_is_reported_for_the_whole_machine_outlasts_its_ttl(self):
        self.write("all.json", {**service("web"), "check": {"name": "beat", "ttl": "1s"}})
        self.start_with_files()
        self.put(self.agent, "agent/check/fail/beat")
        self.assertEqual(instances(self.agent), {"web": "failing"})
        self.until(self.agent, "agent/checks", lambda found: "TTL expired" in found["beat"]["Output"])
        self.assertEqual(instances(self.agent), {"web": "failing"})

    def test_a_check_of_the_whole_machine_also_applies_after_a_warning(self):
        full = self.directory / ".full"
        checks = [script(f"test -e {full} && exit 2; exit 1", name="disk"), {"name": "beat", "ttl": "1h"}]
        self.write("all.json", {**service("web"), "checks": checks})
        self.start_with_files()
        until(lambda: self.statuses()["disk"] == "warning", self.agent)
        for report, state in ("warn", "passing"), ("fail", "failing"), ("warn", "passing"):
            self.put(self.agent, f"agent/check/{report}/beat")
            until(lambda: instances(self.agent) == {"web": state}, self.agent)
        full.touch()
        until(lambda: instances(self.agent) == {"web": "failing"}, self.agent)

    def test_a_misspelt_block_is_an_error_but_an_unknown_setting_is_not(self):
        def validate(text):
            self.write("web.hcl", text)
            return _selkie.run("validate", "--socket", self.agents.folder / "socket", *self.setting)

        for text in 'servce { name = "a" }', 'Sevrices = [{ name = "a" }]', "chk {}", 'checkers { name = "a" }':
            self.assertRegex(validate(text)[2], r"web\.hcl: unknown block .* did you mean (service|check)")
        for text in "server = true", "servce = 1", 'checker = ["a"]', "cache { a = 1 }", "service_mesh { a = 1 }":
            self.assertEqual(validate(text)[0], 0, text)

    def test_a_check_of_the_whole_machine_that_cannot_run_is_skipped_with_a_warning(self):
        machine = [{"name": "login", "http": f"http://a:{SECRET}@localhost/"}, {"name": "own", **TTL}]
        machine += [{"name": "empty"}, {"name": "ntp", "udp": "127.0.0.1:1", "service_id": ""}]
        machine.append({**script("exit 0", name="container"), "docker_container_id": "a"})
        self.write("web.json", {**service("web"), "checks": [*machine, {"name": "own", "service_id": "web", **TTL}]})
        self.start_with_files()
        self.assertEqual(set(self.statuses()), {"own"})
        self.assertRegex(self.agent.text(), r"warning .*/web\.json: check 1 is skipped")
        self.write("db.json", service("db"))
        status, answer = request(self.agent, "POST", "reload", {})
        self.assertEqual((status, len(answer["warnings"]), set(instances(self.agent))), (200, 5, {"web", "db"}))
        self.assertNotIn(SECRET, self.agent.text())
        self.assertEqual(_selkie.run("validate", "--socket", self.agents.folder / "socket", *self.setting)[0], 0)

        # Nothing would keep reminding the operator of a check that a registration has dropped.
        self.write("db.json", {**service("other"), "check": {"name": "memory", **TTL}})
        self.assertIn("checks of a whole machine", self.agent.run("register", self.directory / "db.json")[2])

    def test_skipped_settings_get_a_warning_only_if_they_steer_clients(self):
        watch = {"type": "service", "service": "db", "args": ["repoint", SECRET]}
        self.write("harmless.json", {"data_dir": "/data", "watches": [], "dns_config": {"only_passing": False}})
        self.write("pool.json", {"watches": [watch]})
        code, _, validation = _selkie.run("validate", "--socket", self.agents.folder / "socket", *self.setting)
        self.assertEqual(code, 0)
        self.start_with_files()
        for text in validation, self.agent.text():
            self.assertRegex(text, r"warning.*/pool\.json: the watches are skipped.*`consul watch`")
            self.assertNotRegex(text, f"warning.*harmless|{SECRET}")
        self.agent.until_prints("skips 1 definition", "status")

    def test_a_script_in_hcl_runs_as_it_is_written(self):
        seen = self.directory / ".seen"
        seen.touch()
        lines = ['service { name = "web" check { args = ["/bin/sh", "-c", <<-END', '  printf %s "${0}" \\']
        lines += [f"    >{seen}", "  END", ', "${1} \\"b\\" # c"] } }']
        self.write("web.hcl", "\r\n".join(lines).encode("utf-8-sig"))
        self.write("json.hcl", service("db"))
        self.start_with_files()
        until(lambda: seen.read_text() == '${1} "b" # c', self.agent)
        self.assertEqual(set(instances(self.agent)), {"web", "db"})

    def test_a_wrong_hcl_file_changes_nothing(self):
        self.write("web.hcl", 'service { name = "web" }')
        self.start_with_files()
        for contents, position, reason in (
            ("", "", "the file is empty"),
            (f'\nencrypt = "{SECRET}', ": line 2", "no end"),
            ('service { name = "web" port = 8', ": line 1", "} is expected"),
            ('service { name = "web" "a.json:1" = 8 }', ": service 1", "unknown field"),
            (200_000 * "a {", ": line 1", "levels"),
            ((9 << 20) * "#", "", "at most 8 MiB"),
        ):
            with self.subTest(reason):
                self.write("web.hcl", contents)
                self.assert_reload_is_refused(f"web.hcl{position}", reason)

    def test_an_unreadable_file_is_an_error_with_advice(self):
        self.write("consul.hcl", f'encrypt = "{SECRET}"')
        (self.directory / "consul.hcl").chmod(0)
        unprivileged = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] if os.geteuid() == 0 else []
        program, *words = *unprivileged, _selkie.SELKIE, "validate", "--socket", self.agents.folder / "socket"
        code, _, errors = _selkie.run(*words, *self.setting, program=program)
        self.assertNotEqual(code, 0)
        self.assertRegex(errors, r"consul\.hcl: Permission denied.*-config-file")

    def test_consuls_own_settings_leave_no_notice_in_the_status(self):
        self.write("consul.hcl", "enable_agent_tls_for_checks = true\ndns_config { only_passing = true }")
        self.write("unused.hcl", "# server = true\n")
        self.start_with_files()
        self.assertRegex(self.agent.text(), r"warning .*/consul\.hcl: enable_agent_tls_for_checks")
        self.assertRegex(self.agent.text(), "only_passing is used.*stay in DNS")
        self.assertNotIn("definitions-skipped", self.agent.run("status", "--json")[1])
        self.write("unused.hcl", 'watches = [{ type = "nodes" }]')
        self.put(self.agent, "agent/reload")
        self.agent.until_prints("skips 1 definition", "status")

    def test_only_passing_makes_the_warnings_of_the_files_critical(self):
        def expect(status):
            self.put(self.agent, "agent/reload")
            for name in "ttl", "registered":
                self.put(self.agent, f"agent/check/warn/{name}")
            until(lambda: self.statuses() == {"role": status, "ttl": status, "registered": "warning"}, self.agent)

        self.write("db.json", service("db", checks=[script("exit 1", id="role"), {"id": "ttl", **TTL}]))
        self.start_with_files()
        self.put(self.agent, "agent/service/register", {"Name": "job", "Check": {"CheckID": "registered", **TTL}})
        expect("warning")
        self.write("a.hcl", "dns_config { only_passing = true }")
        self.write("b.json", {"dns_config": {"allow_stale": True}})
        expect("critical")
        self.write("c.json", {"dns_config": {"only_passing": False}})
        expect("warning")
        self.write("d.hcl", "dns_config { allow_stale = true } dns_config { only_passing = true }")
        self.write("e.hcl", 'dns_config { only_passing = "false" }')
        expect("critical")
        until(lambda: "e.hcl: only_passing is skipped: true or false" in self.agent.text(), self.agent)

    def test_only_passing_needs_no_new_report(self):
        self.write("old.json", service("old", check={**TTL, "status": "warning"}))
        self.start_with_files()
        self.write("new.json", service("new", check={**TTL, "status": "warning"}))
        self.write("consul.hcl", "dns_config { only_passing = true }")
        self.put(self.agent, "agent/reload")
        until(lambda: instances(self.agent) == {"old": "failing", "new": "failing"}, self.agent)

    def test_a_credential_limits_the_services_of_the_files(self):
        authority, credential = self.agents.folder / "authority", self.agents.folder / "credential"
        self.assertEqual(_selkie.run("authority", "new", authority)[0], 0)
        rights = "service:web,store-read"
        credential.write_text(_selkie.run("credential", "new", "m0", "--authority", authority, "--allow", rights)[1])
        credential.chmod(0o600)
        self.write("web.json", service("web"))
        self.start_with_files("--credential", credential)
        self.write("db.json", service("db"))
        answer = ask(self.agent, "agent/reload", "PUT")
        self.assertEqual((answer.status, "db.json: service 1: the reload" in answer.text), (500, True))
        self.assertEqual(set(instances(self.agent)), {"web"})


if __name__ == "__main__":
    unittest.main()
