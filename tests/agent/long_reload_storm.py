"""A short storm of reloads. _reload_storm.py describes it."""

import unittest

import _reload_storm


class Short(_reload_storm.Storm):
    def test_the_service_runs_exactly_on_the_leader(self):
        self.run_storm(seed=1, bursts=8)


if __name__ == "__main__":
    unittest.main()
