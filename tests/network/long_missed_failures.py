"""`selkie status` beside a machine whose failure the agent has not seen. The agents run in virtual time."""

import unittest

import _network
from _virtual_cluster import Cluster

from _status import problems  # isort: skip (_network extends the path)

DAY = 24 * 3600
FAST = "--profile", "local"


def warning(machine):
    return problems(machine.agent).get("member-failed", {}).get("text", "")


class Case(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self)
        self.oldest, self.second, self.victim = self.cluster.add(3, *FAST)
        for machine in self.cluster.machines:
            machine.start()
            self.cluster.run(2)


class Restarts(Case):
    def test_an_agent_warns_from_its_start_until_it_lists_the_missing_member_as_failed(self):
        self.cluster.stop(self.oldest, self.second)
        self.cluster.crash(self.victim)
        self.cluster.start(self.oldest, self.second)
        self.cluster.run(4)
        self.assertEqual(self.oldest.members("failed"), set())
        while not self.oldest.members("failed"):
            self.assertIn("m3", warning(self.oldest))
            self.cluster.run(3)
        self.assertIn("m3", warning(self.oldest))

    def test_a_forced_leave_on_another_agent_ends_the_wait(self):
        self.cluster.stop(self.oldest)
        self.cluster.crash(self.victim)
        self.cluster.run(20)
        self.oldest.start()
        self.cluster.run(4)
        self.assertIn("m3", warning(self.oldest))
        self.second.request("force-leave", address="127.0.0.3:7946")
        self.cluster.run(5)
        self.assertEqual(warning(self.oldest), "")

    def test_a_member_that_has_left_meanwhile_is_no_problem(self):
        self.cluster.stop(self.oldest)
        self.cluster.stop(self.victim)
        self.cluster.run(10)
        self.oldest.start()
        self.cluster.run(4)
        self.assertEqual(problems(self.oldest.agent), {})


class Newcomers(Case):
    def add_newcomer(self):
        (newcomer,) = self.cluster.add(1, *FAST)
        newcomer.start()
        self.cluster.run(4)
        return newcomer

    def add_newcomer_after_a_failure(self):
        self.cluster.crash(self.victim)
        self.cluster.run(20)  # the gossip about the failure ends
        return self.add_newcomer()

    def count_queries(self, machine, seconds):
        """Asks for the status once a second."""
        before = machine.request("stats")["node"]["events_sent"]
        for _ in range(seconds):
            problems(machine.agent)
            self.cluster.run(1)
        return machine.request("stats")["node"]["events_sent"] - before

    def test_the_first_status_names_the_failed_member_and_the_oldest_agent(self):
        newcomer = self.add_newcomer_after_a_failure()
        self.assertRegex(warning(newcomer), "m3 .* m1 ")
        self.assertEqual(newcomer.members("failed"), set())
        self.assertIn(self.count_queries(newcomer, 12), (1, 2))
        self.oldest.request("force-leave", address="127.0.0.3:7946")
        self.cluster.run(5)
        self.assertEqual(problems(newcomer.agent), {})

    def test_after_a_rolling_restart_the_oldest_agent_answers_from_its_snapshot(self):
        self.cluster.crash(self.victim)
        self.cluster.run(20)
        for machine in self.oldest, self.second:
            self.cluster.stop(machine)
            machine.start()
            self.cluster.run(4)
        self.assertRegex(warning(self.add_newcomer()), "m3 .* m1 ")

    def test_the_warning_ends_as_soon_as_the_member_is_back(self):
        newcomer = self.add_newcomer_after_a_failure()
        self.assertTrue(warning(newcomer))
        self.victim.start()
        self.cluster.run(2)
        self.assertEqual(warning(newcomer), "")

    def test_the_status_does_not_wait_long_for_a_silent_agent_and_then_asks_the_next(self):
        newcomer = self.add_newcomer_after_a_failure()
        self.cluster.cut(self.oldest)
        asked = self.cluster.clock.uptime
        problems(newcomer.agent)
        self.assertTrue(0.3 <= round(self.cluster.clock.uptime - asked, 3) < 1)
        self.cluster.cut()
        self.cluster.stop(self.oldest)
        self.cluster.run(5)
        self.assertRegex(warning(newcomer), "m3 .* m2 ")

    def test_an_agent_that_has_missed_nothing_asks_ever_less_and_not_after_a_day(self):
        newcomer = self.add_newcomer()
        self.assertIn(self.count_queries(newcomer, 30), (3, 4))
        self.assertEqual(self.count_queries(self.oldest, 1), 0)
        self.cluster.clock.jump(DAY)
        self.cluster.run(10)
        self.assertEqual(self.count_queries(newcomer, 1), 0)


if __name__ == "__main__":
    _network.main()
