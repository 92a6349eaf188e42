"""For bench/growth: agents, and what each operation costs them."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import struct
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from _fixtures import BUILD, agents, cpu_seconds, crowd

METER = BUILD / "bench" / "libbench_pause_meter.so"
READERS = "--dns", crowd.DNS, "--consul-api", crowd.CONSUL, "--consul-anonymous", "catalog,kv:"
BUSY_HANDLER = "--on", "service=/bin/sleep 600"  # so its queue keeps all events
SETTLE_S = 0.2  # for the timers that follow a change, and the threads that write


@dataclasses.dataclass
class Cost:
    cpu_ms: float
    pause_ms: float
    peak_mib: float


class Member:
    """An agent that can restart with its files."""

    def __init__(self, run: "Run", name: str, *flags: object, bind: str | None = None) -> None:
        self.run, self.name, self.bind = run, name, bind
        self.config, self.snapshot, self.pause_file = (run.folder / f"{name}.{end}" for end in ("conf", "snap", "ns"))
        self.flags = ["--name", name, "--config", self.config, "--snapshot", self.snapshot, *flags]
        self.agent: Any = None
        self.states: dict[bytes, bytes] = {}  # of the instances, as the log has them
        self.log_size = 0
        self.configure([])
        self.pause_file.write_bytes(bytes(8))

    def configure(self, lines: list[str]) -> None:
        self.config.touch(0o600)
        self.config.write_text("".join(f"{line}\n" for line in ["# for bench/growth", *lines]))

    def store_registrations(self, definitions: list[dict[str, Any]], **fields: Any) -> None:
        entries = [{**fields, "definition": json.dumps(definition)} for definition in definitions]
        contents = {"version": 1, "registrations": [], "definitions": entries, "owns_drains": True}
        pathlib.Path(f"{self.snapshot}.registrations").write_text(json.dumps(contents))

    def start(self, **streams: int) -> "Member":
        environment = {"LD_PRELOAD": str(METER), "SELKIE_PAUSE_FILE": str(self.pause_file)}
        options = {"name": self.name, "bind": self.bind, "environment": environment, "program": self.run.program}
        self.agent = self.run.agents.start(*self.flags, **options, **streams)
        return self

    def stop(self) -> None:
        self.agent.process.terminate()
        self.agent.exit_code()
        self.agent = None

    def send(self, method: str, path: str, body: object = None) -> bytes:
        with contextlib.closing(agents.Connection(self.agent)) as connection:
            connection.request(method, f"/v1/{path}", None if body is None else json.dumps(body))
            response = connection.getresponse()
            text: bytes = response.read()
        assert response.status == 200, (path, response.status, text[:300])
        return text

    def get(self, path: str) -> bytes:
        return self.send("GET", path)

    def post(self, path: str, **body: object) -> bytes:
        return self.send("POST", path, body)

    def command(self, *words: object) -> str:
        environment = {**os.environ, "SELKIE_SOCKET": str(self.agent.socket)}
        command = [str(word) for word in (self.run.program, *words)]
        done = subprocess.run(command, capture_output=True, text=True, env=environment, timeout=agents.DEADLINE)
        assert done.returncode == 0, (words, done.stderr)
        return done.stdout

    def count_instances(self, state: str) -> int:
        """Reads the log, because a request would add to the agent's CPU time."""
        with open(self.agent.log, "rb") as log:
            log.seek(self.log_size)
            lines = log.read().rpartition(b"\n")[0]
        self.log_size += len(lines)
        self.states.update(re.findall(rb":\d+ service (\S+) (\w+)$", lines, re.M))
        return sum(each == state.encode() for each in self.states.values())

    def until_instances(self, state: str, count: int) -> None:
        agents.until(lambda: self.count_instances(state) == count, self.agent)

    def reset(self) -> float:
        """Begins a measurement, and returns the CPU time so far."""
        with open(self.pause_file, "r+b") as file:
            file.write(bytes(8))
        if self.agent is None:
            return 0
        pathlib.Path(f"/proc/{self.agent.process.pid}/clear_refs").write_text("5")  # the peak of resident memory
        return cpu_seconds(self.agent.process.pid)

    def read_cost(self, before_s: float) -> Cost:
        pid = self.agent.process.pid
        peak_kib = pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]
        (pause_ns,) = struct.unpack("Q", self.pause_file.read_bytes())
        return Cost((cpu_seconds(pid) - before_s) * 1000, pause_ns / 1e6, int(peak_kib) / 1024)


class Run:
    """One part of the benchmark, at one size."""

    def __init__(self, stack: contextlib.ExitStack, program: pathlib.Path) -> None:
        self.stack, self.program = stack, program
        self.agents = stack.enter_context(agents.Agents())
        self.folder: pathlib.Path = self.agents.folder
        self.costs: dict[tuple[str, str], Cost] = {}  # by operation and member

    def add_main(self, *flags: object) -> Member:
        return Member(self, "acting", *flags, bind=crowd.BIND)

    def add_other(self, *flags: object) -> Member:
        return Member(self, "other", "--join", crowd.BIND, *flags)

    def add_crowd(self, **options: object) -> Any:
        return self.stack.enter_context(contextlib.closing(crowd.Crowd(**options)))

    @contextlib.contextmanager
    def measure(self, operation: str, *members: Member) -> Iterator[None]:
        before = [member.reset() for member in members]
        yield
        time.sleep(SETTLE_S)
        for member, before_s in zip(members, before):
            member.get("stats")  # on a busy machine, the loop may not have run yet
            self.costs[operation, member.name] = member.read_cost(before_s)
