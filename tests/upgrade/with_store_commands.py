"""Commands and jobs in a cluster of one upgraded agent and one of version 0.3."""

import pathlib
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import _agents  # noqa: E402
import _earlier  # noqa: E402
import _kv  # noqa: E402
from _agents import _selkie, until  # noqa: E402
from _jobs import PATIENT, Run, jobs, until_state  # noqa: E402
from _kv import run  # noqa: E402

OUTDATED = "members of version 0.3 do not see this agent's writes, and must be upgraded: old"
FILE = b'[{"key": "app/a", "value": "1"}]'


class Mixed(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.previous = _earlier.previous() / "bin/selkie"
        self.old = self.agents.start("--name", "old", "--tag", "old=1", *PATIENT, program=self.previous)
        self.new = self.agents.start("--name", "new", "--tag", "new=1", *PATIENT, join=self.old)
        for agent in (self.old, self.new):
            self.assertEqual(agent.run("wait", "--members", "2", "--synced")[0], 0)

    def run_everywhere(self, job, *flags):
        """As cron does, each machine with its own version of the command. Returns on which the job ran."""
        ran = []
        for name, program, agent in (("new", _selkie.SELKIE, self.new), ("old", self.previous, self.old)):
            words = (program, "run", "--socket", agent.socket, "--one", job, *flags, "echo", name)
            ran += subprocess.run(words, capture_output=True, text=True, check=True).stdout.split()
        return ran

    def test_writing_commands_name_the_members_that_miss_the_write(self):
        large = b"".join(b'{"key": "app/%d", "value": ""}' % number for number in range(600))  # several requests
        for arguments in (("set", "a", "1"), ("delete", "a"), ("import", "-"), ("delete", "--prefix", "app/")):
            self.assertEqual(run(self.new, *arguments, data=large)[::2], (0, f"selkie kv: warning: {OUTDATED}\n"))
        code, _, err = run(self.new, "set", "--wait", "a", "1")
        self.assertEqual((code, f"from old; {OUTDATED}" in err), (1, True), err)
        self.assertEqual(run(self.new, "export")[::2], (0, ""))
        self.run_everywhere("backup", "--tag", "new")
        self.assertIn(OUTDATED, self.new.run("jobs", "forget", "backup")[2])
        self.old.signal(signal.SIGTERM)
        until(lambda: run(self.new, "set", "a", "1") == (0, b"", ""), self.new)

    def test_an_old_agent_refuses_what_it_cannot_do_before_any_change(self):
        _kv.put(self.old, "app/old")
        for arguments in (
            ("delete", "--prefix", "app/"),
            ("import", "--replace", "app/", "-"),
            ("set", "--wait", "--disks", "1", "a", "1"),
            ("merge", "kv"),
        ):
            code, _, err = run(self.old, *arguments, data=FILE)
            self.assertEqual((code, "the agent is older than this command" in err), (1, True), err)
        self.assertEqual(_kv.values(self.old), {"app/old": ""})
        self.assertEqual(run(self.old, "import", "--wait", "-", data=FILE), (0, b"imported 1 entry\n", ""))

    def test_jobs_run_once_and_the_upgraded_agent_lists_all_runs(self):
        for owner in ("new", "old"):
            self.assertEqual(self.run_everywhere(owner, "--tag", owner, "--expect-every", "1h"), [owner])
        owners = {f"job {number}": self.run_everywhere(f"job {number}") for number in range(10)}
        self.assertEqual([ran for ran in owners.values() if len(ran) != 1], [])
        _kv.put(self.old, "barrier")
        until(lambda: _kv.values(self.new, "barrier"), self.new)
        self.assertEqual(jobs(self.old)["new"]["state"], "unrecorded")
        for name, ran in {"new": ["new"], "old": ["old"], **owners}.items():
            self.assertEqual([until_state(self.new, name, "succeeded")["last"]["member"]], ran)
        self.assertIn('selkie_job_running{name="new"} 0', self.new.run("stats", "--prometheus")[1])

    def test_no_overlap_starts_with_a_warning_unless_the_old_agent_runs_the_job(self):
        words = ("run", "--one", "backup", "--tag", "new", "--no-overlap", "echo", "x")
        code, out, err = self.new.run(*words)
        self.assertEqual((code, out, f"it may overlap with another run: {OUTDATED}" in err), (0, "x\n", True), err)
        Run(self, self.old, "backup", "--tag", "old").started()
        until_state(self.new, "backup", "running")
        self.assertEqual(self.new.run(*words)[:2], (1, ""))


if __name__ == "__main__":
    unittest.main()
