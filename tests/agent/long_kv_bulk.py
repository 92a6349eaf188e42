"""No bulk operation of the store stops the agent's loop. bench/bulk has the times for a large store."""

import os
import unittest

import _bulk

ENTRIES = 6000
STEP_ENTRIES = 1000  # an agent may work as long without answering as it needs to receive so many signed entries
READS = ("export", "list", "a handler's full run")  # these take less than that as a whole
RESOLUTION_MS = 20  # the kernel updates the CPU time of a running thread only at its ticks


def limit_ms(results, operation, role):
    if operation in READS:
        return max(results[operation, role].total / 2, RESOLUTION_MS)
    return results["import", "receiving"].total * STEP_ENTRIES / ENTRIES


@unittest.skipUnless(os.path.exists("/proc/self/schedstat"), "the kernel does not report the CPU time of a thread")
class BulkOperations(unittest.TestCase):
    def test_agents_answer_dns_during_each_operation(self):
        for results in _bulk.measure(ENTRIES, runs=4):
            stalls = {case: times for case, times in results.items() if times.wait_at_least > limit_ms(results, *case)}
            if not stalls:
                return
        self.fail(stalls)


if __name__ == "__main__":
    unittest.main()
