"""Ten agents that all crash, and start again from their snapshots with clocks an hour behind."""

import pathlib
import time
import unittest

import _network

FAKETIME = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)
BEHIND = {"LD_PRELOAD": str(FAKETIME), "FAKETIME": "-1h", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
SNAPSHOT = 12  # seconds, after which a change is in the snapshot


class Restart(unittest.TestCase):
    @unittest.skipIf(FAKETIME is None, "libfaketime is missing")
    def test_all_from_snapshots_with_clocks_set_back(self):
        with _network.Network() as network:
            hosts = [network.add_host(f"10.0.0.{number}/24") for number in range(1, 11)]
            snapshots = [f"--snapshot={network.agents.folder}/{host}" for host in hosts]
            for host, snapshot in zip(hosts, snapshots):
                network.start_member(host, snapshot, "--join", "10.0.0.1")
            network.agree("all joined", within=5)
            time.sleep(SNAPSHOT)
            for member in network.members[:]:
                network.kill(member)
            for host, snapshot in zip(hosts, snapshots):
                network.start_member(host, snapshot, environment=BEHIND)
            network.agree("all found each other after the restart", within=5)
            for member in network.members:
                self.assertIn("the clock is behind", member.text())
            self.assertEqual(_network.watch(network.members, 30), [])


if __name__ == "__main__":
    _network.main()
