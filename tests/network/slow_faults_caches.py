"""The caches of examples/ return no old value after any fault, and lose only what the manual says."""

import unittest

import _caches
import _faults
import _network


def setUpModule():
    _faults.python()


class Caches(unittest.TestCase):
    def test_no_old_value_outlasts_a_fault(self):
        _faults.Site(self, _caches.CacheInC, _caches.CacheInPython, _caches.ReadThroughCache).go_through_all_faults()


if __name__ == "__main__":
    _network.main()
