"""The times of `selkie status`: when findings reach other machines and when they end, in virtual time."""

import itertools
import signal
import unittest

import _network
from _network import _agents
from _virtual_cluster import Cluster

from _status import findings, problems  # isort: skip (_network extends the path)

MINUTE = 60


class Case(unittest.TestCase):
    def form(self, count, *flags):
        self.cluster = Cluster(self)
        self.machines = self.cluster.add(count, *flags)
        self.observer = self.machines[0]
        self.cluster.start(*self.machines)
        self.cluster.run(20)
        self.assertEqual(problems(self.observer.agent), {})

    def add(self, *flags):
        (machine,) = self.cluster.add(1, *flags)
        machine.start()
        self.cluster.run(20)
        return machine

    def severities(self):
        return {kind: one["severity"] for kind, one in findings(self.observer.agent).items()}


class LocalProblems(Case):
    def setUp(self):
        self.form(3)
        self.settings = self.cluster.agents.folder / "agent.conf"
        self.settings.write_text("tag rack=1\n")
        self.machine = self.add("--config", self.settings)

    def reload(self, is_valid):
        self.settings.write_text("tag rack=1\n" if is_valid else "servce web:80\n")
        self.assertEqual(_agents.request(self.machine.agent, "POST", "reload")[0] == 200, is_valid)

    def watch(self, seconds):
        """Returns for each second whether the observer has the problem."""
        return [self.cluster.run(1) or "member-problem" in problems(self.observer.agent) for _ in range(seconds)]

    def test_a_problem_of_less_than_a_sample_stays_local(self):
        for _ in range(6):
            self.reload(is_valid=False)
            seen = self.watch(4)
            self.reload(is_valid=True)
            self.assertNotIn(True, seen + self.watch(7))

    def test_a_problem_arrives_within_seconds_and_is_published_at_most_once_a_minute(self):
        seen = []
        for is_valid in 6 * [False, True]:
            self.reload(is_valid)
            seen += self.watch(12)
        seen += self.watch(36)
        durations = [len(list(run)) for _, run in itertools.groupby(seen)]
        self.assertLessEqual(durations[0], 11)
        self.assertGreaterEqual(len(durations), 4)
        beginnings = list(itertools.accumulate(durations))[0:-1:2]
        self.assertGreaterEqual(min(later - earlier for earlier, later in itertools.pairwise(beginnings)), 59)
        self.assertFalse(seen[-1])

    def test_a_problem_from_an_outage_is_in_the_own_metrics_and_spreads_afterwards(self):
        self.cluster.cut(self.machine)
        self.cluster.run(40)
        self.reload(is_valid=False)
        self.assertRegex(self.machine.agent.run("stats", "--prometheus")[1], r'(?m)^selkie_member_problem{name="m4"')
        self.cluster.cut()
        self.cluster.run(25)
        self.assertIn("m4 (reload-failed)", problems(self.observer.agent)["member-problem"]["text"])

    def test_only_a_voter_reports_the_problems_of_its_election(self):
        self.add("--election", "db quorum=1 supervised")
        self.assertTrue(self.watch(20)[-1])
        self.assertIn("m5 (unsupervised) reports", problems(self.observer.agent)["member-problem"]["text"])

    def test_the_problem_of_a_failed_member_is_not_listed(self):
        self.reload(is_valid=False)
        self.assertTrue(self.watch(12)[-1])
        self.cluster.crash(self.machine)
        self.cluster.run(30)
        self.assertEqual(list(problems(self.observer.agent)), ["member-failed"])

    def test_an_agent_with_full_member_data_reports_its_problem_once_it_has_space(self):
        def set_filler(size):
            return _agents.request(self.machine.agent, "PATCH", "tags", {"filler": size * "x"})[0] == 200

        size = next(size for size in range(1000, 0, -1) if set_filler(size))
        self.cluster.run(5)
        log_before = self.observer.agent.text(), self.machine.agent.text()
        self.reload(is_valid=False)
        self.assertNotIn(True, self.watch(45))
        self.assertEqual(self.observer.agent.text(), log_before[0])
        lines = self.machine.agent.text().removeprefix(log_before[1]).splitlines()
        self.assertEqual([line for line in lines if "reload" not in line], [])
        self.assertTrue(set_filler(size - 10))
        self.assertTrue(self.watch(3)[-1])
        self.assertTrue(set_filler(size))


class ManyProblems(Case):
    def test_a_problem_is_published_less_often_while_many_members_have_a_problem(self):
        count = 44
        self.cluster = Cluster(self)
        shared, own = self.cluster.agents.folder / "shared.conf", self.cluster.agents.folder / "own.conf"
        for settings in shared, own:
            settings.write_text("tag rack=1\n")
        observer, *_ = others = self.cluster.add(count, "--config", shared)
        (machine,) = self.cluster.add(1, "--config", own)
        self.cluster.start(*self.cluster.machines)

        def reload(settings, text, machines):
            settings.write_text(text)
            for one in machines:
                _agents.request(one.agent, "POST", "reload")

        def is_reported():
            return f'selkie_member_problem{{name="{machine.name}"' in observer.agent.run("stats", "--prometheus")[1]

        reload(shared, "typo 1\n", others)
        self.cluster.run(15)
        reload(own, "typo 1\n", [machine])
        self.cluster.run(11)  # it has published 5 to 10 s after the reload
        reload(own, "tag rack=1\n", [machine])
        self.cluster.run(4)
        self.assertFalse(is_reported())
        reload(own, "typo 1\n", [machine])
        self.cluster.run(70)  # without the other problems, the pause would be over
        self.assertFalse(is_reported())
        self.cluster.run(25)
        self.assertTrue(is_reported())


class Departures(Case):
    def test_the_warnings_become_notices_after_15_minutes(self):
        self.form(3)
        self.cluster.stop(self.add("--service", "db:5432", "--election", "db quorum=1"), self.add())
        self.cluster.clock.jump(13 * MINUTE)
        self.cluster.run(90)
        self.assertEqual(self.severities(), {"no-instances": "warning", "no-voters": "warning"})
        self.cluster.run(40)
        self.assertEqual(self.severities(), {"healthy": "ok", "no-instances": "notice", "no-voters": "notice"})
        self.assertNotIn("left", findings(self.observer.agent)["healthy"]["text"])


class Checks(Case):
    def fail_and_recover(self, machine):
        for status in "failing", "passing":
            machine.request("report", service="web", status=status)

    def test_a_flap_needs_failures_within_2_minutes_and_lasts_for_2_minutes(self):
        self.form(3)
        self.observer = machine = self.add("--service", "web:80 check-ttl=1h")
        for pause_s in 125, 115, 115:
            self.fail_and_recover(machine)
            self.assertEqual(problems(machine.agent), {})
            self.cluster.run(pause_s)
        self.fail_and_recover(machine)
        self.assertEqual(list(problems(machine.agent)), ["checks-flap"])
        self.cluster.run(115)
        self.assertEqual(list(problems(machine.agent)), ["checks-flap"])
        self.cluster.run(10)
        self.assertEqual(problems(machine.agent), {})


class Cuts(Case):
    def check_returns(self, count):
        self.form(count)
        for outage_s in 12, 21, 32, 63:  # each ends at another time between two samples
            self.cluster.cut(self.machines[-1])
            self.cluster.run(outage_s)
            self.cluster.cut()
            for _ in range(40):
                self.cluster.run(1)
                self.assertIsNone(problems(self.observer.agent).get("member-problem"), f"after {outage_s} s")
            self.assertEqual(len(self.observer.members("alive")), count)

    def test_one_of_three_machines_does_not_report_its_outage_after_its_return(self):
        self.check_returns(3)

    def test_nor_does_a_machine_that_needs_longer_to_find_that_it_is_alone(self):
        self.check_returns(12)

    def test_a_machine_that_is_cut_off_says_so_first_and_one_cut_is_no_flapping(self):
        self.form(9, "--election", "db quorum=5")
        self.cluster.cut(self.observer)
        self.cluster.run(20)
        for _ in range(30):
            self.assertIn("cut off", next(iter(problems(self.observer.agent).values()))["text"])
            self.assertNotIn("partition", problems(self.machines[1].agent))
            self.cluster.run(5)
        self.cluster.cut()
        self.cluster.run(30)
        self.assertEqual({"partition", "members-flap"} & set(findings(self.observer.agent)), set())


class Joins(Case):
    def test_the_reason_why_a_join_fails_stays_the_first_problem(self):
        self.form(3)
        machine = self.add("--advertise", "127.0.0.99")  # nothing listens there
        self.cluster.run(20)
        for _ in range(36):
            self.assertEqual(list(problems(machine.agent))[:2], ["join-fails", "not-joined"])
            self.cluster.run(5)


class HealthyWork(Case):
    """An operator asks one machine that is not being worked on, once a second."""

    def wait(self, seconds, *busy):
        for _ in range(seconds):
            self.cluster.run(1)
            asked = next(machine for machine in self.machines[::-1] if machine not in busy)
            self.samples.append([one["text"] for one in problems(asked.agent).values()])

    def restart(self, machine, down_s):
        self.cluster.end_agents([machine.agent], signal.SIGTERM)
        self.wait(down_s, machine)
        machine.start()
        self.wait(15, machine)

    def test_restarts_reboots_and_changes_of_machines_are_hardly_ever_a_problem(self):
        self.form(5, "--service", "web:80", "--election", "web quorum=3")
        self.samples = []
        for down_s in 1, 45:
            for machine in self.machines:
                self.restart(machine, down_s)
        for _ in range(2):
            (machine,) = self.cluster.add(1, "--service", "web:80")
            machine.start()
            self.wait(30)
            self.cluster.stop(machine)
            self.wait(30)
        unhealthy = [sample for sample in self.samples if sample]
        print(f"{len(unhealthy)} of {len(self.samples)} samples have a problem: {unhealthy}")
        self.assertLessEqual(len(unhealthy), len(self.samples) / 100)


if __name__ == "__main__":
    _network.main()
