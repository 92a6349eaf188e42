"""The recipes of docs/leader.md on three machines. SELKIE_ROUNDS=10 repeats each disturbance ten times."""

import unittest

import _debian
import _leaders
import _manual


def setUpModule():
    _debian.prepare()


class Supervisor(unittest.TestCase):
    use_recipe = staticmethod(_leaders.use_supervisor)
    units = ("selkie", "scheduler")

    def setUp(self):
        network = self.enterContext(_debian.Network())
        self.machines = network.boot(3)
        _leaders.start_cluster(self.machines)
        self.voters = _leaders.Voters(self, network, self.machines, self.use_recipe)

    def test_the_leader_stops_restarts_and_reboots(self):
        for unit in self.units:
            for script in (f"systemctl stop {unit} && sleep 2 && systemctl start {unit}", f"systemctl restart {unit}"):
                self.voters.disturb_the_leader(lambda leader, script=script: leader.succeed(script))
        self.voters.disturb_the_leader(_debian.Debian.reboot)

    def test_all_voters_reboot_in_turn_with_a_late_network(self):
        for machine in self.machines:
            self.voters.leader()
            machine.write("/etc/network-delay", "10\n")
            machine.reboot()
        self.voters.check()


class Handler(Supervisor):
    use_recipe = staticmethod(_leaders.use_handler)
    units = ("selkie",)


class Removal(unittest.TestCase):
    use_recipe, setUp = staticmethod(_leaders.use_supervisor), Supervisor.setUp

    def test_a_removed_leader_hands_over_and_does_not_vote_after_a_reboot(self):
        (recipe,) = _manual.section("docs/leader.md", "Adding, removing and replacing voters")
        removed = self.voters.leader()
        removed.succeed(recipe)
        removed.reboot()
        removed.succeed("! systemctl is-active selkie")
        self.machines.remove(removed)
        self.voters.check()


if __name__ == "__main__":
    unittest.main()
