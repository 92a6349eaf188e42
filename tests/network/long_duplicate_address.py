"""Two hosts have one IP address, and the ARP caches of the other hosts disagree on which of them it is."""

import json
import subprocess
import unittest

import _network

import _status  # noqa: I100  _network adds its directory to the path

ADDRESS = "10.0.0.3"


def mac_of(host):
    return json.loads(subprocess.check_output(["ip", "-n", host, "-json", "link", "show", "eth0"]))[0]["address"]


def warnings(member):
    return [entry["message"] for entry in _network.entries(member.log.read_bytes()) if entry["level"] == "warning"]


class DuplicateAddress(unittest.TestCase):
    def test_the_agents_warn_and_count(self):
        with _network.Network() as network:
            network.start(2)
            others = list(network.members)
            for other in others:
                twin = network.add_host(f"{ADDRESS}/24")
                _network.run("ip", "-n", other.namespace, "neighbour", "replace", ADDRESS, "lladdr", mac_of(twin),
                             "dev", "eth0", "nud", "permanent")
                network.start_member(twin, "--join", other.address)

            def has_warned(member):
                return any(f"two machines seem to have the address {ADDRESS}:7946" in line for line in warnings(member))

            for twin in network.members[2:]:
                _network._agents.until(lambda: has_warned(twin))
                twin.until_prints(r"(?m)^selkie_address_conflicts_total [1-9]", "stats", "--prometheus")
                _status.until_finding(twin, "SelkieDuplicateAddress", f"{ADDRESS}:7946")
            _network._agents.until(lambda: any(has_warned(other) for other in others))


if __name__ == "__main__":
    _network.main()
