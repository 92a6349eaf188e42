"""What the agent of version 0.3 has gained: flags, variables and settings, commands, routes of the HTTP API, JSON
fields, metrics, DNS names and the input of handlers. The variable SELKIE names the program."""

import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import socket
import struct
import subprocess
import tempfile
import threading
import time
import unittest

SELKIE = os.environ["SELKIE"]
SECONDS = 120  # far more than anything here takes
WAIT = ("--timeout", "100s")
COMMON = "--bind 127.0.0.1:0 --failed-after 2m --http 127.0.0.1:0".split()
SETTINGS = """name one
dns 127.0.0.1:0
dns-domain example
dns-ttl 5s
kv on
kv-file {folder}/one.kv
kv-size 1MiB
snapshot {folder}/one.snapshot
metrics-omit-alive yes
election db priority=9
on leader:db,service-passing:web:8080={folder}/handler
on kv:first/={folder}/handler
"""
VARIABLES = {"SELKIE_KV": "on", "SELKIE_KV_SIZE": "1MiB", "SELKIE_ELECTION": "db", "SELKIE_METRICS_OMIT_ALIVE": "no"}
HANDLER = '#!/bin/sh\n{ env | grep ^SELKIE_; cat; } >"$0.$$"; mv "$0.$$" "$0.$SELKIE_EVENT"\n'
NUMBER, NONE = (int, float), type(None)
RUN = {"id": object, "state": str, "member": str, "address": str, "started": object, "duration_s": NUMBER, "signal": NONE}
GAUGES = """leader_voters leader_voter leader_quorum kv_size_bytes kv_limit_bytes kv_synced kv_stalled election_leader
election_term election_candidates election_voters election_voter election_quorum election_state job_running job_failing
job_first_seen_timestamp_seconds job_last_start_timestamp_seconds job_last_success_timestamp_seconds
job_interval_seconds""".split()
COUNTERS = """messages_redelivered message_stalls quorum_warnings elections_timed_out messages_rejected requests_sent
requests_failed requests_received owner_id_warnings kv_writes kv_writes_refused kv_writes_received kv_entries_repaired
kv_links_opened kv_repairs kv_stalls kv_file_errors kv_restores""".split()
A, SRV = 1, 33


def run(*words, code=0, stdin=""):
    """Runs a command of the program, and returns what it printed."""
    done = subprocess.run([SELKIE, *map(str, words)], input=stdin, capture_output=True, text=True, timeout=SECONDS)
    if done.returncode != code:
        raise AssertionError(f"selkie {words}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.1)
    return result


def succeeds(attempt):
    """For what has a time limit of its own, which a busy machine can exceed."""
    with contextlib.suppress(AssertionError):
        return attempt() is not None


class Health(http.server.BaseHTTPRequestHandler):
    """The service that checks ask."""

    def do_GET(self):
        with contextlib.suppress(OSError):
            self.send_response(404 if (self.path, self.headers["Host"]) == ("/health", "shop.test") else 500)
            self.end_headers()

    def log_message(self, *_):
        pass


class Agent:
    def __init__(self, name, *flags, environment=None):
        self.socket, log = folder / f"{name}.sock", folder / f"{name}.log"
        with open(log, "wb") as file:
            command = [SELKIE, "agent", "--socket", self.socket, *COMMON, *flags]
            environment = {**os.environ, **(environment or {})}
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, env=environment)
        unittest.addModuleCleanup(self.process.wait)
        unittest.addModuleCleanup(self.process.kill)
        until(lambda: self.process.poll() is not None or self.answers(), "an answer")
        if self.process.poll() is not None:
            raise AssertionError(f"the agent ended: {log.read_text()}")
        self.info = self.json("/v1/agent")

    def answers(self):
        with contextlib.suppress(OSError):
            return self.json("/v1/agent")

    @contextlib.contextmanager
    def open(self, route, body=None, status=200):
        """A request over the control socket: a POST if it has a body."""
        with contextlib.closing(http.client.HTTPConnection("agent")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(SECONDS)
            connection.sock.connect(str(self.socket))
            connection.request(*(("GET", route) if body is None else ("POST", route, json.dumps(body).encode())))
            with connection.getresponse() as response:
                if response.status != status:
                    raise AssertionError(f"{route}: {response.status} {response.read()}")
                yield response

    def json(self, route, body=None, status=200):
        with self.open(route, body, status) as response:
            return json.load(response)

    def run(self, words, *more, **options):
        command, *arguments = words.split()
        return run(command, "--socket", self.socket, *arguments, *more, **options)

    def prints(self, words):
        return json.loads(self.run(words, "--json"))

    def instances(self, query):
        return {instance["id"]: instance for instance in self.json(f"/v1/services?{query}")["services"]}

    def leader(self):
        return self.json("/v1/leader?election=db")["leader"] or {}

    def resolve(self, name, kind):
        """Returns the number of answers to a DNS query, and the whole response."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        host, port = self.info["dns"][0].split(":")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(SECONDS)
            query = struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, kind, 1)
            client.sendto(query, (host, int(port)))
            response = client.recv(4096)
        return int.from_bytes(response[6:8], "big"), response


def setUpModule():
    global folder, one, two, without, configuration, health_port
    temporary = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(temporary.cleanup)
    folder = pathlib.Path(temporary.name)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Health)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    health_port = server.server_port
    (folder / "handler").write_text(HANDLER)
    (folder / "handler").chmod(0o700)
    (folder / "agent.conf").write_text(SETTINGS.format(folder=folder))
    (folder / "conf.d").mkdir()
    (folder / "conf.d" / "web.conf").write_text("service web:8080 tag=canary,v2 weight=5 strict\nservice web:8081\n")
    configuration = (folder / "agent.conf", folder / "conf.d")
    one = Agent("one", "--config", configuration[0], "--config", configuration[1])
    until(one.leader, "a leader")
    joining = ("--join", one.info["address"], "--tag", "weight=0")
    two = Agent("two", "--name", "two", "--kv-file", folder / "two.kv", *joining, environment=VARIABLES)
    flags = "--kv off --dns-domain example --dns-ttl 1s --metrics-omit-alive --election".split()
    without = Agent("without", "--name", "without", *flags, "task supervised quorum=1", *joining)
    two.run("wait --joined", *WAIT)
    one.run("wait --members 3", *WAIT)
    two.run("wait --service web --instances 2", *WAIT)


class Case(unittest.TestCase):
    def check(self, actual, /, **expected):
        """Each field has this type, or this value."""
        for name, wanted in expected.items():
            if isinstance(wanted, (type, tuple)):
                self.assertIsInstance(actual[name], wanted, name)
            else:
                self.assertEqual(actual[name], wanted, name)

    def handled(self, event):
        """Returns the variables and the input of the handler's latest run."""
        path = folder / f"handler.{event}"
        until(path.exists, f"a handler for {event}")
        lines = path.read_text().splitlines()
        variables = dict(line[len("SELKIE_"):].split("=", 1) for line in lines if line.startswith("SELKIE_"))
        return variables, [json.loads(line) for line in lines if line.startswith("{")]


class Settings(Case):
    def test_validate(self):
        run("validate", *configuration, "--socket", folder / "unused.sock", "--lead")
        (folder / "bad.conf").write_text("kv-size much\n")
        with self.assertRaises(AssertionError):
            run("validate", folder / "bad.conf", "--socket", folder / "unused.sock")

    def test_metrics_keep_their_names_types_and_labels(self):
        one.run("run --one measured -- true")
        with one.open("/v1/metrics") as response:
            text = response.read().decode()
        counters = [f"{name}_total" for name in (*COUNTERS, "election_failures")]
        for kind, names in (("gauge", GAUGES), ("counter", counters)):
            for name in names:
                self.assertIn(f"# TYPE selkie_{name} {kind}\n", text)
                labels = {"job": ["name"], "election": ["election"]}.get(name.split("_")[0], [])
                for label in labels + ["state"] * (name == "election_state"):
                    self.assertTrue(re.search(rf'^selkie_{name}{{(.*,)?{label}="', text, re.M), name)
        self.assertLessEqual(set(COUNTERS), set(one.json("/v1/stats")["node"]))


class Services(Case):
    def test_instances(self):
        expected = dict(tags=["canary", "v2"], weight=5, strict=True, health="passing", drained=False, maintenance=None)
        self.check(one.instances("self=true")["web:8080"], origin="settings", self=True, **expected)
        self.check(two.instances("name=web&state=passing&member=on*")["web:8080"], origin=None, **expected)
        variables, _ = self.handled("service-passing")
        self.check(variables, SERVICE_ID="web:8080", SERVICE_IP="127.0.0.1", SERVICE_PORT="8080")
        self.check(variables, SERVICE_TAGS="canary,v2", SERVICE_WEIGHT="5")
        self.check(one.json("/v1/reasons")["members"][0], name=str, address=str, answered=bool, reasons=(dict, NONE))

    def test_dns(self):
        self.assertEqual(one.resolve("web.service.example", SRV)[0], 2)
        for name in ("canary.web.service.example", "_web._canary.service.example"):
            count, response = one.resolve(name, SRV)
            self.assertEqual(count, 1)
            self.assertIn(struct.pack(">HHI", SRV, 1, 5), response)  # the TTL
            self.assertIn(struct.pack(">HH", 5, 8080), response)
        until(lambda: one.resolve("db.leader.example", A)[0] == 1, "the leader's address")

    def test_drain_one_instance(self):
        one.run("drain web:8081", *WAIT)
        until(lambda: list(two.instances("name=web&state=draining")) == ["web:8081"], "one drained instance")
        self.check(two.instances("name=web")["web:8081"], drained=True, health="passing")
        one.run("undrain web:8081", *WAIT)

    def test_maintenance(self):
        without.run("drain --all --reason reboot", *WAIT)
        until(lambda: one.json("/v1/members?name=without")["members"][0]["maintenance"] == "reboot", "the reason")
        self.check(without.json("/v1/maintenance", {"enabled": True, "reason": "x"}), maintenance="x", warning=str)
        without.run("undrain --all", *WAIT)
        self.check(without.json("/v1/maintenance", {"enabled": False}), maintenance=None)

    def test_register_with_flags(self):
        options = "--service-tag a --weight 3 --strict --ttl 1h --check-path /health --check-host shop.test"
        check = "--check-status 404 --check-every 2s --check-timeout 1m --check-failures 9 --check-grace 1h"
        one.run(f"register shop:127.0.0.1:1 {options} {check} --check-port {health_port}")
        one.run(f"register shop:{health_port} tag=b --check tcp")
        passing = until(lambda: len(found := one.instances("name=shop&state=passing")) == 2 and found, "the checks")
        self.check(passing["shop:127.0.0.1:1"], tags=["a"], weight=3, strict=True, origin="registration")
        one.run("deregister shop")
        self.assertEqual(one.instances("name=shop"), {})
        script = '"$0" services --socket "$1" --name wrapped --json; exit 7'
        text = one.run("register wrapped:1 --drain-delay 1s -- sh -c", script, SELKIE, one.socket, code=7)
        self.assertEqual([instance["id"] for instance in json.loads(text)["services"]], ["wrapped:1"])

    def test_register_with_routes(self):
        body = dict(service="api:1", tags=["a"], weight=2, strict=True, ttl_s=3600, check_port=health_port)
        body.update(check_path="/health", check_host="shop.test", check_status="404", check_failures=9)
        body.update(check_every_s=2, check_timeout_s=60, check_grace_s=3600)
        self.check(one.json("/v1/register", body), id="api:1", renewed=False, warning=None)
        self.check(one.json("/v1/register", body), renewed=True)
        until(lambda: one.instances("name=api&state=passing"), "the check")
        self.check(one.json("/v1/deregister", {"service": "api"}), removed=["api:1"], warning=None)
        one.json("/v1/deregister", {"service": "api"}, 404)
        body = dict(service="api:2", check="tcp", check_port=health_port, attached=True, resumed=False)
        with one.open("/v1/register", body) as stream:
            self.check(json.loads(stream.readline()), event="registered", id="api:2")
            one.json("/v1/register", {"service": "api:2"}, 409)
            one.json("/v1/deregister", {"service": "api:2"})
            self.check(json.loads(stream.readline()), event="deregistered")


class Elections(Case):
    def test_handover_and_terms(self):
        until(lambda: two.leader().get("name") == "one", "the leader")
        until(lambda: [each["can_lead"] for each in one.json("/v1/elections")["elections"]] == [2, 0], "all voters")
        self.check(two.prints("leader db"), name="db", leader=dict, can_lead=2, voters=2, state="candidate")
        self.check(one.json("/v1/leader?election=db"), state="leader", quorum=(int, NONE), stop_error=None)
        self.check(one.json("/v1/elections")["elections"][0], name="db", backoff_s=(*NUMBER, NONE))
        self.assertEqual([election["name"] for election in one.prints("leader --all")["elections"]], ["db", "task"])
        one.json("/v1/leader?election=none", status=404)
        one.json("/v1/transfer", {"election": "db", "address": without.info["address"]}, 409)
        until(lambda: succeeds(lambda: one.run("leader db --transfer two")), "a handover")
        term = until(lambda: two.leader().get("name") == "two" and two.leader(), "the successor")["term"]
        self.check(two.json("/v1/transfer", {"election": "db"}), term=term)
        until(lambda: one.leader().get("name") == "one", "the first leader")
        one.run(f"leader db --raise-term {8 * 10**15}")
        self.assertEqual(one.json("/v1/raise-term", {"election": "db", "term": 8 * 10**15 + 100}), {})
        until(lambda: one.leader().get("term", 0) > 8 * 10**15 + 100, "a higher term")
        variables, (event,) = self.handled("leader")
        self.check(variables, ELECTION="db")
        self.check(event, kind="leader", election="db", term=int)

    def test_a_command_runs_on_the_leader(self):
        self.check(without.json("/v1/leader?election=task"), state="unsupervised", quorum=1)
        text = without.run("run --leader task -- sh -c", "echo $SELKIE_LEADER_TERM; exit 7", code=7)
        self.assertGreater(int(text.split()[0]), 0)


class Store(Case):
    def test_commands(self):
        one.run("kv set --ttl 1h cli/a -", stdin="on\n")
        one.run("kv set --ephemeral -- cli/b -5")
        until(lambda: len(two.json("/v1/kv?prefix=cli/")["entries"]) == 2, "the entries")
        self.assertEqual(two.run("kv get cli/a"), "on\n")
        shared, ephemeral = two.prints("kv list --stale cli/")["entries"]
        self.check(shared, key="cli/a", value="on\n", ttl_s=NUMBER, ephemeral=False, member=None)
        self.check(ephemeral, value="-5", ttl_s=None, ephemeral=True)
        self.check(ephemeral["member"], name="one", address=one.info["address"])
        backup = one.run("kv export cli/")
        one.run("kv delete --ephemeral cli/b")
        one.run("kv delete cli/a")
        one.run("kv get cli/a", code=1)
        one.run("kv import -", stdin=backup)
        self.assertEqual([entry["key"] for entry in one.json("/v1/kv?prefix=cli/")["entries"]], ["cli/a"])
        command = [SELKIE, "kv", "--socket", one.socket, "watch", "--json", "cli/"]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as watch:
            lines = [watch.stdout.readline(), watch.stdout.readline()]
            watch.kill()
        self.assertEqual([json.loads(line)["kind"] for line in lines], ["set", "synced"])

    def test_a_write_can_be_confirmed(self):
        until(lambda: succeeds(lambda: one.run("kv set --wait waited 1")), "a confirmation")
        self.check(two.json("/v1/kv/get?key=waited"), value="1")
        until(lambda: succeeds(lambda: one.json("/v1/kv/delete", {"key": "waited", "wait": True})), "a confirmation")
        two.json("/v1/kv/get?key=waited&stale=true", status=404)

    def test_routes(self):
        with two.open("/v1/kv/watch?prefix=http/") as stream:
            self.check(json.loads(stream.readline()), kind="synced")
            one.json("/v1/kv/set", {"key": "http/a", "value_base64": "AP8=", "ttl_s": 3600, "ephemeral": True})
            self.check(json.loads(stream.readline()), kind="set", key="http/a", value_base64="AP8=", ephemeral=True)
            self.assertEqual(one.json("/v1/kv/delete", {"key": "http/a", "ephemeral": True}), {})
            self.check(json.loads(stream.readline()), kind="delete", key="http/a", ephemeral=True, member=dict)
        body = {"entries": [{"key": "http/b", "value": "1"}], "dry_run": True, "wait": False}
        self.check(one.json("/v1/kv/import", body), imported=int, skipped=0, growth=int, available=int)
        one.json("/v1/kv/get?key=http/b", status=404)
        without.json("/v1/kv", status=409)

    def test_status(self):
        one.json("/v1/kv")  # waits until the agent is synced
        store = one.json("/v1/agent")["kv"]
        self.check(store, entries=int, size=int, limit=1 << 20, synced=True, stalled=False)
        self.check(store["file"], size=int, failing=False)
        self.check(one.info["snapshot"], writing=bool, error=None)
        self.check(two.info["kv"], limit=1 << 20)
        self.check(without.info, kv=None, snapshot=None, isolated=bool)

    def test_handler(self):
        self.check(self.handled("kv")[0], KV_FULL="yes", KV_PREFIX="first/", SELF_NAME="one")
        one.json("/v1/kv/set", {"key": "first/a", "value": "1"})
        (change,) = until(lambda: self.handled("kv")[1], "a change")
        self.check(change, kind="set", key="first/a", value="1", ttl_s=None, ephemeral=False, member=None)


class Jobs(Case):
    def job(self):
        return next((job for job in one.json("/v1/jobs")["jobs"] if job["name"] == "backup"), {})

    def test_runs_are_recorded(self):
        self.check(one.json("/v1/owners?key=backup&job=true"), joining=False, isolated=False)
        command = [SELKIE, "run", "--socket", one.socket, "--one", "backup", "--expect-every", "1d", "--", "cat"]
        with subprocess.Popen(command, stdin=subprocess.PIPE):
            until(lambda: self.job().get("state") == "running", "a run")
            self.check(self.job()["running"][0], state="running", member="one", exit_status=None)
            one.run("run --one backup --no-overlap -- true", code=1)
            one.json("/v1/jobs/forget", {"name": "backup"}, 409)
        until(lambda: self.job()["state"] == "succeeded", "a result")
        one.run("run --one backup -- sh -c", "exit 3", code=3)
        until(lambda: self.job()["state"] == "failed", "a result")
        self.check(self.job(), failing=True, interval_s=86400, first_seen=object, running=[])
        self.check(self.job()["last"], exit_status=3, **RUN)
        self.check(self.job()["last_success"], exit_status=0, **RUN)
        self.check(one.prints("jobs"), synced=True, jobs=list)
        one.run("jobs forget backup")
        one.json("/v1/jobs/forget", {"name": "backup"}, 404)
        without.json("/v1/jobs", status=409)


if __name__ == "__main__":
    unittest.main()
