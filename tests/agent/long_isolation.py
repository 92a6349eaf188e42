"""Tests that run at the same time do not get each other's ports, so their clusters cannot merge."""

import pathlib
import signal
import subprocess
import sys
import unittest

import _agents
import _loopback

FIRST_EPHEMERAL_PORT = 32768  # by default, Linux gives ports from here on to programs that ask for any
OTHER_TEST = "import _loopback; print(*(_loopback.member_address() for _ in range(120)))"


class Ports(unittest.TestCase):
    def test_the_port_of_a_killed_agent_passes_to_nobody(self):
        agents = self.enterContext(_agents.Agents())
        agent = agents.start()
        address = agent.address
        agent.signal(signal.SIGKILL)
        agent.exit_code()

        self.assertLess(int(address.split(":")[1]), FIRST_EPHEMERAL_PORT)
        folder = pathlib.Path(_loopback.__file__).parent
        others = subprocess.check_output([sys.executable, "-c", OTHER_TEST], cwd=folder, text=True).split()
        self.assertEqual(len({address, *others}), 121)
        self.assertNotEqual(agents.start().address, address)


if __name__ == "__main__":
    unittest.main()
