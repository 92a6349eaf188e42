"""Ten agents that all crash, and start again from their snapshots with clocks an hour behind."""

import time
import unittest

import _network
from _clock import HOUR, Clock

SNAPSHOT = 12  # seconds, after which a change is in the snapshot


class Restart(unittest.TestCase):
    def test_all_from_snapshots_with_clocks_set_back(self):
        with _network.Network() as network:
            clock = Clock(network.agents.folder / "clock")
            clock.set_error(-HOUR)
            hosts = [network.add_host(f"10.0.0.{number}/24") for number in range(1, 11)]
            snapshots = [f"--snapshot={network.agents.folder}/{host}" for host in hosts]
            for host, snapshot in zip(hosts, snapshots):
                network.start_member(host, snapshot, "--join", "10.0.0.1")
            network.agree("all joined", within=5)
            time.sleep(SNAPSHOT)
            for member in network.members[:]:
                network.kill(member)
            for host, snapshot in zip(hosts, snapshots):
                network.start_member(host, snapshot, environment=clock.environment)
            network.agree("all found each other after the restart", within=5)
            for member in network.members:
                self.assertIn("the clock is behind", member.text())
            self.assertEqual(_network.watch(network.members, 30), [])


if __name__ == "__main__":
    _network.main()
