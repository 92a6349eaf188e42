"""What the agent of version 0.2 has gained: flags, variables and settings, commands, routes of the HTTP API, metrics,
DNS, token files and snapshots. The variable SELKIE names the program."""

import base64
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import shutil
import socket
import struct
import subprocess
import tempfile
import threading
import time
import unittest

SELKIE = os.environ["SELKIE"]
HERE = pathlib.Path(__file__).resolve().parent
SNAPSHOTS = HERE.parent / "snapshots"
SECONDS = 120  # far more than anything here takes
TOKEN = "sixteen-or-more-characters"
SETTINGS = """# every new setting, in each of the three forms of a line
name: one
bind 127.0.0.1:0
key {folder}/one.key
socket {folder}/one.sock
tag irc="#ops"    # a comment behind a space
tag role=db
failed-after = 1m
propagation-every 1s
http 127.0.0.1:0
http-token {folder}/http.token
dns 127.0.0.1:0
service web:{port}
service db:5432, broken:1
check web=http://127.0.0.1:{port}/health
check web=tcp:{port}
check db=sh -c 'test "$SELKIE_SERVICE_NAME" = db && test -n "$SELKIE_SERVICE_ADDRESS"'
check broken=false
check-every 1s
lead
quorum 2
on leader={folder}/handler one
on service-draining:cache,service-removed={folder}/handler one
on member-update:role=web={folder}/handler one
"""
VARIABLES = {
    "SELKIE_NAME": "two",
    "SELKIE_BIND": "127.0.0.1:0",
    "SELKIE_TAG": "role=web,service=mail,port=25",
    "SELKIE_FAILED_AFTER": "1m",
    "SELKIE_PROPAGATION_EVERY": "1s",
    "SELKIE_HTTP": "127.0.0.1:0",
    "SELKIE_DNS": "127.0.0.1:0",
    "SELKIE_SERVICE": "cache:6379",
    "SELKIE_CHECK": "cache=true",
    "SELKIE_CHECK_EVERY": "1s",
    "SELKIE_LEAD": "yes",
    "SELKIE_QUORUM": "2",
}
FLAGS = """--name three --bind 127.0.0.1:0 --tag weight=0 --failed-after 1m --propagation-every 0 --http 127.0.0.1:0
--dns 127.0.0.1:0 --service queue:5672 --check queue=true --check-every 1s --lead --quorum 2""".split()
HANDLER = '#!/bin/sh\n{ env | grep ^SELKIE_; cat; } >"$0.$$"; mv "$0.$$" "$0.$1.$SELKIE_EVENT"\n'
PASSING = {"web", "db", "mail", "cache", "queue"}
NUMBER, TEXT, NONE = (int, float), str, type(None)
SERVICE = {"name": TEXT, "port": int, "address": TEXT, "state": TEXT, "passing": bool}
SEED = {
    "seed": TEXT, "addresses": int, "address": TEXT, "error": NONE, "member": bool, "self": bool,
    "silent_s": (*NUMBER, NONE),
}  # fmt: skip
A, SRV, NXDOMAIN = 1, 33, 3


def run(*words, code=0):
    """Run a command of the program, and return what it printed."""
    done = subprocess.run([SELKIE, *map(str, words)], capture_output=True, text=True, timeout=SECONDS)
    if done.returncode != code:
        raise AssertionError(f"selkie {words}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.05)
    return result


class Health(http.server.BaseHTTPRequestHandler):
    """The service that checks ask."""

    def do_GET(self):
        with contextlib.suppress(OSError):
            self.send_response(204)
            self.end_headers()

    def log_message(self, *_):
        pass


class Agent:
    def __init__(self, folder, name, *flags, environment=None):
        self.socket = folder / f"{name}.sock"
        log = folder / f"{name}.log"
        with open(log, "wb") as file:
            self.process = subprocess.Popen(
                [SELKIE, "agent", *map(str, flags)], stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                env={**os.environ, **(environment or {})},
            )  # fmt: skip
        unittest.addModuleCleanup(self.process.wait)
        unittest.addModuleCleanup(self.process.kill)
        until(lambda: self.process.poll() is not None or self.answers(), "an answer")
        if self.process.poll() is not None:
            raise AssertionError(f"the agent ended: {log.read_text()}")
        self.info = self.json("GET", "/v1/agent")

    def answers(self):
        try:
            return self.json("GET", "/v1/agent")
        except OSError:
            return False

    def json(self, method, route, body=None):
        """A request over the control socket."""
        with contextlib.closing(http.client.HTTPConnection("agent")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(SECONDS)
            connection.sock.connect(str(self.socket))
            connection.request(method, route, json.dumps(body) if body is not None else None)
            response = connection.getresponse()
            text = response.read().decode()
        if response.status != 200:
            raise AssertionError(f"{method} {route}: {response.status} {text}")
        return json.loads(text)

    @contextlib.contextmanager
    def over_tcp(self, route, method="GET", headers=None):
        with contextlib.closing(http.client.HTTPConnection(self.info["http"], timeout=SECONDS)) as connection:
            connection.request(method, route, headers=headers or {})
            yield connection.getresponse()

    def status(self, route, method="GET", **headers):
        with self.over_tcp(route, method, headers) as response:
            return response.status

    def resolve(self, name, kind):
        """The result code of a DNS query, the number of answers, and the whole response."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        host, port = self.info["dns"][0].split(":")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(SECONDS)
            query = struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, kind, 1)
            client.sendto(query, (host, int(port)))
            response = client.recv(4096)
        return response[3] & 15, int.from_bytes(response[6:8], "big"), response

    def states(self):
        return {service["name"]: service["state"] for service in self.json("GET", "/v1/services")["services"]}

    def run(self, command, *arguments, code=0):
        return run(command, "--socket", self.socket, *arguments, code=code)

    def prints(self, words):
        command, *arguments = words.split()
        return json.loads(self.run(command, "--json", *arguments))


def key_file(name):
    return shutil.copy(SNAPSHOTS / "cluster.key", folder / f"{name}.key")


def setUpModule():
    """Three agents: one has its settings from a file, one from variables, one from flags."""
    global folder, web_port, one, two, three
    folder = pathlib.Path(tempfile.mkdtemp(prefix="selkie-"))
    unittest.addModuleCleanup(shutil.rmtree, folder, ignore_errors=True)  # a handler may still write there
    web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Health)
    web_port = web.server_port
    threading.Thread(target=web.serve_forever, daemon=True).start()
    (folder / "http.token").write_text(f"{TOKEN}\n")
    (folder / "http.token").chmod(0o600)
    (folder / "handler").write_text(HANDLER)
    (folder / "handler").chmod(0o755)
    (folder / "agent.conf").write_text(SETTINGS.format(folder=folder, port=web_port))
    key_file("one")
    one = Agent(folder, "one", "--config", folder / "agent.conf")
    seed = one.info["address"]
    own = {"SELKIE_KEY": str(key_file("two")), "SELKIE_JOIN": seed, "SELKIE_SOCKET": f"{folder}/two.sock"}
    two = Agent(folder, "two", environment={**VARIABLES, **own})
    own = ["--key", key_file("three"), "--join", f"exec:echo {seed}", "--socket", folder / "three.sock"]
    three = Agent(folder, "three", *FLAGS, *own, "--http-token", folder / "http.token")
    for agent in (one, two, three):
        agent.run("wait", "--members", 3, "--timeout", "100s")
        until_all_pass(agent)


def until_all_pass(agent):
    expected = {**dict.fromkeys(PASSING, "passing"), "broken": "failing"}
    until(lambda: agent.states() == expected, "the states of all services")


def handler_was_told(event):
    """The variables and the JSON that the handler of the first agent got last for this kind of event."""
    path = folder / f"handler.one.{event}"
    until(path.exists, f"the handler for {event}")
    *variables, line = path.read_text().splitlines()
    return dict(variable.split("=", 1) for variable in variables), json.loads(line)


class TestAgent(unittest.TestCase):
    def check_fields(self, fields, value):
        for name, kind in fields.items():
            self.assertIsInstance(value[name], kind, name)

    def test_settings_come_from_files_variables_and_flags(self):
        for agent, every in ((one, 1), (two, 1), (three, None)):
            info = agent.json("GET", "/v1/agent")
            self.check_fields({"http": TEXT, "dns": list, "handlers": list, "seeds": list}, info)
            self.assertEqual((info["failed_after_s"], info["propagation"]["every_s"]), (60, every))
            self.assertEqual(agent.json("GET", "/v1/leader")["quorum"], 2)
        self.assertEqual((one.info["tags"], len(one.info["handlers"])), ({"irc": "#ops", "role": "db"}, 3))
        self.check_fields(SEED, two.json("GET", "/v1/agent")["seeds"][0])
        self.assertEqual(one.json("POST", "/v1/reload"), {"waiting_for_restart": []})
        self.assertEqual(two.prints("reload"), {"waiting_for_restart": []})
        until_all_pass(one)

    def test_members_are_filtered_and_explained(self):
        (member,) = one.json("GET", "/v1/members?tag=role=web&name=t*")["members"]
        self.check_fields({"since": TEXT, "confirmed_by": list}, member)
        self.assertEqual({service["name"] for service in member["services"]}, {"mail", "cache"})
        self.assertEqual(one.json("GET", "/v1/members?status=failed")["members"], [])
        for why in (one.json("GET", "/v1/why?member=two"), one.prints("why two")):
            self.check_fields({"members": list, "events": list, "names": dict}, why)
        for view in one.json("GET", "/v1/views")["members"]:
            self.check_fields({"name": TEXT, "address": TEXT, "answered": bool}, view)
            self.assertTrue(not view["answered"] or isinstance(view["view"], str))
        for member in one.json("GET", "/v1/reachability?from=all")["members"]:
            self.check_fields({"name": TEXT, "address": TEXT, "answered": bool, "misses": (list, NONE)}, member)

    def test_services_are_listed_and_drained(self):
        (service,) = two.json("GET", "/v1/services?name=web&state=passing&member=o*")["services"]
        self.check_fields({**SERVICE, "member": TEXT, "member_address": TEXT, "self": bool, "reason": NONE}, service)
        self.assertEqual((service["address"], service["member"]), (f"127.0.0.1:{web_port}", "one"))
        (broken,) = one.prints("services --name broken --state failing --member one")["services"]
        self.assertFalse(broken["passing"])
        two.run("drain", "--timeout", "100s", "cache")
        self.assertEqual(one.states()["cache"], "draining")
        variables, event = handler_was_told("service-draining")
        self.assertEqual(variables["SELKIE_SERVICE_NAME"], "cache")
        self.assertEqual(variables["SELKIE_SERVICE_ADDRESS"], "127.0.0.1:6379")
        self.assertEqual((event["service"]["state"], event["member"]["name"]), ("draining", "two"))
        two.run("undrain", "--json", "--timeout", "100s", "cache")
        self.assertEqual(three.json("POST", "/v1/drain", {"service": "queue"}), {})
        self.assertEqual(three.states()["queue"], "draining")
        self.assertEqual(three.json("POST", "/v1/undrain", {"service": "queue"}), {})
        for agent in (one, two, three):
            until_all_pass(agent)

    def test_handlers_choose_members_by_tag(self):
        two.run("tags", "set", "color=red")
        until(lambda: handler_was_told("member-update")[0].get("SELKIE_MEMBER_TAG_COLOR") == "red", "the update")

    def test_one_agent_leads(self):
        def agreed():
            leaders = [agent.json("GET", "/v1/leader")["leader"] for agent in (one, two, three)]
            terms = {leader and leader["term"] for leader in leaders}
            variables, event = handler_was_told("leader")
            return terms == {int(variables["SELKIE_LEADER_TERM"])} and (leaders[0], variables, event)

        leader, variables, event = until(agreed, "a leader that all know")
        self.assertEqual((event["term"], event["member"]["name"]), (leader["term"], leader["name"]))
        self.assertEqual(variables["SELKIE_IS_LEADER"], "yes" if leader["name"] == "one" else "no")
        self.assertEqual(two.prints("leader")["can_lead"], 3)

    def test_keys_and_jobs_have_owners(self):
        def names(answer):
            return [member["name"] for member in answer["owners"]]

        owners = names(one.json("GET", "/v1/owners?key=user:42&count=16"))
        self.assertEqual((sorted(owners), names(two.prints("owner --n 3 user:42"))), (["one", "two"], owners))
        self.assertEqual(names(one.json("GET", "/v1/owners?key=k&among=service=cache")), ["two"])
        self.assertEqual(names(one.prints("owner --service web k")), ["one"])
        self.assertIn("two", one.run("owner", "--tag", "role=web", "k"))
        self.assertIsInstance(one.json("GET", "/v1/owners?key=backup&job=true")["alive"], int)
        ran = [agent.info["name"] for agent in (one, two, three) if agent.run("run", "--one", "backup", "echo", "x")]
        self.assertEqual(ran, names(three.prints("owner --job backup")))
        one.run("run", "--one", "backup", "--tag", "role=db", "--verbose", "--", "sh", "-c", "exit 7", code=7)
        one.run("run", "--one", "backup", "--service", "web", "--quorum", 2, "--", "true", code=1)
        one.run("run", "--one", "backup", "--service", "web", "--", folder / "missing", code=127)

    def test_commands_and_their_flags(self):
        for words in (
            "services", "why one", "monitor --last 10", "monitor --json --last 10 log:warning member-join:role=web",
            "wait --json --service web --tag role=d* --name one --timeout 100s", "rtt --from one",
            "keys use --force e657",
        ):  # fmt: skip
            two.run(*words.split())
        two.run("wait", "--members", 4, "--timeout", 0, code=1)
        for command, flag in (("members", "--watch"), ("monitor", "--follow"), ("reachability", "--all"), ("demo", "")):
            self.assertIn(flag, run("help", command))

    def test_the_api_over_tcp_only_reads_and_wants_its_token(self):
        bearer, basic = f"Bearer {TOKEN}", "Basic " + base64.b64encode(f"anybody:{TOKEN}".encode()).decode()
        for route in ("/", "/v1/members", "/v1/services", "/v1/agent", "/v1/leader", "/v1/stats", "/healthz"):
            self.assertEqual((two.status(route), one.status(route, Authorization=bearer)), (200, 200), route)
        self.assertEqual((three.status("/v1/members"), three.status("/v1/members", Authorization=basic)), (401, 200))
        self.assertEqual((one.status("/metrics"), one.status("/healthz")), (200, 200))
        self.assertGreaterEqual(two.status("/v1/leave", "POST"), 400)
        self.assertGreaterEqual(two.status("/v1/members", Host="evil.example"), 400)

    def test_events_are_streamed_with_those_of_the_past(self):
        def next_event(response):
            fields = {}
            while "data" not in fields or fields.get("event") == "heartbeat":
                lines = iter(lambda: response.readline().decode().strip(), "")
                fields = dict(line.split(": ", 1) for line in lines if ": " in line)
            return fields.get("event"), json.loads(fields["data"])["payload"], fields["id"]

        two.run("event", "deploy", "v1")
        until(lambda: "v1" in two.run("monitor", "--last", 1, "event:deploy"), "the event")
        with two.over_tcp("/v1/events?last=1&event=event:deploy") as response:
            kind, payload, last_id = next_event(response)
            self.assertEqual((kind, payload), ("past", "v1"))
            one.run("event", "deploy", "v2")
            self.assertEqual(next_event(response)[:2], (None, "v2"))
        with two.over_tcp("/v1/events?event=event:deploy", headers={"Last-Event-ID": last_id}) as response:
            self.assertEqual(next_event(response)[1], "v2")
        body = {"events": ["event:deploy"], "last": 1, "follow": False}
        self.assertEqual(two.json("POST", "/v1/monitor", body)["payload"], "v2")

    def test_metrics_keep_their_names_types_and_labels(self):
        with two.over_tcp("/metrics") as response:
            text = response.read().decode()
        for line in (HERE / "metrics.txt").read_text().splitlines():
            name, kind, *labels = line.split()
            self.assertIn(f"# TYPE {name} {kind}\n", text)
            for label in labels:
                self.assertTrue(re.search(rf'^{name}(_bucket)?{{(.*,)?{label}="', text, re.M), line)

    def test_propagation_is_measured(self):
        latest = until(lambda: three.json("GET", "/v1/agent")["propagation"]["latest"], "a measurement")
        self.check_fields({"count": int, "slowest_s": NUMBER, "age_s": NUMBER}, latest)
        buckets = three.json("GET", "/v1/agent")["propagation"]["buckets"]
        self.assertIsNone(buckets[-1]["up_to_s"])
        self.assertGreater(sum(bucket["count"] for bucket in buckets), 0)

    def test_dns_finds_members_and_services(self):
        for agent in (one, two, three):
            for name in ("web.service.selkie", "two.node.selkie"):
                code, count, response = agent.resolve(name, A)
                self.assertEqual((code, count, response[-4:]), (0, 1, bytes([127, 0, 0, 1])))
        code, count, response = two.resolve("_web._tcp.service.selkie", SRV)
        self.assertEqual((code, count), (0, 1))
        self.assertIn(web_port.to_bytes(2, "big"), response)
        self.assertEqual(two.resolve("nobody.node.selkie", A)[:2], (NXDOMAIN, 0))

    def test_a_snapshot_keeps_services_draining(self):
        """headers/snapshot.c opens the snapshots that name other members, because it has no sockets."""
        agent = Agent(
            folder, "alone", "--bind", "127.0.0.1:0", "--key", key_file("alone"), "--socket", folder / "alone.sock",
            "--snapshot", shutil.copy(SNAPSHOTS / "alone.snapshot", folder), "--service", "web:80,db:5432,mail:25",
        )  # fmt: skip
        self.assertEqual(agent.states(), {"web": "draining", "db": "draining", "mail": "passing"})
        self.assertEqual(agent.json("GET", "/v1/stats")["node"]["snapshots_damaged"], 0)
        agent.run("leader", code=1)


if __name__ == "__main__":
    unittest.main()
