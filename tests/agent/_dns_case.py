"""What the tests of agents that serve DNS share."""

import re
import unittest

import _agents
import _dns

WEB = ("--service", "web:8080")


def response(address, name, kind=_dns.A):
    with _dns.tcp(address) as client:
        client.sendall(_dns.framed(_dns.question(name, kind)))
        return _dns.receive(client)


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def start(self, *flags, at="127.0.0.1:0", **options):
        agent = self.agents.start("--profile", "local", "--dns", at, *flags, **options)
        return agent, agent.json("info")["dns"][0]

    def metric(self, agent, name):
        return int(re.search(rf"^selkie_dns_{name} (\d+)$", agent.run("stats", "--prometheus")[1], re.M)[1])
