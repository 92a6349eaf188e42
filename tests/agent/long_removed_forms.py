"""What version 0.14.1 accepted, and this version does not, is refused with its replacement."""

import os
import unittest
import unittest.mock

import _agents
from _agents import _selkie, request, until

ELECTION = "election NAME quorum=N"
SETTINGS = (
    ("lead", "on", ELECTION),
    ("quorum", "2", ELECTION),
    ("consul-config-dir", "/etc/consul.d", "consul-files"),
    ("tag", "service=web", "service NAME:PORT"),
    ("on", "leader=true", "leader:db"),
    ("on", "event,leader=true", "leader:db"),
    ("election", "db", "quorum=N"),
    ("election", "db witness", "quorum=N"),
)


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.file = self.agents.folder / "agent.conf"

    def assert_refused(self, result, *texts):
        code, out, err = result
        self.assertNotEqual(code, 0, out)
        for text in texts:
            self.assertIn(text, err)


class Settings(Case):
    def test_in_a_file(self):
        for name, value, replacement in SETTINGS:
            with self.subTest(f"{name} {value}"):
                self.file.write_text(f"bind 127.0.0.1\n{name} {value}\n")
                self.assert_refused(_selkie.run("validate", self.file), "agent.conf:2", replacement)

    def test_as_a_flag(self):
        for name, value, replacement in SETTINGS:
            with self.subTest(f"{name} {value}"):
                result = _selkie.run("validate", "--bind=127.0.0.1", f"--{name}={value}")
                self.assert_refused(result, f"--{name}", replacement)

    def test_as_a_variable(self):
        for name, value, replacement in SETTINGS:
            variable = f"SELKIE_{name.upper().replace('-', '_')}"
            with self.subTest(f"{variable}={value}"), unittest.mock.patch.dict(os.environ, {variable: value}):
                self.assert_refused(_selkie.run("validate", "--bind=127.0.0.1"), variable, replacement)

    def test_the_help_does_not_offer_them(self):
        self.assertNotRegex(_selkie.run("help", "agent")[1], r"--(lead|quorum|consul-config-dir)\b")


class RunningAgent(Case):
    def test_the_tag_service_is_refused_and_the_tag_port_is_a_label(self):
        agent = self.agents.start("--tag", "port=80")
        self.assert_refused(agent.run("tags", "set", "zone=a", "service=web"), "selkie register")
        self.assertEqual(request(agent, "PATCH", "tags", {"service": "web"})[0], 400)
        self.assertEqual(agent.json("info")["tags"], {"port": "80"})

    def test_commands_and_requests_need_the_name_of_the_election(self):
        agent = self.agents.start("--profile", "local", "--election", "db quorum=1")
        until(lambda: agent.run("leader", "db")[0] == 0, agent)
        for words in (), ("--json",), ("--transfer",), ("--transfer", "db"), ("--raise-term", 5):
            self.assert_refused(agent.run("leader", *words), "selkie leader db")
        self.assert_refused(agent.run("monitor", "--last", 1, "leader"), "leader:db")
        for route, body in ("leader", None), ("transfer", {}), ("raise-term", {"term": 5}):
            status, answer = request(agent, "GET" if body is None else "POST", route, body)
            self.assertEqual((status, '"election"' in answer["error"]), (400, True), answer)


if __name__ == "__main__":
    unittest.main()
