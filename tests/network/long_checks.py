"""Which address a health check connects to, behind NAT and for instances in containers."""

import socket
import unittest

import _network
from _namespaces import call as at
from _network import _agents


class Checks(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.host = self.network.add_host("10.0.0.1/24")

    def listen(self, host, *address):
        self.enterContext(at(host, lambda: socket.create_server(address, backlog=1000)))

    def until_reasons(self, flags, expected):
        def verdicts():
            services = agent.json("services")["services"]
            return {one["id"]: one["reason"] for one in services if one["health"] != "starting"}

        agent = self.network.start_member(self.host, *flags, "--check-every", "100ms")
        _agents.until(lambda: verdicts() == expected, agent)

    def test_behind_nat_the_check_connects_to_localhost(self):
        self.listen(self.host, "127.0.0.1", 80)
        flags = "--advertise", "10.0.0.9", "--service", "web:80,web:81 check=tcp", "--check", "web:80=tcp:80"
        self.until_reasons(flags, {"web:80": None, "web:81": "tcp:localhost:81: connection refused"})

    def test_a_container_is_checked_at_its_own_address(self):
        container = self.network.add_host("10.0.0.2/24")
        self.listen(container, "10.0.0.2", 9000)
        self.listen(self.host, "0.0.0.0", 80)
        services = "a:10.0.0.2:80 check=tcp, b:10.0.0.2:80 check=tcp check-port=9000, c:10.0.0.2:9000"
        services += " check-path=/up check-port=81"
        expected = {
            "a:10.0.0.2:80": "tcp:10.0.0.2:80: connection refused",
            "b:10.0.0.2:80": None,
            "c:10.0.0.2:9000": "http://10.0.0.2:81/up: connection refused",
        }
        self.until_reasons(("--advertise", "10.0.0.1", "--service", services), expected)


if __name__ == "__main__":
    _network.main()
