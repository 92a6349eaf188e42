"""A test of the agent that is run by hand reports a failure soon, and all other runs wait for a slow machine."""

import unittest

from _agents import _selkie, timeout_s

QUICK = _selkie.SOURCE / "tests/agent/test_kv.py"


class Timeout(unittest.TestCase):
    def test_a_test_of_the_agent_waits_20_seconds_outside_ci(self):
        self.assertEqual(timeout_s(QUICK, {}), 20)

    def test_ci_and_the_slow_tests_wait_2_minutes(self):
        self.assertEqual(timeout_s(QUICK, {"CI": "true"}), 120)
        for name in ("agent/slow_processes.py", "network/long_dns.py", "upgrade/slow_with_store.py"):
            self.assertEqual(timeout_s(_selkie.SOURCE / "tests" / name, {}), 120, name)

    def test_the_variable_overrides_both(self):
        self.assertEqual(timeout_s(QUICK, {"TEST_TIMEOUT_S": "120"}), 120)
        self.assertEqual(timeout_s(QUICK, {"TEST_TIMEOUT_S": "5", "CI": "true"}), 5)


if __name__ == "__main__":
    unittest.main()
