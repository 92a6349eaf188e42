"""Some of ten agents are stopped for a minute. They come back, and nobody reports the failure of one that runs."""

import signal
import time
import unittest

import _network

STOPPED = 60  # seconds


class Pause(unittest.TestCase):
    def check(self, count):
        with _network.Network() as network:
            network.start(10)
            network.agree("all joined", within=5)
            stopped, others = network.members[:count], network.members[count:]
            addresses = {member.address for member in stopped}
            reports = _network.Reports(network.members)
            for member in stopped:
                member.signal(signal.SIGSTOP)
            time.sleep(STOPPED)
            network.agree("the others agree", others, within=1)
            self.assertEqual(reports.failed(), addresses)

            reports = _network.Reports(network.members)
            for member in stopped:
                member.signal(signal.SIGCONT)
            network.agree("all agree again", within=5)
            self.assertEqual(_network.watch(network.members, 20), [])
            network.agree("all still agree", within=1)
            self.assertEqual(reports.failures(), [])

    def test_one(self):
        self.check(1)

    def test_half(self):
        """As if their machine was suspended."""
        self.check(5)


if __name__ == "__main__":
    _network.main()
