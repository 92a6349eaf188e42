"""Commands and jobs in a cluster of one upgraded agent and one of the previous release."""

import json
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
from _registration import stop  # noqa: E402

FILE = b'[{"key": "app/a", "value": "1"}]'
ANSWER_SIZES = 1, 1024, 1025, 30000  # up to version 0.12, an answer of up to 1,024 bytes has a transport of its own
ZEROS = """query:zeros=sh -c 'printf %0${SELKIE_EVENT_PAYLOAD}d 0'"""


class Mixed(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.previous = _earlier.previous() / "bin/selkie"
        key = _selkie.run("keygen")[1]
        for name in "old", "new":
            self.write_key(name, key)
        self.old = self.start("old", self.previous)
        self.new = self.start("new", _selkie.SELKIE, join=self.old)
        self.until_synced()

    def write_key(self, name, text):
        path = self.agents.folder / f"{name}.key"
        path.touch(0o600)
        path.write_text(text)
        return path

    def start(self, name, program, **options):
        files = self.agents.folder / name
        flags = ("--name", name, "--tag", f"{name}=1", "--key", f"{files}.key", "--snapshot", f"{files}.snapshot")
        agent = self.agents.start(*flags, "--on", ZEROS, *PATIENT, program=program, **options)
        agent.name, agent.program = name, program
        return agent

    def restart(self, agent, program, seed):
        address = agent.address
        stop(agent)
        return self.start(agent.name, program, bind=address, join=seed)

    def until_synced(self):
        for agent in (self.old, self.new):
            self.assertEqual(agent.run("wait", "--members", "2", "--synced")[0], 0)

    def succeed(self, agent, command, *arguments):
        """Runs a command of the agent's own version, and returns what it printed."""
        words = [agent.program, command, "--socket", agent.socket, *arguments]
        done = subprocess.run(words, capture_output=True, text=True, timeout=_agents.DEADLINE)
        self.assertEqual(done.returncode, 0, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout

    def check_answers(self, asker, size):
        lines = self.succeed(asker, "query", "--json", "--timeout", "30s", "zeros", str(size)).splitlines()
        answers = [(one["address"], one["answer"]) for one in map(json.loads, lines) if one["reply"] == "answer"]
        self.assertCountEqual(answers, [(agent.address, "0" * size) for agent in (self.old, self.new)])

    def keys_seen_by(self, asker):
        keys = {member["name"]: member["keys"] for member in json.loads(self.succeed(asker, "keys", "--json"))}
        self.assertEqual(keys["old"], keys["new"])
        return keys["old"]

    def check_key_rotation(self, asker):
        self.succeed(asker, "keys", "install", self.write_key("next", _selkie.run("keygen")[1]))
        retired, installed = self.keys_seen_by(asker)
        self.succeed(asker, "keys", "use", installed)
        self.succeed(asker, "keys", "remove", retired)
        self.assertEqual(self.keys_seen_by(asker), [installed])

    def check_queries(self):
        self.until_synced()
        for asker in self.old, self.new:
            for size in ANSWER_SIZES:
                self.check_answers(asker, size)
            self.check_key_rotation(asker)
            self.succeed(asker, "reachability")
            self.succeed(asker, "reachability", "--all")

    def test_queries_work_in_both_directions_through_an_upgrade_and_a_rollback(self):
        self.check_queries()
        for program in _selkie.SELKIE, self.previous:
            self.old = self.restart(self.old, program, seed=self.new)
            self.check_queries()
        self.new = self.restart(self.new, self.previous, seed=self.old)
        self.check_queries()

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
                "undrain web",
                "drain --all",
                "undrain --all",
                "leader --all",
                "owner --json key",
                "wait --members 2",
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

    def test_a_drain_on_the_previous_agent_warns_of_the_last_instance(self):
        self.assertEqual(self.old.run("register", "web:80")[0], 0)
        warning = "selkie: warning: web has no passing instance left in the cluster\n"
        self.assertEqual(self.old.run("drain", "web"), (0, "", warning))

    def test_no_overlap_sees_a_run_on_the_other_version(self):
        for name, agent, other_name, other in (("old", self.old, "new", self.new), ("new", self.new, "old", self.old)):
            words = ("run", "--one", name, "--tag", other_name, "--no-overlap", "echo", "x")
            self.assertEqual(other.run(*words), (0, "x\n", ""))
            Run(self, agent, name, "--tag", name).started()
            until_state(other, name, "running")
            self.assertEqual(other.run(*words)[:2], (1, ""))


if __name__ == "__main__":
    unittest.main()
