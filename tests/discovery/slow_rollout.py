"""Back ends restart one after the other behind haproxy, and no request fails."""

import unittest

import _debian
import _machine
import _manual
import _recipes

BACK_ENDS = range(2, 12)  # members: their addresses end so
PER_SECOND = 200


def setUpModule():
    _debian.prepare()


class Rollout(unittest.TestCase):
    def setUp(self):
        self.machine = self.enterContext(_machine.Machine())
        self.assertTrue(self.machine.is_up(), self.machine.console())
        self.machine.connect(max(BACK_ENDS))
        self.machine.succeed(f"systemctl start {' '.join(f'web@10.0.0.{number}' for number in BACK_ENDS)}")
        self.machine.members("start", *BACK_ENDS)
        self.machine.use(_manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg"), "haproxy")

    def test_no_request_fails(self):
        self.machine.until_haproxy_uses(BACK_ENDS)
        with _recipes.Load(f"/proc/{self.machine.first_process()}/ns/net", "127.0.0.1", PER_SECOND) as load:
            for number in BACK_ENDS:
                self.selkie(number, "drain web")
                self.machine.until_haproxy_uses(set(BACK_ENDS) - {number})
                self.machine.succeed(f"systemctl restart web@10.0.0.{number}")
                self.selkie(number, "undrain web")
                self.machine.until_haproxy_uses(BACK_ENDS)
        self.assertEqual(set(load.answers), {f"10.0.0.{number}" for number in BACK_ENDS}, load.answers)

    def selkie(self, number, command):
        """Run a command on a member."""
        self.machine.succeed(f"selkie {command} --socket /run/selkie-{number}.sock")


if __name__ == "__main__":
    unittest.main()
