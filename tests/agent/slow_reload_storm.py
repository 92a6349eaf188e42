"""More storms of reloads. _reload_storm.py describes them."""

import unittest

import _reload_storm


class Long(_reload_storm.Storm):
    def test_the_service_runs_exactly_on_the_leader(self):
        for seed in range(2, 5):
            self.run_storm(seed, bursts=15)


if __name__ == "__main__":
    unittest.main()
