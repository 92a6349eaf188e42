"""What the agent of version 0.6 has gained, and the files that are new in it. The variable SELKIE names the program.

The programs of this version wrote the files in state/, except the settings. Their key protects nothing.

With agent.conf, db-1 registered pay:3 with a gRPC check in flags, and mail-1 with a gRPC check in Consul's format. It
then wrote agent.snapshot.registrations. Nothing listens on the ports of these checks.

catalog.py describes cluster.key and the files cut.*."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import struct
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
STATE = pathlib.Path(__file__).resolve().parents[1] / "state"
SECONDS = 120  # far more than anything here takes
KEYED = ("--bind", "127.0.0.1:0", "--key", "cluster.key")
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
        shutil.copytree(STATE, self.folder, dirs_exist_ok=True)
        (self.folder / "cluster.key").chmod(0o600)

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

    def api(self, route, body=None, status=200):
        response, text = self.request(self.socket, "GET" if body is None else "POST", f"/v1/{route}", body)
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
        labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{name}.selkie.".split("."))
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
        self.check_grpc()
        self.check_consul_directory()
        self.check_dns()
        self.check_fields()

    def state_of(self, id):
        return self.instances()[id]["state"]

    def check_grpc(self):
        self.selkie("register flag:5 --check grpc")
        self.api("register", {"service": "api:6", "checks": [{"grpc": "grpc://:6/shop.Api"}]})
        check = {"GRPC": "localhost:7/shop.Client", "GRPCUseTLS": True, "Interval": "10s"}
        self.consul("agent/service/register", {"ID": "client-1", "Name": "client", "Port": 7, "Check": check})
        for id in "api:6", "client-1", "mail-1":
            self.assertEqual([one["type"] for one in self.instances()[id]["checks"]], ["grpc"], id)
        for id in "orders:1", "stock:2", "pay:3", "flag:5":
            self.assertNotEqual(self.state_of(id), "passing", id)

    def check_consul_directory(self):
        until(lambda: self.state_of("web-1") == "passing", "the script check of web-1")
        until(lambda: self.consul("agent/checks")["cart-disk"]["Status"] == "warning", "the script check of cart-1")
        self.assertEqual(self.consul("agent/services?filter=Service%20==%20%22web%22").keys(), {"web-1"})
        added = self.folder / "consul.d/added.json"
        added.write_text('{"service": {"id": "added-1", "name": "added"}}')
        self.consul("agent/reload", "")
        self.assertIn("added-1", self.instances())
        added.write_text("{")
        self.consul("agent/reload", "", status=500)
        self.selkie("validate --config agent.conf", code=2)
        added.unlink()
        self.selkie("reload")
        self.assertNotIn("added-1", self.instances())

    def check_dns(self):
        for number in range(1, 4):
            self.api("register", {"service": f"many:127.0.1.{number}:80"})
        self.assertEqual((self.resolve("many.service"), self.resolve("many.service", SRV)), ((0, 2), (0, 3)))
        self.assertEqual(self.resolve("web.service.dc1"), (0, 1))
        self.api("register", {"service": "alias:db-1.node.selkie:80"})
        self.assertEqual(self.resolve("alias.service"), (0, 2))  # the CNAME, and its address

    def check_fields(self):
        self.assertIs(self.api("agent")["searching"], False)
        self.selkie("run --one backup true")
        (job,) = until(lambda: self.api("jobs")["jobs"], "the record of the job")
        self.assertIs(job["allowed"], True)
        rules = (pathlib.Path(SELKIE).parents[1] / "share/selkie/selkie.rules.yml").read_text()
        self.assertIn("alert: SelkieNoFailover\n", rules)

    def test_an_agent_whose_seed_is_silent_is_searching(self):
        silent = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        silent.bind(("127.0.0.1", 0))
        self.start(*KEYED, "--join", "127.0.0.1:%d" % silent.getsockname()[1])
        self.assertIs(self.api("agent")["searching"], True)

    def test_key_off_overrides_an_earlier_key(self):
        self.socket = self.folder / "none"
        self.selkie("authority new cluster.authority")
        (self.folder / "credential").touch(0o600)
        issued = self.selkie("credential new db-1 --allow store-read --authority cluster.authority")
        (self.folder / "credential").write_text(issued)
        (self.folder / "first.conf").write_text("key missing.key\nbind 127.0.0.1:0\nrevocations-file revocations\n")
        (self.folder / "second.conf").write_text("credential credential\nkey off\n")
        self.start("--config", "first.conf", "--config", "second.conf")
        self.assertIs(self.api("owners?key=backup&job=true")["allowed"], False)


class Status(Case):
    def severities(self):
        return {finding["kind"]: finding["severity"] for finding in self.api("status")["findings"]}

    def test_findings_and_exit_statuses(self):
        self.start(*KEYED, "--service", "web:80")
        until(lambda: self.severities().get("healthy") == "ok", "a healthy agent")
        self.assertIs(json.loads(self.selkie("status --json"))["healthy"], True)

        self.api("register", {"service": "web:81"})
        self.selkie("drain web:81")
        until(lambda: self.severities().get("draining") == "notice", "a notice")
        self.selkie("status")

        self.api("register", {"service": "db:1", "checks": [{"ttl_s": 3600, "initial_status": "critical"}]})
        until(lambda: self.severities().get("service-down") in ("warning", "critical"), "a problem")
        status = json.loads(self.selkie("status --json", code=1))
        self.assertIs(status["healthy"], False)
        self.assertLessEqual({"kind", "severity", "text", "advice", "brief"}, status["findings"][0].keys())

        self.agent.terminate()
        self.agent.wait()
        self.selkie("status", code=4)


class AfterALeave(Case):
    def test_metrics_and_key_rotation(self):
        shutil.copy(self.folder / "cluster.key", self.folder / "retired.key")
        self.start("--bind", "127.0.0.1:0", "--key", "retired.key", "--name", "retired", "--failed-after", "100s")
        retired = self.agent
        self.start(*KEYED, "--metrics-omit-left", "--failed-after", "100s", "--join", self.info["address"])
        self.selkie("wait --members 2 --timeout 100s")

        def has_series():
            return b'name="retired"' in self.request(self.socket, "GET", "/v1/metrics")[1]

        until(has_series, "the series of the member")
        retired.terminate()
        until(lambda: "left" in [one["status"] for one in self.api("members")["members"]], "the leave")
        self.assertFalse(has_series())

        (self.folder / "new.key").touch(0o600)
        (self.folder / "new.key").write_text("2" * 64 + "\n")
        self.selkie("keys install new.key")
        _, fingerprint = json.loads(self.selkie("keys --json"))[0]["keys"]
        self.selkie(f"keys use {fingerprint} --ignore-failed", code=1)
        self.selkie(f"keys use {fingerprint} --ignore-left")


if __name__ == "__main__":
    unittest.main()
