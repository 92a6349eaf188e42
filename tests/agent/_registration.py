"""What the tests of registration and maintenance share."""

import json
import unittest

import _agents
from _agents import request


def instances(agent):
    """The state of each instance that the agent knows, by its id."""
    listed = request(agent, "GET", "services?stale=true")[1]["services"]
    return {service["id"]: service["state"] for service in listed}


def stop(agent):
    agent.process.terminate()
    if agent.exit_code() != 0:
        raise AssertionError(agent.text())


class Case(unittest.TestCase):
    """Tests of agents with a snapshot, and so with a file of registrations."""

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.snapshot = self.agents.folder / "snapshot"
        self.file = self.agents.folder / "snapshot.registrations"
        self.copy = self.agents.folder / "snapshot.registrations-0.4"

    def start(self, *flags, **options):
        return self.agents.start("--snapshot", self.snapshot, *flags, **options)

    def register(self, agent, service, **fields):
        status, answer = request(agent, "POST", "register", {"service": service, **fields})
        self.assertEqual(status, 200, answer)
        return answer

    def stored(self):
        entries = json.loads(self.file.read_text())["registrations"]
        return [entry["instance"] for entry in entries if "instance" in entry]
