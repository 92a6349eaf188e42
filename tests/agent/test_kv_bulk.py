"""No bulk operation of the store stops the agent's loop. bench/bulk has the times for a large store."""

import os
import unittest

import _bulk

ENTRIES = 6000
STEP_ENTRIES = 1000  # an agent may work as long without answering as it needs to receive so many signed entries
READS = ("export", "list", "a handler's full run")  # these take less than that as a whole
RESOLUTION_MS = 20  # the kernel updates the CPU time of a running thread only at its ticks


@unittest.skipUnless(os.path.exists("/proc/self/schedstat"), "the kernel does not report the CPU time of a thread")
class BulkOperations(unittest.TestCase):
    def test_agents_answer_dns_during_each_operation(self):
        results = _bulk.measure_all(ENTRIES)
        limit_ms = results["import"]["receiving"].total * STEP_ENTRIES / ENTRIES
        for operation, roles in results.items():
            for role, times in roles.items():
                with self.subTest(operation=operation, role=role):
                    self.assertLess(times.wait_at_least, limit_ms)
                    if operation in READS:
                        self.assertLess(times.wait_at_least, max(times.total / 2, RESOLUTION_MS))


if __name__ == "__main__":
    unittest.main()
