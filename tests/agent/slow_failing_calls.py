"""Each site of a system call in the agent fails once. tests/common/failing_calls.c says how.

A step of ordinary use is repeated until it reaches no new site. It may be refused, if the message names the real error,
and must then succeed at the next attempt. The agent keeps running, does what it has confirmed, and loses no file."""

import contextlib
import ctypes
import errno
import http.client
import itertools
import json
import mmap
import os
import re
import select
import signal
import socket
import subprocess
import sys
import unittest

import _agents
import _consul_api
import _credentials
import _dns
import _loopback
from _agents import _selkie, until

# Where libuv has other words than the C library.
WORDS_OF_LIBUV = {errno.EIO: "i/o error", errno.ENFILE: "file table overflow", errno.ENOMEM: "not enough memory"}
LOST_CONNECTION = errno.ECONNRESET, errno.EPIPE  # nobody gets a message then

# What each start must find: a route, and a text in its response.
STATE = {
    "services?name=registered": "registered",
    "services?name=of-consul": "of-consul",
    "kv?stale=true&prefix=kept": "kept-value",
    "revocations": "kept-name",
}


class Shared(ctypes.Structure):
    _fields_ = ("is_armed", ctypes.c_int), ("error", ctypes.c_int), ("site", ctypes.c_char * 504)


class Refused(Exception):
    """The agent has said that it cannot do something, or has dropped the connection."""


def ask(agent, route, body=None):
    try:
        status, response = _agents.request(agent, "GET" if body is None else "POST", route, body)
    except (ConnectionError, http.client.HTTPException) as error:
        raise Refused(repr(error)) from error
    if status != 200 or response.get("warning"):
        raise Refused(json.dumps(response))
    return json.dumps(response)


def shows(agent, route, text):
    with contextlib.suppress(Refused):
        return text in ask(agent, route)
    return False


class Site(unittest.TestCase):
    """An agent with every kind of file and socket, and a peer whose calls do not fail."""

    @classmethod
    def setUpClass(cls):
        if ctypes.sizeof(ctypes.c_long) != 8:
            raise unittest.SkipTest("needs a 64-bit machine")
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.folder, cls.numbers, cls.site_count = cls.agents.folder, itertools.count(1000), 0
        source = _selkie.SOURCE / "tests/common/failing_calls.c"
        library = cls.folder / "failing_calls.so"
        subprocess.run([os.environ.get("SELKIE_CC", "cc"), "-shared", "-fPIC", "-o", library, source], check=True)
        with open(cls.folder / "shared", "w+b") as file:
            file.truncate(ctypes.sizeof(Shared))
            cls.shared = Shared.from_buffer(mmap.mmap(file.fileno(), 0))
        cls.environment = {"LD_PRELOAD": str(library), "FAILING_CALLS": str(cls.folder / "shared")}
        cls.authority = _credentials.Authority(cls.folder)
        cls.key_text = _selkie.run("keygen")[1]
        key = _credentials.write_secret(cls.folder / "peer.key", cls.key_text)
        cls.peer_http = _loopback.free_address()
        flags = ("--key", key, "--credential", cls.authority.issue("peer"), "--http", cls.peer_http, "--kv", "off")
        cls.peer = cls.agents.start("--profile", "local", "--never-impaired", *flags, name="peer")
        cls.write_settings()
        cls.launch()
        until(cls.agent.is_listening, cls.agent)
        ask(cls.agent, "register", {"service": "registered:80"})
        ask(cls.agent, "kv/set", {"key": "kept", "value": "kept-value", "wait": True, "disks": 1})
        ask(cls.agent, "revoke", {"text": cls.authority.revocation("kept-name")})

    @classmethod
    def tearDownClass(cls):
        print(f"{cls.site_count} sites have failed", file=sys.stderr)

    @classmethod
    def write_settings(cls):
        folder = cls.folder
        for name in "conf.d", "consul.d":
            (folder / name).mkdir(mode=0o700)
        _credentials.write_secret(folder / "consul.d/a.json", '{"service": {"name": "of-consul", "port": 1}}')
        (folder / "record").write_text(f"#!/bin/sh\n{{ cat; env; }} >>{folder}/ran\n")
        (folder / "record").chmod(0o755)
        cls.bind, cls.dns, cls.consul = _loopback.member_address(), _loopback.free_address(), _loopback.free_address()
        (folder / "conf.d/1.conf").write_text(
            f"""profile local
            never-impaired
            join {cls.peer.address}
            join exec:echo {cls.peer.address}
            key {_credentials.write_secret(folder / "key", cls.key_text)}
            credential {cls.authority.issue("tested")}
            client-socket {folder}/client.sock
            snapshot {folder}/snapshot
            kv-file {folder}/kv
            dns {cls.dns}
            http {_loopback.free_address()}
            consul-api {cls.consul}
            consul-anonymous catalog,register
            consul-files {folder}/consul.d
            on event:e={folder}/record
            on kv:h/={folder}/record
            """
        )

    @classmethod
    def launch(cls):
        del cls.agents.all[1:]
        (cls.folder / "tested.log").write_text("")
        flags = ("--config", cls.folder / "conf.d")
        cls.agent = _agents.Agent(cls.folder, "tested", *flags, bind=cls.bind, environment=cls.environment)
        cls.agents.all.append(cls.agent)

    def holds(self, name, text):
        path = self.folder / name
        return path.exists() and text.encode() in path.read_bytes()

    def has_exited(self):
        return self.agent.process.poll() is not None

    def restart(self):
        if not self.has_exited():
            self.agent.signal(signal.SIGKILL)
        self.agent.exit_code()
        self.launch()
        until(lambda: self.has_exited() or self.agent.is_listening(), self.agent)

    def check_state(self):
        self.assertFalse(self.has_exited())
        for route, text in STATE.items():
            self.assertIn(text, ask(self.agent, route))
        self.assertEqual([path.name for path in self.folder.glob("*.damaged*")], [])

    def check_next_start(self):
        self.restart()
        self.check_state()

    def describe_site(self):
        call, name, *offsets = self.shared.site.decode().split()
        lines = subprocess.check_output(["addr2line", "-fe", _selkie.SELKIE, *offsets], input="", text=True)
        return f"{call} {name}: {os.strerror(self.shared.error)}, in {' < '.join(lines.splitlines()[::2])}"

    def check_message(self, message):
        if re.search("the disk is slow|the write has not finished", message):
            return  # the machine is busy
        error = self.shared.error
        self.assertNotEqual(error, 0, f"no call has failed: {message}")
        words = os.strerror(error).lower(), WORDS_OF_LIBUV.get(error, os.strerror(error).lower())
        is_named = any(each in message.lower() for each in words)
        self.assertTrue(is_named or error in LOST_CONNECTION, f"the real error is missing: {message}")

    def attempt(self, step):
        log_size = len(self.agent.text())
        self.shared.error, self.shared.is_armed = 0, 1
        try:
            step(next(self.numbers))
        except Refused as refusal:
            self.shared.is_armed = 0
            self.check_message(self.agent.text()[log_size:] if "see the agent's log" in str(refusal) else str(refusal))
            step(next(self.numbers))
        finally:
            self.shared.is_armed = 0

    def sweep(self, step, afterwards=None):
        """Reports each site that fails, and then goes on with a new agent."""
        for count in itertools.count():
            try:
                self.attempt(step)
                (afterwards or self.check_state)()
            except (AssertionError, Refused, OSError):
                with self.subTest(self.describe_site() if self.shared.error else "without a failed call"):
                    raise
                self.restart()
            if self.shared.error == 0:
                break
        type(self).site_count += count
        self.assertGreater(count, 0)

    def reload(self, number, *lines):
        (self.folder / "conf.d/2.conf").write_text("\n".join((f"tag n=t{number}", *lines)))
        ask(self.agent, "reload", {})
        until(lambda: shows(self.agent, "members?name=tested", f"t{number}"), self.agent)

    def without_faults(self, action):
        was_armed, self.shared.is_armed = self.shared.is_armed, 0
        action()
        self.shared.is_armed = was_armed


class Steps(Site):
    def test_checks(self):
        """The agent's own trouble fails no service. failing_calls.c resolves loopback.test."""
        server = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=1000))
        targets = "true", f"tcp:loopback.test:{server.getsockname()[1]}", f"http://{self.peer_http}/healthz"
        server.settimeout(_agents.DEADLINE)

        def await_whole_round():
            """On a busy machine, the first round of checks can end before calls fail again."""
            while select.select([server], [], [], 0)[0]:
                server.accept()[0].close()
            for _ in range(2):
                server.accept()[0].close()

        def step(number):
            checks = (f"check c{number}=every=100ms timeout=1m failures=1 {target}" for target in targets)
            self.without_faults(lambda: self.reload(number, f"service c{number}:80", *checks))
            await_whole_round()
            until(lambda: f"service c{number}:80 passing" in self.agent.text(), self.agent)
            if self.shared.error not in LOST_CONNECTION:
                self.assertNotIn(f"the service c{number}:80 is failing", self.agent.text())

        self.sweep(step)
        self.reload(0)

    def test_consul_api(self):
        def put(route, body):
            connection = http.client.HTTPConnection(self.consul, timeout=_agents.DEADLINE)
            try:
                connection.request("PUT", f"/v1/agent/service/{route}", json.dumps(body))
                answer = _consul_api.receive(connection)
            except (ConnectionError, http.client.HTTPException) as error:
                raise Refused(repr(error)) from error
            if answer.status != 200:
                raise Refused(answer.text)

        def step(number):
            put("register", {"Name": f"s{number}", "Port": 1, "Check": {"TTL": "1m"}})
            until(lambda: self.holds("snapshot.registrations", f"s{number}"), self.agent)
            put(f"deregister/s{number}", {})

        self.sweep(step)

    def test_dns(self):
        def step(_):
            self.assertEqual(_dns.ask(self.dns, "tested.node.selkie"), ("NOERROR", 1))
            with _dns.tcp(self.dns) as client:
                client.sendall(_dns.framed(_dns.question("tested.node.selkie")))
                if not _dns.receive(client):
                    raise Refused("the connection has ended")

        self.sweep(step)

    def test_handlers(self):
        def step(number):
            ask(self.peer, "event", {"name": "e", "payload": f"e{number}"})
            until(lambda: self.holds("ran", f"e{number}"), self.agent)
            try:
                ask(self.agent, "kv/set", {"key": f"h/k{number}", "value": "1"})
            except Refused as refusal:
                # A lone store says this until it has rewritten its file. The handler must run nevertheless.
                if not re.search("the write is in effect.*see the agent's log", str(refusal)):
                    raise
            until(lambda: self.holds("ran", f"h/k{number}"), self.agent)

        self.sweep(step)

    def test_keys(self):
        def restore_keys():
            for name, agent in ("key", self.agent), ("peer.key", self.peer):
                (self.folder / name).write_text(self.key_text)
                ask(agent, "reload", {})

        def step(_):
            self.without_faults(restore_keys)
            new = _credentials.write_secret(self.folder / "new.key", _selkie.run("keygen")[1])
            key = new.read_text().split()[-1]
            code, out, err = self.peer.run("keys", "install", new)
            if code != 0:
                raise Refused(out + err)
            self.assertTrue(self.holds("key", key))

        self.sweep(step)

    def test_leader(self):
        handler = f"on leader:db={self.folder}/record"

        def last_role():
            return re.findall(r"SELKIE_IS_LEADER=(\w+)", (self.folder / "ran").read_text())[-1:]

        def step(number):
            for lines, role in (("election db quorum=1", handler), "yes"), ((handler,), "no"):
                self.without_faults(lambda lines=lines: self.reload(number, *lines))
                until(lambda role=role: last_role() == [role], self.agent)

        (self.folder / "ran").touch()
        self.sweep(step)

    def test_maintenance(self):
        def step(number):
            ask(self.agent, "maintenance", {"enabled": True, "reason": f"m{number}"})
            self.assertTrue(self.holds("snapshot", f"m{number}"))
            ask(self.agent, "maintenance", {"enabled": False})

        self.sweep(step)

    def test_reads(self):
        self.sweep(lambda _: [ask(self.agent, route) for route in ("status", "versions", "elections")])

    def test_registration(self):
        def step(number):
            ask(self.agent, "register", {"service": f"r{number}:80"})
            self.assertTrue(self.holds("snapshot.registrations", f"r{number}"))
            ask(self.agent, "deregister", {"service": f"r{number}"})

        self.sweep(step)

    def test_reload(self):
        self.sweep(self.reload)

    def test_revocation(self):
        def step(number):
            text = self.authority.revocation(f"x{number}")
            ask(self.agent, "revoke", {"text": text})
            until(lambda: self.holds("snapshot.revocations", text.split()[-1]), self.agent)

        self.sweep(step)

    def test_start(self):
        """An agent that starts without a part of its state says why, and the next start has it all."""

        def step(_):
            self.restart()
            self.shared.is_armed = 0
            if self.has_exited():
                self.assertIn(self.agent.exit_code(), (1, 2))
                raise Refused(self.agent.text())
            if not all(shows(self.agent, *item) for item in STATE.items()):
                raise Refused(self.agent.text())
            until(lambda: shows(self.agent, "members?name=peer&status=alive", "peer"), self.agent)

        self.sweep(step)

    def test_stop(self):
        def step(number):
            self.without_faults(lambda: ask(self.agent, "kv/set", {"key": "k", "value": f"v{number}"}))
            self.agent.signal(signal.SIGTERM)
            self.assertEqual(self.agent.exit_code(), 0)
            if not self.holds("kv", f"v{number}"):
                self.check_message(self.agent.text())

        self.sweep(step, afterwards=self.check_next_start)

    def test_store(self):
        def step(number):
            ask(self.agent, "kv/set", {"key": "k", "value": f"v{number}", "wait": True, "disks": 1})
            self.assertTrue(self.holds("kv", f"v{number}"))

        self.sweep(step, afterwards=self.check_next_start)  # an agent does not log the same problem again so soon


if __name__ == "__main__":
    unittest.main()
