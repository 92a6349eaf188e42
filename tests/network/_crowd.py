"""One real agent among scripted members, for slow_crowd.py and the benchmarks. It needs a network namespace of its own.

The members speak the plaintext protocol from one socket. Each has node-exporter, and one of 50 other services. The
first three also have the service `quiet`. They answer probes and refute suspicions, and ignore other requests."""

import collections
import concurrent.futures
import contextlib
import ctypes
import dataclasses
import http.client
import json
import select
import socket
import struct
import threading
import time

import _bulk
import _dns
from _agents import DEADLINE, Agents, request, until
from _credentials import write_secret
from _selkie import BUILD

HOST, PORT, CROWD_PORT, DNS_PORT, CONSUL_PORT = "127.0.0.1", 7946, 7000, 8600, 8500
BIND, DNS, CONSUL = (f"{HOST}:{port}" for port in (PORT, DNS_PORT, CONSUL_PORT))
PING, ACK, ANNOUNCE, FEED, GOSSIP, MEMBER_DATA = 0, 1, 6, 7, 8, 14
ALIVE, DOWN = 0, 2
MEMBERS_PER_PACKET, UPDATES_PER_PACKET = 10, 75
BURST = 80  # packets: nearly all that fit into a socket with Linux's default buffer


def cluster_prefix():
    buffer = ctypes.create_string_buffer(16)
    size = ctypes.CDLL(str(next(BUILD.rglob("libselkie.so")))).selkie_cluster_prefix(b"selkie", buffer)
    return buffer.raw[:size]


def split(items, size):
    return [items[first:first + size] for first in range(0, len(items), size)]


def name_of(member):
    return f"web-{member * 7919 % 99991:05}"  # not in the order of the addresses


def describe_usual(member, version):
    """Each version flips the health of one service."""
    data = b"\1%s\0role=cache\0zone=eu-west-1a\0\0\x8b" % name_of(member).encode()
    data += b"api-%d\0%c\x1f\x90node-exporter\0\0\x23\x8c" % (member % 50, 1 - version % 2)
    return data + (b"quiet\0\0\0\x50\0" if member < 3 else b"\0")


class Crowd:
    def __init__(self, describe=describe_usual, members_per_packet=MEMBERS_PER_PACKET):
        """`describe` returns a version of the data of a member."""
        self.describe, self.members_per_packet = describe, members_per_packet
        self.prefix = cluster_prefix()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("0.0.0.0", CROWD_PORT))
        self.socket.settimeout(0.2)
        self.generations = collections.defaultdict(lambda first=int(time.time() * 1000 + 5000): first)
        self.agent = socket.inet_aton(HOST) + struct.pack(">H", PORT) + bytes(6)
        self.versions = collections.Counter()
        self.crashed = set()  # identities
        self.answered, self.closed = threading.Event(), threading.Event()
        self.thread = threading.Thread(target=self.answer_probes, daemon=True)
        self.thread.start()
        self.ask(ANNOUNCE, b"")

    def close(self):
        self.closed.set()
        self.thread.join()
        self.socket.close()

    def identity(self, member):
        address = bytes([127, 1, member // 250, member % 250 + 1]) + struct.pack(">H", CROWD_PORT)
        return address + self.generations[member].to_bytes(6, "big")

    def send(self, kind, source, rest, incarnation=bytes(2)):
        self.socket.sendto(self.prefix + bytes([kind, 0]) + source + incarnation + self.agent + rest, (HOST, PORT))

    def ask(self, kind, rest):
        self.answered.clear()
        deadline = time.monotonic() + DEADLINE
        while time.monotonic() < deadline:  # the agent's own packets may have filled our socket
            self.send(kind, self.identity(0), rest)
            if self.answered.wait(5):
                return
        raise AssertionError("the agent does not answer")

    def answer_probes(self):
        while not self.closed.is_set():
            with contextlib.suppress(TimeoutError):
                packet = self.socket.recv(2000).removeprefix(self.prefix)
                receiver = packet[16:28]
                if receiver in self.crashed:
                    continue
                if packet[0] == PING:
                    self.send(ACK, receiver, packet[28:29] + b"\0\0")
                elif packet[0] == GOSSIP and packet[31:43] == receiver and packet[30] & 3 != ALIVE:
                    self.send(GOSSIP, receiver, b"", bytes([packet[43] + 1] * 2))  # a busy machine has lost an Ack
                elif packet[0] in (ACK, FEED):
                    self.agent = packet[2:14]
                    self.answered.set()

    def send_all(self, kind, packets):
        """Waits until the agent has read them."""
        for burst in split(packets, BURST):
            for packet in burst:
                self.send(kind, self.identity(0), packet)
            self.ask(PING, b"\1\0\0")

    def updates(self, state, members):
        incarnation = b"\x7f\x7f" if state == DOWN else bytes(2)  # above any refutation
        updates = [bytes([state]) + self.identity(member) + incarnation for member in members]
        return struct.pack(">H", len(members)) + b"".join(updates)

    def next_data(self, member):
        self.versions[member] += 1
        version = self.versions[member]
        data = self.describe(member, version)
        return b"\0" + self.identity(member) + b"\0\0" + struct.pack("<IH", version, len(data)) + data

    def update(self, members):
        """Adds or changes the members."""
        groups = split(members, self.members_per_packet)
        packets = [self.updates(ALIVE, group) + b"\3" + b"".join(map(self.next_data, group)) for group in groups]
        self.send_all(MEMBER_DATA, packets)

    def gossip(self, state, members):
        self.send_all(GOSSIP, [self.updates(state, group) for group in split(members, UPDATES_PER_PACKET)])

    def crash(self, members):
        """The agent suspects them, and declares them failed when its own timers expire (P7.16)."""
        self.crashed.update(map(self.identity, members))
        self.gossip(DOWN, members)

    def restart(self, members):
        for member in members:
            self.generations[member] += 1
            self.versions[member] = 0
        self.update(members)


def cpu_ms(agent):
    """Of all threads, also those that have exited, without the programs that the agent starts."""
    return 1000 * time.clock_gettime(~agent.process.pid << 3 | 2)  # as clock_getcpuclockid does on Linux


def connect_to_consul_api():
    return contextlib.closing(http.client.HTTPConnection(HOST, CONSUL_PORT, timeout=DEADLINE))


def block_reader(connection):
    connection.request("GET", "/v1/health/service/quiet?passing")
    response = connection.getresponse()
    response.read()
    if response.status == 200:
        connection.request("GET", f"/v1/health/service/quiet?passing&index={response.getheader('X-Consul-Index')}")
    return response.status == 200


def count_passing(service):
    with connect_to_consul_api() as connection:
        connection.request("GET", f"/v1/health/service/{service}?passing")
        return len(json.load(connection.getresponse()))


def count_lines(path):
    return path.read_bytes().count(b"\n") if path.exists() else 0


@dataclasses.dataclass
class Cost:
    elapsed_s: float
    cpu_ms: float
    wait_ms: float  # the most CPU time of the loop while one DNS query waited: an upper bound, see _bulk.Times


class MassEvents:
    """The agent has DNS, a handler, a snapshot and a blocked reader. Each step checks what these show afterwards. The
    handler takes a second per event, so nearly all events stay in its queue."""

    def __init__(self, agents, stack, count):
        self.count, self.third = count, range(2, count, 3)
        self.snapshot, self.handled = agents.folder / "snapshot", agents.folder / "handled"
        self.handler = f"on = member-join,member-failed,service=/bin/sh -c 'cat >>{self.handled}; sleep 1'\n"
        self.config = write_secret(agents.folder / "agent.conf", self.handler)
        flags = "--dns", DNS, "--consul-api", CONSUL, "--snapshot", self.snapshot, "--config", self.config
        self.agent = agents.start("--name", "real", *flags, name="real", bind=BIND)
        self.crowd = stack.enter_context(contextlib.closing(Crowd()))
        self.crowd.update(range(3))
        self.reader = stack.enter_context(connect_to_consul_api())
        until(lambda: block_reader(self.reader), self.agent)
        self.costs = {}

    @contextlib.contextmanager
    def measure(self, step):
        has_ended, began, before = threading.Event(), time.monotonic(), cpu_ms(self.agent)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            client = pool.submit(_bulk.query_until, has_ended, self.agent, DNS)
            try:
                yield
            finally:
                has_ended.set()
        self.costs[step] = Cost(time.monotonic() - began, cpu_ms(self.agent) - before, client.result().wait_at_most)

    def count_members(self, *statuses):
        return sum(map(request(self.agent, "GET", "agent")[1]["members"].get, statuses))

    def learn(self):
        with self.measure("learn all members"):
            self.crowd.update(range(3, self.count))
        for member in range(0, self.count, 10):
            assert _dns.ask(DNS, f"{name_of(member)}.node.selkie") == ("NOERROR", 1), member
        with self.measure("rest, and write the snapshot"):
            time.sleep(10)  # the longest pause between snapshots
            until(lambda: self.snapshot.stat().st_size > 100_000, self.agent)
        with self.measure("list all members and instances"):
            assert len(self.agent.members()) == self.count + 1
            assert count_passing("node-exporter") == self.count
            assert _dns.ask(DNS, "node-exporter.service.selkie")[1] > 50

    def change_all(self):
        before = count_passing("api-7")
        with self.measure("all change the health of a service"):
            self.crowd.update(range(3, self.count))
        assert (before, count_passing("api-7")) == (self.count // 50, 0)
        assert not select.select([self.reader.sock], [], [], 0)[0], "the reader of another service has an answer"

    def fail_a_third(self):
        with self.measure("a third fail at once"):
            self.crowd.crash(self.third)
            assert len(json.load(self.reader.getresponse())) == 2
            until(lambda: self.count_members("failed") == len(self.third), self.agent)
        assert count_passing("node-exporter") == self.count - len(self.third)
        assert _dns.ask(DNS, "quiet.service.selkie") == ("NOERROR", 2)
        with self.measure("`selkie status` sums them up"):
            code, out, _ = self.agent.run("status")
        assert code == 1 and "members (web-" in out and len(out.splitlines()) <= 20, out
        with self.measure("they restart at once"):
            self.crowd.restart(self.third)
        assert count_passing("node-exporter") == self.count
        assert _dns.ask(DNS, "quiet.service.selkie") == ("NOERROR", 3)

    def add_members_without_data(self):
        added = range(self.count, self.count * 3 // 2)
        last = f"{socket.inet_ntoa(self.crowd.identity(added[-1])[:4])}:{CROWD_PORT} joined".encode()
        with self.measure("half as many join, and their data never arrives"):
            self.crowd.gossip(ALIVE, added)
            until(lambda: last in self.agent.log.read_bytes(), self.agent)
        assert self.count_members("alive", "suspect") == self.count + len(added) + 1

    def add_fast_handler(self):
        runs = self.handled.with_name("runs")
        self.config.write_text(f"{self.handler}on = member-join,service=/bin/sh -c 'echo >>{runs}'\n")
        with self.measure("a reload adds a handler"):
            assert self.agent.run("reload")[0] == 0
        goal = count_lines(runs) + 100
        with self.measure("that handler runs 100 times"):
            until(lambda: count_lines(runs) >= goal, self.agent)
        self.config.write_text(self.handler)
        assert self.agent.run("reload")[0] == 0

    def run(self):
        self.learn()
        self.change_all()
        self.fail_a_third()
        self.add_fast_handler()
        self.add_members_without_data()
        assert json.loads(self.handled.read_text().splitlines()[0])["kind"] == "member-join"


def measure_mass_events(count):
    """Returns the Cost of each step."""
    with Agents() as agents, contextlib.ExitStack() as stack:
        events = MassEvents(agents, stack, count)
        events.run()
        return events.costs
