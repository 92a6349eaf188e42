"""Machines with names, processes and an /etc of their own, on which commands of the docs run as they are written.

They are hosts of tests/network with further namespaces. No systemd runs there: `systemctl` is a small program that does
with Serf and selkie what their units say.
"""

import os
import pathlib
import subprocess

from _network import _agents

OWN = ("unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc")
ETC = "alternatives group ld.so.cache ld.so.conf nsswitch.conf passwd"  # what programs need of the real one
START = f"""set -e
hostname "$1"
mkdir /run/etc /run/bin
for file in {ETC}; do cp -RP "/etc/$file" /run/etc; done
printf '127.0.0.1 localhost\\n%s\\n' "$2" >/run/etc/hosts
cp "$3" /run/bin/systemctl
mount --bind /run/etc /etc
mount -t tmpfs none /var/lib
mkdir /etc/serf /etc/selkie /etc/selkie/conf.d /var/lib/selkie /run/selkie
echo started
while sleep 1; do :; done # a shell also waits for orphans
"""
SYSTEMCTL = """#!/bin/sh
case $* in
"enable --now selkie") setsid selkie agent --config /etc/selkie/conf.d >>/run/selkie.log 2>&1 & ;;
"reload selkie") pkill -HUP -x selkie ;;
"start serf") setsid serf agent -config-dir=/etc/serf >>/run/serf.log 2>&1 & ;;
"disable --now serf") pkill -INT -x serf && while pgrep -x serf >/dev/null; do sleep 0.1; done ;;
*) echo "systemctl $*: not here" >&2 && exit 1 ;;
esac
"""


class Machine:
    """A machine that ends with the test."""

    def __init__(self, name, namespace, hosts, systemctl):
        self.name = name
        start = ["sh", "-c", f"mount -t tmpfs none /run\n{START}", "sh", name, hosts, systemctl]
        self.process = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{namespace}", *OWN, *start], stdout=subprocess.PIPE, text=True
        )
        if self.process.stdout.readline() != "started\n":
            raise AssertionError(f"{name} did not start")
        self.first = pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().strip()

    def run(self, script, text=None):
        """Run commands there, and return what they print."""
        enter = ["nsenter", "--target", self.first, "--net", "--mount", "--uts", "--pid", "--wd=/"]
        path = f"/run/bin:{_agents._selkie.BUILD}:{os.environ['PATH']}"
        done = subprocess.run(
            [*enter, "sh", "-ec", script],
            input=text,
            capture_output=True,
            text=True,
            timeout=_agents.DEADLINE,
            env={**os.environ, "PATH": path},
        )
        if done.returncode != 0:
            raise AssertionError(f"{self.name}: {script}: {done.stdout}{done.stderr}")
        return done.stdout

    def write(self, path, text):
        self.run(f"cat >{path}", text)

    def read(self, path):
        return self.run(f"cat {path}")

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()
