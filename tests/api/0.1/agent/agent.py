"""The agent of commit 86b5a87, as its users have it: every flag, variable and line of a settings file, every command
with its flags, and every route of the HTTP API. The variable SELKIE names the program."""

import contextlib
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
SECONDS = 120  # far more than anything here takes
KEYS = """# the first one encrypts
000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f

  F0F1F2F3F4F5F6F7F8F9FAFBFCFDFEFFF0F1F2F3F4F5F6F7F8F9FAFBFCFDFEFF
"""
SETTINGS = """# every setting, one a line
name = web-1
tag role=web
tag zone=a
bind 127.0.0.1:0
advertise 127.0.0.1
join 127.0.0.1:1
join localhost:1
key {folder}/cluster.key
unencrypted refuse
cluster production
profile local
trusted-network no
snapshot {folder}/snapshot
replay yes
socket {folder}/file.sock
on member-join,member-failed={folder}/handler
on event:deploy={folder}/handler
on query:ask={folder}/handler
handler-timeout 1m
serf-handlers no
log-level info
log-format json
"""
HANDLER = '#!/bin/sh\n{ env | grep ^SELKIE_; cat; } >"$0.part"; mv "$0.part" "$0.$SELKIE_EVENT"; echo ok\n'
ENVIRONMENT = {
    "SELKIE_NAME": "web-2",
    "SELKIE_TAG": "role=web,zone=b",
    "SELKIE_BIND": "127.0.0.1:0",
    "SELKIE_CLUSTER": "production",
    "SELKIE_PROFILE": "local",
    "SELKIE_TRUSTED_NETWORK": "no",
    "SELKIE_LOG_LEVEL": "warning",
    "SELKIE_LOG_FORMAT": "text",
    "SELKIE_HANDLER_TIMEOUT": "30s",
}
FLAGS = """--name web-3 --tag role=db --tag zone=c --bind 127.0.0.1:0 --cluster production --profile local
--unencrypted refuse --handler-timeout 10s --log-level info --log-format text --replay""".split()
NUMBER, TEXT = (int, float), str
MEMBER = {"name": TEXT, "address": TEXT, "status": TEXT, "tags": dict, "self": bool, "generation": NUMBER}
AGENT = {
    "name": TEXT, "address": TEXT, "bound": TEXT, "tags": dict, "cluster": TEXT, "encrypted": bool, "members": dict,
    "view": TEXT, "impairment": NUMBER, "uptime_s": NUMBER, "version": TEXT,
}  # fmt: skip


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


class Connection(http.client.HTTPConnection):
    """HTTP over a Unix socket."""

    def __init__(self, path):
        super().__init__("agent", timeout=SECONDS)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(SECONDS)
        self.sock.connect(str(self.path))


class Agent:
    def __init__(self, folder, path, *flags, environment=None):
        self.socket = path
        self.log = folder / f"{path.name}.log"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                [SELKIE, "agent", *map(str, flags)], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env={**os.environ, **(environment or {})},
            )  # fmt: skip
        until(lambda: self.process.poll() is not None or self.answers(), "an answer")
        if self.process.poll() is not None:
            raise AssertionError(f"the agent ended: {self.log.read_text()}")

    def answers(self):
        try:
            return self.ask("GET", "/v1/agent")[0] == 200
        except OSError:
            return False

    def ask(self, method, route, body=None):
        """The status and the text of a response."""
        connection = Connection(self.socket)
        with contextlib.closing(connection):
            connection.request(method, route, json.dumps(body) if body is not None else None)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def json(self, method, route, body=None):
        status, text = self.ask(method, route, body)
        if status != 200:
            raise AssertionError(f"{method} {route}: {status} {text}")
        return json.loads(text)

    def run(self, command, *arguments, code=0):
        return run(command, "--socket", self.socket, *arguments, code=code)


class TestAgent(unittest.TestCase):
    """Three agents: one has its settings from a file, one from variables, one from flags."""

    @classmethod
    def setUpClass(cls):
        cls.folder = folder = pathlib.Path(tempfile.mkdtemp(prefix="selkie-"))
        cls.addClassCleanup(shutil.rmtree, folder, ignore_errors=True)  # a handler may still write there
        cls.agents = []
        cls.addClassCleanup(cls.end_agents)
        (folder / "cluster.key").write_text(KEYS)
        (folder / "handler").write_text(HANDLER)
        (folder / "handler").chmod(0o755)
        (folder / "agent.conf").write_text(SETTINGS.format(folder=folder))
        cls.first = cls.start("file.sock", "--config", folder / "agent.conf")
        address = cls.first.json("GET", "/v1/agent")["address"]
        own = {
            "SELKIE_KEY": f"{folder}/cluster.key",
            "SELKIE_JOIN": address,
            "SELKIE_SOCKET": f"{folder}/variables.sock",
            "SELKIE_SNAPSHOT": f"{folder}/snapshot-2",
        }
        cls.second = cls.start("variables.sock", environment={**ENVIRONMENT, **own})
        flags = ["--key", folder / "cluster.key", "--join", address, "--socket", folder / "flags.sock"]
        cls.third = cls.start("flags.sock", *FLAGS, *flags, "--snapshot", folder / "snapshot-3")
        for agent in cls.agents:
            until(lambda agent=agent: cls.alive(agent) == ["web-1", "web-2", "web-3"], "all know all")

    @classmethod
    def start(cls, name, *flags, **options):
        cls.agents.append(Agent(cls.folder, cls.folder / name, *flags, **options))
        return cls.agents[-1]

    @classmethod
    def end_agents(cls):
        for agent in cls.agents:
            agent.process.kill()
            agent.process.wait()

    @staticmethod
    def alive(agent):
        members = agent.json("GET", "/v1/members")["members"]
        return sorted(member["name"] for member in members if member["status"] == "alive")

    def check_fields(self, fields, value):
        for name, kind in fields.items():
            self.assertIsInstance(value[name], kind, name)

    def test_settings_come_from_files_variables_and_flags(self):
        for agent, name, tags in (
            (self.first, "web-1", {"role": "web", "zone": "a"}),
            (self.second, "web-2", {"role": "web", "zone": "b"}),
            (self.third, "web-3", {"role": "db", "zone": "c"}),
        ):
            info = agent.json("GET", "/v1/agent")
            self.check_fields(AGENT, info)
            self.assertEqual((info["name"], info["tags"]), (name, tags))
            self.assertEqual((info["cluster"], info["encrypted"]), ("production", True))
            self.assertLessEqual({"alive", "suspect", "left", "failed"}, set(info["members"]))

    def test_routes_that_read(self):
        for member in self.first.json("GET", "/v1/members")["members"]:
            self.check_fields(MEMBER, member)
            self.assertIn("rtt_s", member)
            self.assertIn("suspected_by", member)
        stats = self.second.json("GET", "/v1/stats")
        self.assertGreater(stats["node"]["datagrams_sent"], 0)
        self.assertGreater(stats["engine"]["ping_sent"], 0)
        self.assertIn("selkie_", self.second.ask("GET", "/v1/metrics")[1])
        asked = self.first.json("GET", "/v1/reachability")["members"]
        self.assertEqual(len(asked), 2)
        for member in asked:
            self.check_fields({"name": TEXT, "address": TEXT, "status": TEXT, "reachable": bool}, member)
        status, text = self.first.ask("GET", "/v2/members")
        self.assertGreaterEqual(status, 400)
        self.assertIsInstance(json.loads(text)["error"], str)

    def test_routes_that_change(self):
        self.assertEqual(self.third.json("PATCH", "/v1/tags", {"color": "red"})["tags"]["color"], "red")
        self.assertNotIn("color", self.third.json("PATCH", "/v1/tags", {"color": None})["tags"])
        self.assertEqual(self.third.json("POST", "/v1/join", {"seeds": ["127.0.0.1:1"]}), {})
        self.assertGreaterEqual(self.third.ask("POST", "/v1/force-leave", {"address": "127.0.0.1:1"})[0], 400)

    def test_events_and_queries_reach_handlers_and_monitors(self):
        connection = Connection(self.second.socket)
        with contextlib.closing(connection):
            connection.request("POST", "/v1/monitor", json.dumps({"events": ["event:deploy", "log:error"]}))
            response = connection.getresponse()
            self.assertEqual(self.third.json("POST", "/v1/event", {"name": "deploy", "payload": "v42"}), {})
            event = json.loads(response.readline())
        self.check_fields({"time": TEXT, "kind": TEXT, "name": TEXT, "payload": TEXT, "member": dict}, event)
        self.assertEqual((event["kind"], event["name"], event["payload"]), ("event", "deploy", "v42"))
        self.check_fields(MEMBER, event["member"])
        out = self.folder / "handler.event"
        until(out.exists, "the handler")
        *variables, line = out.read_text().splitlines()
        for variable in (
            "SELKIE_EVENT=event", "SELKIE_EVENT_NAME=deploy", "SELKIE_EVENT_PAYLOAD=v42", "SELKIE_MEMBER_NAME=web-3",
            "SELKIE_MEMBER_TAG_ROLE=db", "SELKIE_SELF_NAME=web-1", f"SELKIE_SOCKET={self.first.socket}",
        ):  # fmt: skip
            self.assertIn(variable, variables)
        self.assertEqual(json.loads(line)["payload"], "v42")
        query = {"name": "ask", "payload": "?", "tags": ["role=web"], "names": ["web-1", "web-2"], "timeout_s": 20}
        replies = [json.loads(line) for line in self.third.ask("POST", "/v1/query", query)[1].splitlines()]
        self.assertEqual(replies[-1], {"reply": "end"})
        self.assertEqual(
            sorted((reply["name"], reply["reply"], reply.get("answer")) for reply in replies[:-1]),
            [("web-1", "answer", "ok\n"), ("web-2", "none", None)],
        )

    def test_commands_and_their_flags(self):
        agent = self.second
        for words in (
            "members", "members --json", "members --status alive --tag role=web --tag zone --name web-*", "info",
            "info --json", "tags", "tags list", "tags get role", "tags --json", "tags set size=1 kind=b",
            "tags delete size kind", "event build", "event --json build 7", "query --timeout 20s --name web-1 ask",
            "query --json --timeout 20s --tag zone=a ask ?", "rtt", "rtt web-1", "rtt --json", "reachability",
            "reachability --json", "stats", "stats --all", "stats --json", "stats --prometheus", "keys",
            "keys list", "keys --json",
        ):  # fmt: skip
            command, *arguments = words.split()
            agent.run(command, *arguments)
        agent.run("join", "--wait", "0", "127.0.0.1:1")
        agent.run("force-leave", "nobody", code=1)
        run("members", "--socket", self.folder / "none.sock", code=4)
        run("members", "--nonsense", code=2)
        self.assertIn("selkie", run("version"))
        self.assertIn("--join", run("help", "agent"))

    def test_the_key_is_changed(self):
        key = self.folder / "new.key"
        key.write_text(run("keygen"))
        self.first.run("keys", "install", key)
        members = json.loads(self.first.run("keys", "--json"))
        self.assertEqual(sorted(member["name"] for member in members), ["web-1", "web-2", "web-3"])
        for member in members:
            self.assertEqual((len(member["keys"]), member["keys"]), (3, members[0]["keys"]))
        self.first.run("keys", "use", members[0]["keys"][2])
        self.assertEqual(json.loads(self.third.run("keys", "--json"))[0]["keys"][0], members[0]["keys"][2])

    def test_the_last_one_leaves(self):
        fourth = self.start(
            "fourth.sock", *FLAGS, "--name", "web-4", "--socket", self.folder / "fourth.sock",
            "--key", self.folder / "cluster.key", "--join", self.first.json("GET", "/v1/agent")["address"],
        )  # fmt: skip
        until(lambda: "web-4" in self.alive(self.first), "the fourth")
        self.assertTrue(fourth.json("POST", "/v1/leave")["heard"])
        self.assertEqual(fourth.process.wait(SECONDS), 0)
        until(lambda: "web-4" not in self.alive(self.first), "the farewell")


if __name__ == "__main__":
    unittest.main()
