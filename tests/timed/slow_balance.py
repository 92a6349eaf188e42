"""Requests of real consumers spread over all healthy servers, and everyday changes fail none of them.

These are the main histories of bench/balance. Half of an equal share is over five standard deviations below it."""

import json
import os
import subprocess
import sys
import tempfile
import unittest

import _network
import _selkie
from _slow_network import TUN  # after _network, which finds it in tests/network


def is_shared(served):
    equal = sum(served) / len(served)
    return all(0 < equal / 2 <= count <= 2 * equal for count in served)


def shared_by(*indexes):
    def check(served):
        chosen = [served[index] for index in indexes]
        return is_shared(chosen) and sum(chosen) == sum(served)

    return check


# What the instances have served after each step. `all`: each has had a request. The longest history starts first.
EXPECTED = {
    "busy": [any, is_shared],
    "everyday": [all, any, any, any],
    "dead-reader": [any, shared_by(1, 2)],
    "deploy": [all],
    "regions": [shared_by(0, 1), shared_by(1), shared_by(2, 3)],
    "one-near": [is_shared],
    "own": [is_shared],
    "remote": [is_shared],
    "host-name": [is_shared],
    "many-30": [is_shared],
    "many-200": [is_shared],
}
AGAINST_THE_MANUAL = "haproxy+dnsmasq+udp"


def is_as_expected(run):
    steps = dict.fromkeys(count["step"] for count in run["counts"])
    checks = dict(zip(steps, EXPECTED[run["history"]], strict=True))
    counts = [count for count in run["counts"] if count["consumer"] != AGAINST_THE_MANUAL]
    return all(count["failed"] == 0 and checks[count["step"]](count["served"]) for count in counts)


@unittest.skipUnless(os.geteuid() == 0 and os.access(TUN, os.W_OK), f"it needs root and {TUN}")
class Balance(unittest.TestCase):
    def test_requests_spread_and_none_fails(self):
        """With a higher priority, other programs add little to the round trips."""
        with tempfile.NamedTemporaryFile() as file:
            command = "nice", "-n", "-10", sys.executable, _selkie.SOURCE / "bench/balance", "--systems", "selkie"
            done = subprocess.run([*command, "--json", file.name, *EXPECTED], stderr=subprocess.PIPE, text=True)
            if "is not installed" in done.stderr:
                self.skipTest(done.stderr.splitlines()[-1])
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual([run["history"] for run in json.load(file) if not is_as_expected(run)], [])


if __name__ == "__main__":
    _network.skip_without_namespaces()
    unittest.main()
