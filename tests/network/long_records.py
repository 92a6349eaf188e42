"""Members that find each other through host names and SRV records."""

import unittest

import _names
import _network
from _network import _agents

SERVICE = "_selkie._udp.example"


class Records(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.names = self.enterContext(_names.start(self.network))

    def start(self, number, *flags, port=7946):
        """A member with the name h<number>.example."""
        self.names.addresses[f"h{number}.example"] = f"10.0.0.{number}"
        host = self.network.add_host(f"10.0.0.{number}/24")
        return self.network.start_member(host, "--bind", f":{port}", "--join", f"srv:{SERVICE}", *flags)

    def test_records_have_hosts_and_ports(self):
        self.names.services[SERVICE] = [(7001, "h1.example"), (7002, "h2.example."), (7003, "missing.example")]
        for number in (1, 2, 3):
            self.start(number, port=7000 + number)
        self.network.agree("joined through SRV records")

    def test_the_search_list_completes_a_name(self):
        self.names.services["_short._udp.example"] = [(7946, "h1.example")]
        self.start(1)
        self.network.start_member(self.network.add_host("10.0.0.2/24"), "--join", "srv:_short._udp")
        self.network.agree("joined through the search list")

    def test_localhost_resolves_without_a_network(self):
        host = self.network.add_host()
        self.network.start_member(host, "--bind", "127.0.0.1:7946")
        self.network.start_member(host, "--bind", "127.0.0.1:0", "--join", "localhost")
        self.network.agree("joined through localhost")

    def test_records_that_come_later_are_found(self):
        first, second = (self.start(number) for number in (1, 2))
        _agents.until(lambda: f"srv:{SERVICE}" in first.text() and f"srv:{SERVICE}" in second.text(), first, second)
        self.names.services[SERVICE] = [(7946, "h1.example")]
        self.network.agree("joined when the records were there")

    def test_an_answer_that_needs_tcp(self):
        """200 hosts do not fit into a datagram. Those that do not exist keep nobody from the others."""
        self.names.services[SERVICE] = [(7946, f"h{1 + number % 2}.example") for number in range(200)]
        self.start(1)
        self.start(2)
        self.network.agree("joined through many records")


if __name__ == "__main__":
    _network.main()
