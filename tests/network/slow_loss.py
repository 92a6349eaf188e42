"""Ten agents on a network that loses packets join, stay, and notice a crash."""

import unittest

import _network

WATCHED = 120  # seconds


class Loss(unittest.TestCase):
    def check(self, percent, crash):
        with _network.Network() as network:
            network.lose(percent)
            network.start(10)
            network.agree(f"all joined at {percent} % loss", within=15)
            self.assertEqual(_network.watch(network.members, WATCHED), [])
            network.kill(network.members[4])
            network.agree(f"all noticed a crash at {percent} % loss", within=crash)

    def test_5_percent(self):
        self.check(5, crash=20)

    def test_20_percent(self):
        self.check(20, crash=30)


if __name__ == "__main__":
    _network.main()
