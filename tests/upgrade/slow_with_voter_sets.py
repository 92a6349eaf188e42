"""Voters whose quorum is no majority are upgraded, rolled back and upgraded again. A network partition in each step
gives no second leader, and terms never fall."""

import time

import _earlier
from _machines import NEW, OLD, Case, _agents, _network

VOTERS, SMALLER_SIDE = 5, 2
ELECTION_S = 12  # until the other side has failed, and an election could be over


class VoterSets(Case):
    def setUp(self):
        super().setUp()
        self.terms = []
        for _ in range(VOTERS):
            self.add_machine("--election", "e quorum=2", "--failed-after", "3s")

    def election_at(self, machine):
        return machine.agent.json("leader", "--all")["elections"][0]

    def leaders(self):
        found = ((machine, self.election_at(machine)["leader"]) for machine in self.machines)
        return [(machine, leader["term"]) for machine, leader in found if leader and leader["self"]]

    def until_one_leads(self):
        ((machine, term),) = _agents.until(self.leaders)
        self.terms.append(term)
        self.assertEqual(self.terms, sorted(self.terms))
        return machine

    def check_partition(self, while_cut=lambda machines: None):
        leader = self.until_one_leads()
        for machine in self.machines:
            _agents.until(lambda: self.election_at(machine)["votes_needed"] == VOTERS // 2 + 1, machine.agent)
        smaller = [machine for machine in self.machines if machine is not leader][:SMALLER_SIDE]
        larger = [machine for machine in self.machines if machine not in smaller]
        self.network.divide([one.agent for one in smaller], [one.agent for one in larger])
        while_cut(smaller)
        time.sleep(ELECTION_S)
        self.assertEqual([machine for machine, _ in self.leaders()], [leader])
        self.network.filter()
        self.until_synced()

    def install(self, machines, version):
        for machine in machines:
            machine.change_to(version)
            self.until_one_leads()

    def test_an_upgrade_a_rollback_and_a_second_upgrade(self):
        def restart_with(version):
            def restart(machines):
                for machine in machines:
                    machine.stop()
                    machine.version = version
                    machine.start()

            return restart

        for machine in self.machines:
            machine.start()
        self.until_synced()
        self.check_partition(restart_with(NEW))  # they have only the peak of the previous release
        self.install([machine for machine in self.machines if machine.version == OLD], NEW)
        self.check_partition(restart_with(OLD))  # this version has stored a peak for them
        self.install([machine for machine in self.machines if machine.version == NEW], OLD)
        self.install(self.machines, NEW)
        self.check_partition()


if __name__ == "__main__":
    _earlier.previous()  # may have to be built
    _network.main()
