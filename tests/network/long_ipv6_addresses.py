"""Of the IPv6 addresses of a machine, an agent advertises one that works and lasts, even if no route decides."""

import subprocess
import unittest

import _network
from _agents import until


class Choice(unittest.TestCase):
    def setUp(self):
        self.namespace = "machine"
        _network.run("ip", "netns", "add", self.namespace)
        self.addCleanup(subprocess.run, ["ip", "netns", "delete", self.namespace], check=True)
        self.agents = self.enterContext(_network._agents.Agents())
        self.shell("ip link add eth0 up type veth peer name other; ip link set other up")
        until(lambda: "state UP" in self.shell("ip link show eth0"))

    def shell(self, script):
        return subprocess.check_output(["ip", "netns", "exec", self.namespace, "sh", "-ec", script], text=True)

    def advertised(self):
        flags = ("--trusted-network", "--advertise", "interface:eth0")
        return self.agents.start(*flags, namespace=self.namespace).address

    def test_a_duplicate_address_is_not_advertised(self):
        self.shell("ip addr add 2001:db8::99/64 dev other nodad")
        self.shell("ip addr add fd00::2/64 dev eth0 nodad; ip addr add 2001:db8::99/64 dev eth0")
        until(lambda: "2001:db8::99" in self.shell("ip -6 addr show dev eth0 dadfailed"))
        self.assertEqual(self.advertised(), "[fd00::2]:7946")

    def test_a_deprecated_address_is_not_advertised(self):
        self.shell("ip addr add fd00::2/64 dev eth0 nodad; ip addr add 2001:db8:1::2/64 dev eth0 nodad preferred_lft 0")
        self.assertEqual(self.advertised(), "[fd00::2]:7946")

    def test_a_deprecated_address_is_better_than_none(self):
        self.shell("ip addr add fd00::2/64 dev eth0 nodad preferred_lft 0")
        self.assertEqual(self.advertised(), "[fd00::2]:7946")

    def test_a_temporary_address_is_not_advertised(self):
        self.shell("echo 2 >/proc/sys/net/ipv6/conf/eth0/use_tempaddr")  # of this namespace only
        self.shell("ip addr add fd00::2/64 dev eth0 nodad mngtmpaddr")
        until(lambda: "fd00" in self.shell("ip -6 addr show dev eth0 temporary"))
        self.assertEqual(self.advertised(), "[fd00::2]:7946")


if __name__ == "__main__":
    _network.main()
