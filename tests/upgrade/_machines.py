"""Machines whose agent has a store, and changes between the previous release and this version."""

import json
import os
import re
import subprocess
import unittest

import _earlier
import _manual
import _network
from _network import _agents, _selkie
from _registration import request, stop

OLD, NEW = "the previous release", "this version"
SEEDS = "10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4"
RESTART = "systemctl restart selkie"
STEP = _manual.block("docs/upgrading.md", "selkie wait --members").strip().split(" && ")


def documented_command(beginning):
    """A command that stands in a sentence of upgrading.md."""
    page = (_earlier.ROOT / "docs/upgrading.md").read_text()
    return re.search(f"`({re.escape(beginning)}[^`]*)`", page)[1]


def documented_restart(can_be_ready, members):
    """The commands with which upgrading.md restarts an agent in a cluster of this size, and waits for it."""
    _, _, restart, wait = STEP  # the second validates the unit, which only the machines of tests/systemd have
    if not can_be_ready:
        wait = documented_command("selkie wait --synced").replace("--members 5", f"--members {members}")
    return restart, wait


class Machine:
    """A host with an installed version, a directory in place of /var/lib/selkie, and perhaps a running agent."""

    def __init__(self, network, number, *flags, has_file=True):
        self.network, self.name, self.flags = network, f"m{number}", flags
        self.host = network.add_host(f"10.0.0.{number}/24")
        self.state = network.agents.folder / self.name
        self.state.mkdir()
        self.file = self.state / "kv" if has_file else None
        self.version, self.agent = OLD, None

    @property
    def program(self):
        """`version` is NEW, OLD, or the commit of a release."""
        if self.version == NEW:
            return _selkie.SELKIE
        return (_earlier.previous() if self.version == OLD else _earlier.release(self.version)) / "bin/selkie"

    def start(self, *flags):
        flags = (*self.flags, *flags, *(("--kv-file", self.file) if self.file else ()))
        flags += ("--join", SEEDS, "--tag", f"host={self.name}", "--snapshot", self.state / "snapshot")
        self.agent = self.network.start_member(self.host, *flags, name=self.name, program=self.program)

    def stop(self):
        if self.agent is not None:
            stop(self.agent)
            self.network.members.remove(self.agent)
            self.agent = None

    def shell(self, line):
        """Run a command line with the installed version."""
        socket = self.network.agents.folder / f"{self.name}.sock"
        environment = {**os.environ, "PATH": f"{self.program.parent}:{os.environ['PATH']}", "SELKIE_SOCKET": socket}
        command = ["sh", "-c", line.replace("/var/lib/selkie", str(self.state))]
        options = {"capture_output": True, "text": True, "timeout": _agents.DEADLINE}
        return subprocess.run(command, env=environment, cwd=self.state, check=False, **options)

    def run(self, *lines):
        """Run commands that have to succeed, as on a machine with systemd. Returns what the last one printed."""
        output = ""
        for line in lines:
            if line == RESTART:
                self.stop()
                self.start()
            elif (done := self.shell(line)).returncode == 0:
                output = done.stdout
            else:
                raise AssertionError(f"{self.name}: {line}: exit status {done.returncode}: {done.stderr}")
        return output

    def change_to(self, version, has_failing_check=False):
        """An upgrade or a rollback, as upgrading.md says."""
        others = [member for member in self.network.members if member is not self.agent]
        self.version = version
        if self.agent is not None:  # the command is already that of the other version
            self.run(STEP[0].replace("--members 3", f"--members {len(others) + 1}"))
        self.run(*documented_restart(not has_failing_check, len(others) + 1))

    def write(self, key, value, **options):
        """Set an entry, or delete it if the value is None."""
        body = {"key": key, **options, **({} if value is None else {"value": value})}
        status, response = request(self.agent, "POST", "kv/delete" if value is None else "kv/set", body)
        if status != 200:
            raise AssertionError(f"{self.name} refused to write {key}: {response}")

    def entries(self, prefix):
        """The shared entries that the agent has now, by key."""
        export = json.loads(self.run(f"selkie kv export --stale '{prefix}'"))
        return {entry["key"]: entry for entry in export["entries"]}

    def values(self, prefix):
        return {key: entry["value"] for key, entry in self.entries(prefix).items()}

    def status(self):
        return request(self.agent, "GET", "agent")[1]["kv"]


class Case(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.machines = []

    def add_machine(self, *flags, **options):
        machine = Machine(self.network, len(self.machines) + 1, *flags, **options)
        self.machines.append(machine)
        return machine

    def issue_credentials(self):
        """With the previous release, before the agents start."""
        authority = self.network.agents.folder / "cluster.authority"
        self.machines[0].run(f"selkie authority new {authority}")
        for machine in self.machines:
            issue = f"selkie credential new {machine.name} --authority {authority} --allow all"
            machine.run(f"umask 077; {issue} >credential")
            machine.flags += ("--credential", machine.state / "credential")

    def running(self):
        return [machine for machine in self.machines if machine.agent is not None]

    def until_synced(self):
        self.network.agree("all are members")
        _agents.until(lambda: all(machine.status()["synced"] for machine in self.running()))

    def until_values(self, machine, prefix, expected):
        try:
            _agents.until(lambda: machine.values(prefix) == expected, machine.agent)
        except AssertionError:
            found = machine.values(prefix)
            keys = sorted(key for key in {*found, *expected} if found.get(key) != expected.get(key))
            wrong = [f"{key} is {found.get(key)!s:.20} instead of {expected.get(key)!s:.20}" for key in keys]
            self.fail(f"{machine.name} with {machine.version} has {len(wrong)} wrong entries: {wrong[:10]}")
