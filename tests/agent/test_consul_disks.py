"""A write through the Consul-compatible API fails only if neither the agent's file nor another member can take it."""

import resource
import signal
import unittest

import _consul_api
from _agents import until
from _consul_api import ask


class Disks(_consul_api.Case):
    def start_with_files(self, count):
        agents = self.cluster(*(("--kv-file", self.agents.folder / f"kv{number}") for number in range(count)))
        self.assertEqual(agents[0].run("kv", "set", "--wait", "--timeout", "1m", "a", "old")[0], 0)
        return agents

    def limit_files(self, agent, size):
        if not hasattr(resource, "prlimit"):
            self.skipTest("only Linux can limit the files of another process")
        resource.prlimit(agent.process.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    def break_disk(self, agent):
        self.limit_files(agent, 1)
        self.assertNotEqual(agent.run("kv", "set", "--wait", "--timeout", "1m", "b", "lost")[0], 0)

    def test_a_lone_agent_reports_its_failing_disk_until_it_works_again(self):
        (agent,) = self.start_with_files(1)
        self.break_disk(agent)
        for method, path in (("DELETE", "kv/b"), ("DELETE", "kv/a?recurse"), ("PUT", "kv/a")):
            self.assertEqual(ask(agent, path, method, "new" if method == "PUT" else None).status, 500, path)
        self.assertEqual(ask(agent, "kv/a?raw").text, "new")  # the error does not undo the write
        self.limit_files(agent, resource.RLIM_INFINITY)
        until(lambda: ask(agent, "kv/a", "PUT", "stored").status == 200, agent)

    def test_a_failing_disk_among_healthy_members_is_no_error(self):
        agent, other, _ = self.start_with_files(3)
        self.break_disk(agent)
        for number in range(5):
            self.put(agent, "kv/a", str(number))
        until(lambda: ask(other, "kv/a?raw").text == "4", other)

    def test_a_silent_member_is_no_error_and_the_write_survives_a_restart(self):
        agent, other = self.start_with_files(2)
        other.signal(signal.SIGSTOP)
        for number in range(5):
            self.put(agent, "kv/a", str(number))
        other.signal(signal.SIGKILL)
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        (agent,) = self.cluster(("--kv-file", self.agents.folder / "kv0"))
        self.assertEqual(ask(agent, "kv/a?raw").text, "4")


if __name__ == "__main__":
    unittest.main()
