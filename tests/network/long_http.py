"""A wildcard address and a loopback address of `http` share a port, as in docs/monitoring.md."""

import contextlib
import http.client
import unittest

import _manual
import _network
from _namespaces import call as at
from _network import _agents, _selkie


def get_statuses(address):
    statuses = []
    for path in ("/metrics", "/"):
        with contextlib.closing(http.client.HTTPConnection(address, 9746, timeout=_agents.DEADLINE)) as connection:
            connection.request("GET", path, headers={"Host": "127.0.0.1"})
            statuses.append(connection.getresponse().status)
    return statuses


class SharedPort(unittest.TestCase):
    def test_only_the_loopback_address_has_the_web_ui(self):
        network = self.enterContext(_network.Network())
        host, other = network.add_host("10.0.0.1/24"), network.add_host("10.0.0.2/24")
        recipe = _manual.block("docs/monitoring.md", "http ").split()[1]
        for addresses in (recipe, "127.0.0.1,127.0.0.1,:9746,0.0.0.0"):
            self.assertEqual(_selkie.run("validate", "--http", addresses)[0], 0)
            agent = network.start_member(host, "--http", addresses)
            self.assertEqual(at(host, get_statuses, "127.0.0.1"), [200, 200])
            self.assertEqual(at(host, get_statuses, "127.0.0.2"), [200, 403])
            self.assertEqual(at(other, get_statuses, "10.0.0.1"), [200, 403])
            network.kill(agent)


if __name__ == "__main__":
    _network.main()
