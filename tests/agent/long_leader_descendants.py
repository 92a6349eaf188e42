"""A leader's work ends with its lease, whichever user or session it has changed to, and whichever process fails."""

import ctypes
import os
import pathlib
import select
import shutil
import signal
import subprocess
import unittest

import _agents
import _processes
from _agents import DEADLINE, _selkie, until
from _processes import children_of, descendants_of, freeze, kill_if_alive, name_of

# Each of these leaves a worker behind whose parent has exited. PAM resets the resource limits of some.
STARTS = (
    "setsid -f sleep 1000",
    "su root -c 'setsid -f sleep 1000'",
    "su -s /bin/sh nobody -c 'sleep 1000 &'",
    "runuser -u nobody -- setsid -f sleep 1000",
    "start-stop-daemon --start --background --chuid nobody --pidfile /nonexistent --startas /bin/sleep -- 1000",
)
SCRIPT = "; ".join((*STARTS, "exec sleep 1000"))
AS_IN_A_CONTAINER = ("setpriv", "--bounding-set", "-sys_resource,-sys_ptrace")
PTRACE_ATTACH = 16


class Descendants(unittest.TestCase):
    def setUp(self):
        if _selkie.PORTABLE:
            self.skipTest("`run --leader` needs Linux")
        if os.geteuid() != 0:
            self.skipTest("only root can change its user")
        if not all(map(shutil.which, ("su", "runuser", "start-stop-daemon"))):
            self.skipTest("su, runuser or start-stop-daemon is missing")
        self.agent = self.enterContext(_agents.Agents()).start("--election=work quorum=1 supervised")

    def start(self, before=(), script=SCRIPT, count=len(STARTS) + 1):
        def find_work():
            work = [pid for pid in descendants_of(self.process.pid) if is_worker(pid)]
            return work if len(work) == count else None

        words = (_selkie.SELKIE, "run", "--socket", self.agent.socket, "--leader", "work", "--", "sh", "-c", script)
        command = (*before, *AS_IN_A_CONTAINER, *words)
        options = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
        self.process = self.enterContext(subprocess.Popen(command, cwd="/", start_new_session=True, **options))
        self.addCleanup(self.process.kill)
        self.work = [os.pidfd_open(pid) for pid in until(find_work, self.agent)]
        for pidfd in self.work:
            self.addCleanup(kill_if_alive, pidfd)
        family = [self.process.pid, *descendants_of(self.process.pid)]
        (self.guard,) = (pid for pid in family if name_or_none(pid) == "job-guard")
        (self.wrapper,) = (pid for pid in family if name_or_none(pid) and self.guard in children_of(pid))

    def freeze_agent(self):
        freeze(self.agent.process.pid)
        self.addCleanup(self.agent.process.send_signal, signal.SIGCONT)

    def has_work_ended(self):
        return len(select.select(self.work, [], [], 0)[0]) == len(self.work)

    def test_the_wrapper_is_killed(self):
        self.start()
        os.kill(self.wrapper, signal.SIGKILL)
        until(self.has_work_ended)

    def test_the_wrapper_is_frozen(self):
        self.start()
        freeze(self.wrapper)
        until(self.has_work_ended)

    def test_the_wrapper_and_the_guard_are_frozen(self):
        self.start()
        freeze(self.wrapper)
        freeze(self.guard)
        until(self.has_work_ended)

    def test_the_guard_is_killed(self):
        self.start()
        os.kill(self.guard, signal.SIGKILL)
        self.assertEqual(self.process.wait(DEADLINE), 128 + signal.SIGKILL)
        self.assertTrue(self.has_work_ended())

    def test_the_guard_is_killed_while_the_wrapper_is_frozen(self):
        self.start()
        freeze(self.wrapper)
        os.kill(self.guard, signal.SIGKILL)
        until(self.has_work_ended)

    def test_the_agent_is_killed(self):
        self.start()
        self.agent.process.kill()
        until(self.has_work_ended)

    def test_the_agent_is_frozen(self):
        self.start(script=f"trap '' TERM; {SCRIPT}")
        self.freeze_agent()
        until(self.has_work_ended)
        self.assertIsNone(self.process.poll())

    def test_the_agent_is_frozen_and_a_debugger_holds_the_guard(self):
        """SIGCONT does not continue such a guard."""
        self.start()
        if ctypes.CDLL(None).ptrace(PTRACE_ATTACH, self.guard, None, None) != 0:
            self.skipTest("no right to trace a process")
        os.waitpid(self.guard, 0)
        self.addCleanup(os.waitpid, self.guard, 0)
        self.addCleanup(kill_if_alive, os.pidfd_open(self.guard))
        self.freeze_agent()
        until(self.has_work_ended)

    def test_the_wrapper_is_killed_while_the_work_outlives_the_command(self):
        self.start(script="(trap '' TERM; runuser -u nobody -- setsid -f sleep 1000); exec sleep 1000", count=2)
        os.kill(self.wrapper, signal.SIGTERM)
        until(lambda: len(descendants_of(self.guard)) == 1)
        os.kill(self.wrapper, signal.SIGKILL)
        until(self.has_work_ended)

    def test_the_wrapper_is_killed_where_proc_hides_other_users(self):
        if subprocess.run([*_processes.CONTAINER, "true"], check=False).returncode != 0:
            self.skipTest("no right to run unshare like this")
        first = 'mount -t proc -o hidepid=2,gid=65533 proc /proc || exit; "$@" & exec sleep 999'
        self.start(before=(*_processes.CONTAINER, "sh", "-c", first, "sh"))
        os.kill(self.wrapper, signal.SIGKILL)
        until(self.has_work_ended)


def name_or_none(pid):
    try:
        return name_of(pid)
    except (FileNotFoundError, ProcessLookupError):
        return None


def is_worker(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().endswith(b"sleep\x001000\0")
    except (FileNotFoundError, ProcessLookupError):
        return False


if __name__ == "__main__":
    unittest.main()
