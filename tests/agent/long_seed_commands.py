"""--join exec:PROGRAM finds other members through a program that prints hosts."""

import json
import socket
import unittest

import _agents
from _agents import _selkie

until = _agents.until


class SeedCommands(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.hosts = self.agents.folder / "hosts"
        self.first = self.agents.start("--profile", "local")
        silent = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        silent.bind(("127.0.0.1", 0))
        self.silent = f"127.0.0.1:{silent.getsockname()[1]}"

    def start(self, *flags, **options):
        return self.agents.start("--profile", "local", *flags, **options)

    def expect_join(self, agent):
        until(lambda: len(agent.members()) == 2 and len(self.first.members()) == 2, agent, self.first)

    def seed(self, agent):
        return agent.json("info")["seeds"][0]

    def test_a_program_prints_hosts(self):
        """As a list in JSON, which is what programs of cloud providers print."""
        self.hosts.write_text(json.dumps([self.first.address, self.silent], indent=4))
        seed = f"exec:cat '{self.hosts}'"
        agent = self.start("--join", seed)
        self.expect_join(agent)
        self.assertEqual([self.seed(agent)[field] for field in ("seed", "addresses", "error")], [seed, 2, None])
        self.assertIn("exec:cat: found 127.0.0.1:", agent.text())
        self.assertIn("exec:cat ...: ", agent.run("info")[1])

    def test_each_newcomer_finds_the_only_member_of_a_long_list(self):
        """Random samples of 32 would take each of them longer than 15 s with a chance of one in two."""
        silent = [self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM)) for _ in range(200)]
        for one in silent:
            one.bind(("127.0.0.1", 0))
        self.hosts.write_text(" ".join([self.first.address, *(f"127.0.0.1:{one.getsockname()[1]}" for one in silent)]))
        for _ in range(6):
            self.start("--join", f"exec:cat {self.hosts}")
        self.assertEqual(self.first.run("wait", "--members", "7", "--timeout", "15s")[0], 0)

    def test_it_runs_again_until_it_works(self):
        agent = self.start("--join", f"exec:cat {self.hosts}")
        until(lambda: "No such file" in (self.seed(agent)["error"] or ""), agent)
        complaint = "cannot resolve a seed: exec:cat: exit code 1: cat: .*No such file"
        self.assertRegex(agent.text(), complaint)
        self.hosts.write_text("# nothing yet\n")
        until(lambda: self.seed(agent)["error"] == "no host is named", agent)
        self.hosts.write_text(self.first.address)
        self.expect_join(agent)
        self.assertIsNone(self.seed(agent)["error"])

    def test_only_the_first_line_of_errors(self):
        agent = self.start("--join", "exec:sh -c 'echo; echo one >&2; echo two >&2; exit 3'")
        until(lambda: self.seed(agent)["error"], agent)
        self.assertEqual(self.seed(agent)["error"], "exit code 3: one")

    def test_an_invalid_host_is_named(self):
        agent = self.start("--join", "exec:echo 500 404")
        until(lambda: self.seed(agent)["error"], agent)
        self.assertRegex(self.seed(agent)["error"], "^500: an IP address has four numbers")

    def test_programs_that_make_no_sense(self):
        for program, error in (
            ("./missing", "the program cannot run: no such file or directory"),
            ("sh -c 'kill -9 $$'", "the program was killed by signal 9"),
            ("head -c 65537 /dev/zero", "the program printed more than 64 KiB"),
        ):
            agent = self.start("--join", f"exec:{program}")
            until(lambda agent=agent: self.seed(agent)["error"], agent)
            self.assertEqual(self.seed(agent)["error"], error)
        code, _, err = _selkie.run("agent", "--join", "exec: ")
        self.assertEqual(code, 2)
        self.assertIn("a program that prints hosts is expected after exec:", err)

    def test_in_a_file_and_in_a_variable(self):
        self.hosts.write_text(self.first.address)
        config = self.agents.folder / "agent.conf"
        config.write_text(f"join {self.silent}\njoin exec:sh -c 'cat {self.hosts}' # a comment\n")
        agent = self.start("--config", config)
        self.expect_join(agent)
        config.write_text(f"join exec:cat {self.hosts}\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(self.seed(agent)["seed"], f"exec:cat {self.hosts}")
        until(lambda: self.seed(agent)["member"], agent)
        self.assertEqual(agent.run("leave")[0], 0)
        agent.exit_code()
        other = self.start(environment={"SELKIE_JOIN": f"exec:sh -c 'cat {self.hosts}'"})
        until(lambda: self.seed(other)["member"], other)

    def test_only_the_settings_may_run_programs(self):
        marker = self.agents.folder / "marker"
        for seed in (f"exec:touch {marker}", f"{self.first.address},exec:touch {marker}", "find:exec-12345678"):
            code, _, err = self.first.run("join", seed)
            self.assertEqual(code, 1)
            self.assertRegex(err, "(exec|find): runs a program, which is only allowed in the settings of the agent")
        self.assertEqual(self.first.json("info")["seeds"], [])
        self.assertFalse(marker.exists())
        code, _, err = _selkie.run("agent", "--join", f"host1,exec:touch {marker}")
        self.assertEqual(code, 2)
        self.assertIn("as a separate --join", err)


if __name__ == "__main__":
    unittest.main()
