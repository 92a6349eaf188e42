"""Commands and jobs in a cluster of one upgraded agent and one of the previous release."""

import os
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import _agents  # noqa: E402
import _earlier  # noqa: E402
from _agents import _selkie  # noqa: E402
from _jobs import PATIENT, Run, until_state  # noqa: E402

FILE = b'[{"key": "app/a", "value": "1"}]'


class Mixed(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.previous = _earlier.previous() / "bin/selkie"
        self.old = self.agents.start("--name", "old", "--tag", "old=1", *PATIENT, program=self.previous)
        self.new = self.agents.start("--name", "new", "--tag", "new=1", *PATIENT, join=self.old)
        for agent in (self.old, self.new):
            self.assertEqual(agent.run("wait", "--members", "2", "--synced")[0], 0)

    def test_the_previous_agent_registers_a_file(self):
        path = self.agents.folder / "services.json"
        path.write_text('{"services": [{"name": "a"}, {"name": "b"}]}')
        code, _, err = _selkie.run("register", "--socket", self.old.socket, path)
        self.assertEqual(code, 0, err)
        self.assertNotIn("unknown field", err)
        self.assertEqual(self.old.run("deregister", "a", "b")[0], 0)

    def test_commands_work_with_an_agent_of_the_other_version(self):
        """As between the installation and the restart of the agent."""
        for program, agent, name in ((_selkie.SELKIE, self.old, "old"), (self.previous, self.new, "new")):
            for line in (
                "info",
                "reachability --all",
                "reload",
                "register web:80",
                "register api:81 -- true",
                "services --stale",
                "drain web",
                "deregister web",
                f"run --one backup --tag {name} --quorum 1 true",
                "jobs forget backup",
                "kv import --wait -",
                "kv export",
                "kv delete --wait --prefix app/",
            ):
                environment = {**os.environ, "SELKIE_SOCKET": agent.socket}
                done = subprocess.run([program, *line.split()], input=FILE, env=environment, capture_output=True)
                self.assertEqual(done.returncode, 0, f"{line} on {name}: {done.stderr}")

    def test_no_overlap_sees_a_run_on_the_other_version(self):
        for name, agent, other_name, other in (("old", self.old, "new", self.new), ("new", self.new, "old", self.old)):
            words = ("run", "--one", name, "--tag", other_name, "--no-overlap", "echo", "x")
            self.assertEqual(other.run(*words), (0, "x\n", ""))
            Run(self, agent, name, "--tag", name).started()
            until_state(other, name, "running")
            self.assertEqual(other.run(*words)[:2], (1, ""))


if __name__ == "__main__":
    unittest.main()
