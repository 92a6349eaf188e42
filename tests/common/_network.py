"""Agents on hosts of their own, which a switch connects.

Each host is a network namespace. The switch is a bridge in the namespace of the test, and nftables there loses or cuts
what passes it. All of this, and the agents, belongs to namespaces that end with the test, however it ends.
"""

import itertools
import json
import os
import signal
import subprocess
import sys
import time
import unittest

import _agents
import _selkie

# The tests that import this module also use the helpers of these directories.
sys.path += [str(_selkie.SOURCE / "tests" / name) for name in ("agent", "network")]

SKIPPED = 77
OWN = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
if os.geteuid() != 0:
    OWN.append("--map-root-user")


def skip_without_namespaces():
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    for command in (["ip", "-V"], ["nft", "-v"], [*OWN, "mount", "-t", "tmpfs", "none", "/run"]):
        try:
            subprocess.run(command, check=True, capture_output=True, text=True)
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"skipped: {' '.join(command)}: {getattr(error, 'stderr', None) or error}")
            sys.exit(SKIPPED)


def main():
    """Run the tests of the program, with a network of their own."""
    if "SELKIE_TEST_NETWORK" not in os.environ:
        skip_without_namespaces()
        os.environ["SELKIE_TEST_NETWORK"] = str(os.getpid())  # names carry it
        os.execvp(OWN[0], [*OWN, sys.executable, *sys.orig_argv[1:]])
    run("mount", "-t", "tmpfs", "none", "/run")  # where `ip netns` keeps its names
    unittest.main()


def run(*command, text=None):
    done = subprocess.run(command, input=text, capture_output=True, text=True)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}: {done.stderr}")


def drop(*matches):
    """Replaces the firewall rules of the test's own namespace."""
    rules = "".join(f"{match} drop\n" for match in matches)
    chain = f"chain input {{\ntype filter hook input priority 0\n{rules}}}"
    run("nft", "-f", "-", text=f"flush ruleset\ntable ip selkie {{\n{chain}\n}}\n")


class Network:
    """A switch, and the agents on the hosts at its ports."""

    numbers = itertools.count(1)  # of hosts: the kernel takes a while to remove those of the last test

    def __init__(self):
        self.prefix = f"selk{os.environ['SELKIE_TEST_NETWORK']}"
        self.is_encrypted = True
        self.hosts = []
        self.members = []

    def __enter__(self):
        self.agents = _agents.Agents().__enter__()
        self.key = self.agents.folder / "cluster.key"
        self.key.write_text(_selkie.run("keygen")[1])
        self.key.chmod(0o600)
        run("ip", "link", "add", "name", self.prefix, "type", "bridge")
        run("ip", "link", "set", self.prefix, "up")
        self.filter()
        return self

    def __exit__(self, *error):
        self.agents.__exit__(*error)
        for host in self.hosts:
            run("ip", "netns", "delete", host)
        run("ip", "link", "delete", self.prefix)

    def add_host(self, *addresses):
        """Connect a host with these addresses to the switch; its namespace has the name of its port there."""
        name = f"{self.prefix}-{next(self.numbers)}"
        run("ip", "netns", "add", name)
        self.hosts.append(name)
        self.connect(name)
        for device in ("lo", "eth0"):
            run("ip", "-n", name, "link", "set", device, "up")
        for address in addresses:
            run("ip", "-n", name, "address", "add", address, "dev", "eth0", *(["nodad"] if ":" in address else []))
        return name

    def connect(self, host):
        run("ip", "link", "add", host, "master", self.prefix, "type", "veth", "peer", "name", "eth0", "netns", host)
        run("ip", "link", "set", host, "up")

    def add_link(self, host, device, address):
        """Give a host another connection to the switch."""
        port = f"{self.prefix}-{next(self.numbers)}"
        run("ip", "link", "add", port, "master", self.prefix, "type", "veth", "peer", "name", device, "netns", host)
        run("ip", "link", "set", port, "up")
        run("ip", "-n", host, "link", "set", device, "up")
        run("ip", "-n", host, "address", "add", address, "dev", device)

    def start_member(self, namespace, *flags, name=None, **options):
        """Start an agent on a host."""
        name = name or f"member-{len(self.agents.all) + 1}"
        access = ("--key", self.key) if self.is_encrypted else ("--trusted-network",)
        access = () if "--credential" in flags else access
        flags = (*access, "--name", name, "--log-format", "json", *flags)
        member = self.agents.start(*flags, name=name, namespace=namespace, **options)
        member.namespace = namespace
        self.members.append(member)
        return member

    def start(self, count, *addresses):
        """Start members that join the first one, on hosts with these addresses, or with one of IPv4."""
        addresses = addresses or ("10.0.0.{}/24",)
        for number in range(1, count + 1):
            host = self.add_host(*(address.format(number) for address in addresses))
            self.start_member(host, *(("--join", self.members[0].address) if self.members else ()))

    def filter(self, *rules):
        """What the switch drops from now on; nothing without rules."""
        rules = "\n".join(("type filter hook forward priority 0", *rules))
        run("nft", "-f", "-", text=f"flush ruleset\ntable bridge selkie {{\nchain forward {{\n{rules}\n}}\n}}\n")

    def cut(self, *pairs):
        """Drop all that the first members of a pair send to the second ones."""
        def ports(members):
            return "{" + ", ".join(f'"{member.namespace}"' for member in members) + "}"

        self.filter(*(f"iifname {ports(senders)} oifname {ports(receivers)} drop" for senders, receivers in pairs))

    def divide(self, part, rest):
        self.cut((part, rest), (rest, part))

    def lose(self, percent):
        self.filter(f"numgen random mod 100 < {percent} drop")

    def kill(self, member):
        member.signal(signal.SIGKILL)
        member.exit_code()
        self.members.remove(member)

    def agree(self, what, *parts, within=_agents.DEADLINE):
        """Wait until the members of each part, or all, know exactly each other, and print how many seconds it took.

        `within` states how fast members have to be. Only the tests of `make slow` give it, so that a busy machine
        cannot block a merge.
        """
        start = time.monotonic()
        parts = parts or [self.members]
        while True:
            views = [[member.json("info") for member in part] for part in parts]
            seconds = time.monotonic() - start
            if all(is_agreed(view) for view in views):
                return print(f"{what}: {seconds:.1f} s, at most {within} s", flush=True)
            if seconds > within:
                known = [[info["members"] for info in view] for view in views]
                raise AssertionError(f"{what}: no agreement after {seconds:.1f} s: {known}")
            time.sleep(0.1)


def is_agreed(infos):
    statuses = [info["members"] for info in infos]
    return all(status["alive"] == len(infos) and status["suspect"] == 0 for status in statuses)


def entries(log):
    """What a log in JSON says, without the pauses that a busy machine causes. Its last line may be half written."""
    entries = [json.loads(line) for line in log.split(b"\n")[:-1] if line.startswith(b"{")]
    return [entry for entry in entries if not entry["message"].startswith(_selkie.PAUSE)]


class Reports:
    """What the logs of some members say from now on."""

    def __init__(self, members):
        self.sizes = {member: member.log.stat().st_size for member in members}

    def entries(self, member):
        return entries(member.log.read_bytes()[self.sizes[member] :])

    def failures(self):
        """When who reported the failure of which member."""
        return sorted(
            f"{entry['time']} {member.log.stem}: {entry['message']}"
            for member in self.sizes
            for entry in self.entries(member)
            if entry["message"].endswith(" failed")
        )

    def failed(self):
        """The addresses of members that were reported as failed. A member's name can reach others later than that."""
        return {report.split()[-2] for report in self.failures()}


def watch(members, seconds):
    """The failures that they report in this time."""
    reports = Reports(members)
    time.sleep(seconds)
    return reports.failures()
