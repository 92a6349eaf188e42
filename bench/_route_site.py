"""Each route and each command that uses an agent, on a site of one agent that has all instances and keys."""

import collections
import contextlib
import json
import os
import pathlib
import resource
import shlex
import socket
import subprocess
import types
from collections.abc import Callable
from typing import Any

from _fixtures import agents, cpu_seconds, departing_clients

SITES = {"small": (20, 1000), "large": (2000, 100_000)}  # instances, and keys
INSTANCES_PER_SERVICE = 10
BATCH_BYTES, BATCH_ENTRIES = 60_000, 256  # within the limits of a request
ROUNDS = 3
STREAM_TYPES = b"application/x-ndjson", b"text/event-stream"

# Later commands undo earlier ones, so that each round finds the same site.
COMMANDS = """
status
members
members --json
services
services --name s1
services --json
leader db
leader --all
info
monitor --last 10
register extra:81 --check-ttl 1h
report extra:81 passing
drain extra
undrain extra
deregister extra:81
drain --all
undrain --all
join {address}
wait --members 1
wait --service s1
force-leave nobody
reload
tags
tags set rack=a
kv set flag on
kv get flag
kv delete flag
kv list
kv list key/00001
kv export
kv import {export}
kv import --missing {export}
kv endorse --dry-run
run --one job true
jobs
event deploy
query ping
owner user:42
why one
rtt
reachability
stats
keys
credentials
""".strip().splitlines()


def exchange(address: str | tuple[str, int], route: str, body: object = None) -> None:
    text = "" if body is None else json.dumps(body, separators=(",", ":"))
    with socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET) as client:
        client.connect(address)
        client.sendall(f"{route} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        response = departing_clients.read_all(client)
    assert response.startswith(b"HTTP/1.1 200"), response


def import_entries(agent: Any, prefix: str, count: int, size: int, **fields: object) -> None:
    template: dict[str, object] = {"value": size * "v", **fields}
    entries = [dict(template, key=f"{prefix}{number:07}") for number in range(count)]
    batch = min(BATCH_ENTRIES, BATCH_BYTES // len(json.dumps(entries[0])))
    for first in range(0, count, batch):
        exchange(str(agent.socket), "POST /v1/kv/import", {"entries": entries[first : first + batch]})


def service_settings(folder: pathlib.Path, count: int) -> pathlib.Path:
    path = folder / "services.conf"
    lines = [f"service s{n // INSTANCES_PER_SERVICE}:{10000 + n} id=i{n}" for n in range(count)]
    path.write_text("\n".join(["tag role=bench", *lines, ""]))
    return path


def call_route(server: Any, row: Any, number: int) -> None:
    """A stream is read only up to its head."""
    listener = departing_clients.listeners_of(row)[0]
    with server.send(listener, row, number) as client:
        head = client.recv(4096)
        if not any(kind in head for kind in STREAM_TYPES):
            departing_clients.read_all(client)


def used_seconds(agent: Any) -> float:
    """Of the agent, and of the commands that have ended."""
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    return cpu_seconds(agent.process.pid) + commands.ru_utime + commands.ru_stime


def measure_site(program: str, instances: int, keys: int) -> dict[str, float]:
    """Returns the milliseconds of each operation. Those of a command include the agent's."""
    costs = collections.defaultdict(list)
    with agents.Agents() as started, contextlib.ExitStack() as stack:
        flags = "--config", service_settings(started.folder, instances), "--election", "db quorum=1"
        owner = types.SimpleNamespace(addCleanup=stack.callback)
        server = departing_clients.Server(owner, started, "one", *flags, "--kv-size", "64MiB", program=program)
        agent, export = server.agent, started.folder / "export.json"
        environment = {**os.environ, "SELKIE_SOCKET": str(agent.socket)}
        import_entries(agent, "key/", keys, 100)
        export.write_bytes(subprocess.check_output([program, "kv", "export"], env=environment, stderr=subprocess.PIPE))

        def run_command(line: str) -> None:
            words = shlex.split(line.format(address=server.address, export=export))
            done = subprocess.run([program, *words], env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
            assert done.returncode in (0, 1), (line, done.stderr)  # 2 would be a wrong command line

        def measure(name: str, action: Callable[[], None]) -> None:
            agents.until(lambda: not agent.has_busy_thread(), agent)
            before = used_seconds(agent)
            action()
            exchange(str(agent.socket), "GET /v1/kv?prefix=none")  # the agent has finished, and the kernel has counted
            costs[name].append((used_seconds(agent) - before) * 1000)

        for number in range(ROUNDS):
            agents.until(lambda: agent.leader_of("db"), agent)
            for line in COMMANDS:
                measure(f"selkie {line}", lambda: run_command(line))
            agents.until(lambda: agent.leader_of("db"), agent)
            for row in departing_clients.ROWS:
                flag = " " + json.dumps(row.body) if row.route in ("POST /v1/drain", "POST /v1/maintenance") else ""
                measure(row.route + row.suffix + flag, lambda: call_route(server, row, number))
    return {name: min(times) for name, times in costs.items()}
