"""The losses that an agent has saved outlast an upgrade and a rollback. The agents run in virtual time."""

import unittest

import _earlier
import _network
from _network import _selkie
from _virtual_cluster import Cluster


class Losses(unittest.TestCase):
    def test_the_loss_of_a_failed_member_outlasts_an_upgrade_and_a_rollback(self):
        previous = _earlier.previous() / "bin/selkie"
        cluster = Cluster(self)
        reader, _, victim = cluster.add(3, "--profile", "local", "--service", "web:80")
        reader.program = previous
        cluster.start(*cluster.machines)
        cluster.run(5)
        cluster.crash(victim)
        cluster.run(10)
        for program in _selkie.SELKIE, previous:
            # A stop would write the file once more. The previous release ignores a file that is older than the run.
            cluster.crash(reader)
            reader.program = program
            reader.start()
            cluster.run(5)
            self.assertEqual([one["member"] for one in reader.request("services?stale=true")["lost"]], [victim.name])

    def test_a_replacement_on_either_version_ends_an_announced_loss_of_the_other(self):
        cluster = Cluster(self)
        old, new = machines = cluster.add(2, "--profile", "local")
        old.program = _earlier.previous() / "bin/selkie"
        cluster.start(*machines)
        cluster.run(20)

        def counts():
            return [len(machine.request("services?stale=true")["lost"]) for machine in machines]

        for service, victim, successor in ("web", old, new), ("api", new, old):
            victim.request("register", service=f"{service}:80", ttl_s=2)
            cluster.run(5)
            self.assertEqual(counts(), [1, 1])
            successor.request("register", service=f"{service}:81")
            cluster.run(3)
            self.assertEqual(counts(), [0, 0])

    def test_a_replacement_ends_a_loss_although_the_first_agent_of_the_service_is_old(self):
        cluster = Cluster(self)
        survivor, victim, successor = machines = cluster.add(3, "--profile", "local")
        survivor.program = victim.program = _earlier.previous() / "bin/selkie"
        cluster.start(*machines)
        cluster.run(20)
        survivor.request("register", service="web:80")
        victim.request("register", service="web:81", ttl_s=2)
        cluster.run(5)
        self.assertEqual([len(machine.request("services?stale=true")["lost"]) for machine in machines], [1, 1, 1])
        successor.request("register", service="web:82")
        cluster.run(3)
        self.assertEqual([machine.request("services?stale=true")["lost"] for machine in machines], [[], [], []])


if __name__ == "__main__":
    _network.main()
