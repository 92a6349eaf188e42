"""What the tests of the commands for credentials share."""

import os
import unittest
import unittest.mock

from _agents import Agents, _selkie, request, until
from _credentials import Authority, write_secret


class CertifiedCase(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(Agents())
        self.folder = self.agents.folder
        self.enterContext(unittest.mock.patch.dict(os.environ, SELKIE_SOCKET=f"{self.folder}/no-agent"))
        self.authority = Authority(self.folder)
        self.ledger = self.folder / "cluster.authority.log"

    def start(self, name, rights="all", *flags, join=None, **options):
        """Starts an agent with its own credential, or with the file that it already has."""
        path = self.folder / f"{name}.credential"
        if not path.exists():
            self.authority.issue(name, rights)
        return self.agents.start("--credential", path, *flags, name=name, join=join, **options)

    def start_in_group(self, label, text, *flags, join):
        write_secret(self.folder / f"{label}.credential", text)
        return self.start(label, None, "--name", label, *flags, join=join)

    def key_file(self):
        return write_secret(self.folder / "cluster.key", _selkie.run("keygen")[1])

    def succeed(self, result):
        """Takes the result of a command, and returns its output."""
        self.assertEqual(result[0], 0, result)
        return result[1]

    def refuse(self, result, message, status=1):
        self.assertEqual(result[0], status, result)
        self.assertIn(message, result[2])


def install(agent, text, *flags):
    return _selkie.run("credential", "install", "--socket", agent.socket, *flags, input=text)


def import_text(agent, text, *flags):
    return _selkie.run("revoke", "--import", "--socket", agent.socket, *flags, input=text)


def revoked_names(agent):
    return sorted(item["name"] for item in request(agent, "GET", "revocations")[1]["revocations"])


def live_names(agent):
    return sorted(member["name"] for member in agent.json("members")["members"] if member["status"] == "alive")


def until_joined(*agents):
    until(lambda: all(len(names := live_names(agent)) == len(agents) and all(names) for agent in agents), *agents)
