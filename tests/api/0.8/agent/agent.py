"""What the agent of version 0.8 has gained, and the files that are new in it. The variable SELKIE names the program.

The programs of this version wrote the files in state/, except the settings. Their key protects nothing.

agent.snapshot.registrations: db-1 registered pay:3 with the tag `registered`, and api:8 with the ID API:8. It drained
API:8 and web:80, and mail:25 reported that it passes. A reload then added the last line of agent.conf, which displaced
the registration pay:3.

prod.snapshot: db-1 wrote it in the cluster `prod`, after web-2 and worker-3 had failed. Only worker-3 had
`forget-after 2s`.

slow/homes.py describes the other snapshots."""

import contextlib
import hashlib
import http.client
import json
import os
import pathlib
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
KEYED = "--bind 127.0.0.1:0 --key cluster.key"
FAILED_AT_MS = 0x1A2CB21B891  # in prod.snapshot


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.1)
    return result


class Agent:
    """Runs in a copy of state/, which `prepare` may change first."""

    def __init__(self, test, flags, prepare=lambda folder: None):
        self.test = test
        self.folder = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(STATE, self.folder, dirs_exist_ok=True)
        (self.folder / "cluster.key").chmod(0o600)
        prepare(self.folder)
        self.socket, log = self.folder / "s", self.folder / "log"
        with open(log, "wb") as output:
            command = [SELKIE, "agent", "--socket", self.socket, *flags.split()]
            self.process = subprocess.Popen(command, cwd=self.folder, stdout=output, stderr=output)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)
        self.info = until(lambda: self.process.poll() is not None or self.answers(), "an answer")
        test.assertIsNone(self.process.poll(), log.read_text())
        self.address = self.info["address"]

    def answers(self):
        with contextlib.suppress(OSError):
            return self.api("agent")

    @contextlib.contextmanager
    def request(self, route, headers={}):
        with contextlib.closing(http.client.HTTPConnection("agent")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(SECONDS)
            connection.sock.connect(str(self.socket))
            connection.request("GET", f"/v1/{route}", headers=headers)
            with connection.getresponse() as response:
                self.test.assertEqual(response.status, 200, route)
                yield response

    def api(self, route):
        with self.request(route) as response:
            return json.load(response)

    def selkie(self, words, code=0):
        environment = {**os.environ, "SELKIE_SOCKET": str(self.socket)}
        options = dict(cwd=self.folder, env=environment, capture_output=True, text=True, timeout=SECONDS)
        done = subprocess.run([SELKIE, *words.split()], **options)
        self.test.assertEqual(done.returncode, code, f"{words}: {done.stderr}")
        return done.stdout

    def members(self, field="status"):
        return {member["name"]: member.get(field) for member in self.api("members")["members"]}

    def instances(self, field="state"):
        return {instance["id"]: instance[field] for instance in self.api("services?self=true")["services"]}


def replace_in(path, old, new):
    path.write_text(path.read_text().replace(old, new))


class Registrations(unittest.TestCase):
    def test_states_and_an_inactive_registration_return(self):
        agent = Agent(self, "--config agent.conf")
        states = {"web:80": "draining", "web:81": "passing", "mail:25": "passing", "pay:3": "passing"}
        until(lambda: agent.instances() == {**states, "API:8": "draining"}, "the stored states")
        self.assertEqual(agent.instances("tags")["pay:3"], ["setting"])
        replace_in(agent.folder / "agent.conf", "service pay:3 tag=setting\n", "")
        agent.selkie("reload")
        until(lambda: agent.instances("tags").get("pay:3") == ["registered"], "the registration")

    def test_a_drain_passes_to_a_new_setting_but_not_to_an_undrained_one(self):
        def change_port(folder):
            replace_in(folder / "agent.conf", "service web:80\n", "service web:82\n")

        states = Agent(self, "--config agent.conf", change_port).instances()
        self.assertEqual((states["web:81"], states["web:82"]), ("passing", "draining"))


class Snapshot(unittest.TestCase):
    @staticmethod
    def make_failures_recent(folder):
        snapshot = folder / "prod.snapshot"
        now_ms = int(time.time() * 1000)
        contents = snapshot.read_bytes()[:-16].replace(struct.pack("<Q", FAILED_AT_MS), struct.pack("<Q", now_ms))
        snapshot.write_bytes(contents + hashlib.blake2b(contents, digest_size=16).digest())

    def restart_in(self, cluster):
        flags = f"{KEYED} --cluster {cluster} --failed-after 100s"
        seed = Agent(self, f"{flags} --name seed").address
        agent = Agent(self, f"{flags} --name db-1 --snapshot prod.snapshot --join {seed}", self.make_failures_recent)
        agent.selkie("wait --members 2 --timeout 100s")
        return agent

    def test_it_has_the_name_of_the_cluster_and_who_is_disposable(self):
        for host in "127.0.8.2", "127.0.8.3":  # the failed members stay silent
            silent = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
            silent.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            silent.bind((host, 17946))
        renamed, same = self.restart_in("staging"), self.restart_in("prod")
        until(lambda: same.members().get("worker-3") == "left", "the forgotten worker")
        self.assertEqual(same.members()["web-2"], "failed")
        self.assertEqual(renamed.members().keys(), {"seed", "db-1"})


class Alone(unittest.TestCase):
    def test_fields_and_the_alert(self):
        agent = Agent(self, f"{KEYED} --kv-size 1.5MiB")
        self.assertIs(agent.info["may_be_isolated"], False)
        self.assertIs(agent.info["awaits_members"], False)
        agent.selkie("wait --synced --timeout 100s")
        agent.selkie("run --one backup true")
        (job,) = until(lambda: agent.api("jobs?brief=true")["jobs"], "the record of the job")
        self.assertIs(job["left_behind"], False)
        self.assertEqual(agent.api("jobs?brief=true")["omitted"], 0)
        rules = (pathlib.Path(SELKIE).parents[1] / "share/selkie/selkie.rules.yml").read_text()
        self.assertIn("alert: SelkieMemberProblem\n", rules)

    def test_forget_after_is_at_most_a_day(self):
        agent = Agent(self, KEYED)
        for value, code in ("0", 0), ("24h", 0), ("25h", 2):
            (agent.folder / "other.conf").write_text(f"forget-after {value}\n")
            agent.selkie("validate --config other.conf", code)

    def test_events_begin_with_lost_after_an_id_of_another_run(self):
        def first_field(stream, name):
            return next(line for line in stream if line.startswith(name))[len(name):].strip()

        earlier = Agent(self, f"{KEYED} --service web:80")
        earlier.selkie("drain web:80")
        with earlier.request("events?last=1") as stream:
            last_id = first_field(stream, b"id:")
        with Agent(self, KEYED).request("events", {"Last-Event-ID": last_id}) as stream:
            self.assertEqual(json.loads(first_field(stream, b"data:"))["kind"], "lost")

    def test_dns_accepts_the_label_dc(self):
        agent = Agent(self, f"{KEYED} --service web:80 --dns 127.0.0.1:0")
        host, port = agent.info["dns"][0].split(":")
        labels = b"".join(bytes([len(label)]) + label for label in b"web.service.dc1.dc.selkie.".split(b"."))
        query = struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack(">2H", 1, 1)

        def count_answers():
            with socket.socket(type=socket.SOCK_DGRAM) as client:
                client.settimeout(SECONDS)
                client.sendto(query, (host, int(port)))
                return struct.unpack_from(">4H", client.recv(4096))[3]

        until(lambda: count_answers() == 1, "the address")


if __name__ == "__main__":
    unittest.main()
