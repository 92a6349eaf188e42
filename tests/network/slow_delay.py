"""Ten agents on a network that takes 50 to 150 ms for a packet, reorders them, and repeats some."""

import os
import unittest

import _network
from _slow_network import TUN, SlowNetwork


@unittest.skipUnless(os.access(TUN, os.R_OK | os.W_OK), f"{TUN} is missing")
class Delay(unittest.TestCase):
    def test_all_join_stay_and_notice_a_crash(self):
        with SlowNetwork(least=0.05, most=0.15, repeated=5) as network:
            network.start(10)
            network.agree("all joined", within=10)
            self.assertEqual(_network.watch(network.members, 120), [])
            network.agree("all still agree", within=1)
            times = [member["rtt_s"] for member in network.members[0].json("members")["members"] if not member["self"]]
            self.assertGreater(min(times), 0.1)
            network.kill(network.members[4])
            network.agree("all noticed a crash", within=20)


if __name__ == "__main__":
    _network.main()
