"""The site of bench/balance, with selkie or with Consul: a reader, a seed, and machines with instances of `web`.

The reader is the agent that the consumers ask. Its machine is the network namespace of this process, and routes between
the others. Each of those is a namespace behind a bench_relay. All files are in the current directory."""

from __future__ import annotations

import concurrent.futures
import json
import os
import pathlib
import re
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

from _fault_site import API, CONSUL, CONSUL_TUNING, DNS, SELKIE, ask_agent
from _fixtures import agents, containers, manual, namespaces, network, slow_network

NAME, PORT = "web.service.selkie", 8080
READER, SEED = (0, 1), (2, 1)  # the subnet and the number in it
WEB_SUBNET = 1
HOST_NAME, HOST_IP = "web.example", "10.0.1.2"  # unbound has this record for the first machine
LINE = "1000", "1000", "0"  # Mbit/s, KB of queue, and loss
TRAEFIK_RECIPE: list[str] = manual.section("docs/discovery.md", "Traefik")[0].commands
Item = TypeVar("Item")
Result = TypeVar("Result")


def together(function: Callable[[Item], Result], items: Sequence[Item], threads: int = 100) -> list[Result]:
    with concurrent.futures.ThreadPoolExecutor(threads) as pool:
        return list(pool.map(function, items))


def write(name: str, text: str) -> pathlib.Path:
    path = pathlib.Path(name).absolute()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    return path


def start(log_name: str, *command: object) -> subprocess.Popen[bytes]:
    with open(f"{log_name}.log", "ab") as log:
        return subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=log, stderr=log)


class Machine:
    """It has an address of each IP version. Its agent uses `ip`."""

    def __init__(self, site: Site, name: str, subnet: int, number: int) -> None:
        self.site, self.name = site, name
        self.ipv4, self.ipv6 = f"10.0.{subnet}.{number}", f"fd00:{subnet + 1}::{number:x}"
        self.ip = self.ipv6 if site.uses_ipv6 else self.ipv4
        self.flags: list[str] = []

    def add_addresses(self) -> None:
        addresses = f"address add {self.ipv4}/24 dev eth0", f"address add {self.ipv6}/64 dev eth0 nodad"
        containers.ip(self.name, "link set lo up", "link set eth0 up", *addresses)

    def connect(self, rtt_ms: float) -> None:
        network.run("ip", "netns", "add", self.name)
        near = slow_network.open_device(self.name, slow_network.IFF_TUN)
        far = namespaces.call(self.name, slow_network.open_device, "eth0", slow_network.IFF_TUN)
        relay = SELKIE.parent / "bench/bench_relay"
        subprocess.Popen([str(word) for word in (relay, near, far, rtt_ms, *LINE)], pass_fds=(near, far))
        self.add_addresses()
        containers.ip(self.name, "route add 10.0.0.0/16 dev eth0", "route add fd00::/16 dev eth0")
        routes = (f"route add {ip} dev {self.name}" for ip in (self.ipv4, self.ipv6))
        containers.ip(self.site.reader.name, f"link set {self.name} up", *routes)

    # ---- The agent ----

    def agent_command(self) -> list[object]:
        name, system = self.name, self.site.system
        own, seed = (f"[{ip}]" if self.site.uses_ipv6 else ip for ip in (self.ip, self.site.seed.ip))
        if system == "consul":
            flags = f"-node {name} -bind {own} -retry-join {seed}:8301 -data-dir {name} -config-file consul.json"
            flags += " -server -bootstrap" if self is self.site.seed else ""
            return [CONSUL, "agent", *flags.split(), *self.flags]
        flags = f"--name {name} --bind {own}:7946 --join {seed}:7946 --trusted-network --socket {name}.sock"
        flags += f" --snapshot {name}.snapshot --consul-api {API} --consul-anonymous catalog,register"
        return [SELKIE if system == "selkie" else system, "agent", *flags.split(), *self.flags]

    def start_agent(self) -> None:
        self.agent: subprocess.Popen[bytes] = namespaces.call(self.name, start, self.name, *self.agent_command())

    def restart_agent(self) -> None:
        self.agent.terminate()
        self.agent.wait()
        self.start_agent()

    def starve_agent(self, seconds: float) -> None:
        """It answers probes up to 90 ms late."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.agent.send_signal(signal.SIGSTOP)
            time.sleep(0.09)
            self.agent.send_signal(signal.SIGCONT)
            time.sleep(0.005)

    def put(self, path: str, body: str = "") -> None:
        agents.until(lambda: namespaces.call(self.name, ask_agent, f"agent/{path}", body)[0] == 200)

    # ---- Its instances ----

    def listen(self, port: int = PORT, address: str = "") -> None:
        self.site.servers.start(self.name, address or self.ip, port)
        self.site.instances[f"{address or self.ip}:{port}"] = None

    def close(self, port: int = PORT) -> None:
        self.site.servers.stop(self.ip, port)

    def add(self, port: int = PORT, address: str = "", weight: int = 1, host_name: str = "") -> None:
        """Starts a server, and registers it."""
        self.listen(port, address)
        service = {
            "Name": "web",
            "ID": f"web-{port}",
            "Address": host_name or address,
            "Port": port,
            "Tags": re.findall(r"--service-tag '(.*)'", "\n".join(TRAEFIK_RECIPE)),
            "Weights": {"Passing": weight, "Warning": 1},
            "Check": {"TTL": "1h", "Status": "passing"},
        }
        self.put("service/register", json.dumps(service))

    def remove(self, port: int = PORT) -> None:
        self.put(f"service/deregister/web-{port}")

    def drain(self) -> None:
        self.put(f"service/maintenance/web-{PORT}?enable=true")

    def undrain(self) -> None:
        self.put(f"service/maintenance/web-{PORT}?enable=false")

    def pass_check(self) -> None:
        self.put(f"check/pass/service:web-{PORT}")

    def fail_check(self) -> None:
        self.put(f"check/fail/service:web-{PORT}")


class Site:
    """The system is "consul", "selkie", or the absolute path of another selkie program."""

    def __init__(self, system: str, uses_ipv6: bool) -> None:
        self.system, self.uses_ipv6 = system, uses_ipv6
        self.servers: Any = containers.WebServers().__enter__()  # they end with this process
        self.instances: dict[str, None] = {}  # all that have existed, in order
        self.machines: list[Machine] = []
        self.reader, self.seed = Machine(self, "reader", *READER), Machine(self, "seed", *SEED)
        write("consul.json", json.dumps(CONSUL_TUNING | {"domain": "selkie", "disable_update_check": True}))
        self.make_router()
        self.seed.connect(0)
        self.seed.start_agent()

    def make_router(self) -> None:
        network.run("ip", "netns", "attach", self.reader.name, str(os.getpid()))
        network.run("ip", "link", "add", "eth0", "type", "bridge")
        self.reader.add_addresses()
        for setting in "ipv4/ip_forward", "ipv6/conf/all/forwarding":  # of this namespace
            write(f"/proc/sys/net/{setting}", "1")

    def start_reader(self) -> None:
        """It also answers at port 53 of its IPv4 address: resolv.conf cannot name a port, and Consul has only one."""
        loopback, port = DNS.split(":")
        ips = loopback, self.reader.ipv4
        if self.system == "consul":
            self.reader.flags += ["-client", " ".join(ips)]
        else:
            self.reader.flags += [f"--dns={ip}:{port}" for ip in ips]
        rule = f"ip daddr {self.reader.ipv4} meta l4proto {{ tcp, udp }} th dport 53 dnat to {self.reader.ipv4}:{port}"
        for hook in "output", "prerouting":
            network.run("nft", f"table ip dns {{ chain {hook} {{ type nat hook {hook} priority 0; {rule}; }}; }}")
        self.reader.start_agent()

    def limit_addresses(self, count: int) -> None:
        if self.system == "consul":
            self.reader.flags += ["-hcl", f"dns_config {{ a_record_limit = {count} }}"]
        else:
            self.reader.flags += [f"--dns-max-addresses={count}"]
        self.reader.restart_agent()

    def add_machine(self, rtt_ms: float, subnet: int = WEB_SUBNET) -> Machine:
        number = len(self.machines) + 1
        machine = Machine(self, f"web-{number}", subnet, 2 * number)
        self.machines.append(machine)
        machine.connect(rtt_ms)
        machine.start_agent()
        return machine

    def add_webs(self, *rtts_ms: float, subnet: int = WEB_SUBNET) -> list[Machine]:
        """Adds machines with one instance each."""
        machines = [self.add_machine(rtt_ms, subnet) for rtt_ms in rtts_ms]
        for machine in machines:
            machine.add()
        return machines

    def running_instances(self) -> list[str]:
        return [f"{ip}:{port}" for ip, port in list(self.servers.running)]

    def is_reader_complete(self) -> bool:
        status, body, _ = ask_agent("health/service/web?passing")
        return status == 200 and len(json.loads(body)) == len(self.servers.running)

    def wait_for_probes(self, rounds: int) -> None:
        """An agent probes every second, but its neighbour every other time. DNS caches a round-trip time for 10 s."""
        if self.system != "consul":
            time.sleep(rounds * 2 * (len(self.machines) + 1) + 10)
