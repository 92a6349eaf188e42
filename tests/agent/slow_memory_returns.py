"""An agent gives its memory back after a burst."""

import pathlib
import re
import time
import unittest

import _agents
import _clock
from _agents import request, until

KEYS, BATCH = 300_000, 250


def resident_mb(agent):
    return int(re.search(r"VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{agent.process.pid}/status").read_text())[1]) / 1000


class Memory(unittest.TestCase):
    def test_memory_returns_after_a_burst_of_keys_with_ttls(self):
        agents = self.enterContext(_agents.Agents())
        clock = _clock.Clock(agents.folder / "clock")
        environment = {**clock.environment, "FAKETIME_DONT_FAKE_MONOTONIC": "0", "FAKETIME_CACHE_DURATION": "1"}
        del environment["FAKETIME_NO_CACHE"]
        agent = agents.start(environment=environment)
        for first in range(0, KEYS, BATCH):
            entries = [{"key": f"ban/{n}", "value": "", "ttl_s": 600} for n in range(first, first + BATCH)]
            status, answer = request(agent, "POST", "kv/import", {"entries": entries})
            self.assertEqual(status, 200, answer)
        # A block that stays in use, at the end of the heap.
        self.assertEqual(request(agent, "POST", "kv/set", {"key": "later", "value": 10000 * "x"})[0], 200)
        self.assertGreater(resident_mb(agent), 30)
        began = time.monotonic()

        def has_shrunk():
            """An hour passes each second."""
            clock.set_error(int((time.monotonic() - began) * _clock.HOUR))
            return resident_mb(agent) < 10

        until(has_shrunk, agent)


if __name__ == "__main__":
    unittest.main()
