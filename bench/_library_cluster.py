"""A cluster of bench/libraries: processes of member.c or member.go on hosts of their own, and what each of them knows.

All members append their reports to one file in the current directory. The reports carry their own times, so the
figures do not depend on how often the file is read."""

from __future__ import annotations

import collections
import dataclasses
import functools
import itertools
import math
import random
import signal
import subprocess
import time
from collections.abc import Callable
from typing import Any

from _fixtures import cpu_seconds, namespaces, network, replace_arp, sent_traffic

PORT = 7946
SEED = f"10.0.0.1:{PORT}"
REPORTS = "reports.log"
DOWN = 0  # in place of the version of a member's data
TIMEOUT_S = 20
POLL_S = 0.2
BETWEEN_STARTS_S = 0.05
AGREEMENT_TRIES, AGREEMENT_S = 10, 3


class Member:
    def __init__(self, program: str, name: str, host: str, ip: str, port: int) -> None:
        self.name, self.host = name, host
        self.command = [program, name, ip, str(port), SEED]
        self.version = 0
        self.started_at = math.inf
        self.start()

    def next_data(self) -> str:
        """Returns 100 bytes. They are random, because memberlist compresses its packets."""
        self.version += 1
        return f"{self.version:08}{random.randbytes(46).hex()}"

    def start(self) -> None:
        self.reports: dict[str, list[tuple[float, int]]] = collections.defaultdict(list)  # times and versions, by name
        with open(REPORTS, "ab") as output:
            popen = functools.partial(subprocess.Popen, stdin=subprocess.PIPE, stdout=output, bufsize=0)
            self.process = namespaces.call(self.host, popen, [*self.command, self.next_data()])

    def change_data(self) -> None:
        self.process.stdin.write(f"{self.next_data()}\n".encode())

    def leave(self) -> None:
        self.process.stdin.close()
        if self.process.wait(TIMEOUT_S) != 0:
            raise RuntimeError(f"{self.name} could not leave")

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()

    def pause(self, seconds: float) -> None:
        self.process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self.process.send_signal(signal.SIGCONT)

    def knows(self, other: Member) -> bool:
        versions = [version for _, version in self.reports[other.name]]
        return bool(versions) and versions[-1] != DOWN


@dataclasses.dataclass
class Update:
    """Something about a member that the observers have to learn."""

    name: str
    version: int
    observers: list[Member]
    since: float

    def is_covered_by(self, version: int) -> bool:
        """Newer data may overtake older data."""
        return version == DOWN if self.version == DOWN else version >= self.version

    def latency_at(self, observer: Member) -> float:
        for at, version in observer.reports[self.name]:
            if 0 <= at - self.since <= TIMEOUT_S and self.is_covered_by(version):
                return at - self.since
        return math.inf

    def latency(self) -> float:
        return max(map(self.latency_at, self.observers))

    def count_informed(self) -> int:
        return sum(self.latency_at(observer) < math.inf for observer in self.observers)


class Cluster:
    def __init__(self, switch: Any, program: str, size: int) -> None:
        self.switch, self.program, self.size = switch, program, size
        self.file = open(REPORTS, "w+")
        self.partial_line = ""
        self.by_name: dict[str, Member] = {}  # also the joiners
        self.members: list[Member] = []
        self.joiner_ports = itertools.count(PORT)
        numbers = range(1, size + 2)  # the last host is for the joiners
        for number in numbers:
            host = switch.add_host(f"10.0.0.{number}/24")
            replace_arp(host, number, numbers)
            # Otherwise the kernel would count several TCP segments as one packet.
            network.run("ip", "-n", host, "link", "set", "eth0", "gso_max_segs", "1")
        for number in numbers[:size]:
            self.members.append(self.start_member(number, PORT))
            time.sleep(BETWEEN_STARTS_S)
        self.agree()

    def start_member(self, host_number: int, port: int) -> Member:
        name = f"web-{len(self.by_name) + 1}"
        host = self.switch.hosts[host_number - 1]
        self.by_name[name] = Member(self.program, name, host, f"10.0.0.{host_number}", port)
        return self.by_name[name]

    def start_joiner(self) -> Member:
        """It has a new name and port, or its join would be a restart."""
        joiner = self.start_member(self.size + 1, next(self.joiner_ports))
        if not self.wait(lambda: joiner.started_at < math.inf, TIMEOUT_S):
            raise RuntimeError(f"{joiner.name} did not start within {TIMEOUT_S} s")
        return joiner

    def others(self, member: Member) -> list[Member]:
        return [other for other in self.members if other is not member]

    def read_reports(self) -> None:
        *lines, self.partial_line = (self.partial_line + self.file.read()).split("\n")
        for line in lines:
            microseconds, name, event, *words = line.split()
            at, observer = int(microseconds) / 1e6, self.by_name[name]
            if event == "start":
                observer.started_at = at
            else:
                observer.reports[words[0]].append((at, int(words[1]) if event == "up" else DOWN))

    def wait(self, holds: Callable[[], bool], seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            time.sleep(POLL_S)
            self.read_reports()
            if holds():
                return True
        return False

    def wait_for_latencies(self, *updates: Update) -> list[float]:
        """A latency is infinite if it exceeds the timeout."""
        for update in updates:
            if update.latency() == math.inf:
                remaining_s = update.since + TIMEOUT_S - time.time()
                self.wait(lambda: update.latency() < math.inf, max(POLL_S, remaining_s))
        return [update.latency() for update in updates]

    def find_unknown(self) -> list[Member]:
        return [member for member in self.members if not all(other.knows(member) for other in self.others(member))]

    def agree(self) -> None:
        """Waits until all know all, between measurements.

        If gossip misses a member, memberlist can take a minute to repair that. New data restarts the gossip."""
        for _ in range(AGREEMENT_TRIES):
            if self.wait(lambda: not self.find_unknown(), AGREEMENT_S):
                return
            for member in self.find_unknown():
                member.change_data()
        raise RuntimeError(f"not all members know {[member.name for member in self.find_unknown()]}")

    def usage(self) -> list[float]:
        """The time, and the sums of CPU seconds, packets and bytes."""
        pids = [member.process.pid for member in self.members]
        packets, octets = zip(*map(sent_traffic, pids))
        return [time.monotonic(), sum(map(cpu_seconds, pids)), sum(packets), sum(octets)]
