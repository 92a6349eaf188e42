"""The caches of examples/ under random schedules of faults. The C and the Python version share one cluster.

SELKIE_FAULT_SCHEDULES is the number of schedules, of about five minutes each. SELKIE_FAULT_SEED is the first seed."""

import os
import unittest

import _caches
import _faults
import _network

SCHEDULES = int(os.environ.get("SELKIE_FAULT_SCHEDULES", 1))
FIRST_SEED = int(os.environ.get("SELKIE_FAULT_SEED", 1))


def setUpModule():
    _faults.python()


class RandomFaults(unittest.TestCase):
    def test_no_old_value_outlasts_a_fault(self):
        for seed in range(FIRST_SEED, FIRST_SEED + SCHEDULES):
            _faults.Site(self, _caches.MixedCache, _caches.ReadThroughCache).go_through_random_faults(seed)
            self.doCleanups()


if __name__ == "__main__":
    _network.main()
