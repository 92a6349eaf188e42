"""After `selkie wait --ready`, a voter can elect a successor, also if it has joined long after its start."""

import concurrent.futures
import signal
import time
import unittest

import _agents
from _agents import request, until

LEASE_S = 20
VOTER = "--election", f"db quorum=2 lease={LEASE_S}s"
CLUSTERS = 6  # a renewal can also arrive in time by chance


def wait_for_leader(*voters):
    def find_leaders():
        return [voter for voter in voters if request(voter, "GET", "leader?election=db")[1]["state"] == "leader"]

    until(find_leaders, *voters)
    return find_leaders()[0]


def time_handover(number):
    with _agents.Agents() as agents:
        first = agents.start(*VOTER)
        second = agents.start(*VOTER, join=first)
        leader = wait_for_leader(first, second)
        late = agents.start(*VOTER)
        time.sleep(4 + 0.5 * number / CLUSTERS)  # each cluster is at another phase of its renewals
        assert late.run("join", first.address)[0] == 0
        assert late.run("wait", "--ready")[0] == 0
        began = time.monotonic()
        leader.signal(signal.SIGTERM)
        wait_for_leader(late, second if leader is first else first)
        return time.monotonic() - began


class LateVoter(unittest.TestCase):
    def test_the_handover_does_not_wait_for_a_lease(self):
        with concurrent.futures.ThreadPoolExecutor(CLUSTERS) as pool:
            seconds = list(pool.map(time_handover, range(CLUSTERS)))
        self.assertLess(max(seconds), LEASE_S / 3, seconds)


if __name__ == "__main__":
    unittest.main()
