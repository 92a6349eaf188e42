"""The manual's commands for firewalld."""

import unittest

import _debian
import _manual
import _stock


def setUpModule():
    _stock.prepare()


class Firewalld(unittest.TestCase):
    def can_join(self, machine, seed, port):
        """The firewall admits replies to the seed's own packets, so each attempt needs an agent at a new port."""
        socket = f"--socket /run/{port}.sock"
        flags = f"--key {_debian.KEY} --cluster prod --name new-{port} --bind :{port} --join {seed.name}:7946"
        machine.succeed(f"systemd-run --unit=new-{port} --service-type=notify selkie agent {flags} {socket}")
        status, _ = machine.run(f"selkie wait --members 2 --timeout 15s {socket}")
        machine.succeed(f"systemctl stop new-{port}")
        return status == 0

    def test_members_can_join_after_the_commands_and_after_a_reboot(self):
        seed, other = _stock.boot_cluster(self)
        seed.succeed("apt install firewalld && firewall-cmd --state")
        self.assertFalse(self.can_join(other, seed, 8001))
        seed.succeed(_manual.block("docs/configuration.md", "sudo firewall-cmd"))
        self.assertTrue(self.can_join(other, seed, 8002))
        seed.reboot()
        seed.succeed("firewall-cmd --state")
        self.assertTrue(self.can_join(other, seed, 8003))


if __name__ == "__main__":
    unittest.main()
