"""DNS for programs in containers and on other machines: what they get, and from where."""

import unittest

import _network  # before _dns, which it finds in tests/agent
import _dns
from _namespaces import call as at
from _network import _agents

TXT = 16
CUT = 0x0200


def ask(client, name, kind):
    client.sendall(_dns.framed(_dns.question(name, kind)))
    return _dns.receive(client)


class Dns(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        addresses = "10.0.0.1/24", "10.0.0.7/24", "fd00::1/64", "203.0.113.1/25", "2001:db8::1/64"
        self.host = self.network.add_host(*addresses)
        flags = "--advertise", "10.0.0.1", "--dns", ":53", "--service", "web:80", "--tag", f"text={'x' * 300}"
        self.agent = self.network.start_member(self.host, *flags, name="one")
        self.other = self.network.add_host("10.0.0.2/24", "fd00::2/64")

    def test_the_address_that_was_asked_answers(self):
        for address in ("10.0.0.1:53", "10.0.0.7:53", "[fd00::1]:53"):
            self.assertEqual(at(self.other, _dns.ask, address, "web.service.selkie"), ("NOERROR", 1))

    def test_only_public_clients_get_a_small_multiple_of_their_query(self):
        question = _dns.question("one.node.selkie", TXT, udp_size=4096)
        _network.run("ip", "-n", self.host, "route", "add", "default", "dev", "eth0")
        for client_address, server, is_capped in (
            ("172.17.0.2/16", "10.0.0.1:53", False),  # private
            ("203.0.113.2/25", "203.0.113.1:53", False),  # directly connected
            ("2001:db8::2/64", "[2001:db8::1]:53", False),
            ("203.0.113.130/25", "203.0.113.1:53", True),
        ):
            self.assertNotIn("truncated", self.agent.text())
            host = self.network.add_host(client_address)
            _network.run("ip", "-n", host, "route", "add", "default", "dev", "eth0")
            with at(host, _dns.udp, server) as client:
                client.settimeout(_agents.DEADLINE)
                for _ in range(2):
                    client.send(question)
                    answer = client.recv(4096)
            self.assertEqual(len(answer) <= 4 * len(question), is_capped, client_address)
            self.assertEqual(int.from_bytes(answer[2:4], "big") & CUT != 0, is_capped)
            with at(host, _dns.tcp, server) as client:
                self.assertIn(b"x" * 250, ask(client, "one.node.selkie", TXT))
        self.assertEqual(self.agent.text().count("truncated a DNS response to 203.0.113.130:"), 1)

    def test_the_loopback_address_of_another_machine_is_in_no_answer(self):
        self.network.start_member(self.other, "--join", "10.0.0.1", "--dns", "127.0.0.1:53")
        flags = "--bind", "127.0.0.1:0", "--join", "127.0.0.1", "--service", "web:81"
        self.network.start_member(self.other, *flags, name="second")
        _agents.until(lambda: at(self.other, _dns.ask, "127.0.0.1:53", "web.service.selkie") == ("NOERROR", 2))
        self.agent.until_prints("second", "services")
        self.assertEqual(at(self.host, _dns.ask, "127.0.0.1:53", "web.service.selkie"), ("NOERROR", 1))
        self.assertEqual(at(self.host, _dns.ask, "127.0.0.1:53", "second.node.selkie"), ("NXDOMAIN", 0))

    def test_the_advice_for_a_second_agent_keeps_it_reachable(self):
        for flags, advice in (((), ":0"), (("--bind", "10.0.0.1"), "10.0.0.1:0")):
            with self.assertRaisesRegex(AssertionError, f"--bind {advice} picks a free port"):
                self.network.start_member(self.host, *flags)
        second = self.network.start_member(self.host, "--bind", ":0")
        self.assertFalse(second.address.startswith("127."))

    def test_one_machine_cannot_take_all_connections(self):
        with at(self.other, _dns.tcp, "10.0.0.7:53") as patient:
            self.assertEqual(_dns.read(ask(patient, "web.service.selkie", _dns.A))[1:], ("NOERROR", 1))
            third = self.network.add_host("10.0.0.3/24")
            greedy = [self.enterContext(at(third, _dns.tcp, "10.0.0.1:53")) for _ in range(110)]
            self.assertEqual(_dns.receive(greedy[0]), b"")
            self.assertEqual(_dns.read(ask(greedy[-1], "web.service.selkie", _dns.A))[1:], ("NOERROR", 1))
            self.assertEqual(_dns.read(ask(patient, "web.service.selkie", _dns.A))[1:], ("NOERROR", 1))


if __name__ == "__main__":
    _network.main()
