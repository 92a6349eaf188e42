"""The site of bench/faults, with selkie or with Consul: three infrastructure machines, six web machines and a client.

Each machine is a network namespace. All files are in the current directory."""

from __future__ import annotations

import base64
import contextlib
import functools
import http.client
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from _fixtures import BUILD, CONDA, namespaces, network, replace_arp

CONSUL = shutil.which("consul", path=f"{CONDA}:{os.environ['PATH']}")
SELKIE = BUILD.resolve() / "selkie"
# Without these, Consul would answer only while its servers have a leader, and would be slower to elect one.
CONSUL_TUNING = {
    "performance": {"raft_multiplier": 1},
    "retry_interval": "2s",
    "discovery_max_stale": "87600h",
    "dns_config": {"allow_stale": True, "max_stale": "87600h", "use_cache": True},
}
NUMBERS = {"infra1": 1, "infra2": 2, "infra3": 3, **{f"web{n}": 10 + n for n in range(1, 7)}, "client": 20}
NEWCOMERS = {"new1": 21, "new2": 22, "new3": 23}  # their agents start only in some rows
ALL_NUMBERS = NUMBERS | NEWCOMERS
SEEDS, STALE_SEED = ("10.0.0.1", "10.0.0.2", "10.0.0.3"), "10.0.0.99"
DNS, API = "127.0.0.1:8600", "127.0.0.1:8500"  # Consul's defaults
WEB_PORTS = range(8080, 8082)  # before and after a deployment
HEAD_START_S = 1.2

# The clients send 20 requests per second, so five of the six servers suffice. Health checks use no capacity.
WEB_SERVER = r"""
import socket, sys, time
CAPACITY_PER_S, BURST = 4.5, 4
listener = socket.create_server(("", int(sys.argv[1])))
tokens, refilled_at = BURST, time.monotonic()

def choose_status(request):
    global tokens, refilled_at
    if request.startswith(b"GET /health"):
        return b"200 OK"
    now = time.monotonic()
    tokens, refilled_at = min(BURST, tokens + CAPACITY_PER_S * (now - refilled_at)), now
    if tokens < 1:
        return b"429 Too Many Requests"
    tokens -= 1
    return b"200 OK"

while True:
    try:
        with listener.accept()[0] as peer:
            peer.settimeout(0.5)
            status = choose_status(peer.recv(4096))
            peer.sendall(b"HTTP/1.1 %s\r\nContent-Length: 0\r\nConnection: close\r\n\r\n" % status)
    except OSError:
        pass
"""


def spawn(function: Callable[..., object], *arguments: object) -> threading.Thread:
    """The new thread is in the network namespace of its creator."""
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def ask_agent(path: str, put: str | None = None) -> tuple[int, str, str]:
    """Asks the agent in this thread's namespace. Returns the status (0: no answer), the body and Consul's index."""
    with contextlib.closing(http.client.HTTPConnection(API, timeout=40)) as connection:
        try:
            connection.request("GET" if put is None else "PUT", f"/v1/{path}", put)
            response = connection.getresponse()
            return response.status, response.read().decode(), response.getheader("X-Consul-Index", "0")
        except (OSError, http.client.HTTPException):
            return 0, "", "0"


def configure_consul() -> None:
    """Encrypts all traffic, as selkie's key does."""
    network.run(CONSUL, "tls", "ca", "create")
    network.run(CONSUL, "tls", "cert", "create", "-server")
    everyone = {"encrypt": base64.b64encode(os.urandom(32)).decode(), "disable_update_check": True}
    everyone |= {"ca_file": "consul-agent-ca.pem", "verify_outgoing": True}
    certificate = {"cert_file": "dc1-server-consul-0.pem", "key_file": "dc1-server-consul-0-key.pem"}
    server: dict[str, object] = {"server": True, "bootstrap_expect": 3}
    pathlib.Path("all.json").write_text(json.dumps(everyone | CONSUL_TUNING))
    pathlib.Path("server.json").write_text(json.dumps(server | certificate))


class Machine:
    """It has an agent, a process that reads the agent's log, and perhaps a web server."""

    def __init__(self, switch: Any, system: str, name: str) -> None:
        self.switch, self.system, self.name = switch, system, name
        self.ip, self.port = f"10.0.0.{ALL_NUMBERS[name]}", WEB_PORTS[0]
        self.is_working = False  # its web server runs, and no fault keeps requests from it
        self.agent: subprocess.Popen[bytes] | None = None
        self.web: subprocess.Popen[bytes] | None = None
        self.host: str = switch.add_host(f"{self.ip}/24")
        replace_arp(self.host, ALL_NUMBERS[name], ALL_NUMBERS.values())
        os.mkdir(name)
        pipe, self.log = os.pipe()
        with open(f"{name}.log", "wb") as file:
            self.log_reader = subprocess.Popen("cat", stdin=pipe, stdout=file)

    def start(self, *command: object, **streams: int) -> subprocess.Popen[bytes]:
        return namespaces.call(self.host, functools.partial(subprocess.Popen, list(map(str, command)), **streams))

    def api(self, path: str, put: str | None = None) -> tuple[int, str, str]:
        return namespaces.call(self.host, ask_agent, path, put)

    def start_agent(self, seeds: tuple[str, ...] = SEEDS) -> None:
        """Waits until the previous agent has ended."""
        name = self.name
        if self.system != "consul":
            flags = f"--name {name} --bind {self.ip} --join {','.join(seeds)} --socket {name}/socket"
            flags += f" --snapshot {name}/snapshot --kv-file {name}/kv --kv-size 1MiB --dns {DNS} --dns-domain consul"
            flags += f" --consul-api {API} --consul-anonymous catalog,register,kv-write:"
            command = [SELKIE if self.system == "selkie" else self.system, "agent", "--key", self.switch.key]
        else:
            flags = f"-node {name} -bind {self.ip} -data-dir {name} -config-file all.json"
            flags += "".join(f" -retry-join {seed}" for seed in seeds)
            flags += " -config-file server.json" if self.ip in SEEDS else ""
            command = [CONSUL, "agent"]
        if self.agent is not None:
            self.agent.wait()
        self.agent = self.start(*command, *flags.split(), stdout=self.log, stderr=self.log)

    def start_web(self) -> None:
        """Like most programs that register themselves, it retries."""
        self.web = self.start(sys.executable, "-IS", "-c", WEB_SERVER, self.port)
        self.is_working = True
        check = {"HTTP": f"http://127.0.0.1:{self.port}/health", "Interval": "2s"}
        service = {"ID": f"{self.name}-{self.port}", "Name": "web", "Port": self.port, "Check": check}
        registration = json.dumps({**service, "Tags": ["http"], "Meta": {"version": "1"}})
        time.sleep(0.5)
        while self.api("agent/service/register", registration)[0] != 200:
            time.sleep(1)

    def kill_web(self) -> None:
        assert self.web is not None
        self.is_working = False
        self.web.kill()

    def redeploy(self) -> None:
        self.api(f"agent/service/deregister/{self.name}-{self.port}", "")
        time.sleep(2)
        self.kill_web()
        self.port += 1
        self.start_web()

    def set_link(self, state: str) -> None:
        self.is_working = state == "up"
        network.run("ip", "link", "set", self.host, state)

    def signal(self, number: int) -> None:
        self.is_working = number == signal.SIGCONT
        for process in filter(None, (self.agent, self.web)):
            process.send_signal(number)

    def freeze(self, seconds: float) -> None:
        self.signal(signal.SIGSTOP)
        time.sleep(seconds)
        self.signal(signal.SIGCONT)

    def freeze_agent(self, seconds: float) -> None:
        """The web server keeps working."""
        assert self.agent is not None
        self.agent.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self.agent.send_signal(signal.SIGCONT)

    def crash(self) -> None:
        self.set_link("down")  # first, so that no ICMP error or TCP reset gets out
        self.signal(signal.SIGKILL)

    def block_log(self) -> None:
        self.log_reader.send_signal(signal.SIGSTOP)
        os.waitpid(self.log_reader.pid, os.WUNTRACED)
        filler = os.open(f"/proc/self/fd/{self.log}", os.O_WRONLY | os.O_NONBLOCK)  # the agent's end stays blocking
        for size in 4096, 1:
            with contextlib.suppress(BlockingIOError):
                while True:
                    os.write(filler, b"\n" * size)


class Site:
    """The machines, and the faults that involve several of them. The victim is the web machine for single faults.

    The system is "consul", "selkie", or the absolute path of another selkie program."""

    def __init__(self, switch: Any, system: str) -> None:
        if system == "consul":
            configure_consul()
        self.switch = switch
        self.machines = [Machine(switch, system, name) for name in NUMBERS]
        self.newcomers = [Machine(switch, system, name) for name in NEWCOMERS]
        self.infra, self.webs, self.client = self.machines[:3], self.machines[3:-1], self.machines[-1]
        self.victim = self.webs[2]
        self.restart_agents(SEEDS)
        for machine in self.webs:
            spawn(machine.start_web)

    def restart_agents(self, seeds_of_first: tuple[str, ...]) -> None:
        """All get SIGTERM at once. infra1 has a head start; each other starts when its old process has ended."""
        for agent in filter(None, (machine.agent for machine in self.machines)):
            agent.terminate()
        self.machines[0].start_agent(seeds_of_first)
        time.sleep(HEAD_START_S)
        for machine in self.machines[1:]:
            spawn(machine.start_agent)

    def add_newcomers(self) -> None:
        """The web machines then are a minority."""
        for machine in self.newcomers:
            machine.start_agent()

    def drop(self, group: list[Machine], condition: str) -> None:
        """The switch silently drops matching packets between the group and the rest. This replaces earlier rules."""
        ips = "{" + ",".join(machine.ip for machine in group) + "}"
        directions = ("saddr", "daddr"), ("daddr", "saddr")
        self.switch.filter(*(f"ip {one} {ips} ip {other} != {ips} {condition} drop" for one, other in directions))

    def isolate(self, group: list[Machine], condition: str = "") -> None:
        for machine in group:
            machine.is_working = False
        self.drop(group, condition)

    def isolate_for(self, machine: Machine, seconds: float) -> None:
        self.isolate([machine])
        time.sleep(seconds)
        self.switch.filter()
        machine.is_working = True

    def lose_outgoing(self, machine: Machine, percent: int) -> None:
        machine.is_working = False
        self.switch.filter(f"ip saddr {machine.ip} numgen random mod 100 < {percent} drop")

    def cut_gossip(self) -> None:
        """Only the client's web requests pass. With single ports, some versions of nft merge the comparisons."""
        ports = f"{WEB_PORTS[0]}-{WEB_PORTS[-1]}"
        self.drop([self.client], f"th sport != {ports} th dport != {ports}")

    def crash_leader(self) -> None:
        """Consul names its Raft leader. selkie has none, and names the agent that is asked."""
        leader = json.loads(self.infra[0].api("status/leader")[1]).split(":")[0]
        self.infra[SEEDS.index(leader)].crash()

    def write(self, sizes: list[int], pause_s: float = 0) -> int:
        """Returns the size of the values that were accepted."""
        accepted = 0
        for number, size in enumerate(sizes):
            accepted += size if self.infra[2].api(f"kv/ban/{size}/{number}", "x" * size)[0] == 200 else 0
            time.sleep(pause_s)
        return accepted

    def fill_store(self) -> None:
        """Both systems get the same writes. selkie refuses those beyond its 1 MiB."""
        accepted = self.write([16000] * 66 + [1000] * 20 + [2] * 20)
        assert accepted > 1_000_000, f"the store accepted only {accepted} bytes"
