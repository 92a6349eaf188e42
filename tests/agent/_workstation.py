"""The workstation of docs/credentials.md, which is not a member."""

import os
import re
import subprocess

from _agents import DEADLINE, _selkie

# Runs a command with the agent, the directories and the clock of a machine.
SSH = """#!/bin/sh
machine=$SITE/${1#root@}
[ ! -e "$machine/is-off" ] || { echo "ssh: cannot connect to ${1#root@}" >&2; exit 255; }
shift
unset SELKIE_AUTHORITY LD_PRELOAD
export SELKIE_SOCKET="$machine.sock" SELKIE_CREDENTIAL="$machine/credential"
exec sh -c "$(printf '%s\\n' "$*" | sed "s,/var/lib/selkie,$machine,g; s,/etc/selkie,$machine,g")"
"""


class Workstation:
    """A shell that keeps its variables and functions from one command to the next."""

    def __init__(self, site, ssh=SSH):
        self.folder = site / "workstation"
        self.folder.mkdir()
        (self.folder / "state").touch()
        (self.folder / "ssh").write_text(ssh)
        (self.folder / "ssh").chmod(0o755)
        path = f"{self.folder}:{_selkie.SELKIE.parent}:{os.environ['PATH']}"
        self.environment = {**os.environ, "PATH": path, "SITE": site, "SELKIE_SOCKET": self.folder / "no-agent.sock"}

    def attempt(self, command):
        """Exit status and output, as in a terminal."""
        save = "{ declare -p hosts old new SELKIE_AUTHORITY; declare -f; } >state 2>/dev/null"
        script = f". ./state\n{command}\nstatus=$?; set +e; {save}; exit $status"
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        options = {"env": self.environment, "cwd": self.folder, "text": True, "timeout": DEADLINE}
        done = subprocess.run(["bash", "-c", script], check=False, **streams, **options)
        return done.returncode, done.stdout

    def run(self, command):
        """Returns what it printed. Each part of a pipeline and each pass of a loop has to succeed."""
        status, output = self.attempt(f"set -eo pipefail\n{command}")
        if status != 0:
            raise AssertionError(f"{command}: exit status {status}: {output}")
        return output


def split_commands(block):
    """The commands of a block of the manual. Indented lines, and the end of a loop, continue a command."""
    return re.findall(r"(?m)^\S.*(?:\n(?: |done).*)*", block)
