"""Three voters with a recipe of docs/leader.md, and a record of when their scheduler ran."""

import os
import time

import _debian
import _manual

ROUNDS = int(os.environ.get("SELKIE_ROUNDS", "1"))

# All machines share /srv. The program takes a while to stop, as an overlap and a second signal need.
SCHEDULER = """#!/usr/bin/python3
import fcntl, os, signal, time
def note(what):
    with open("/srv/runs", "a") as runs:
        print(what, os.uname().nodename, file=runs)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
lock = open("/srv/runs")
try:
    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
except OSError:
    note("overlap")
note("start")
signal.sigwait([signal.SIGTERM])
note("sigterm")
while signal.sigtimedwait([signal.SIGTERM], 1.5):
    note("sigterm")
note("stop")
"""


def start_cluster(machines):
    """As docs/getting-started.md says. The fixture has given all machines one key."""
    for machine in machines:
        machine.succeed("systemctl stop selkie && rm -f /var/lib/selkie/[sk][nv]*")
        machine.succeed(_manual.block("docs/getting-started.md", "echo cluster"))
    for machine in machines:
        machine.succeed(f"selkie wait --members {len(machines)} --synced")


def use_supervisor(machine):
    machine.install(
        _manual.file("docs/leader.md", "/etc/selkie/conf.d/scheduler.conf"),
        _manual.file("docs/leader.md", "/etc/systemd/system/scheduler.service"),
    )
    machine.succeed(_manual.block("docs/leader.md", "useradd"))
    return "scheduler"


def use_handler(machine):
    machine.write("/etc/systemd/system/scheduler.service", "[Service]\nExecStart=/usr/local/bin/scheduler\n")
    settings = _manual.block("docs/leader.md", "election scheduler quorum=2 priority")
    settings += _manual.block("docs/leader.md", "on leader:")
    machine.write("/etc/selkie/conf.d/web.conf", f"service web:8080\n{settings}")
    machine.install(
        _manual.file("docs/leader.md", "/etc/selkie/scheduler"),
        _manual.file("docs/leader.md", "/etc/polkit-1/rules.d/scheduler.rules"),
    )
    machine.succeed("systemctl reload selkie")
    return "scheduler"


class Voters:
    def __init__(self, test, network, machines, use_recipe):
        self.test, self.machines, self.runs = test, machines, network.shared / "runs"
        self.runs.touch()
        self.runs.chmod(0o666)
        for machine in machines:
            machine.write("/usr/local/bin/scheduler", SCHEDULER, 0o755)
            self.election = use_recipe(machine)

    def record(self):
        return [tuple(line.split()) for line in self.runs.read_text().splitlines()]

    def leader(self):
        """Wait until all are candidates, and the scheduler runs on one of them."""
        for machine in self.machines:
            state = f"selkie leader {self.election} --json | grep -cE '\"state\": \"(candidate|leader)\"' | sed s/^/=/"
            machine.succeed(f"selkie wait --members {len(self.machines)}")
            machine.until(state, "=1")
            machine.succeed("selkie wait --ready")  # the manual's step between two voters
        deadline = time.monotonic() + _debian.DEADLINE
        while (last := [("", ""), *self.record()][-1])[0] != "start":
            self.test.assertLess(time.monotonic(), deadline, self.record())
            time.sleep(0.1)
        return next(machine for machine in self.machines if machine.name == last[1])

    def check(self):
        """Each run had one SIGTERM, and ended before the next began."""
        self.leader()
        record = self.record()
        starts = [name for what, name in record if what == "start"]
        expected = [(what, name) for name in starts for what in ("start", "sigterm", "stop")]
        self.test.assertEqual(record, expected[:-2])

    def disturb_the_leader(self, action):
        for _ in range(ROUNDS):
            leader, before = self.leader(), len(self.record())
            action(leader)
            self.test.assertIn(("stop", leader.name), self.record()[before:])
        self.check()
