"""The command of a job has the signals, streams and exit status that it would have without `selkie run`."""

import os
import pathlib
import pty
import select
import signal
import subprocess
import sys
import unittest

import _agents
import _jobs
from _agents import until
from _jobs import Run, process_state, until_state

# Prints the number of each signal that it gets. Real-time signals are queued, so a duplicate cannot go unnoticed.
REPORTER = (
    sys.executable, "-Sc", """
import os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
print(os.getpid(), flush=True)
while True:
    print(signal.sigwaitinfo(signal.valid_signals()).si_signo, flush=True)
""",
)  # fmt: skip
FIRST, MARKER = signal.SIGRTMIN + 1, signal.SIGRTMIN + 2


class JobProcess(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agent = cls.enterClassContext(_agents.Agents()).start()

    def start(self, *flags, **options):
        self.job = self.id().rpartition(".")[2]
        return Run(self, self.agent, self.job, *flags, **options).started()

    def guard(self, run):
        children = pathlib.Path(f"/proc/{run.process.pid}/task/{run.process.pid}/children").read_text().split()
        return next(int(child) for child in children if int(child) != run.pid)

    def test_signals_reach_the_command(self):
        run = self.start(words=REPORTER)
        for name in "HUP INT QUIT ABRT USR1 USR2 PIPE ALRM TERM TSTP CONT WINCH XFSZ RTMAX".split():
            run.process.send_signal(number := getattr(signal, f"SIG{name}"))
            self.assertEqual(int(run.process.stdout.readline()), number)

    def test_a_signal_for_the_process_group_arrives_once(self):
        run = self.start(words=REPORTER, start_new_session=True)
        self.assertEqual(os.getpgid(run.pid), run.process.pid)
        for send in (os.killpg, os.kill, os.killpg, os.killpg, os.kill):
            send(run.process.pid, FIRST)
            self.assertEqual(int(run.process.stdout.readline()), FIRST)
            run.process.send_signal(MARKER)
            self.assertEqual(int(run.process.stdout.readline()), MARKER)

    def test_only_the_wrapper_goes_by_its_command_line(self):
        """Otherwise a signal to all processes of that name would pass for one to the group, and be dropped."""
        guard = pathlib.Path(f"/proc/{self.guard(self.start())}")
        until(lambda: b"run" not in (guard / "cmdline").read_bytes().split(b"\0"))
        until(lambda: "selkie" not in (guard / "comm").read_text())

    def test_signals_are_forwarded_without_the_guard(self):
        run = self.start()
        os.kill(self.guard(run), signal.SIGKILL)
        run.process.terminate()
        self.assertEqual(run.process.wait(_agents.DEADLINE), -signal.SIGTERM)
        last = until_state(self.agent, self.job, "failed")["last"]
        self.assertEqual((last["signal"], last["exit_status"]), (signal.SIGTERM, 128 + signal.SIGTERM))

    def test_ignored_and_blocked_signals_are_inherited(self):
        def prepare():
            for number in (signal.SIGHUP, signal.SIGCHLD):
                signal.signal(number, signal.SIG_IGN)
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])

        words = ("grep", "-e", "^Sig[IB]", "/proc/self/status", "/nosuch", "-hs")
        direct, wrapped = (
            subprocess.run(command, preexec_fn=prepare, capture_output=True, check=False)
            for command in (words, _jobs.command(self.agent, "inherits", *words))
        )
        self.assertEqual((wrapped.returncode, wrapped.stdout), (2, direct.stdout))

    def test_the_command_inherits_no_file_of_the_wrapper(self):
        self.assertEqual(self.agent.run("run", "--one", "files", "ls", "/proc/self/fd")[1].split(), list("0123"))

    def test_the_wrapper_stops_and_continues_with_the_command(self):
        def stop_signal():
            return until(lambda: os.waitid(os.P_PID, run.process.pid, os.WSTOPPED | os.WNOHANG)).si_status

        def have_continued():
            status = pathlib.Path(f"/proc/{run.process.pid}/status").read_text()
            catches_again = int(status.partition("SigCgt:")[2].split()[0], 16) >> (signal.SIGTSTP - 1) & 1
            return catches_again and "T" not in (process_state(run.pid), process_state(run.process.pid))

        run = self.start(process_group=0)
        for send in (os.killpg, os.kill):
            send(run.process.pid, signal.SIGTSTP)
            self.assertEqual(stop_signal(), signal.SIGTSTP)
            self.assertEqual(process_state(run.pid), "T")
            send(run.process.pid, signal.SIGCONT)
            until(have_continued)
        for number, continued in ((signal.SIGSTOP, run.process.pid), (signal.SIGTTIN, run.pid)):
            os.kill(run.pid, number)
            self.assertEqual(stop_signal(), number)
            os.kill(continued, signal.SIGCONT)
            until(have_continued)
        self.assertEqual(run.end(3), (3, ""))

    def test_the_command_reads_the_terminal_and_gets_ctrl_c(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        words = _jobs.command(self.agent, "terminal", "sh", "-c", 'read line </dev/tty; echo "got $line"; exec cat')
        process = subprocess.Popen(["setsid", "--ctty", *words], stdin=theirs, stdout=theirs, stderr=theirs)
        self.addCleanup(process.kill)
        os.close(theirs)
        os.write(ours, b"it\n")
        shown = b""
        while b"got it" not in shown:
            self.assertTrue(select.select([ours], [], [], _agents.DEADLINE)[0], shown)
            shown += os.read(ours, 100)
        os.write(ours, b"\x03")
        self.assertEqual(process.wait(_agents.DEADLINE), -signal.SIGINT)

    def test_a_stream_that_the_command_closes_is_closed(self):
        run = self.start(words=("sh", "-c", "echo $$; exec >&-; read status"))
        self.assertTrue(select.select([run.process.stdout], [], [], _agents.DEADLINE)[0])
        self.assertEqual(run.process.stdout.read(), "")

    def test_background_processes_outlive_the_run(self):
        run = self.start(words=("sh", "-c", "exec 3<&0; cat <&3 >/dev/null 2>&1 & echo $!"))
        self.assertEqual(run.process.wait(_agents.DEADLINE), 0)
        self.assertNotEqual(process_state(run.pid), "Z")

    def test_sigkill_kills_the_command_with_its_descendants_and_the_run_is_lost(self):
        script = ("sh", "-c", '"$@"; true', "sh")
        for words in (_jobs.HOLD, (*script, *script, "setsid", *_jobs.HOLD)):
            run = self.start("--no-overlap", words=words, process_group=0)
            run.kill()
            until(lambda: process_state(run.pid) == "Z")
            self.assertIsNone(until_state(self.agent, self.job, "lost", failing=True)["last"]["exit_status"])

    def as_nobody(self):
        """A command that changes its user, as under sudo."""
        words = ("setpriv", "--reuid", "65534")
        if subprocess.run(["setpriv", "--bounding-set", "-kill", *words, "true"], check=False).returncode != 0:
            self.skipTest("it needs root")
        return (*words, *_jobs.HOLD)

    def test_sigkill_kills_a_command_that_has_changed_its_user(self):
        run = self.start(words=self.as_nobody())
        run.kill()
        until(lambda: process_state(run.pid) == "Z")

    def test_a_command_that_cannot_be_killed_still_counts_as_running(self):
        for script in ((), ("sh", "-c", '"$@"; true', "sh")):
            run = self.start(words=(*script, *self.as_nobody()), before=("setpriv", "--bounding-set", "-kill"))
            run.kill()
            self.assertEqual(self.agent.run("run", "--one", self.job, "--no-overlap", "echo", "x")[:2], (1, ""))
            run.end()
            until_state(self.agent, self.job, "lost")


if __name__ == "__main__":
    unittest.main()
