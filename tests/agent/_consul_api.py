"""Clients of the Consul-compatible API."""

import collections
import contextlib
import http.client
import json
import re
import unittest

import _agents
from _agents import until

EVERYTHING = ("--consul-anonymous", "catalog,register,kv:,kv-write:")


class Answer(collections.namedtuple("Answer", "status headers text")):
    @property
    def index(self):
        return int(self.headers["X-Consul-Index"])

    @property
    def json(self):
        return json.loads(self.text)


def port_of(agent):
    if not hasattr(agent, "consul_port"):
        ports = until(lambda: re.findall(r"serving the Consul-compatible API at \S+:(\d+)", agent.text()), agent)
        agent.consul_port = int(ports[-1])
    return agent.consul_port


def send(agent, path, method="GET", body=None, **fields):
    """Returns the connection, for `receive`."""
    connection = http.client.HTTPConnection("127.0.0.1", port_of(agent), timeout=_agents.DEADLINE)
    headers = {name.replace("_", "-"): text for name, text in fields.items()}
    connection.request(method, f"/v1/{path}", json.dumps(body) if isinstance(body, dict) else body, headers)
    return connection


def receive(connection):
    with contextlib.closing(connection):
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read().decode())


def ask(*arguments, **fields):
    return receive(send(*arguments, **fields))


def metric(agent, name):
    with contextlib.closing(_agents.Connection(agent)) as connection:
        connection.request("GET", "/v1/metrics")
        return int(re.search(rf"^selkie_consul_{name} (\d+)$", connection.getresponse().read().decode(), re.M)[1])


def until_waiting(agent, count):
    until(lambda: metric(agent, "waiting_reads") == count, agent)


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def start(self, name, *flags, **options):
        return self.agents.start("--name", name, "--profile", "local", "--consul-api", "127.0.0.1:0", *flags, **options)

    def cluster(self, *flags_of_each):
        """The members m0, m1 and so on, when all of them serve the catalog, and their stores are synced."""
        agents = []
        for number, flags in enumerate(flags_of_each):
            agents.append(self.start(f"m{number}", *EVERYTHING, *flags, join=agents[0] if agents else None))
        for agent in agents:
            self.until(agent, "catalog/nodes", lambda nodes: len(nodes) == len(agents))
            until(lambda: not any(why in ask(agent, "kv/a").text for why in ("not synced", "not compared")), agent)
        return agents

    def until(self, agent, path, condition):
        return until(lambda: (got := ask(agent, path)).status == 200 and condition(got.json) and got, agent)

    def put(self, agent, path, body=None):
        answer = ask(agent, path, "PUT", body)
        self.assertEqual(answer.status, 200, answer.text)
