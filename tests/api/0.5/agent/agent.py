"""What the agent of version 0.5 has gained, and the files that are new in it. The variable SELKIE names the program.

The programs of this version wrote the files in state/. Their key protects nothing.

With agent.conf, db-1 registered plain:2, and wrote basic.registrations. It then registered cart-1 with an implied
`strict`, web:8080 through the client socket, and the service legacy through its tags. It drained all instances but
cart-1, and wrote agent.snapshot. Then it undrained plain:2, so agent.snapshot.registrations is newer than the snapshot.

../slow/catalog.py describes cluster.key and the files cut.*."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import socket
import struct
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
STATE = pathlib.Path(__file__).resolve().parents[1] / "state"
SECONDS = 120  # far more than anything here takes
METRICS = """address_conflicts_total consul_evictions_total impaired impairments_total kv_catch_ups_cut_short_total
kv_link_timeouts_total kv_reserved_size_bytes member_impaired members_impaired members_with_duplicate_name""".split()
ALERTS = "SelkieAgentImpaired SelkieDuplicateAddress SelkieDuplicateNames SelkieStoreLinkTimeouts".split()
A, SRV = 1, 33


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.1)
    return result


def pick(fields, names):
    return tuple(fields[name] for name in names.split())


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for path in STATE.iterdir():
            (self.folder / path.name).touch(0o600)
            (self.folder / path.name).write_bytes(path.read_bytes().replace(b"/run/selkie-web", bytes(self.folder)))

    def start(self, *flags):
        """Starts an agent. The other methods then talk to this agent."""
        self.socket = pathlib.Path(tempfile.mkdtemp(dir=self.folder), "s")
        with open(self.folder / "log", "ab") as log:
            command = [SELKIE, "agent", "--socket", self.socket, *flags]
            self.agent = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)
        self.addCleanup(self.agent.wait)
        self.addCleanup(self.agent.kill)
        self.info = until(lambda: self.agent.poll() is not None or self.answers(), "an answer")
        self.assertIsNone(self.agent.poll(), (self.folder / "log").read_text())

    def answers(self):
        with contextlib.suppress(OSError):
            return self.api("agent")

    def request(self, to, method, path, body=None, headers={}):
        """Sends a request to a Unix socket or a TCP address. Returns the response, and its body."""
        with contextlib.closing(http.client.HTTPConnection(to if isinstance(to, str) else "agent")) as connection:
            if not isinstance(to, str):
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.connect(str(to))
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
            response = connection.getresponse()
            return response, response.read()

    def api(self, route, body=None, status=200, to=None):
        response, text = self.request(to or self.socket, "GET" if body is None else "POST", f"/v1/{route}", body)
        self.assertEqual(response.status, status, text)
        return json.loads(text)

    def selkie(self, words, *more, code=0, stdin=""):
        environment = {**os.environ, "SELKIE_SOCKET": str(self.socket)}
        options = dict(cwd=self.folder, env=environment, input=stdin, capture_output=True, text=True, timeout=SECONDS)
        done = subprocess.run([SELKIE, *words.split(), *more], **options)
        self.assertEqual(done.returncode, code, f"{words}: {done.stderr}")
        return done.stdout

    def instances(self):
        return {instance["id"]: instance for instance in self.api("services?self=true")["services"]}

    def address_of(self, pattern):
        return re.search(pattern + r".*?(127.0.0.1:\d+)", (self.folder / "log").read_text())[1]

    def resolve(self, name, kind=A):
        """Returns the response code of DNS, and the number of answers."""
        host, port = self.address_of("DNS").split(":")
        labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{name}.service.selkie.".split("."))
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(SECONDS)
            query = struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack(">2H", kind, 1)
            client.sendto(query, (host, int(port)))
            _, flags, _, answers = struct.unpack_from(">4H", client.recv(4096))
        return flags & 15, answers

    def consul(self, path, body=None, status=200):
        response, text = self.request(self.address_of("Consul"), "GET" if body is None else "PUT", f"/v1/{path}", body)
        self.assertEqual(response.status, status, f"{path}: {text}")
        return json.loads(text) if text.startswith((b"{", b"[")) else None


class Alone(Case):
    def test_an_agent_with_the_files_of_this_version(self):
        self.start("--config", "agent.conf")
        self.selkie("wait --synced --timeout 100s")
        self.check_registrations()
        self.check_fields()
        self.check_dns()
        self.check_consul()
        self.check_monitoring()

    def check_registrations(self):
        self.selkie("tags set service=legacy port=7")
        drained = {id: one["drained"] for id, one in self.instances().items()}
        expected = {"plain:2": False, "cart-1": False, "shop:8080": True, "web:8080": True, "legacy:7": True}
        self.assertEqual(drained, expected)
        self.assertTrue(self.instances()["cart-1"]["strict"])
        self.api("undrain", {"service": "web:8080"}, to=self.folder / "agent.sock")
        self.api("register", {"service": "first:1", "strict": "implied", "more": True})
        self.assertIsNone(self.api("register", {"service": "second:2"})["warning"])
        stored = json.loads((self.folder / "agent.snapshot.registrations").read_text())
        implied = [json.loads(one["definition"]) for one in stored["definitions"] if one.get("strict_implied")]
        self.assertEqual(sorted(one["service"] for one in implied), ["cart:3", "first:1"])

    def check_fields(self):
        agent, services = self.api("agent"), self.api("services")
        self.assertEqual((agent["impaired"], self.api("members")["members"][0]["impaired"]), (False, False))
        fields = "seeds_silent catch_ups_cut_short aside_paths orphan_holders"
        self.assertEqual(pick(agent["kv"], fields), (False, 0, [], []))
        self.assertEqual((agent["kv"]["size"], agent["kv"]["reserved_size"] > 0), (0, True))
        self.assertEqual({one["left_out"] for one in services["services"]}, {False})
        self.assertNotIn("incomplete", services)

    def check_dns(self):
        self.api("register", {"service": "node_exporter:9100", "tags": ["v1.2"]})
        self.api("register", {"service": "worker:none"})
        self.api("register", {"service": "billing:billing.example.com:443"})
        for name in "node_exporter", "v1.2.node_exporter", "worker", "billing":
            self.assertEqual(self.resolve(name), (0, 1), name)
        self.assertEqual((self.resolve("worker", SRV), self.resolve("billing", SRV)), ((0, 0), (0, 1)))

    def check_consul(self):
        definition = {"ID": "pay-1", "Name": "pay", "Port": 7}
        self.consul("agent/service/register", {**definition, "Check": {"TTL": "1h", "Status": "warning"}})
        self.assertEqual(pick(self.consul("agent/service/pay-1"), "ID Service Port"), ("pay-1", "pay", 7))
        self.consul("agent/service/missing", status=404)
        self.consul("agent/service/register", definition)
        health = self.consul("agent/health/service/id/pay-1", status=429)
        self.assertEqual((health["AggregatedStatus"], health["Service"]["ID"]), ("warning", "pay-1"))
        self.consul("agent/service/register?replace-existing-checks=true", definition)
        (health,) = self.consul("agent/health/service/name/pay")
        self.assertEqual(pick(health, "AggregatedStatus Checks"), ("passing", []))
        self.consul("agent/health/service/name/shop", status=503)
        fields = {kind + bound for kind in ("Protocol", "Delegate") for bound in ("Min", "Max", "Cur")}
        self.assertLessEqual(fields, self.consul("agent/members")[0].keys())

    def check_monitoring(self):
        metrics = self.request(self.socket, "GET", "/v1/metrics")[1].decode()
        self.assertEqual([name for name in METRICS if f"# TYPE selkie_{name} " not in metrics], [])
        rules = (pathlib.Path(SELKIE).parents[1] / "share/selkie/selkie.rules.yml").read_text()
        self.assertEqual([name for name in ALERTS if f"alert: {name}\n" not in rules], [])

    def test_empty_definitions_outrank_the_copy_of_the_previous_version(self):
        (self.folder / "basic.registrations").replace(self.folder / "agent.snapshot.registrations")
        copy = (STATE / "../../0.4/state/agent.snapshot.registrations-0.4").read_text()
        (self.folder / "agent.snapshot.registrations-0.4").write_text(copy)
        self.start("--config", "agent.conf")
        self.assertEqual(self.instances().keys(), {"plain:2", "shop:8080"})


class WithCredentials(Case):
    def issue(self, name, ledger):
        """Issues a credential with an authority that comes from a pipe."""
        flags = f"--allow all --authority /dev/stdin --ledger {ledger}"
        (self.folder / name).touch(0o600)
        (self.folder / name).write_text(self.selkie(f"credential new {name} {flags}", stdin=self.authority))
        return "--bind", "127.0.0.1:0", "--credential", name, "--revocations-file", f"{name}.revocations"

    def test_two_members(self):
        self.socket = self.folder / "none"
        self.selkie("authority new cluster.authority")
        self.authority = (self.folder / "cluster.authority").read_text()
        ledger = self.folder / "ledger"
        (self.folder / "cluster.authority.log").replace(ledger)
        self.issue("web-1", ledger)
        revocation = self.selkie(f"revoke web-1 --print --authority /dev/stdin --ledger {ledger}", stdin=self.authority)
        self.start(*self.issue("web-1", ledger), "--failed-after", "100s")
        self.start(*self.issue("db-1", ledger), "--failed-after", "100s", "--join", self.info["address"])
        self.selkie("wait --members 2 --timeout 100s")
        until(lambda: all(one.get("certified_name") for one in self.api("members")["members"]), "signed member data")

        def column(route, field):
            return [one[field] for one in self.api(route)["members"]]

        until(lambda: set(column("reachability", "full_size")) == {True}, "replies to full-size pings")
        until(lambda: column("reachability?from=all", "full_size_misses") == [[], []], "answers of all members")

        (missed,) = json.loads(self.selkie("revoke --import --json", stdin=revocation, code=1))["not_revoked"]
        self.assertEqual((*pick(missed, "name status"), missed["certificate"]["name"]), ("web-1", "alive", "web-1"))
        self.assertIn(missed["address"], {one["address"] for one in self.api("members")["members"]})
        self.assertIsNone(self.api("revoke", {"text": revocation}).get("warning"))


if __name__ == "__main__":
    unittest.main()
