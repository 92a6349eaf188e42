"""The consumers of bench/balance: real programs, with the recipes of the manual.

A consumer's name is a program and options, as in `haproxy+dnsmasq+udp`. Without a forwarder it asks the reader. Only
the addresses in a recipe change, and the number of haproxy's slots."""

from __future__ import annotations

import concurrent.futures
import ctypes
import itertools
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
from typing import Protocol

from _balance_site import HOST_IP, HOST_NAME, NAME, TRAEFIK_RECIPE, Site, start, together, write
from _fault_site import DNS
from _fixtures import CONDA, ROOT, agents, manual, namespaces, network, nginx, recipes, resolved, unbound

TOOLS = ROOT / "build/tools"
PROGRAMS = {
    "haproxy": "haproxy",
    "nginx": f"{TOOLS}/new-nginx/sbin/nginx",
    "traefik": f"{CONDA}/traefik",
    "glibc": "cc",
    "musl": "musl-gcc",
    "dnsmasq": "dnsmasq",
    "unbound": "unbound",
    "resolved": "systemd-resolved",
}
FORWARDERS = {"dnsmasq": "127.0.0.1", "unbound": "127.0.0.2", "resolved": "127.0.0.53"}
OPTIONS = "udp", "remote"  # haproxy asks its forwarder over UDP; a C library runs on the seed's machine
CONNECTIONS = 10
CLONE_NEWNS = 0x20000
FAILED = "failed"
ports = itertools.count(2000)

os.environ["PATH"] += f":/usr/sbin:/sbin:{TOOLS}"


def find_missing_programs(consumer: str) -> list[str]:
    return [PROGRAMS[word] for word in consumer.split("+") if word in PROGRAMS and not shutil.which(PROGRAMS[word])]


def replace(recipe: str, pattern: str, new: str) -> str:
    changed, count = re.subn(pattern, new, recipe)
    assert count == 1, f"the recipe has {pattern!r} {count} times"
    return changed


def cover(path: str, name: str, text: str) -> None:
    """Replaces a file of the system, only in this thread's mount namespace."""
    network.run("mount", "--bind", write(name, text), path)


# ---- Forwarders ----


def start_dnsmasq() -> None:
    config = write("dnsmasq.conf", manual.file("docs/dns.md", "/etc/dnsmasq.d/selkie.conf"))
    # With --no-daemon, it would serve one TCP client and nobody else.
    flags = "--keep-in-foreground --no-resolv --no-hosts --pid-file --log-facility=- --bind-interfaces"
    start("dnsmasq", "dnsmasq", *flags.split(), f"--listen-address={FORWARDERS['dnsmasq']}", f"--conf-file={config}")


def start_unbound() -> None:
    write("hints", unbound.HINTS)
    base = replace(unbound.UNBOUND, "127.0.0.1", FORWARDERS["unbound"])
    base += f'server:\n    local-data: "{HOST_NAME} A {HOST_IP}"\n'
    config = write("unbound.conf", base + manual.file("docs/dns.md", "/etc/unbound/unbound.conf.d/selkie.conf"))
    start("unbound", "unbound", "-d", "-c", config)


def start_resolved() -> None:
    """Runs the commands of the manual's unit, with a bus in the site's /run."""
    users = pathlib.Path("/etc/passwd").read_text()
    cover("/etc/passwd", "passwd", f"systemd-resolve:x:0:0::/:/bin/false\n{users}")
    for directory in "/run/dbus", "/run/systemd":
        os.makedirs(directory, exist_ok=True)
    start("dbus", "dbus-daemon", "--session", "--address=unix:path=/run/dbus/system_bus_socket")
    agents.until(lambda: os.listdir("/run/dbus"))
    start("resolved", PROGRAMS["resolved"])
    agents.until(lambda: subprocess.run(["resolvectl", "dns"], capture_output=True).returncode == 0)
    for command in re.findall(r"^ExecStart=(.*)", resolved.unit(), re.M):
        network.run(*command.split())


def start_name_servers(site: Site, consumers: list[str]) -> None:
    """Starts the reader, and the forwarders that these consumers use."""
    words = "+".join(consumers).split("+")
    if not os.path.exists("/etc/resolv.conf") and os.path.realpath("/etc/resolv.conf").startswith("/run/"):
        write(os.path.realpath("/etc/resolv.conf"), "")  # the site's /run is empty
    cover("/etc/resolv.conf", "resolv.conf", "")
    cover("/etc/nsswitch.conf", "nsswitch.conf", "hosts: dns\npasswd: files\ngroup: files\n")
    site.start_reader()
    if "resolved" in words:
        start_resolved()
    if "dnsmasq" in words:
        start_dnsmasq()
    if "unbound" in words:
        start_unbound()


# ---- Consumers ----


class Consumer(Protocol):
    def send(self, count: int) -> list[str]:
        """Returns for each request the instance that got it, or FAILED."""

    def reload(self) -> None:
        """Reloads its configuration, if it has one."""


class Balancer:
    def __init__(self, port: int, process: subprocess.Popen[bytes], reload_signal: int | None) -> None:
        self.port, self.process, self.reload_signal = port, process, reload_signal

    def get(self) -> str:
        try:
            with socket.create_connection(("127.0.0.1", self.port), timeout=20) as connection:
                connection.sendall(b"GET / HTTP/1.0\r\nHost: shop.example\r\n\r\n")
                head, _, body = connection.makefile("rb").read().decode().partition("\r\n\r\n")
        except OSError:
            return FAILED
        return body if re.match(r"HTTP/1\.. 200", head) else FAILED

    def send(self, count: int) -> list[str]:
        return together(lambda _: self.get(), range(count), CONNECTIONS)

    def reload(self) -> None:
        if self.reload_signal is not None:
            self.process.send_signal(self.reload_signal)


def start_haproxy(name: str, forwarder: str | None, instance_count: int) -> Balancer:
    port = next(ports)
    recipe = replace(manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg"), "bind :80", f"bind :{port}")
    recipe = replace(recipe, "web 100", f"web {max(100, instance_count)}")
    if forwarder and "+udp" in name:
        recipe = replace(recipe, DNS, f"{forwarder}:53")
    elif forwarder:
        over_tcp = replace(recipes.HAPROXY_OVER_TCP, "127.0.0.1", forwarder)
        recipe = replace(recipe, r"nameserver .*\n *accepted_payload_size .*\n", over_tcp)
    config = write(f"{name}.cfg", recipes.HAPROXY_BASE.format(socket=f"unix@{name}.sock") + recipe)
    return Balancer(port, start(name, PROGRAMS["haproxy"], "-W", "-db", "-f", config), signal.SIGUSR2)


def start_nginx(name: str, forwarder: str | None) -> Balancer:
    port = next(ports)
    server = manual.file("docs/discovery.md", "/etc/nginx/conf.d/selkie.conf")
    write(f"{name}/conf.d/selkie-upstream.conf", replace(recipes.NGINX_UPSTREAM, DNS, forwarder or DNS))
    write(f"{name}/conf.d/selkie.conf", replace(server, "listen 81", f"listen {port}"))
    config = write(f"{name}/nginx.conf", f"error_log stderr; {nginx.BASE}")
    process = start(name, PROGRAMS["nginx"], "-e", "stderr", "-p", config.parent, "-c", config)
    return Balancer(port, process, signal.SIGHUP)


def start_traefik(name: str) -> Balancer:
    port = next(ports)
    (command,) = (line for line in TRAEFIK_RECIPE if line.startswith("traefik "))
    flags = replace(command, ":8000", f":{port}").split()[1:]
    return Balancer(port, start(name, PROGRAMS["traefik"], *flags, "--global.checknewversion=false"), None)


class Library:
    """A program that would connect to the first address of getaddrinfo. Its thread has a resolv.conf of its own."""

    def __init__(self, site: Site, name: str, forwarder: str | None) -> None:
        self.site, self.name, self.program = site, name, name.split("+")[0]
        self.machine = site.seed if "+remote" in name else site.reader
        if not os.path.exists(self.program):
            network.run(PROGRAMS[self.program], ROOT / "tests/network/resolve.c", "-o", self.program)
        self.thread = concurrent.futures.ThreadPoolExecutor(1)
        self.thread.submit(self.use_name_server, forwarder or site.reader.ipv4).result()

    def use_name_server(self, ip: str) -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
            raise OSError(ctypes.get_errno(), "unshare")
        cover("/etc/resolv.conf", f"{self.name}.conf", f"nameserver {ip}\n")

    def send(self, count: int) -> list[str]:
        command = f"./{self.program}", NAME, str(count)
        output = self.thread.submit(namespaces.call, self.machine.name, subprocess.check_output, command).result()
        instances = {instance.rpartition(":")[0]: instance for instance in self.site.running_instances()}
        ips = output.decode().split()
        assert len(ips) == count, output
        return [instances.get(ip, FAILED) for ip in ips]

    def reload(self) -> None:
        pass


def start_consumer(site: Site, name: str) -> Consumer:
    program, *options = name.split("+")
    forwarder = next((FORWARDERS[option] for option in options if option in FORWARDERS), None)
    if program == "haproxy":
        return start_haproxy(name, forwarder, len(site.instances))
    if program == "nginx":
        return start_nginx(name, forwarder)
    if program == "traefik":
        return start_traefik(name)
    return Library(site, name, forwarder)
