"""A smaller max-datagram-size leaves less room for the name, the tags and the instances of a member."""

import re
import subprocess
import unittest

import _selkie
from _agents import until
from _registration import Case, instances, stop

SMALL = ("--max-datagram-size", "576")
NAMES = [f"service-number-{number}" for number in range(25)]


class SmallerDatagrams(Case):
    def restart_with_registrations(self, *flags):
        agent = self.start(*flags)
        for port, name in enumerate(NAMES, 8000):
            self.register(agent, f"{name}:{port}")
        stop(agent)
        return self.start(*flags, *SMALL)

    def test_an_agent_is_not_ready_until_its_missing_registrations_are_removed(self):
        agent = self.restart_with_registrations("--kv", "off")
        missing = set(NAMES) - {instance.split(":")[0] for instance in instances(agent)}
        self.assertEqual(agent.run("wait", "--ready", "--timeout", "7s")[0], 1)
        self.assertEqual(set(re.findall(r"registration ([\w-]+)", agent.run("reload")[2])), missing)
        for name in missing:
            self.assertEqual(agent.run("deregister", name)[0], 0)
        self.assertEqual(agent.run("wait", "--ready")[0], 0)

    def test_an_agent_is_not_ready_while_it_refuses_a_running_command(self):
        flags = ("--kv", "off", "--tag", "pad=" + 250 * "p")
        agent = self.start(*flags, name="a")
        command = [_selkie.SELKIE, "register", f"{60 * 'w'}:80", "--socket", agent.socket, "--drain-delay", "0"]
        wrapper = self.enterContext(subprocess.Popen([*command, "--", "sleep", "600"], stderr=subprocess.DEVNULL))
        self.addCleanup(wrapper.terminate)
        until(lambda: instances(agent), agent)
        stop(agent)
        agent = self.start(*flags, "--max-datagram-size", "500", name="a")
        self.assertEqual(agent.run("wait", "--ready", "--timeout", "7s")[0], 1)
        wrapper.terminate()
        self.assertEqual(agent.run("wait", "--ready")[0], 0)

    def test_with_a_store_the_registrations_stay(self):
        agent = self.restart_with_registrations()
        self.assertEqual(agent.run("wait", "--ready")[0], 0)
        self.assertEqual(len(instances(agent)), len(NAMES))

    def test_a_registration_that_has_become_a_setting_is_not_missing(self):
        agent = self.start()
        self.register(agent, "web:80")
        stop(agent)
        self.assertEqual(self.start("--service", "web:80").run("wait", "--ready")[0], 0)

    def test_errors_name_the_real_limit(self):
        agent = self.start("--kv", "off", "--name", "a", *SMALL)

        def error_of(*command):
            code, _, error = agent.run(*command)
            self.assertNotEqual(code, 0, command)
            return error

        limit = re.search(r"than (\d+) bytes|to (\d+) bytes|is (\d+)", error_of("tags", "set", "pad=" + 600 * "p"))
        limit = int(limit[limit.lastindex])
        error_of("tags", "set", "pad=" + limit * "p")
        self.assertEqual(agent.run("tags", "set", "pad=" + (limit - 20) * "p")[0], 0)
        self.assertIn(f" {limit} ", error_of("register", f"{NAMES[0]}:80"))
        self.assertIn(f" {limit} ", error_of("drain", "--all", "--reason", 50 * "r"))


if __name__ == "__main__":
    unittest.main()
