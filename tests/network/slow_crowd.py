"""One agent among 10,000 scripted members. bench/catalog prints what the same steps cost."""

import unittest

import _network
import _crowd


class Crowd(unittest.TestCase):
    def test_dns_and_readers_follow_mass_events_among_10000_members(self):
        _network.run("ip", "link", "set", "lo", "up")
        _crowd.measure_mass_events(10_000)


if __name__ == "__main__":
    _network.main()
