"""A seed's name has a hundred addresses of the local network that no host has. Packets to them wait for ARP in the
send buffer of the agent's socket, and must leave space for the packets to live members."""

import pathlib
import time
import unittest

import _network


def refused_packets(member):
    """How many UDP packets a full send buffer has refused on the member's host."""
    lines = pathlib.Path(f"/proc/{member.process.pid}/net/snmp").read_text().splitlines()
    names, values = (line.split() for line in lines if line.startswith("Udp:"))
    return int(values[names.index("SndbufErrors")])


class DeadSeeds(unittest.TestCase):
    def test_dead_addresses_do_not_fill_the_socket(self):
        hosts = pathlib.Path("/run/hosts")  # only the namespace of the test sees both files
        hosts.write_text("".join(f"10.0.0.{number} peers.example\n" for number in (*range(100, 200), 1)))
        _network.run("mount", "--bind", hosts, "/etc/hosts")
        with _network.Network() as network:
            network.start(2)
            newcomer = network.start_member(network.add_host("10.0.0.3/24"), "--join", "peers.example")
            network.agree("all joined")
            self.assertIn("and 100 more", newcomer.log.read_text())
            time.sleep(6)  # the second round of requests
            self.assertEqual(refused_packets(newcomer), 0)


if __name__ == "__main__":
    _network.main()
