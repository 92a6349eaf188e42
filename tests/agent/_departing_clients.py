"""Each route, in each state of the agent, with a client that closes, half-closes or stalls.

- Abandoned reads lock nobody out.
- An abandoned write has the effect that it has on a twin of the agent, whose clients are patient.
- A client that can still read gets a whole response.
- The agent leaves with status 0, although the client of that request departs too, and others are still connected."""

import collections
import contextlib
import json
import re
import signal
import socket
import struct
import unittest

import _agents
import _consul_api
import _kv
import _loopback
from _agents import DEADLINE, _selkie, request, until

TOKEN = "0123456789abcdef"

# `suffix` follows the path. In a body, {n} is another number in each request, and {address} is the agent's, and
# {backup} is the file of another store. `limit` says how many such reads can be pending. `status` is that of a running
# agent.
Row = collections.namedtuple("Row", "route suffix body limit status", defaults=("", None, 0, 200))
RUN = {"id": "0123456789abcdef", "started_ms": 1}
LEAVE = Row("POST /v1/leave")
ROWS = [
    Row("GET /"),
    Row("GET /metrics"),
    Row("GET /healthz"),
    Row("GET /v1/agent"),
    Row("GET /v1/status"),
    Row("GET /v1/members"),
    Row("GET /v1/why", "?member=one"),
    Row("GET /v1/services", limit=256),
    Row("GET /v1/targets"),
    Row("GET /v1/owners", "?key=a"),
    Row("GET /v1/owners", "?key=a&job=true&quorum=2"),
    Row("GET /v1/leader", "?election=db"),
    Row("GET /v1/elections"),
    Row("GET /v1/jobs"),
    Row("GET /v1/jobs", "?brief=true"),
    Row("GET /v1/credentials"),
    Row("GET /v1/revocations"),
    Row("GET /v1/stats"),
    Row("GET /v1/metrics"),
    Row("GET /v1/events", "?event=event:never", limit=64),
    Row("GET /v1/reachability", limit=16),
    Row("GET /v1/reachability", "?from=all", limit=16),
    Row("GET /v1/views", limit=64),
    Row("GET /v1/versions", limit=64),
    Row("GET /v1/reasons", limit=64),
    Row("POST /v1/monitor", body={"events": ["event:never"]}, limit=64),
    Row("POST /v1/kv/import", body={"entries": [{"key": "imported", "value": "{n}"}], "wait": True}),
    Row("GET /v1/kv", limit=256),
    Row("GET /v1/kv/get", "?key=imported", limit=256),
    Row("GET /v1/kv/watch", "?prefix=never", limit=64),
    Row("POST /v1/kv/set", body={"key": "set", "value": "{n}", "wait": True}),
    Row("POST /v1/kv/delete", body={"key": "set"}),
    Row("POST /v1/kv/endorse", body={"dry_run": True}),
    Row("POST /v1/kv/init", body={}),
    Row("POST /v1/kv/merge", body={"path": "{backup}"}),
    Row("PATCH /v1/tags", body={"number": "{n}"}),
    Row("POST /v1/register", body={"service": "web:81", "check_ttl_s": 3600}),
    Row("POST /v1/report", body={"service": "web:81", "status": "passing"}),
    Row("POST /v1/drain", body={"service": "web:81"}),
    Row("POST /v1/drain", body={"service": "web:81", "confirm": True}),
    Row("POST /v1/undrain", body={"service": "web:81"}),
    Row("POST /v1/maintenance", body={"enabled": True}),
    Row("POST /v1/maintenance", body={"enabled": False}),
    Row("POST /v1/deregister", body={"service": "web:81"}),
    Row("POST /v1/register", body={"service": "attached:82", "attached": True}),
    Row("POST /v1/event", body={"name": "row"}),
    Row("POST /v1/query", body={"name": "row", "timeout_s": 1}),
    Row("POST /v1/jobs/announce", body={"name": "backup"}),
    Row("POST /v1/jobs/call", "?key=attached", body={"name": "attached", **RUN, "id": 16 * "c"}),
    Row("POST /v1/jobs/finish", body={"name": "backup", **RUN, "duration_ms": 1, "exit_status": 0}),
    Row("POST /v1/jobs/forget", body={"name": "backup", "stale": True}),
    Row("POST /v1/jobs/start", body={"name": "attached", **RUN}),
    Row("POST /v1/supervise", body={"election": "cron", "supervisor": 1, "exiting": True}),
    Row("POST /v1/transfer", body={"election": "none"}, status=404),
    Row("POST /v1/drop-missing", body={"election": "none"}, status=404),
    Row("POST /v1/raise-term", body={"election": "none", "term": 5}, status=404),
    Row("POST /v1/revoke", body={"text": "none"}, status=400),
    Row("POST /v1/force-leave", body={"address": "127.0.0.1:1"}, status=400),
    Row("POST /v1/join", body={"seeds": ["{address}"]}),
    Row("POST /v1/reload", body={}),
    # The Consul-compatible API
    Row("PUT agent/service/register", body={"Name": "api", "Port": 83, "Check": {"TTL": "1h"}}),
    Row("PUT agent/check/pass/", "service:api"),
    Row("PUT agent/check/fail/", "service:api"),
    Row("PUT agent/check/warn/", "service:api"),
    Row("PUT agent/check/update/", "service:api", {"Status": "passing"}),
    Row("PUT agent/check/register", body={"Name": "more", "ServiceID": "api", "TTL": "1h"}),
    Row("PUT agent/check/deregister/", "more"),
    Row("GET health/service/", "api"),
    Row("GET health/checks/", "api"),
    Row("GET health/node/", "one"),
    Row("GET health/state/", "any"),
    Row("GET catalog/services"),
    Row("GET catalog/service/", "api"),
    Row("GET catalog/nodes"),
    Row("GET catalog/node/", "one"),
    Row("GET catalog/datacenters"),
    Row("GET agent/self"),
    Row("GET agent/members"),
    Row("GET agent/services"),
    Row("GET agent/checks"),
    Row("GET agent/service/", "api"),
    Row("GET agent/health/service/id/", "api"),
    Row("GET agent/health/service/name/", "api"),
    Row("GET status/leader"),
    Row("GET status/peers"),
    Row("PUT agent/service/maintenance/", "api?enable=true"),
    Row("PUT agent/service/deregister/", "api"),
    Row("PUT agent/maintenance", "?enable=true"),
    Row("PUT agent/maintenance", "?enable=false"),
    Row("PUT agent/reload"),
    Row("PUT kv/", "consul/a", "{n}"),
    Row("GET kv/", "consul/?recurse"),
    Row("DELETE kv/", "consul/?recurse"),
]


def routes_in_source():
    files = (_selkie.SOURCE / "agent" / name for name in ("api/api.c", "consul/routes.c"))
    return {" ".join(pair) for file in files for pair in re.findall(r'\{"([A-Z]+)",\s+"([^"]*)"', file.read_text())}


def is_read(row):
    return row.route.startswith("GET ") or row.route == "POST /v1/monitor"


def listeners_of(row):
    """Writes on client sockets have a rate limit, under which twins would differ."""
    if " /" not in row.route:
        return ["consul"]
    if " /v1/" not in row.route:
        return ["http", "client"]
    if row.route.startswith("GET "):
        return ["control", "http", "client"]
    return ["control", "client"] if is_read(row) else ["control"]


# ---- Clients ----


def close(client):
    client.close()


def reset(client):
    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    client.close()


def half_close(client):
    with contextlib.suppress(OSError):  # the agent may have closed first
        client.shutdown(socket.SHUT_WR)


def stall(client):
    """It neither reads nor closes."""


def read_all(client):
    with client, client.makefile("rb") as response:
        return response.read()


def peek(client):
    """Returns what has arrived so far."""
    client.setblocking(False)
    try:
        return client.recv(4096, socket.MSG_PEEK)
    except BlockingIOError:
        return b""
    finally:
        client.settimeout(DEADLINE)


class Server:
    """An agent with each kind of listener."""

    def __init__(self, case, agents, name, *flags, **options):
        self.case = case
        token = agents.folder / "token"
        token.write_text(TOKEN)
        paths = [agents.folder / f"{name}-{number}.client" for number in range(2)]  # each has half of the share
        flags += tuple(f"--client-socket={path} allow=store-read" for path in paths)
        flags += ("--http", "127.0.0.1:0", "--http-token", token, "--consul-api", "127.0.0.1:0")
        self.backup = agents.folder / "backup.kv"
        flags += ("--kv-file", agents.folder / f"{name}.kv", "--snapshot", agents.folder / f"{name}.snapshot")
        (agents.folder / "consul.d").mkdir(exist_ok=True)
        flags += ("--consul-files", agents.folder / "consul.d")
        self.address = _loopback.member_address()
        flags = ("--name", "one", *_consul_api.EVERYTHING, *flags)
        self.agent = agents.start(*flags, name=name, bind=self.address, **options)
        self.addresses = {
            "control": str(self.agent.socket),
            "client": str(paths[0]),
            "http": ("127.0.0.1", int(self.agent.json("info")["http"].rpartition(":")[2])),
            "consul": ("127.0.0.1", _consul_api.port_of(self.agent)),
        }

    def connect(self, listener, buffer_size=None):
        address = self.addresses[listener]
        client = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.case.addCleanup(client.close)
        client.settimeout(DEADLINE)
        if buffer_size is not None:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_size)
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)  # as on a real network
        client.connect(address)
        return client

    def send(self, listener, row, number=0, fields="", buffer_size=None):
        method, path = row.route.split()
        body = "" if row.body is None else json.dumps(row.body).replace("{n}", str(number))
        body = body.replace("{address}", self.address).replace("{backup}", str(self.backup))
        client = self.connect(listener, buffer_size)
        client.sendall(
            f"{method} {path if path[0] == '/' else '/v1/' + path}{row.suffix} HTTP/1.1\r\nHost: localhost\r\n{fields}"
            f"Authorization: Bearer {TOKEN}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
        )
        return client

    def catch_up(self, listener):
        """A listener serves in order, so afterwards it has seen all earlier requests."""
        row = Row("GET agent/checks" if listener == "consul" else "GET /v1/stats")
        if not read_all(self.send(listener, row)).startswith(b"HTTP/1.1 200"):
            raise ConnectionError(f"the listener {listener} does not serve")

    def abandon(self, listener, row, count, depart=close):
        for number in range(count):
            depart(self.send(listener, row))
            if number % 32 == 0:  # the backlog of a listener can be short
                self.catch_up(listener)
        self.catch_up(listener)

    def is_locked_out(self, listener, row):
        """A response that takes several iterations of the loop counts until then, so one refusal proves nothing."""
        for _ in range(3):
            with self.send(listener, row) as client:
                self.catch_up(listener)
                if not re.search(rb"(?s)^HTTP/1.1 503.*(too many|limit)", peek(client)):
                    return False
        return True

    def describe(self):
        """What the writes change, except for what ends with its connection."""
        agent = self.agent
        (member,) = (member for member in agent.json("members")["members"] if member["self"])
        services = request(agent, "GET", "services?self=true")[1]["services"]
        return {
            "member": (member["tags"], member["maintenance"]),
            "services": [
                (service["id"], service["state"], [check["status"] for check in service.get("checks") or []])
                for service in services
                if service["name"] != "attached"
            ],
            "store": {key: value for key, value in _kv.values(agent).items() if not key.startswith("selkie")},
            "jobs": [
                (job["name"], job["last"] is None)
                for job in request(agent, "GET", "jobs")[1]["jobs"]
                if job["name"] != "attached"
            ],
        }


class Case(unittest.TestCase):
    floods_all_reads = False  # otherwise only those that have a limit

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def start(self, *flags, **options):
        return Server(self, self.agents, f"agent{len(self.agents.all)}", *flags, **options)

    def start_running(self):
        server = self.start("--election", "db quorum=1", "--election", "cron quorum=1 supervised")
        _kv.put(server.agent, "first")
        _kv.until_synced(server.agent)
        until(lambda: _consul_api.ask(server.agent, "catalog/nodes").status == 200, server.agent)
        return server

    def start_joining(self):
        """Its seed starts with `end_joining`. Until then, it waits for that seed, and refuses shared writes."""
        seed = _loopback.member_address()
        server = self.start("--join", seed)
        server.seed = seed
        return server

    def start_rejoining(self):
        """The same, but its file has an entry. So it accepts writes, and is synced after 15 s at the latest."""
        file = self.agents.folder / f"agent{len(self.agents.all) + 1}.kv"  # that of the next server
        earlier = self.agents.start("--kv-file", file)
        _kv.until_synced(earlier)
        _kv.put(earlier, "first")
        earlier.run("leave")
        earlier.exit_code()
        return self.start_joining()

    def end_joining(self, server):
        _kv.put(self.agents.start(bind=server.seed), "first")
        _kv.until_synced(server.agent)

    def start_beside_frozen_member(self):
        """Surveys, tests of reachability and confirmations wait for that member."""
        server = self.start_running()
        peer = self.agents.start(join=server.agent)
        until(lambda: len(server.agent.members()) == 2, server.agent)
        _kv.until_synced(peer)
        peer.signal(signal.SIGSTOP)
        return server

    def start_leaving(self):
        """It waits for 5 s, since no member confirms its leave."""
        server = self.start_beside_frozen_member()
        close(server.send("control", LEAVE))
        until(lambda: b" 503 " in read_all(server.send("http", Row("GET /healthz"))), server.agent)
        return server

    def check_row(self, server, row, number, depart):
        """Returns the clients that can still read."""
        readers = []
        for listener in listeners_of(row):
            if is_read(row) and depart in (close, reset):
                server.abandon(listener, row, 1 + max(row.limit, 64 if self.floods_all_reads else 0), depart)
                self.assertFalse(server.is_locked_out(listener, row), f"{row} on {listener}")
                continue
            if depart is stall and number % 8 == 0:  # no route sees these, and they must not crowd out the others
                server.connect(listener).sendall(row.route.encode())
            client = server.send(listener, row, number)
            if depart is reset:
                server.catch_up(listener)  # some systems discard a request that was not read before the reset
            depart(client)
            server.catch_up(listener)
            if client.fileno() >= 0:
                readers.append((row, client))
        return readers

    def check_end(self, server, readers):
        self.assertEqual(server.agent.exit_code(), 0)
        for row, client in readers:
            head, _, body = read_all(client).partition(b"\r\n\r\n")
            self.assertRegex(head, rb"^HTTP/1.1 \d", row)
            if length := re.search(rb"Content-Length: (\d+)", head):
                self.assertEqual(len(body), int(length[1]), row)

    def assert_twins_agree(self, server, twin, row):
        """One agreement is enough: a write that waits for a lone store takes effect earlier on the older twin."""
        with contextlib.suppress(AssertionError):
            until(lambda: server.describe() == twin.describe())
            return
        self.assertEqual(server.describe(), twin.describe(), row)

    def make_backup(self):
        agent = self.agents.start("--kv-file", self.agents.folder / "backup.kv")
        _kv.put(agent, "merged")
        request(agent, "POST", "leave")
        self.assertEqual(agent.exit_code(), 0)

    def check_table(self, start, depart):
        self.make_backup()
        server, twin = start(), start()
        readers, states = [], set()
        for number, row in enumerate(ROWS):
            readers += self.check_row(server, row, number, depart)
            listener = listeners_of(row)[0]
            patient = twin.send(listener, row, number)
            if start == self.start_running:
                self.assertEqual(int(patient.recv(12)[9:]), row.status, f"{row}: {peek(patient)}")
                patient.close()
            twin.catch_up(listener)
            if not is_read(row):
                self.assert_twins_agree(server, twin, row)
                states.add(str(server.describe()))
        self.assertGreater(len(states), 10, "the writes have no visible effect")
        leave = server.send("control", LEAVE)
        depart(leave)
        self.check_end(server, readers + [(LEAVE, leave)] * (leave.fileno() >= 0))

    def check_table_while_leaving(self, depart):
        """If the agent exits before the end of the table, another one continues."""
        self.make_backup()
        rows = collections.deque([*ROWS, LEAVE])
        while rows:
            readers = []
            try:
                server = self.start_leaving()
            except ConnectionError:
                self.assertEqual(self.agents.all[-1].exit_code(), 0)
                continue
            with contextlib.suppress(ConnectionError, FileNotFoundError):
                while rows:
                    readers += self.check_row(server, rows[0], len(rows), depart)
                    rows.popleft()
            self.check_end(server, readers)
