"""The site of docs/credentials.md: machines whose key is a line in their settings, as in the packages, and an
operator's workstation that is not a member."""

import os
import re
import subprocess
import time

import _site
from _network import _agents, _selkie

DNS = "dns 127.0.0.1:8600"

# Runs a command with the agent and the directories of a machine.
SSH = """#!/bin/sh
machine=$SITE/${1#root@}
shift
unset SELKIE_AUTHORITY
export SELKIE_SOCKET="$machine.sock" SELKIE_CREDENTIAL="$machine/credential"
exec sh -c "$(printf '%s\\n' "$*" | sed "s,/var/lib/selkie,$machine,g; s,/etc/selkie,$machine,g")"
"""


class Packaged:
    """For a machine of _site: it has no flag for its key or name, and no tag that would need a right."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.state.with_name(self.name).symlink_to(self.state)  # for ssh
        settings = self.settings.read_text()
        dns = "" if "dns " in settings else DNS
        self.settings.write_text(f"{settings}{dns}\nname {self.name}\nkey {self.key}\n")

    def start(self):
        flags = ("--config", self.settings, "--join", _site._machines.SEEDS, "--log-format", "json")
        flags += ("--snapshot", self.state / "snapshot", "--kv-file", self.file)
        self.agent = self.network.agents.start(*flags, name=self.name, namespace=self.host)
        self.agent.namespace = self.host
        self.network.members.append(self.agent)
        self.started_at = time.monotonic()


class Machine(Packaged, _site.Machine):
    pass


class WebMachine(Packaged, _site.WebMachine):
    pass


class RedisMachine(Packaged, _site.RedisMachine):
    pass


class Workstation:
    """A shell that keeps its variables and functions from one command to the next."""

    def __init__(self, site):
        self.folder = site / "workstation"
        self.folder.mkdir()
        (self.folder / "state").touch()
        (self.folder / "ssh").write_text(SSH)
        (self.folder / "ssh").chmod(0o755)
        path = f"{self.folder}:{_selkie.SELKIE.parent}:{os.environ['PATH']}"
        self.environment = {**os.environ, "PATH": path, "SITE": site, "SELKIE_SOCKET": self.folder / "no-agent.sock"}

    def run(self, command):
        """Returns what it printed. Each part of a pipeline and each pass of a loop has to succeed."""
        save = "{ declare -p hosts old SELKIE_AUTHORITY; declare -f; } >state 2>/dev/null"
        script = f". ./state; set -eo pipefail\n{command}\nset +e; {save}"
        options = {"capture_output": True, "text": True, "timeout": _agents.DEADLINE, "stdin": subprocess.DEVNULL}
        done = subprocess.run(["bash", "-c", script], env=self.environment, cwd=self.folder, check=False, **options)
        if done.returncode != 0:
            raise AssertionError(f"{command}: exit status {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout


def split_commands(block):
    """The commands of a block of the manual. A loop is one command."""
    return re.findall(r"(?m)^for .* do\n(?: .*\n)+done$|^\S.*", block)
