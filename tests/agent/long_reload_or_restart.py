"""A few seeds of _random_operations.py. slow_reload_or_restart.py has more."""

import unittest

import _random_operations


class Seeds(_random_operations.Case):
    def test_the_state_follows_from_the_settings_and_the_files(self):
        self.run_seeds(range(1, 5))


if __name__ == "__main__":
    unittest.main()
