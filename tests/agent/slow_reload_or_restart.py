"""Many seeds of _random_operations.py. SELKIE_SEEDS="FIRST COUNT" selects others."""

import os
import unittest

import _random_operations


class Seeds(_random_operations.Case):
    def test_the_state_follows_from_the_settings_and_the_files(self):
        first, count = map(int, os.environ.get("SELKIE_SEEDS", "5 40").split())
        self.run_seeds(range(first, first + count))

    def test_the_seeds_that_found_a_fault(self):
        self.run_seeds([73, 102, 157, 162, 181, 188, 250, 365, 374, 1052, 2063, 2186, 2196])


if __name__ == "__main__":
    unittest.main()
