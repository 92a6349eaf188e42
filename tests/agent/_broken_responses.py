"""The table of commands for the tests of responses that are cut or stall.

Each command first runs against a real agent, and its responses are recorded. A mock then replays them up to a point,
and from there on acts like an agent that has exited or is frozen."""

import collections
import contextlib
import itertools
import re
import socket
import subprocess
import threading
import time

from _agents import DEADLINE, _selkie, request, until
from _certified import CertifiedCase, until_joined
from _credentials import write_secret

# The last `hints` requests only add a warning or a detail, so the command may succeed without them.
# With `ignores_end`, it stops reading before the last line of a query's response.
Row = collections.namedtuple("Row", "line hints ignores_end", defaults=[0, False])

WITH_KEY = [
    Row("status"),
    Row("members"),
    Row("services", hints=1),
    Row("leader db"),
    Row("info"),
    Row("monitor --last 3"),
    Row("register api:81 --check-ttl 1h"),
    Row("report api passing"),
    Row("drain web", hints=4),
    Row("undrain web"),
    Row("drain --all", hints=4),
    Row("undrain --all"),
    Row("deregister api"),
    Row("join {other}", hints=1),
    Row("wait --members 2 --timeout 0"),
    Row("reload"),
    Row("tags set a=b"),
    Row("tags delete a"),
    Row("kv set app/a 1 --wait", hints=1),
    Row("kv get app/a", hints=1),
    Row("kv list", hints=1),
    Row("kv export", hints=2),
    Row("kv import {export}", hints=1),
    Row("kv import --replace app/ {export}", hints=1),
    Row("kv delete --prefix app/", hints=1),
    Row("run --one backup --tag role=other true", hints=1),
    Row("jobs"),
    Row("event deploy"),
    Row("query selkie:view"),
    Row("owner key"),
    Row("why b"),
    Row("rtt --from b", ignores_end=True),
    Row("reachability"),
    Row("stats"),
    Row("stats --prometheus"),
    Row("keys"),
    Row("keys install {key}"),
    Row("keys use {fingerprint}"),
    Row("force-leave gone"),
    Row("leave"),
]
WITH_CREDENTIALS = [
    Row("credentials"),
    Row("credentials --check"),
    Row("credential install {credential}", hints=1),
    Row("revoke web --authority {authority}"),
]
WITHOUT_AGENT = {"agent", "validate", "keygen", "authority", "demo", "sim", "help", "version"}

Exchange = collections.namedtuple("Exchange", "route response")
Recording = collections.namedtuple("Recording", "row words exchanges")
Outcome = collections.namedtuple("Outcome", "status errors seconds")


def read_request(connection):
    with connection.makefile("rb") as stream:
        head = b"".join(iter(stream.readline, b"\r\n")) if stream.peek(1) else b""
        size = re.search(rb"Content-Length: (\d+)", head)
        return size and head + b"\r\n" + stream.read(int(size[1]))


def route_of(message):
    return re.match(r"\w+ [^ ?]+", message.decode())[0]


def break_points(response):
    """The start of each line, and the middle of the last. One parser reads all JSON documents and metrics by their
    Content-Length, so a few points stand for their thousands of lines."""
    head = response[: response.index(b"\r\n\r\n") + 4]
    if b"Content-Length" in head and b"ndjson" not in head:
        return [0, len(response) - 2]
    return [0, *(match.end() for match in re.finditer(rb"\n(?=.)", response, re.DOTALL)), len(response) - 2]


class BrokenResponses(CertifiedCase):
    numbers = itertools.count()

    def run_command(self, words, respond, timeout):
        """`respond` gets each connection and its request. The status is None if the command did not end in time."""
        path = self.folder / f"mock{next(self.numbers)}"
        with contextlib.ExitStack() as stack:
            listener = stack.enter_context(socket.socket(socket.AF_UNIX))
            listener.bind(str(path))
            listener.listen()
            has_ended = threading.Event()

            def serve():
                while True:
                    connection = stack.enter_context(listener.accept()[0])
                    if has_ended.is_set():
                        return
                    with contextlib.suppress(OSError):
                        if message := read_request(connection):
                            respond(connection, message)

            server = threading.Thread(target=serve)
            server.start()
            began = time.monotonic()
            try:
                status, _, errors = _selkie.run(words[0], "--socket", path, *words[1:], timeout=timeout)
            except subprocess.TimeoutExpired:
                status, errors = None, ""
            has_ended.set()
            with socket.socket(socket.AF_UNIX) as waker:
                waker.connect(str(path))
                server.join()
            return Outcome(status, errors, time.monotonic() - began)

    def record(self, agent, row, **values):
        """Repeats the command until it succeeds, since the cluster may still be settling."""
        words, exchanges = row.line.format(**values).split(), []

        def relay(connection, message):
            with connection, socket.socket(socket.AF_UNIX) as upstream:
                upstream.connect(str(agent.socket))
                upstream.sendall(message)
                response = b"".join(iter(lambda: upstream.recv(65536), b""))
                exchanges.append(Exchange(route_of(message), response))
                connection.sendall(response)

        def succeeds():
            exchanges.clear()
            outcome = self.run_command(words, relay, DEADLINE)
            print(outcome.errors, end="")
            return outcome.status == 0

        until(succeeds, agent)
        return Recording(row, words, exchanges)

    def replay(self, recording, index, size, stalls, timeout):
        """The response `index` breaks after `size` bytes, and later requests get none."""
        numbers = itertools.count()

        def respond(connection, _):
            number = next(numbers)
            if number <= index:
                response = recording.exchanges[number].response
                connection.sendall(response[:size] if number == index else response)
            if number < index or not stalls:
                connection.close()

        return self.run_command(recording.words, respond, timeout)

    def record_with_key(self):
        key, export = self.key_file(), self.folder / "export.json"
        export.write_text('[{"key": "app/b", "value": "2"}]')

        def start(name, *flags, join=None):
            own_key = write_secret(self.folder / f"{name}.key", key.read_text())
            flags = "--profile", "local", "--name", name, "--key", own_key, "--service", "web:80", *flags
            return self.agents.start(*flags, join=join)

        agent = start("a", "--election", "db quorum=1")
        other = start("b", "--tag", "role=other", join=agent)
        until_joined(agent, other)
        values = {"other": other.address, "export": export, "key": key, "fingerprint": agent.json("keys")[0]["keys"][0]}
        recordings = []
        for row in WITH_KEY:
            if row.line.startswith("force-leave"):  # until then, a failed member would fail other commands
                gone = start("gone", join=agent)
                until_joined(agent, other, gone)
                gone.process.kill()
                until(lambda: "failed" in agent.members().values(), agent)
            recordings.append(self.record(agent, row, **values))
        return recordings

    def record_with_credentials(self):
        agent = self.start("ops", "all", "--profile", "local")
        until_joined(agent, self.start("web", "service:web", "--profile", "local", join=agent))
        until(lambda: request(agent, "GET", "agent")[1]["kv"]["synced"], agent)
        values = {"credential": self.folder / "ops.credential", "authority": self.folder / "cluster.authority"}
        return [self.record(agent, row, **values) for row in WITH_CREDENTIALS]

    def record_all(self):
        recordings = self.record_with_key() + self.record_with_credentials()
        for agent in self.agents.all:
            agent.process.kill()
            agent.process.wait()
        return recordings

    def find_fault(self, recording, index, size, outcome):
        """Returns a description, or None if the command did as it should."""
        may_succeed = index >= len(recording.exchanges) - recording.row.hints
        if recording.row.ignores_end and recording.exchanges[index].route == "POST /v1/query":
            may_succeed = size > recording.exchanges[index].response.rstrip(b"\n").rindex(b"\n")
        failures = (4, 5) if recording.row.line.startswith("kv get") else (1, 4)
        has_failed = outcome.status in failures and outcome.errors != ""
        if has_failed or (may_succeed and outcome.status == 0):
            return None
        route = recording.exchanges[index].route
        return f"{recording.row.line}: response {index} ({route}) after {size} bytes: {outcome}"

    def assertNoFault(self, faults):
        self.assertFalse(any(faults), "".join(f"\n{fault}" for fault in faults if fault))
