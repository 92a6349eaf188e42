"""Ten agents on a network that is cut in one direction, or in two for minutes."""

import time
import unittest

import _network


class Cuts(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.network.start(10)
        self.network.agree("all joined", within=5)
        self.first, *self.others = self.network.members

    def check_healing(self, within):
        """All agree again, and nobody reports a failure. The first member may, until it hears the others again."""
        others = _network.Reports(self.others)
        self.network.filter()
        self.network.agree("all agree after the cut", within=within)
        self.assertEqual(_network.watch(self.network.members, 10), [])
        self.network.agree("all still agree", within=1)
        self.assertEqual(others.failures(), [])

    def check_alone(self, *cut):
        """The others notice that the first member cannot take part, and do not report each other."""
        reports = _network.Reports(self.others)
        self.network.cut(*cut)
        self.network.agree("all others noticed the cut", self.others, within=30)
        time.sleep(30)
        self.network.agree("all others still agree", self.others, within=1)
        self.assertEqual(reports.failed(), {"10.0.0.1:7946"})
        self.check_healing(within=20)

    def test_one_path_in_one_direction(self):
        self.network.cut(([self.first], self.others[:1]))
        self.assertEqual(_network.watch(self.network.members, 60), [])

    def test_a_member_that_nobody_hears(self):
        self.check_alone(([self.first], self.others))

    def test_a_member_that_hears_nobody(self):
        self.check_alone((self.others, [self.first]))

    def test_two_minutes_in_halves(self):
        halves = self.network.members[:5], self.network.members[5:]
        self.network.divide(*halves)
        self.network.agree("each half noticed the partition", *halves, within=30)
        time.sleep(120)
        self.check_healing(within=10)

    def test_two_minutes_alone(self):
        self.network.divide([self.first], self.others)
        # An isolated member slows down to one probe in 9 s. It reaches each of 9 members within 17 probes, and a
        # suspicion that nobody confirms lasts 30 s.
        self.network.agree("both parts noticed the partition", [self.first], self.others, within=17 * 9 + 30 + 10)
        time.sleep(120)
        self.check_healing(within=20)


if __name__ == "__main__":
    _network.main()
