"""The benchmarks start agents and network namespaces as the tests do. They measure the programs in build/default, or in
SELKIE_BUILD_DIR."""

import importlib
import os
import pathlib
import sys
import time
from collections.abc import Iterable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(ROOT / "tests" / name) for name in ("agent", "common", "consul", "discovery", "network")]

# Imported by name, because the tests have no type annotations.
agents: Any = importlib.import_module("_agents")
bulk: Any = importlib.import_module("_bulk")
clock: Any = importlib.import_module("_clock")
containers: Any = importlib.import_module("_containers")
credentials: Any = importlib.import_module("_credentials")
crowd: Any = importlib.import_module("_crowd")
departing_clients: Any = importlib.import_module("_departing_clients")
dns: Any = importlib.import_module("_dns")
loopback: Any = importlib.import_module("_loopback")
manual: Any = importlib.import_module("_manual")
namespaces: Any = importlib.import_module("_namespaces")
network: Any = importlib.import_module("_network")
nginx: Any = importlib.import_module("_nginx")
recipes: Any = importlib.import_module("_recipes")
resolved: Any = importlib.import_module("_resolved")
slow_network: Any = importlib.import_module("_slow_network")
unbound: Any = importlib.import_module("_unbound")
BUILD: pathlib.Path = importlib.import_module("_selkie").BUILD
CONDA: pathlib.Path = importlib.import_module("_lab").CONDA


def isolate() -> None:
    """Restart this program in namespaces of its own. All processes that it starts end with it."""
    if "SELKIE_TEST_NETWORK" not in os.environ:
        os.environ["SELKIE_TEST_NETWORK"] = str(os.getpid())
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        os.execvp("unshare", [*network.OWN, sys.executable, *sys.argv])
    network.run("mount", "-t", "tmpfs", "none", "/run")  # for the names of `ip netns`


def replace_arp(host: str, number: int, neighbours: Iterable[int]) -> None:
    """Gives the host at 10.0.0.NUMBER a static neighbour table.

    All namespaces share one limit of 1,024 learned neighbours, which a dozen sites would exceed."""
    mac = "02:00:00:00:00:{:02x}".format
    lines = [f"link set eth0 address {mac(number)}\n"]
    lines += [f"neighbour add 10.0.0.{n} lladdr {mac(n)} dev eth0 nud permanent\n" for n in neighbours]
    network.run("ip", "-n", host, "-batch", "-", text="".join(lines))


def read_ip_counter(pid: int, file: str, name: str) -> int:
    rows = pathlib.Path(f"/proc/{pid}/net/{file}").read_text().splitlines()
    names, values = [row.split() for row in rows if row.startswith("Ip")]
    return int(values[names.index(name)])


def sent_traffic(pid: int) -> tuple[int, int]:
    """The packets and bytes that the host of a process has sent, with IP headers."""
    return read_ip_counter(pid, "snmp", "OutRequests"), read_ip_counter(pid, "netstat", "OutOctets")


def cpu_seconds(pid: int) -> float:
    """Of all threads, also those that have exited, in user space and in the kernel."""
    return time.clock_gettime(~pid << 3 | 2)  # as clock_getcpuclockid does on Linux


def resident_mib(pid: int) -> float:
    pages = int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20
