"""What DNS and the Consul API answer in a mixed cluster, while gossip is cut and agents restart, in virtual time."""

import collections
import itertools
import unittest

import _earlier
import _network
from _network import _selkie
from _virtual_cluster import NOTHING, REFUSED, Answers, Cluster

NEW = _selkie.SELKIE
WAIT = 35  # seconds after a start, until the absent members are listed

# How many seconds longer than with the previous release a fault may last in one step. Probes choose their targets at
# random, so two runs of one version differ too.
TOLERANCES = {"denied": 0, "refused": 3, "stale": 5, "partial": 5}


def setUpModule():
    global OLD
    OLD = _earlier.previous() / "bin/selkie"


def judge(count, working):
    if count == working:
        return None
    if count == REFUSED:
        return "refused"
    if count == 0:
        return "denied"
    return "partial" if count < working else "stale"


class Site(Cluster):
    """Four readers and three servers, which start with the previous release. One server has an instance record."""

    def __init__(self, test):
        super().__init__(test)
        self.readers = self.add(4)
        self.servers = self.add(3, "--service", "web:80")
        self.servers[0].flags = "--service", "web:80 id=first"
        for machine in self.machines:
            machine.program = OLD

    def form(self):
        self.start(*self.machines)
        self.run(15)

    def restart(self, machine, program=None):
        self.stop(machine)
        machine.program = program or machine.program
        self.start(machine)


class Rollout(Site):
    """Counts the seconds of each fault, by step, reader and protocol. The servers work as long as their agents run."""

    def __init__(self, test):
        super().__init__(test)
        self.seconds, self.last_faults = collections.Counter(), set()
        self.form()

    def observe(self, step, seconds):
        working = sum(server.agent in self.running for server in self.servers)
        for _ in range(seconds):
            self.run(1)
            faults = {
                (step, reader.name, protocol, fault)
                for reader, answers in zip(self.readers, self.ask(self.readers, "web"))
                for protocol, count in answers._asdict().items()
                if (fault := judge(count, working))
            }
            self.seconds.update(faults)
        self.last_faults |= faults

    def change_all_to(self, program, name):
        """Three readers restart in the cut: the first has changed before, the second changes, and the third later."""
        for machine in self.readers[0], self.readers[3], self.servers[0]:
            self.restart(machine, program)
            self.observe(f"{name}: {machine.name} changes", 5)
        self.run(10)
        self.cut(*self.servers)
        self.observe(f"{name}: the cut begins", 20)
        for reader, version in zip(self.readers, (None, program, None)):
            self.restart(reader, version)
            self.observe(f"{name}: {reader.name} restarts in the cut", WAIT)
        self.cut()
        self.observe(f"{name}: the cut ends", 30)
        self.cut(self.servers[1])  # a dead machine sends no ICMP errors
        self.crash(self.servers[1])
        self.observe(f"{name}: a server crashes", 15)
        self.restart(self.readers[2], program)
        self.observe(f"{name}: m3 changes meanwhile", WAIT)
        self.cut()
        self.servers[1].program = program
        self.start(self.servers[1])
        self.restart(self.servers[2], program)
        self.observe(f"{name}: the last servers change", 10)


class RollingUpgrade(unittest.TestCase):
    def roll(self, program):
        rollout = Rollout(self)
        rollout.change_all_to(program, "upgrade")
        rollout.change_all_to(OLD, "rollback")
        return rollout

    def test_no_answer_is_worse_than_with_the_previous_release_alone(self):
        alone = self.roll(OLD)
        self.doCleanups()
        mixed = self.roll(NEW)
        worse = []
        for key in sorted({*alone.seconds, *mixed.seconds}):
            print(*key, f"for {mixed.seconds[key]} s, and {alone.seconds[key]} s with the previous release alone")
            if mixed.seconds[key] > alone.seconds[key] + TOLERANCES[key[-1]]:
                worse.append(key)
        self.assertEqual(worse, [])
        self.assertEqual(mixed.last_faults - alone.last_faults, set(), "these last until the end of their step")


class AbsentMembers(unittest.TestCase):
    """The first reader is off while something happens to the servers, and then asks the other readers about them."""

    def ask(self, asker, others, event):
        """Returns the asker's answers, and whom it lists as failed in the end."""
        self.doCleanups()
        site = Site(self)
        for machine in site.machines:
            machine.program = others
        reader = site.readers[0]
        reader.program = asker
        site.form()
        site.stop(reader)
        event(site)
        site.run(25)
        site.start(reader)
        return site.watch(reader, "web", WAIT), reader.members("failed")

    def assert_forgotten(self, asker, others, event):
        answers, failed = self.ask(asker, others, event)
        self.assertLessEqual(set(itertools.chain(*answers)), {0, REFUSED})
        self.assertEqual((answers[-1], failed), (NOTHING, set()))

    def test_both_versions_learn_from_the_other_that_members_have_left(self):
        for asker, others in (NEW, OLD), (OLD, NEW):
            self.assert_forgotten(asker, others, lambda site: site.stop(*site.servers))

    def test_the_previous_release_also_learns_it_from_the_snapshots_of_this_version(self):
        def leave_and_restart(site):
            site.stop(*site.servers)
            for reader in site.readers[1:]:
                site.restart(reader)
                site.run(5)

        self.assert_forgotten(OLD, NEW, leave_and_restart)

    def test_both_versions_keep_members_that_are_cut_off(self):
        for asker, others in (NEW, OLD), (OLD, NEW):
            answers, failed = self.ask(asker, others, lambda site: site.cut(*site.servers))
            self.assertNotIn(0, itertools.chain(*answers))
            self.assertEqual((answers[-1], failed), (Answers(3, 3), {"m5", "m6", "m7"}))

    def test_members_that_failed_with_other_data_never_count_as_left(self):
        def retire_and_crash(site):
            for server in site.servers:
                server.flags = ()
                site.restart(server)
            site.run(2)
            site.crash(*site.servers)

        for asker, others in (NEW, OLD), (OLD, NEW), (NEW, NEW):
            answers, failed = self.ask(asker, others, retire_and_crash)
            self.assertEqual((answers[-1], failed), (NOTHING, {"m5", "m6", "m7"}))


if __name__ == "__main__":
    _network.main()
