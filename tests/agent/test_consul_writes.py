"""Registration, checks, maintenance and the store in the Consul-compatible API. `selkie register FILE`."""

import base64
import concurrent.futures
import contextlib
import http.server
import json
import signal
import threading
import unittest

import _agents
import _consul_api
import _kv
import _loopback
from _agents import until
from _certified import CertifiedCase, until_joined

ALL = "catalog,register,kv:,kv-write:"
TTL = {"TTL": "10m"}


def with_listener(start, *flags, anonymous=ALL, **options):
    return start(*flags, "--consul-api", "127.0.0.1:0", "--consul-anonymous", anonymous, **options)


def call(agent, method, path, body=None):
    """The status, the body as bytes, and the index."""
    with contextlib.closing(_consul_api.send(agent, path, method, body)) as connection:
        response = connection.getresponse()
        return response.status, response.read(), response.getheader("X-Consul-Index")


def get(agent, path):
    status, body, _ = call(agent, "GET", path)
    assert status == 200, (path, status, body)
    return json.loads(body)


def put(agent, path, body=None):
    status, text, _ = call(agent, "PUT", path, body)
    assert status == 200, (path, status, text)
    return text


def register(agent, query="", **fields):
    put(agent, f"agent/service/register{query}", fields)


def statuses(agent, service_id):
    checks = get(agent, "agent/checks")
    return {name: check["Status"] for name, check in checks.items() if check["ServiceID"] == service_id}


def passing(agent, name):
    return [entry["Service"]["ID"] for entry in get(agent, f"health/service/{name}?passing")]


def setUpModule():
    global agents, one, two
    agents = unittest.enterModuleContext(_agents.Agents())
    flags = ("--kv-size", "1MiB", "--failed-after", "1m")
    one = with_listener(agents.start, "--name", "one", "--service", "fixed:1", *flags)
    two = with_listener(agents.start, "--name", "two", *flags, anonymous="catalog,kv:open/,kv-write:open/w/", join=one)
    _kv.until_synced(one, two)
    until(lambda: all(call(agent, "GET", "catalog/services")[0] == 200 for agent in (one, two)))


class Case(unittest.TestCase):
    def assertRefused(self, result, status, message=""):
        self.assertEqual(result[0], status, result)
        self.assertIn(message, result[1].decode())


class Registration(Case):
    def test_a_registration_is_reported_back_as_it_was_given(self):
        fields = {
            "ID": "echo/1:a b",
            "Tags": ["Z=Host(`ü.example`), x", "a,b", "plain"],
            "Address": "db.example",
            "Port": 5432,
            "Meta": {"Some_Key": "Value", "empty": ""},
            "Weights": {"Passing": 7, "Warning": 0},
            "EnableTagOverride": True,
            "TaggedAddresses": {"lan": {"Address": "10.0.0.1", "Port": 1}},
        }
        register(one, Name="echo", **fields)
        expected = {**fields, "Service": "echo"}
        self.assertLessEqual(expected.items(), get(one, "agent/services")[fields["ID"]].items())
        until(lambda: get(two, "health/service/echo"))
        self.assertLessEqual(expected.items(), get(two, "health/service/echo")[0]["Service"].items())
        put(one, "agent/service/deregister/echo%2F1:a%20b")
        until(lambda: not get(two, "health/service/echo"))

    def test_names_ignore_case_and_underscores_and_empty_values_are_absent(self):
        zeros = {"Check": {"TTL": "", "Args": None}, "Checks": [None], "Proxy": {"Expose": {}}, "Kind": "", "New": 0}
        register(one, name="lower", PORT="80", address="fd::1", enable_tag_override=True, Partition="default", **zeros)
        service = get(one, "agent/services")["lower"]
        self.assertEqual((service["Address"], service["Port"], service["EnableTagOverride"]), ("fd::1", 80, True))
        until(lambda: passing(two, "lower") == ["lower"])

    def test_what_selkie_cannot_do_is_refused_and_changes_nothing(self):
        register(one, Name="kept", Port=1)
        before = get(one, "agent/services")
        probe = {"HTTP": f"http://{_loopback.free_address()}/", "Interval": "1s"}
        for fields, message in (
            ({"Check": {"Args": ["/bin/true"], "Interval": "1s"}}, "`check` line"),
            ({"Check": {**TTL, "script": "true"}}, "`check` line"),
            ({"Checks": [TTL, {"DockerContainerID": "a"}]}, "Docker"),
            *(({"Check": {kind: "a"}}, "use an HTTP") for kind in ("AliasService", "UDP", "H2PING", "OSService")),
            ({"Check": {"GRPC": "localhost"}}, "HOST:PORT"),
            ({"Check": {**probe, "Body": "{}"}}, "no body"),
            ({"Check": {**probe, "Method": "POST"}}, "GET"),
            ({"Check": {**probe, "Header": {"A": ["b\r\nC: d"]}}}, "Header"),
            ({"Check": {**probe, **TTL}}, "exactly one"),
            ({"Check": {"TTL": 10}}, '"10s"'),
            ({"Check": {**TTL, "Status": "fine"}}, "passing"),
            ({"Checks": 2 * [{**TTL, "CheckID": "a"}]}, "two checks"),
            ({"Kind": "connect-proxy"}, "mesh"),
            ({"Connect": {"SidecarService": {}}}, "mesh"),
            ({"Ports": [{"Name": "web", "Port": 80, "Default": True}]}, "one service for each port"),
            ({"Namespace": "team"}, "namespaces"),
            ({"Name": "kept:other"}, '"name"'),
            ({"Address": "other:80"}, "without a scheme or a port"),
            ({"Port": 65536}, "65536"),
            ({"Port": -1}, "whole number"),
            ({"ID": "a\0b"}, "JSON"),
            ({"Prot": 80}, "did you mean port"),
            ({"name": "twice"}, "twice"),
        ):
            with self.subTest(fields):
                body = {"Name": "kept", "Port": 2, **fields}
                self.assertRefused(call(one, "PUT", "agent/service/register", body), 400, message)
        for depth in (100, 10000):
            deep = '{"Name": "kept", "x": ' + depth * '{"a":' + "0" + depth * "}" + "}"
            self.assertRefused(call(one, "PUT", "agent/service/register", deep), 400)
        self.assertRefused(call(one, "PUT", "agent/service/register", ""), 400, "JSON")
        self.assertRefused(call(one, "PUT", "agent/service/register", {"Name": "kept", "Tags": 40 * ["=" * 500]}), 413)
        self.assertRefused(call(one, "GET", "agent/service/deregister/kept"), 405)
        self.assertRefused(call(two, "PUT", "agent/service/register", {"Name": "kept"}), 403)
        self.assertRefused(call(one, "PUT", "agent/check/register", {"Name": "disk", **TTL}), 400, "whole machine")
        self.assertEqual(get(one, "agent/services"), before)
        self.assertEqual(one.text().count("script and Docker checks cannot be registered"), 1)

    def test_unknown_services_and_checks_get_404(self):
        for path in ("service/deregister/none", "service/maintenance/none?enable=true", "check/deregister/none"):
            self.assertRefused(call(one, "PUT", f"agent/{path}"), 404, "none")
        self.assertRefused(call(one, "PUT", "agent/check/pass/none"), 404, "none")
        self.assertRefused(call(one, "PUT", "agent/check/register", {"Name": "c", "ServiceID": "none", **TTL}), 404)
        self.assertRefused(call(one, "PUT", "agent/service/deregister/fixed:1"), 400, "settings")

    def test_a_ttl_check_takes_each_status(self):
        register(one, Name="ttl", Port=1, Check=TTL)
        self.assertEqual(statuses(one, "ttl"), {"service:ttl": "critical"})
        for action, status in (("pass", "passing"), ("warn", "warning"), ("fail", "critical")):
            put(one, f"agent/check/{action}/service:ttl?note=is+{status}")
            check = get(one, "agent/checks")["service:ttl"]
            self.assertEqual((check["Status"], check["Output"]), (status, f"is {status}"))
            until(lambda: [check["Status"] for check in get(two, "health/checks/ttl")] == [status])
        put(one, "agent/check/update/service:ttl", {"Status": "passing", "Output": "two\nlines"})
        self.assertRefused(call(one, "PUT", "agent/check/update/service:ttl", {"Output": "x"}), 400)
        self.assertEqual(statuses(one, "ttl"), {"service:ttl": "passing"})

    def test_a_failure_with_a_long_text_counts_up_to_the_limit(self):
        register(one, Name="trace", Check=TTL)
        for report, limit, refusal in (
            (lambda text: call(one, "PUT", f"agent/check/fail/service:trace?note={text}"), 60 * 1024, 414),
            (
                lambda text: call(one, "PUT", "agent/check/update/service:trace", dict(Output=text, Status="critical")),
                128 * 1024,
                413,
            ),
        ):
            put(one, "agent/check/pass/service:trace")
            self.assertRefused(report("x" * limit), refusal)
            self.assertEqual(report("x" * (limit - 100))[0], 200)
            check = get(one, "agent/checks")["service:trace"]
            self.assertEqual((check["Status"], check["Output"]), ("critical", "x" * 4096))

    def test_a_null_in_the_metadata_is_an_empty_text(self):
        register(one, Name="unset", Meta={"a": None, "b": "c"})
        self.assertEqual(get(one, "agent/services")["unset"]["Meta"], {"a": "", "b": "c"})

    def test_a_heartbeat_counts_whatever_bytes_its_output_quotes(self):
        register(one, Name="quoting", Check=TTL)
        for output, shown in (
            (rb"a\u0000b", "a\ufffdb"),
            (b"caf\xe9", "caf\ufffd"),
            (rb"cut \ud83d", "cut \ufffd"),
            (rb"\uDE00\ud83d\u0041", "\ufffd\ufffdA"),
            (rb"\ud83d\ude00 \\u0000 \" " + "\u00fc".encode(), '\U0001f600 \\u0000 " \u00fc'),
        ):
            with self.subTest(output):
                put(one, "agent/check/fail/service:quoting")
                put(one, "agent/check/update/service:quoting", b'{"Status": "passing", "Output": "%s"}' % output)
                check = get(one, "agent/checks")["service:quoting"]
                self.assertEqual((check["Status"], check["Output"]), ("passing", shown))
        for note in "a%00b", "caf%E9":
            with self.subTest(note):
                put(one, f"agent/check/warn/service:quoting?note={note}")

    def test_registering_again_keeps_an_added_check_whose_id_looks_generated(self):
        register(one, Name="alike", Check={**TTL, "Name": "alive"})
        put(one, "agent/check/register", {"ID": "service:alike:3", "Name": "disk", "ServiceID": "alike", **TTL})
        # With a second check, "alive" gets another ID. Nobody would renew its former one.
        register(one, Name="alike", Checks=[{**TTL, "Name": "alive"}, TTL])
        self.assertEqual(set(statuses(one, "alike")), {"service:alike:1", "service:alike:2", "service:alike:3"})

    def test_registering_again_drops_a_named_check_that_it_no_longer_has(self):
        a, b, c = ({**TTL, "Name": name, "Status": "passing"} for name in "abc")
        for checks, suffixes in (
            ([a, b, c], {":1", ":2", ":3"}),
            ([a, b], {":1", ":2"}),  # one is removed
            ([a], {""}),  # two become one
            ([b, c], {":1", ":2"}),  # one becomes two, with other names
        ):
            register(one, Name="named", Checks=checks)
            self.assertEqual(set(statuses(one, "named")), {"service:named" + suffix for suffix in suffixes})
        put(one, "agent/check/deregister/service:named:1")
        register(one, Name="named", Check=a)
        self.assertEqual(statuses(one, "named"), {"service:named": "passing"})

    def test_registering_again_keeps_statuses_and_added_checks(self):
        register(one, Name="again", Port=1, Checks=[TTL, TTL])
        put(one, "agent/check/register", {"Name": "sealed", "ServiceID": "again", **TTL})
        for check in ("service:again:1", "sealed"):
            put(one, f"agent/check/pass/{check}")
        register(one, Name="again", Port=2, Tags=["active"], Checks=[TTL, TTL])
        kept = {"service:again:1": "passing", "service:again:2": "critical", "sealed": "passing"}
        self.assertEqual(statuses(one, "again"), kept)
        register(one, Name="again", Port=2, Check=TTL)
        self.assertEqual(statuses(one, "again"), {"service:again": "critical", "sealed": "passing"})
        put(one, "agent/check/deregister/service:again")
        until(lambda: passing(two, "again") == ["again"])
        register(one, "?replace-existing-checks", Name="again", Port=2, Check=TTL)
        self.assertEqual(statuses(one, "again"), {"service:again": "critical"})
        register(one, Name="again", Port=3)
        self.assertEqual(statuses(one, "again"), {"service:again": "critical"})
        register(one, "?replace-existing-checks", Name="again", Port=3)
        self.assertEqual(statuses(one, "again"), {})

    def test_an_http_check_judges_statuses_as_consul_does(self):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_HEAD(self):
                self.send_response_only(int(self.headers["X-Status"]))
                self.end_headers()

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        expected = {"204": "passing", "302": "critical", "429": "warning", "404": "critical"}
        probe = {"HTTP": f"http://localhost:{server.server_port}/", "Method": "HEAD", "Interval": "500ms"}
        checks = [{**probe, "CheckID": code, "Header": {"X-Status": [code]}} for code in expected]
        checks[1]["Status"] = checks[-1]["Status"] = "passing"  # the redirect has no Location
        register(one, Name="probed", Checks=[*checks, {"CheckID": "tcp", "TCP": f":{server.server_port}"}])
        until(lambda: statuses(one, "probed") == {**expected, "tcp": "passing"})
        put(one, "agent/service/deregister/probed")

    def test_maintenance_of_a_service_and_of_the_node(self):
        register(one, Name="paused", Port=1)
        checks = {"service/maintenance/paused": "_service_maintenance:paused", "maintenance": "_node_maintenance"}
        for path, check in checks.items():
            until(lambda: passing(two, "paused"))
            self.assertRefused(call(one, "PUT", f"agent/{path}?reason=x"), 400, "enable=true")
            put(one, f"agent/{path}?enable=true&reason=new%20disk")
            self.assertEqual(get(one, "agent/checks")[check]["Notes"], "new disk")
            until(lambda: not passing(two, "paused"))
            put(one, f"agent/{path}?enable=False")
        until(lambda: passing(two, "paused"))

    def test_an_answered_registration_survives_a_crash(self):
        flags = ("--name", "three", "--snapshot", agents.folder / "snapshot")
        agent = with_listener(agents.start, *flags)
        register(agent, Name="stored", ID="stored-1", Tags=["a=b"])
        put(agent, "agent/check/register", {"ID": "added", "ServiceID": "stored-1", **TTL})
        agent.signal(signal.SIGKILL)
        agent.exit_code()
        agent = with_listener(agents.start, *flags)
        self.assertEqual(get(agent, "agent/services")["stored-1"]["Tags"], ["a=b"])
        self.assertEqual(list(statuses(agent, "stored-1")), ["added"])


class Durability(Case):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.agent = self.start()

    def start(self):
        return with_listener(self.agents.start, "--snapshot", self.agents.folder / "snapshot", "--service", "fixed:1")

    def crash(self):
        self.agent.process.kill()
        self.agent.exit_code()
        self.agent = self.start()

    def post(self, route, **body):
        status, answer = _agents.request(self.agent, "POST", route, body)
        self.assertEqual(status, 200, answer)
        return answer

    def break_file(self, name):
        path = self.agents.folder / name
        until(path.exists)
        path.unlink()
        path.mkdir()  # permissions would not stop root

    def test_acknowledged_maintenance_survives_a_crash(self):
        put(self.agent, "agent/maintenance?enable=true")
        self.crash()
        self.assertIn("_node_maintenance", get(self.agent, "agent/checks"))
        self.post("maintenance", enabled=False)
        self.crash()
        self.assertNotIn("_node_maintenance", get(self.agent, "agent/checks"))

    def test_an_acknowledged_drain_survives_a_crash(self):
        for route, is_drained in ("drain", True), ("undrain", False):
            self.post(route, service="fixed")
            self.crash()
            self.assertEqual("_service_maintenance:fixed:1" in get(self.agent, "agent/checks"), is_drained)

    def test_an_acknowledged_status_survives_a_crash(self):
        register(self.agent, Name="job", Check={**TTL, "Status": "passing"})
        self.post("report", service="job", status="failing")
        self.crash()
        self.assertEqual(statuses(self.agent, "job"), {"service:job": "critical"})
        put(self.agent, "agent/check/warn/service:job")
        self.crash()
        self.assertEqual(statuses(self.agent, "job"), {"service:job": "warning"})

    def test_a_client_learns_that_a_registration_is_not_stored(self):
        register(self.agent, Name="job", Check=TTL)
        self.break_file("snapshot.registrations")
        self.assertRefused(call(self.agent, "PUT", "agent/service/register", {"Name": "web"}), 500, "cannot write")
        self.assertIn("web", get(self.agent, "agent/services"))
        self.assertRefused(call(self.agent, "PUT", "agent/check/pass/service:job"), 500, "cannot write")
        put(self.agent, "agent/check/pass/service:job")  # a renewal stores nothing
        self.assertIn("cannot write", self.agent.run("report", "job", "failing")[2])

    def test_a_client_learns_that_maintenance_is_not_stored(self):
        until(lambda: not _agents.request(self.agent, "GET", "agent")[1]["snapshot"]["writing"])
        self.break_file("snapshot")
        self.assertIn("snapshot", self.post("drain", service="fixed")["warning"])
        for route in "maintenance", "service/maintenance/fixed:1":
            self.assertRefused(call(self.agent, "PUT", f"agent/{route}?enable=true"), 500, "snapshot")
        self.assertIn("snapshot", self.post("maintenance", enabled=False)["warning"])


class Mistakes(Case):
    def test_checks_are_refused_in_the_terms_of_consul(self):
        for check, message in (
            ({"TTL": "0s"}, '"TTL"'),
            ({"TTL": "500ms"}, '"TTL"'),
            ({**TTL, "Status": "maintenance"}, '"Status"'),
            ({**TTL, "CheckID": "serfHealth"}, "reserved"),
            ({**TTL, "CheckID": "_node_maintenance"}, "reserved"),
            ({**TTL, "CheckID": "_service_maintenance:x"}, "reserved"),
        ):
            with self.subTest(check):
                answer = call(one, "PUT", "agent/service/register", {"Name": "mistake", "Check": check})
                self.assertRefused(answer, 400, message)

    def test_the_rule_for_names_is_complete(self):
        self.assertRefused(call(one, "PUT", "agent/service/register", {"Name": "-a"}), 400, "begin with")

    def test_a_prefix_has_no_wildcard(self):
        agent = _agents.Agent(agents.folder, "wildcard", "--consul-anonymous", "kv:app/*")
        self.addCleanup(agent.process.kill)
        until(lambda: "wildcard:" in agent.text() or agent.is_listening())
        self.assertIn("* is not a wildcard", agent.text())
        self.assertEqual(agent.exit_code(), 2)


class Files(Case):
    def register(self, data):
        path = agents.folder / "definition.json"
        path.write_bytes(data if isinstance(data, bytes) else data.encode())
        return one.run("register", path)

    def test_a_mistake_in_a_later_service_registers_nothing(self):
        check = {"id": "shared", **TTL}
        for later, message in (({"meta": {"a": "x" * 17000}}, "too large"), ({"check": check}, "shared")):
            with self.subTest(message):
                services = [{"name": "earlier", "check": check}, {"name": "later", **later}]
                self.assertIn(message, self.register(json.dumps({"services": services}))[2])
                self.assertNotIn("earlier", get(one, "agent/services"))

    def test_files_are_read_as_people_save_them(self):
        check = {"ttl": "1h30m", "status": "passing", "deregister_critical_service_after": "5s"}
        outside = {"id": "outside", "service_id": "file", **check}
        service = {"name": "file", "port": 80.0, "tags": ["rule=`ü`"], "token": "secret"}
        for number, (content, encoding) in enumerate((
            ({"service": {**service, "check": check}}, "utf-8-sig"),
            ({"datacenter": "dc1", "services": [service, {"name": "file_2"}], "checks": [outside]}, "utf-8"),
            ({"Name": "file", "Port": 80, "Tags": service["tags"], "Checks": [check]}, "utf-8"),
        )):
            with self.subTest(number):
                text = json.dumps(content, indent="\t", ensure_ascii=False).replace("\n", "\r\n")
                code, _, errors = self.register(text.encode(encoding))
                self.assertEqual(code, 0, errors)
                registered = get(one, "agent/services")["file"]
                self.assertEqual((registered["Port"], registered["Tags"]), (80, service["tags"]))
                self.assertEqual(list(statuses(one, "file").values()), ["passing"])
                put(one, "agent/service/deregister/file")
        self.assertIn("file_2", get(one, "agent/services"))

    def test_the_content_decides_whether_a_file_is_hcl(self):
        self.assertEqual(self.register('service { name = "hcl-file" }')[0], 0)
        text = 'services = [{ name = "hcl-input" }]'
        self.assertEqual(_agents._selkie.run("register", "--socket", one.socket, "-", input=text)[0], 0)
        self.assertLessEqual({"hcl-file", "hcl-input"}, set(get(one, "agent/services")))

    def test_an_error_names_its_cause_and_nothing_is_registered(self):
        for text, message in (
            ('# web\nservice {\n  name = "bad"\n', "line 2: not valid HCL"),
            ('service { name = "bad" check { args = ["x"] } }', "cannot be registered"),
            ('{"service": {"name": "bad",\n}}', "line 2, column 1: not valid JSON in UTF-8: remove the comma"),
            ('// web\n{"service": {"name": "bad"}}', "comments"),
            ('{"service": {"name": "bad", "token": "hunter2\n"}}', "line 1"),
            ('{"service": {"name": "bad"}, "service": {"name": "bad2"}}', "duplicate"),
            ('{"services": [{"name": "bad", "port": 1}, {"name": "bad", "port": 2}]}', 'two services have the ID'),
            ('{"services": [{"name": "bad"}, {"name": "b", "check": {"args": ["x"]}}]}', "service 2: check 1"),
            ('{"services": [{"name": "bad"}, {"name": "b", "port": 70000}]}', "70000"),
            ('{"service": {"name": "bad"}, "check": {"id": "a", "service_id": "b", "ttl": "1m"}}', "same file"),
            ('{"datacenter": "dc1"}', "defines no service"),
            ("\n", "empty"),
        ):
            with self.subTest(text):
                code, _, errors = self.register(text)
                self.assertEqual(code, 2, errors)
                self.assertRegex(errors, f"definition.json: .*{message}")
                self.assertNotIn("hunter", errors)
        self.assertNotIn("bad", get(one, "agent/services"))


class Store(Case):
    def test_entries_are_those_of_selkie_kv(self):
        value = bytes(range(256)) * 64
        self.assertEqual(put(one, "kv/open/a%2Fb%20c", value), b"true")
        self.assertEqual(_kv.run(one, "get", "open/a/b c")[1], value)
        until(lambda: call(two, "GET", "kv/open/a/b%20c?raw")[1] == value)
        (entry,) = get(two, "kv/open/a/b%20c")
        self.assertEqual((entry["Key"], base64.b64decode(entry["Value"]), entry["Flags"]), ("open/a/b c", value, 0))
        self.assertEqual(get(one, "kv/open/a/b%20c"), [entry])
        self.assertTrue(10**12 < entry["ModifyIndex"] < 10**13, "milliseconds")
        put(one, "kv/open/a/b%20c")
        self.assertIsNone(get(one, "kv/open/a/b%20c")[0]["Value"])
        index = call(one, "GET", "kv/open/a/b%20c")[2]
        self.assertEqual(call(one, "GET", "kv/open/a/b%20c?raw"), (200, b"", index))
        self.assertEqual(call(one, "DELETE", "kv/open/a/b%20c")[:2], (200, b"true"))
        self.assertEqual(call(one, "GET", "kv/open/a/b%20c")[:2], (404, b""))

    def test_lists_and_recursive_deletes(self):
        keys = ["list/", "list/a", "list/a.b", "list/a/1", "list/a/2", "list/b//c", "lists"]
        for key in keys:
            put(one, f"kv/{key}", key)
        self.assertEqual(get(one, "kv/list?keys"), keys)
        self.assertEqual([entry["Key"] for entry in get(one, "kv/list/a?recurse=true")], keys[1:5])
        self.assertEqual(get(one, "kv/list/?keys&separator=/"), [*keys[:3], "list/a/", "list/b/"])
        self.assertEqual(get(one, "kv/list?keys&separator=%2F"), ["list/", "lists"])
        call(one, "DELETE", "kv/list/")
        self.assertEqual(get(one, "kv/list?keys"), keys[1:])
        for start in range(0, 2000, 250):  # more than one time slice
            _kv.post(one, "import", entries=[{"key": f"list/{n}", "value": ""} for n in range(start, start + 250)])
        self.assertEqual(len(get(one, "kv/list/?recurse")), 2005)
        self.assertEqual(call(one, "DELETE", "kv/list/?recurse")[:2], (200, b"true"))
        self.assertEqual(get(one, "kv/list?keys"), ["lists"])
        self.assertEqual([call(one, "GET", f"kv/list/?{form}")[0] for form in ("keys", "recurse")], [404, 404])

    def test_reserved_and_ephemeral_entries_are_invisible(self):
        agent = with_listener(agents.start, "--name", "apart")
        other = agents.start("--name", "apart2", join=agent)
        _kv.until_synced(agent, other)
        job = "selkie/jobs/0123456789abcdef/last"
        _kv.post(agent, "import", entries=[{"key": job, "value": "{}"}])
        _kv.put(agent, "present", ephemeral=True)
        register(agent, Name="described", Tags=["a=b"])
        self.assertEqual(get(agent, "kv/?keys"), [])
        for path in ("?recurse", "present", job, f"{job}?raw", "selkie/?keys"):
            self.assertEqual(call(agent, "GET", f"kv/{path}")[:2], (404, b""))
        for method in ("PUT", "DELETE"):
            self.assertRefused(call(agent, method, f"kv/{job}"), 400, "reserved")
        self.assertEqual(call(agent, "DELETE", "kv/?recurse")[0], 200)
        self.assertEqual((_kv.run(agent, "get", job)[1], list(_kv.values(agent, "present"))), (b"{}", ["present"]))

    def test_a_read_waits_for_its_keys(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for method, status in (("PUT", 200), ("DELETE", 404)):
                indexes = {path: call(two, "GET", path)[2] for path in ("kv/open/wait/k?raw", "kv/open/wait/?recurse")}
                put(one, "kv/open/waiter", method)
                for path, index in indexes.items():
                    self.assertEqual(call(two, "GET", f"{path}&index={index}&wait=200ms")[2], index)
                reads = [pool.submit(call, two, "GET", f"{path}&index={index}") for path, index in indexes.items()]
                _consul_api.until_waiting(two, 2)
                call(one, method, "kv/open/wait/k")
                self.assertEqual([read.result()[0] for read in reads], [status, status])

    def test_anonymous_clients_stay_within_their_prefixes(self):
        _kv.put(two, "closed", "secret")
        _kv.put(two, "open/read", "only")
        for path in ("closed", "?recurse", "?keys", "open?keys", "open/../closed", "open%2F..%2Fclosed?raw"):
            self.assertIn(call(two, "GET", f"kv/{path}")[0], (403, 404), path)
        for method, path in (("PUT", "open/read"), ("DELETE", "open/read"), ("DELETE", "open/?recurse")):
            self.assertRefused(call(two, method, f"kv/{path}"), 403)
        put(two, "kv/open/w/a")
        self.assertEqual(call(two, "GET", "kv/open/read?raw")[1], b"only")

    def test_refused_writes_change_nothing(self):
        put(one, "kv/kept", "1")
        for query in ("cas=0", "cas=1", "acquire=s", "release=s", "flags=1"):
            self.assertRefused(call(one, "PUT", f"kv/kept?{query}", "2"), 501)
        self.assertRefused(call(one, "DELETE", "kv/kept?cas=1"), 501)
        self.assertRefused(call(one, "PUT", "session/create"), 501, "selkie run --leader")
        self.assertRefused(call(one, "PUT", "txn", "[]"), 501)
        self.assertRefused(call(one, "PUT", "kv/kept", "x" * 16385), 413, "16 KiB")
        self.assertRefused(call(one, "PUT", "kv/" + "k" * 256), 413, "255")
        for method in ("GET", "PUT", "DELETE"):
            self.assertRefused(call(one, method, "kv/"), 400, "empty")
            self.assertRefused(call(one, method, "kv/kept%0A"), 400, "control character")
        self.assertEqual(call(one, "GET", "kv/kept?raw")[1], b"1")

    def test_a_full_store_gets_507_and_one_that_is_not_synced_503(self):
        agent = with_listener(agents.start, "--kv-size", "1MiB", "--join", _loopback.free_address())
        self.assertRefused(call(agent, "DELETE", "kv/?recurse"), 503, "synced")
        self.assertEqual(_kv.run(agent, "init")[0], 0)
        for number in range(63):
            _kv.put(agent, str(number), "x" * 16384)
        self.assertRefused(call(agent, "PUT", "kv/last", "x" * 16384), 507, "kv-size")
        self.assertRefused(call(agent, "GET", "kv/none?wait=1ms"), 503)


class WithCredentials(CertifiedCase, Case):
    def test_writes_stay_within_the_rights_of_the_agent(self):
        ops = self.start("ops", "all")
        web = with_listener(self.start, "web", "service:web,store:app/a*", join=ops)
        until_joined(ops, web)
        _kv.put(ops, "app/b", wait=True)
        _kv.until_synced(web)
        register(web, Name="web", Port=80, Tags=["a=b"])
        put(web, "kv/app/a")
        self.assertRefused(call(web, "PUT", "agent/service/register", {"Name": "db"}), 403, "service:db")
        for method in ("PUT", "DELETE"):
            self.assertRefused(call(web, method, "kv/app/b"), 403, "store:app/b")
        self.assertRefused(call(web, "DELETE", "kv/app/?recurse"), 403, "nothing was deleted")
        self.assertEqual(get(web, "kv/app/?keys"), ["app/a", "app/b"])

    def test_a_full_reserved_space_names_who_holds_it(self):
        agent = with_listener(self.start, "hoarder", "all", "--kv-size", "20000")
        call(agent, "PUT", "agent/service/register", {"Name": "web", "Meta": {"a": "x" * 10000}})
        answer = call(agent, "PUT", "agent/service/register", {"Name": "db", "Meta": {"a": "x" * 16300}})
        self.assertRefused(answer, 507, "hoarder has written the most")


if __name__ == "__main__":
    unittest.main()
