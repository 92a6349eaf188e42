"""Many seeds of _random_operations.py. SELKIE_SEEDS="FIRST COUNT" selects others."""

import os
import unittest

import _random_operations


class Seeds(_random_operations.Case):
    def test_the_state_follows_from_the_settings_and_the_files(self):
        first, count = map(int, os.environ.get("SELKIE_SEEDS", "5 40").split())
        self.run_seeds(range(first, first + count))


if __name__ == "__main__":
    unittest.main()
