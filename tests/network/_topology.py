"""Machines with several networks, and the switches, routers, firewalls and tunnels between them.

A machine is a network namespace with its own host name and /etc/hosts. It exists from its first interface on, and so
does a switch. `a`, `b` and `c` are the members of a cluster, `d` is a later one, and `x` is a guest such as a laptop. A
test has a process of its own (see _address_case.py), so nothing is removed at its end."""

import collections
import itertools
import shlex
import shutil
import socket
import subprocess
import time
import unittest

import _namespaces
from _network import _agents, run

MEMBERS = "abc"
NUMBER = {"a": 1, "b": 2, "c": 3, "d": 4, "x": 9}  # in addresses and host names
CLUSTER_PORTS = "meta l4proto {tcp, udp} th dport {7946, 7950, 8080}"  # the agent, a program, and a service
WIREGUARD_PORT = 51820


def each(pattern, machines=MEMBERS):
    """A value for each machine, with its number in place of `{}`."""
    return {machine: pattern.format(NUMBER[machine]) for machine in machines}


def is_listening(path):
    with socket.socket(socket.AF_UNIX) as client:
        return client.connect_ex(str(path)) == 0


class Topology:
    def __init__(self, directory):
        self.directory = directory
        self.machines, self.switches = set(), set()
        self.ports = {}  # of the switches, by the machine and device at their other end
        self.port_numbers = itertools.count()
        self.join = {"a": None, "b": "host1", "c": "host1"}
        self.flags = {}  # further flags of a machine's agent
        self.advertise = {}
        self.hosts = collections.defaultdict(dict)  # the addresses of names, on each machine
        self.tunnels, self.tunnel_peers = {}, {}

    # ---- Machines ----

    def shell(self, machine, script):
        run("nsenter", f"--net=/run/netns/{machine}", "sh", "-ec", script)

    def ip(self, machine, *lines):
        run("ip", "-n", machine, "-batch", "-", text="\n".join(lines))

    def ip_each(self, *lines, on=MEMBERS):
        """With the number of each machine in place of `{}`."""
        for machine in on:
            self.ip(machine, *(line.format(NUMBER[machine]) for line in lines))

    def nic(self, machine, device, switch, *addresses, via=()):
        """Connect an interface to a switch. `via` has the gateways of default routes."""
        lines = []
        if machine not in self.machines:
            self.machines.add(machine)
            lines.append(f"netns add {machine}")
        if switch not in self.switches:
            self.switches.add(switch)
            lines.append(f"link add name {switch} up type bridge mcast_snooping 0")
        port = self.ports[machine, device] = f"port{next(self.port_numbers)}"
        lines.append(f"link add name {port} up master {switch} type veth peer name {device} netns {machine}")
        run("ip", "-batch", "-", text="\n".join(lines))
        lines = ["link set lo up", f"link set {device} up"]
        lines += [f"address add {value} dev {device} {'nodad' if ':' in value else ''}" for value in addresses]
        lines += [f"route add default via {gateway}" for gateway in ([via] if isinstance(via, str) else via)]
        self.ip(machine, *lines)

    def nic_each(self, device, switch, *addresses, via=(), on=MEMBERS):
        """With the number of each machine in place of `{}`, in the switch and the addresses."""
        for machine in on:
            self.nic(machine, device, *(text.format(NUMBER[machine]) for text in (switch, *addresses)), via=via)

    def name(self, name, *addresses, on=MEMBERS):
        """Programs that run already see the change."""
        for machine in on:
            self.hosts[machine][name] = addresses
            self.write_hosts(machine)

    def write_hosts(self, machine):
        names = {"localhost": ["127.0.0.1"], **self.hosts[machine]}
        lines = [f"{address} {name}\n" for name, addresses in names.items() for address in addresses]
        (self.directory / f"{machine}.hosts").write_text("".join(lines))

    def join_all(self, seeds):
        self.join.update(dict.fromkeys(MEMBERS, seeds))

    def launcher(self, machine, program):
        """A script that runs a program with the names of a machine. Start it in the machine's network namespace."""
        hosts, script = self.directory / f"{machine}.hosts", self.directory / f"{machine}.{program.name}.sh"
        if not hosts.exists():
            self.write_hosts(machine)
        inside = f'mount --bind {hosts} /etc/hosts; hostname host{NUMBER[machine]}; exec {program} "$@"'
        script.write_text(f'#!/bin/sh\nexec unshare --mount --uts sh -ec {shlex.quote(inside)} sh "$@"\n')
        script.chmod(0o755)
        return script

    def socket(self, machine, family, kind=socket.SOCK_STREAM, protocol=0):
        return _namespaces.call(machine, socket.socket, family, kind, protocol)

    # ---- Switches ----

    def set_ports(self, machines, device, setting):
        lines = [f"link set {self.ports[machine, device]} {setting}" for machine in machines]
        run("ip", "-batch", "-", text="\n".join(lines))

    def unplug(self, machines, device):
        """The interfaces lose their carrier, and keep their addresses."""
        self.set_ports(machines, device, "down")

    def plug(self, machines, device):
        self.set_ports(machines, device, "up")

    def isolate(self, machines, device):
        """The switch drops all packets of these interfaces, which notice nothing."""
        self.set_ports(machines, device, "nomaster")

    def connect(self, machines, device, switch):
        self.set_ports(machines, device, f"master {switch}")

    # ---- Routers and firewalls ----

    def router(self, name, **addresses):
        """Its address at each switch. Its interfaces have the names of the switches."""
        for switch, address in addresses.items():
            self.nic(name, switch, switch, address)
        self.forward(name)

    def sysctl(self, machine, name, value):
        self.shell(machine, f"echo {value} >/proc/sys/net/{name}")

    def forward(self, machine):
        self.sysctl(machine, "ipv4/ip_forward", 1)

    def nft(self, machine, hook, *rules):
        kind, family = ("nat", "ip") if hook.endswith("routing") else ("filter", "inet")
        chain = "; ".join((f"type {kind} hook {hook} priority 0", *rules))
        self.shell(machine, f"nft 'table {family} t {{ chain {hook} {{ {chain}; }}; }}'")

    def firewall(self, machine, allowed=""):
        """A stateful firewall, which lets in replies, and what `allowed` matches at the ports of the cluster."""
        always = ("iif lo", "ct state established,related", "meta l4proto ipv6-icmp")
        self.nft(machine, "input", *(f"{match} accept" for match in (*always, f"{allowed} {CLUSTER_PORTS}")), "drop")

    def nat_router(self, name, outside, inside):
        """A router that masquerades the switch `name` to the switch `internet`."""
        self.nic(name, "wan", "internet", outside)
        self.nic(name, "lan", name, inside)
        self.forward(name)
        self.nft(name, "postrouting", "oifname wan masquerade")

    def publish(self, router, outside, inside, match=""):
        self.nft(router, "prerouting", f"ip daddr {outside} {match} dnat to {inside}")

    # ---- WireGuard ----

    def plan_tunnels(self, endpoints):
        """A mesh with the addresses 100.64.0.N. A machine reaches another at endpoints[machine][other]."""
        if not shutil.which("wireguard-go") or not shutil.which("wg"):
            raise unittest.SkipTest("wireguard-go or wg is not installed")
        for machine in MEMBERS:
            key = self.directory / f"{machine}.wg"
            run("sh", "-ec", f"umask 077; wg genkey >{key}; wg pubkey <{key} >{key}.public")
        for machine in MEMBERS:
            self.tunnel_peers[machine] = [
                f"peer $(cat {self.directory}/{other}.wg.public) allowed-ips 100.64.0.{NUMBER[other]}/32 "
                f"endpoint {endpoints[machine][other]}:{WIREGUARD_PORT}"
                for other in MEMBERS
                if other != machine
            ]

    def start_tunnels(self, machines=MEMBERS):
        for machine in machines:
            self.start_tunnel(machine)
        # If both ends begin WireGuard's handshake at once, it takes 5 s. So open the paths one by one.
        for machine in machines:
            for address in each("100.64.0.{}").values():
                with self.socket(machine, socket.AF_INET, socket.SOCK_DGRAM) as client:
                    client.sendto(b"", (address, 9))
                time.sleep(0.2)

    def start_tunnel(self, machine):
        sockets = self.directory / f"{machine}.wireguard"  # all interfaces have one name, and so would their sockets
        sockets.mkdir(exist_ok=True)
        enter = ["nsenter", f"--net=/run/netns/{machine}", "unshare", "--mount", "sh", "-ec"]
        mount = f"mkdir -p /run/wireguard; mount --bind {sockets} /run/wireguard"
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        self.tunnels[machine] = subprocess.Popen([*enter, f"{mount}; exec wireguard-go -f wg0"], **quiet)
        _agents.until(lambda: is_listening(sockets / "wg0.sock"))  # wg takes a socket that refuses it for a stale one
        settings = f"listen-port {WIREGUARD_PORT} private-key {self.directory}/{machine}.wg"
        run(*enter, f"{mount}; wg set wg0 {settings} {' '.join(self.tunnel_peers[machine])}")
        self.ip(machine, f"address add 100.64.0.{NUMBER[machine]}/24 dev wg0", "link set wg0 up")

    def stop_tunnel(self, machine):
        tunnel = self.tunnels.pop(machine)
        tunnel.terminate()
        tunnel.wait()
