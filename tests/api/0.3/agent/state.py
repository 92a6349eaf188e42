"""The files that are new in version 0.3 open whole. The variable SELKIE names the program.

An agent of this version wrote the files in state/. With agent.conf, it had raised the term of the election db above
TERM, registered cache, plain and queue, drained web:8081, and begun maintenance.

outdated.kv and store.kv are the store's file of one agent, at two times. In between, the agent was off while another
member deleted a key and dropped the tombstone, so store.kv has a list from anti-entropy. Both files also saw an
ephemeral entry and an entry with a TTL of 1 s. export.json is the export of store.kv."""

import base64
import http.client
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
STATE = pathlib.Path(__file__).resolve().parents[1] / "state"
SECONDS = 120  # far more than anything here takes
TERM = 8000000000000000


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.05)
    return result


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.socket = self.folder / "sock"
        for path in STATE.iterdir():
            shutil.copy(path, self.folder)
            (self.folder / path.name).chmod(0o600)

    def start(self, *flags):
        with open(self.folder / "log", "ab") as log:
            command = [SELKIE, "agent", "--socket", self.socket, *flags]
            agent = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)
        self.addCleanup(agent.wait)
        self.addCleanup(agent.kill)
        until(lambda: agent.poll() is not None or self.run_command("info").returncode == 0, "an answer")
        self.assertIsNone(agent.poll(), (self.folder / "log").read_text())

    def run_command(self, name, *words):
        command = [SELKIE, name, "--socket", self.socket, *words]
        return subprocess.run(command, capture_output=True, timeout=SECONDS, check=False)

    def prints(self, *words):
        done = self.run_command(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def json(self, *words):
        return json.loads(self.prints(*words, "--json"))

    def post(self, route, body):
        connection = http.client.HTTPConnection("agent")
        connection.sock = self.enterContext(socket.socket(socket.AF_UNIX))
        connection.sock.connect(str(self.socket))
        connection.request("POST", route, json.dumps(body))
        self.assertEqual(connection.getresponse().status, 200)


class SettingsAndSnapshot(Case):
    def setUp(self):
        super().setUp()
        self.start("--config", "agent.conf", "--snapshot", "agent.snapshot")

    def instances(self):
        return {instance["id"]: instance for instance in self.json("services")["services"]}

    def test_settings_and_registrations_keep_their_options(self):
        instances = self.instances()
        configured = {"web:8080", "web:8081", "web:127.0.0.2:8080", "db:1", "api:1", "mail:25"}
        self.assertEqual({id for id, one in instances.items() if one["origin"] == "settings"}, configured)
        self.assertEqual(instances.keys() - configured, {"cache:127.0.0.3:6379", "plain:2", "queue:1"})
        for id, options in (("web:8080", (["canary", "v2"], 5, True)), ("cache:127.0.0.3:6379", (["primary"], 7, True))):
            self.assertEqual(tuple(instances[id][field] for field in ("tags", "weight", "strict")), options)
        for id, target in (("db:1", "tcp:127.0.0.1:2"), ("queue:1", "http://127.0.0.1:2/health"), ("plain:2", "tcp:")):
            until(lambda: target in (self.instances()[id]["reason"] or ""), f"the check of {id}")

    def test_sections_7_and_8_keep_terms_maintenance_and_drained_instances(self):
        self.assertEqual(self.json("stats")["node"]["snapshots_damaged"], 0)
        self.assertEqual({one["maintenance"] for one in self.instances().values()}, {"kernel update"})
        self.assertEqual([id for id, one in self.instances().items() if one["drained"]], ["web:8081"])
        self.post("/v1/maintenance", {"enabled": False})
        leader = until(lambda: json.loads(self.run_command("leader", "db", "--json").stdout)["leader"], "a leader")
        self.assertGreater(leader["term"], TERM + 2)


class Store(Case):
    ENTRIES = {
        "binary": bytes(range(256)),
        "empty": b"",
        "flags/checkout": b"on",
        "grüße": "€".encode(),
        "k" * 255: b"v" * 16384,
        "replaced": b"new",
    }

    def entries(self):
        listed = self.json("kv", "list", "--stale")["entries"]
        return {
            entry["key"]: entry["value"].encode() if "value" in entry else base64.b64decode(entry["value_base64"])
            for entry in listed
            if not entry["key"].startswith("selkie/")
        }

    def check_contents(self):
        self.assertEqual(self.entries(), self.ENTRIES)
        (job,) = self.json("jobs")["jobs"]
        self.assertEqual((job["name"], job["state"], job["interval_s"]), ("backup", "failed", 86400))
        self.assertEqual((job["last"]["member"], job["last"]["exit_status"]), ("one", 3))
        self.assertEqual(job["last_success"]["started"], "2026-12-26T06:39:56.088Z")

    def test_the_file_opens_whole(self):
        self.start("--bind", "127.0.0.1:0", "--kv", "on", "--kv-file", "store.kv", "--kv-size", "1MiB")
        self.check_contents()

    def test_its_version_vector_keeps_deletes_final(self):
        self.start("--bind", "127.0.0.1:0", "--kv-file", "store.kv")
        address, self.socket = self.json("info")["address"], self.folder / "outdated.sock"
        self.start("--bind", "127.0.0.1:0", "--kv-file", "outdated.kv")
        old = dict.fromkeys(("deleted/here", "deleted/while-off", "replaced"), b"old")
        self.assertEqual(self.entries(), {**self.ENTRIES, **old})
        self.prints("join", address)
        until(lambda: self.entries() == self.ENTRIES and self.json("jobs")["jobs"][0]["failing"], "the same entries")
        self.check_contents()

    def test_the_export_can_be_imported(self):
        self.start("--bind", "127.0.0.1:0")
        self.prints("kv", "import", "--stale", self.folder / "export.json")
        self.check_contents()


if __name__ == "__main__":
    unittest.main()
