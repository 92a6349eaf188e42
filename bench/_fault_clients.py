"""The two clients of bench/faults. They run in the network namespace of the client's machine."""

from __future__ import annotations

import json
import socket
import struct
import time
from typing import NamedTuple

from _fault_site import DNS, Site, ask_agent, spawn
from _fixtures import dns

WAYS = "dns", "catalog"
RATE, TIMEOUT_S, RETRY_S = 10, 0.5, 1
GOLDEN_RATIO = (1 + 5**0.5) / 2
OUTCOMES = {b"HTTP/1.1 200": "ok", b"HTTP/1.1 429": "overloaded"}
Instance = tuple[str, int]


class Request(NamedTuple):
    way: str
    at_s: float  # since the start of the fault
    late_s: float  # behind its schedule: the machine is overloaded
    outcome: str  # ok, overloaded, no-answer, empty or bad-instance
    working: int | None  # how many working instances the answer had; None: there was no answer
    has_victim: bool


def read_name(message: bytes, offset: int) -> tuple[bytes, int]:
    """Returns the name, and the offset after it."""
    name = b""
    while 0 < (size := message[offset]) < 0xC0:
        name += message[offset : offset + 1 + size].lower()
        offset += 1 + size
    if size == 0:
        return name, offset + 1
    return name + read_name(message, struct.unpack_from(">H", message, offset)[0] & 0x3FFF)[0], offset + 2


def read_instances(message: bytes) -> list[Instance]:
    """Joins the SRV records of a response with its A records."""
    targets, ips = [], {}
    offset = read_name(message, 12)[1] + 4
    for _ in range(sum(struct.unpack_from(">3H", message, 6))):
        name, offset = read_name(message, offset)
        kind, size = struct.unpack_from(">H6xH", message, offset)
        data, offset = offset + 10, offset + 10 + size
        if kind == dns.SRV:
            targets.append((read_name(message, data + 6)[0], struct.unpack_from(">H", message, data + 4)[0]))
        elif kind == dns.A:
            ips[name] = socket.inet_ntoa(message[data:offset])
    return [(ips[target], port) for target, port in targets]


def resolve() -> list[Instance] | None:
    """Without EDNS, Consul would list only three instances."""
    try:
        with dns.udp(DNS) as client:
            client.settimeout(TIMEOUT_S)
            client.send(dns.question("web.service.consul", dns.SRV, udp_size=4096))
            response = client.recv(4096)
    except OSError:
        return None
    return read_instances(response) if dns.read(response)[1] in ("NOERROR", "NXDOMAIN") else None


def choose(instances: list[Instance], way: str, number: int) -> Instance:
    """Multiples of the golden ratio spread evenly over a list of any length, so the choice adds almost no noise.

    The clients are half a list apart, because they send at the same moments."""
    position = (number * GOLDEN_RATIO + WAYS.index(way) / len(WAYS)) % 1
    return sorted(instances)[int(position * len(instances))]


def fetch(instance: Instance) -> str:
    """Returns the outcome."""
    try:
        with socket.socket() as connection:
            connection.settimeout(TIMEOUT_S)
            connection.connect(instance)
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return OUTCOMES.get(connection.recv(4096)[:12], "bad-instance")
    except OSError:
        return "bad-instance"


class Clients:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.catalog: list[Instance] | None = None
        self.requests: list[Request] = []

    def follow_catalog(self) -> None:
        """Like a load balancer, it keeps its last list after an error."""
        index = "0"
        while True:
            status, body, index = ask_agent(f"health/service/web?passing&stale&wait=30s&index={index}")
            if status == 200:
                self.catalog = [(entry["Node"]["Address"], entry["Service"]["Port"]) for entry in json.loads(body)]
            else:
                time.sleep(RETRY_S)

    def start(self, timeout_s: float) -> None:
        """Returns when both clients know all instances."""
        spawn(self.follow_catalog)
        deadline = time.monotonic() + timeout_s
        while min(len(self.catalog or []), len(resolve() or [])) < len(self.site.webs):
            if time.monotonic() > deadline:
                raise TimeoutError("the site did not come up")
            time.sleep(0.5)

    def send(self, way: str, start: float, number: int) -> None:
        at_s = number / RATE
        late_s = round(time.monotonic() - start - at_s, 3)
        instances = resolve() if way == "dns" else self.catalog
        if instances is None:
            self.requests.append(Request(way, at_s, late_s, "no-answer", None, False))
            return
        working = sum(web.is_working and (web.ip, web.port) in instances for web in self.site.webs)
        has_victim = any(ip == self.site.victim.ip for ip, _ in instances)
        outcome = fetch(choose(instances, way, number)) if instances else "empty"
        self.requests.append(Request(way, at_s, late_s, outcome, working, has_victim))

    def run(self, start: float, seconds: int) -> list[Request]:
        """A slow request delays no other, so that failures weigh as much as successes."""
        threads = []
        for number in range(RATE * seconds):
            time.sleep(max(0, start + number / RATE - time.monotonic()))
            threads += [spawn(self.send, way, start, number) for way in WAYS]
        for thread in threads:
            thread.join()
        return sorted(self.requests)
