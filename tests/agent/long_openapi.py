"""The agent, docs/openapi.yaml and docs/api.md describe the same API, and their examples print what they show.

An example is a line "$ COMMAND", followed by its output, in which "..." stands for what is left out."""

import contextlib
import json
import re
import shutil
import signal
import subprocess
import time
import unittest
import unittest.mock

import _manual
import _openapi
from _agents import DEADLINE, Agents, _selkie, request, until
from _credentials import Authority
from _openapi import OPERATIONS

PAGE = (_selkie.SOURCE / "docs/api.md").read_text()
FUNCTION = _manual.block("docs/api.md", "api() ").strip()
PUBLIC = {route: operation for route, operation in OPERATIONS.items() if "x-internal" not in operation}
EXAMPLE = re.compile(r"^\$ (.*)\n((?:(?!\$ |```).+\n)*)", re.M)
EXAMPLES = EXAMPLE.findall("".join(_manual.blocks("docs/api.md", "$ ")))
EXAMPLES += [example for operation in PUBLIC.values() for example in EXAMPLE.findall(operation["description"])]
STREAMS = ("application/x-ndjson", "text/event-stream")
CREDENTIAL_ROUTES = ("GET /v1/credentials", "POST /v1/revoke", "GET /v1/revocations")
VARIES = re.compile(r"\d{4}|\d\.\d")  # in times, addresses, hashes and versions


def route_of(command):
    method = re.search(r"-X (\w+)", command)
    path = re.search(r"(?:^api '?|http://[^/]*)(/[^?' ]*)", command)[1]
    return f"{method[1] if method else 'POST' if ' -d ' in command else 'GET'} {path}"


def parse_shown(text):
    """Returns the JSON values in the output of an example."""
    text = re.sub(r"^ *(event: .*|id: .*|data: )", "", text, flags=re.M)
    text = re.sub(r",\s*\.\.\.|\.\.\.,?", "", text)
    values = []
    while text := text.strip():
        value, end = json.JSONDecoder().raw_decode(text)
        values.append(value)
        text = text[end:]
    return values


def matches(shown, real):
    """Numbers, and strings that vary between runs, only need the same type."""
    if isinstance(shown, dict):
        return isinstance(real, dict) and all(name in real and matches(shown[name], real[name]) for name in shown)
    if isinstance(shown, list):
        return isinstance(real, list) and all(any(matches(item, other) for other in real) for item in shown)
    if type(shown) in (int, float):
        return type(real) in (int, float)
    return isinstance(real, str) if isinstance(shown, str) and VARIES.search(shown) else shown == real


class Files(unittest.TestCase):
    def test_the_file_is_valid_openapi(self):
        _openapi.check_document()

    def test_the_file_has_exactly_the_routes_of_the_agent(self):
        routes = re.findall(r'\{"([A-Z]+)", "(/[^"]*)"', (_selkie.SOURCE / "agent/api/api.c").read_text())
        self.assertEqual(set(OPERATIONS), {f"{method} {path}" for method, path in routes})

    def test_the_page_lists_each_public_route(self):
        listed = set(re.findall(r"`(PATCH /.*?)`", PAGE))
        for row in re.findall(r"^\|[^|]*\|([^|]*)\|([^|]*)\|$", PAGE, re.M)[2:]:
            for method, cell in zip(("GET", "POST"), row):
                listed |= {f"{method} /v1/{path}" for path in re.findall(r"`(.*?)`", cell)}
        self.assertEqual(listed, {route for route in PUBLIC if " /v1/" in route})

    def test_each_public_route_has_an_example(self):
        for route, operation in PUBLIC.items():
            self.assertIn(route, [route_of(command) for command, _ in EXAMPLE.findall(operation["description"])])

    def test_each_field_and_parameter_has_a_description_or_is_named_in_one(self):
        names = {name for _, name in _openapi.declared_fields(PUBLIC)}.union(*map(_openapi.inputs_of, PUBLIC.values()))
        fields = (field for node in _openapi.objects_in(PUBLIC) for field in node.get("properties", {}).items())
        described = {name for name, schema in fields if "description" in schema}
        described |= {node["name"] for node in _openapi.objects_in(PUBLIC) if {"in", "description"} <= node.keys()}
        descriptions = "\n".join(node.get("description", "") for node in _openapi.objects_in(_openapi.DOCUMENT))
        self.assertEqual(names - described - set(re.findall(r'[`"](\w+)[`"=]', descriptions + PAGE)), set())


@unittest.skipUnless(shutil.which("curl"), "curl is missing")
class Responses(unittest.TestCase):
    def setUp(self):
        """Starts the cluster of the examples: web-1 gets the requests, db-1 is its peer, and web-2 has failed."""
        self.agents = Agents().__enter__()
        self.addCleanup(self.agents.__exit__)
        self.folder = self.agents.folder
        self.seen = set()
        self.status = self.response = None
        (self.folder / "http.token").touch(0o600)
        (self.folder / "http.token").write_text("a-secret-of-the-manual\n")
        voter = ("election db quorum=2", "http 127.0.0.1:0", "propagation-every 1s")
        web = ("tag role=web", "service web:8080")
        handlers = ("on query:uptime=echo up 3 days", "on query:large=head -c 70000 /dev/zero")
        database = ("tag role=db", "service db:5432", "check db=false", f"http-token {self.folder}/http.token")
        self.peer = self.start("db-1", *voter, *database, *handlers)
        self.agent = self.start("web-1", *voter, *web, "election cron quorum=1 supervised", join=self.peer)
        failed = self.start("web-2", *web, join=self.peer)
        self.real = {
            "/run/selkie/agent.sock": str(self.agent.socket),
            "/var/backups/kv": f"{self.folder}/db-1.kv",
            "10.0.0.6:7946": self.peer.address,
            "10.0.0.7:7946": failed.address,
            "10.0.0.6:9746": self.peer.json("info")["http"],
            "127.0.0.1:9746": self.agent.json("info")["http"],
        }
        self.agent.until_prints("web-2", "services")
        failed.signal(signal.SIGKILL)
        self.agent.until_prints("web-2 .* failed", "members")

    def start(self, name, *settings, join=None):
        files = (f"snapshot {self.folder}/{name}.snapshot", f"kv-file {self.folder}/{name}.kv")
        flags = [word for setting in (f"name {name}", *files, *settings) for word in f"--{setting}".split(" ", 1)]
        return self.agents.start(*flags, name=name, join=join)

    def call(self, command, lines=1):
        """Runs an example's command, and validates its request and response. Returns the JSON values of the response,
        up to `lines` of a stream, or else its text."""
        operation = OPERATIONS[route_of(command)]
        script = f'curl() {{ exec curl -qsi --noproxy "*" -m {DEADLINE} "$@"; }}\n{FUNCTION}\n{command}'
        for shown, real in self.real.items():
            script = script.replace(shown, real)
        self.assertNotRegex(script, r"\b(?!127\.)\d+\.\d+\.\d+\.\d+", "the test must stay on loopback")
        with subprocess.Popen(["sh", "-c", script], stdout=subprocess.PIPE, text=True, cwd=self.folder) as curl:
            try:
                head = "".join(iter(lambda: curl.stdout.readline().strip("\n") + "\n", "\n"))
                self.assertTrue(head, f"no response to {command}")
                self.status, media_type = head.split()[1], re.search(r"Content-Type: ([^;\n]*)", head)[1]
                responses = operation["responses"]
                schema = responses.get(self.status, responses["default"])["content"][media_type]["schema"]
                if media_type in STREAMS:
                    data = (line.removeprefix("data: ") for line in curl.stdout if "{" in line)
                    values = [json.loads(line) for _, line in zip(range(lines), data)]
                elif media_type == "application/json":
                    values = [json.load(curl.stdout)]
                else:
                    return curl.stdout.read()
            finally:
                curl.kill()
        if self.status == "200" and (body := re.search(r" -d '(.*)'", command)):
            _openapi.validate(json.loads(body[1]), _openapi.body_schema(operation))
        for value in values:
            self.seen |= _openapi.validate(value, schema)
        return values

    def expect(self, command, output):
        """Repeats the command until it prints this output: members need time to agree."""

        def prints_output():
            shown = parse_shown(output) if re.search(r"^ *(data: |\[)?\{", output, re.M) else None
            self.response = self.call(command, len(shown or []))
            if (self.status == "200") == bool(re.match(r' *\{"(error|missing)"', output)):
                return False
            if shown is not None:
                return len(shown) == len(self.response) and all(map(matches, shown, self.response))
            lines = {line.strip().rstrip("0123456789") for line in output.splitlines()} - {"..."}
            return lines <= {line.rstrip("0123456789") for line in self.response.splitlines()}

        try:
            until(prints_output)
        except AssertionError as error:
            self.fail(f"{command}: {error}\nexpected:\n{output}\nlast response: {self.response}")

    def post(self, path, output, **body):
        self.expect(f"api '{path}' -d '{json.dumps(body)}'", output)

    def call_internal_routes(self):
        """Also records the run that the examples show."""
        self.post("/v1/supervise", '{"standby": false}', election="cron", supervisor=1)
        job = {"name": "backup", "interval_s": 86400}
        run = {**job, "id": "5f1c0d2e9a7b3846", "started_ms": int(time.time() * 1000)}
        self.post("/v1/jobs/announce", '{"warning": null}', **job)
        self.post("/v1/jobs/call?key=backup&among=nosuch", '{"event": "refused"}', **run)
        self.post("/v1/jobs/call?key=backup", '{"event": "started"}', **run)
        self.post("/v1/jobs/start", '{"event": "started"}', **run)
        self.post("/v1/jobs/finish", '{"warning": null}', **run, duration_ms=1500, exit_status=0)

    def provoke_rare_fields(self):
        self.post("/v1/kv/set", "{}", key="binary", value_base64="AA==", ephemeral=True)
        self.expect("api '/v1/kv?prefix=binary'", '{"entries": [{"value_base64": "AA=="}]}')
        self.post("/v1/kv/import", '{"skipped_entries": [{}]}', entries=self.response[0]["entries"])
        self.post("/v1/kv/set", '{"missing": []}', key="unconfirmed", value="", wait=True, disks=16)
        self.post("/v1/query", '{"cut": true}', name="large", names=["db-1"], timeout_s=DEADLINE)
        for event, shown in (("service", {"service": {}}), ("leader:db", {"election": "db"}), ("log", {"kind": "log"})):
            self.post("/v1/monitor", json.dumps(shown), events=[event], last=1)
        self.expect("api /v1/agent", '{"propagation": {"latest": {}}}')
        self.post("/v1/register", "{}", service="worker:none", check_ttl_s=60)
        self.expect("api '/v1/services?name=worker'", '{"services": [{"in_dns": true, "checks": [{"type": "ttl"}]}]}')
        self.post("/v1/deregister", "{}", service="worker")
        for name, check in ("up", {}), ("down", {"check": "tcp", "check_failures": 1}):
            self.post("/v1/register", "{}", service="pair:1", id=name, tags=["primary"], **check)
        self.expect("api '/v1/services?name=pair&state=failing'", '{"services": [{"in_other_role": true}]}')
        self.expect("api '/v1/status?details=true'", '{"services": [{}], "elections": [{}]}')
        self.post("/v1/deregister", "{}", service="pair")
        self.post("/v1/register", "{}", service="expiring:1", ttl_s=1)
        self.post("/v1/monitor", '{"cause": "ttl-expired"}', events=["service-removed"], last=1)
        self.post("/v1/deregister", "{}", service="expiring", lost=True)
        self.expect("api '/v1/jobs?brief=true'", '{"omitted": 0}')

    @contextlib.contextmanager
    def local_problem(self):
        """An agent needs some seconds to report its problem, which the body of the `with` statement can use."""
        settings = self.folder / "alone.conf"
        settings.write_text("tag zone=a\n")
        agent = self.start("alone", f"config {settings}")
        settings.write_text("servce web:80\n")
        agent.run("reload")
        yield
        with unittest.mock.patch.dict(self.real, {"/run/selkie/agent.sock": str(agent.socket)}):
            self.expect("api /v1/members", '{"members": [{"problem": "reload-failed"}]}')

    @contextlib.contextmanager
    def second_cluster(self):
        """Sends the requests to a cluster whose members have credentials."""
        authority = Authority(self.folder, "second")
        ops = self.start("ops-1", f"credential {authority.issue('ops-1')}")
        other = self.start("ops-2", f"credential {authority.issue('ops-2')}", join=ops)
        (self.folder / "old-1.revocation").write_text(authority.revoke(ops, "old-1", "--print", "--force")[1])
        with unittest.mock.patch.dict(self.real, {"/run/selkie/agent.sock": str(ops.socket)}):
            yield authority, other

    def provoke_credential_fields(self, authority, other):
        self.expect("api /v1/agent", '{"credential": {"name": "ops-1"}}')
        self.expect("api '/v1/members?name=ops-2'", '{"members": [{"certified_name": "ops-2"}]}')
        self.post("/v1/event", "{}", name="signed")
        self.post("/v1/monitor", '{"certified_name": "ops-1"}', events=["event:signed"], last=1)
        other.run("kv", "set", "signed", "on")
        self.expect("api '/v1/kv?prefix=signed'", '{"entries": [{"author": "ops-2"}]}')
        other.run("leave")
        self.expect("api '/v1/members?status=left'", '{"members": [{"reported_by": "ops-2"}]}')
        self.post("/v1/revoke", "{}", text=authority.revocation("ops-2"))
        self.expect("api '/v1/kv?prefix=signed'", '{"entries": [{"orphan": true}]}')
        self.post("/v1/kv/endorse", '{"records": [{"key": "signed"}]}', signer="ops-2")
        self.expect("api '/v1/kv?prefix=signed'", '{"entries": [{"endorser": "ops-1"}]}')

    def check_fields_of_registration(self, declared):
        """These are too many for a list, so the error only suggests the nearest. long_instance_options.py checks that
        the file has all options."""

        def error_for(fields):
            return request(self.agent, "POST", "register", fields)[1]["error"]

        self.assertIn('"service" is expected', error_for(dict.fromkeys(declared)))
        for name in declared:
            self.assertRegex(error_for({f"q{name}": 1}), f"did you mean {name}[?]$")
        self.assertNotIn(",", error_for({"qqqqqq": 1}))

    def check_inputs(self):
        """The error for an unknown name lists the valid names."""
        for route, operation in OPERATIONS.items():
            method, path = route.split()
            if route == "POST /v1/register":
                self.check_fields_of_registration(_openapi.inputs_of(operation))
            elif path.startswith("/v1/") and method != "PATCH":  # tags have any name
                unknown = f"'{path}?qqqqqq=1'" if method == "GET" else f"""{path} -d '{{"qqqqqq": 1}}'"""
                valid = re.search(r"there (?:are|is) (.*)|takes no ()", self.call(f"api {unknown}")[0]["error"])
                self.assertEqual(set(re.findall(r"\w+", valid[1] or "")), _openapi.inputs_of(operation), route)

    def test_the_examples_work_and_all_responses_match_the_file(self):
        with self.local_problem():
            self.check_inputs()
            self.call_internal_routes()
            self.provoke_rare_fields()
        certified = [example for example in EXAMPLES if route_of(example[0]) in CREDENTIAL_ROUTES]
        with self.second_cluster() as (authority, other):
            self.provoke_credential_fields(authority, other)
            for command, output in certified:
                self.expect(command, output)
            self.post("/v1/revoke", "{}", text=authority.revocation("ops-1"))
            self.assertIn("revoked", self.call("api /v1/services")[0]["incomplete"])
        others = [example for example in EXAMPLES if example not in certified]
        for command, output in sorted(others, key=lambda example: route_of(example[0]) == "POST /v1/leave"):
            self.expect(command, output)
        declared = _openapi.declared_fields([operation["responses"] for operation in OPERATIONS.values()])
        # These need a doubtful setting, another caller of a job, a lost right, and a program that links the library.
        self.assertLessEqual({name for _, name in declared - self.seen}, {"warning", "reason", "message", "program"})


if __name__ == "__main__":
    unittest.main()
