"""What days and years do to real agents, in virtual time."""

import signal
import unittest

import _network
from _virtual_cluster import NOTHING, REFUSED, Answers, Cluster

from _virtual_clock import DAY, HOUR  # isort: skip (_network extends the path)

WEB = "--service", "web:80"
WAIT = 35  # seconds after a start, until the absent members are listed


def names(machines):
    return {machine.name for machine in machines}


class Case(unittest.TestCase):
    def form(self, readers, servers, *flags):
        self.cluster = Cluster(self)
        self.readers, self.servers = self.cluster.add(readers), self.cluster.add(servers, *WEB, *flags)
        self.reader = self.readers[0]
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(15)
        self.assertEqual(self.reader.answers("web"), Answers(servers, servers))

    def sleep(self, seconds):
        """The agents then get the time to forget what has expired."""
        self.cluster.clock.jump(seconds)
        self.cluster.run(90)

    def assert_forgets_web(self):
        answers = self.cluster.watch(self.reader, "web", WAIT)
        self.assertLessEqual(set(answers), {NOTHING, Answers(REFUSED, REFUSED)})
        self.assertEqual(answers[-1], NOTHING)

    def assert_keeps_web(self):
        answers = self.cluster.watch(self.reader, "web", WAIT)
        self.assertNotIn(0, [count for answer in answers for count in answer], answers)
        self.assertEqual(answers[-1].dns, len(self.servers))


class Absence(Case):
    def retire_servers_while_the_reader_is_off(self, seconds):
        self.form(3, 4)
        self.cluster.stop(self.reader)
        self.cluster.stop(*self.servers)
        self.cluster.run(30)
        self.sleep(seconds)

    def test_a_machine_that_was_off_for_two_days_offers_no_member_that_left_meanwhile(self):
        self.retire_servers_while_the_reader_is_off(2 * DAY)
        self.assertEqual([machine.members("left") for machine in self.readers[1:]], [set(), set()])
        self.cluster.start(self.reader)
        self.assert_forgets_web()
        self.assertEqual([machine.answers("web") for machine in self.readers], [NOTHING] * 3)

    def test_nor_after_two_hours_in_which_the_others_restarted(self):
        self.retire_servers_while_the_reader_is_off(2 * HOUR)
        for machine in self.readers[1:]:
            self.cluster.stop(machine)
            self.cluster.start(machine)
            self.cluster.run(15)
        self.cluster.start(self.reader)
        self.assert_forgets_web()
        self.assertEqual(self.reader.members("failed"), set())

    def test_after_all_were_off_for_two_days_the_absent_are_listed_but_not_offered(self):
        self.form(2, 3)
        self.cluster.crash(*self.cluster.machines)
        self.sleep(2 * DAY)
        self.cluster.start(*self.readers)
        self.assert_forgets_web()
        self.assertEqual(self.reader.members("failed"), names(self.servers))


class PowerCut(Case):
    """All machines crash, and only the readers return."""

    def check_power_cut(self):
        self.cluster.crash(*self.cluster.machines)
        self.cluster.start(*self.readers)
        self.assert_keeps_web()
        self.assertEqual(self.reader.members("failed"), names(self.servers))
        self.cluster.start(*self.servers)
        self.assertEqual(self.cluster.watch(self.reader, "web", 15)[-1], Answers(2, 2))

    def test_the_memory_outlasts_a_day_of_churn(self):
        """The data of the members that left is more than a snapshot holds."""
        large = "--tag", "notes=" + "x" * 900
        self.form(2, 2, *large)
        for hour in range(23):
            ips = [f"127.1.{hour}.{number}" for number in range(1, 14)]
            guests = [self.cluster.start_agent(f"guest-{ip}", ip, "--kv", "off", *large) for ip in ips]
            self.cluster.run(2)
            self.cluster.end_agents(guests, signal.SIGTERM)
            self.cluster.clock.jump(HOUR)
        self.cluster.run(15)
        self.assertEqual(len(self.reader.members("left")), 23 * 13)
        self.check_power_cut()

    def test_the_memory_outlasts_two_days_without_any_change(self):
        self.form(2, 2)
        for _ in range(48):
            self.cluster.clock.jump(HOUR)
            self.cluster.run(1)
        self.check_power_cut()


class WrongClock(Case):
    def boot_in_1970_and_set_the_clock(self):
        self.form(2, 2)
        self.cluster.stop(self.reader)
        self.cluster.clock.set_error(self.reader.name, 30 - self.cluster.clock.date)
        self.cluster.start(self.reader)
        self.cluster.run(45)  # by then, the start causes no more snapshots
        self.assertEqual(self.reader.answers("web"), Answers(2, 2))
        self.cluster.clock.set_error(self.reader.name, 0)
        self.assertEqual(set(self.cluster.watch(self.reader, "web", 15)), {Answers(2, 2)})

    def restart_into_a_cut(self, end):
        end(self.reader)
        self.cluster.cut(*self.servers)
        self.cluster.run(45)  # or the other reader would still report the servers as alive
        self.cluster.start(self.reader)
        self.assert_keeps_web()

    def test_a_machine_that_booted_in_1970_trusts_its_memory_after_a_restart(self):
        self.boot_in_1970_and_set_the_clock()
        self.restart_into_a_cut(self.cluster.stop)

    def test_and_after_a_crash(self):
        self.boot_in_1970_and_set_the_clock()
        self.restart_into_a_cut(self.cluster.crash)


class Limits(unittest.TestCase):
    """Three agents live through the moments at which a time no longer fits into 31 or 32 bits."""

    def form(self, **clock_options):
        self.cluster = Cluster(self, **clock_options)
        self.clock = self.cluster.clock
        self.machines = self.cluster.add(3, *WEB, "--election", "main quorum=2", "--never-impaired")
        self.cluster.start(*self.machines)
        self.started = self.clock.uptime
        self.cluster.run(20)
        self.machines[0].request("kv/set", key="old", value="kept")

    def terms(self):
        return {machine.request("leader?election=main")["leader"]["term"] for machine in self.machines}

    def keys(self):
        keys = {entry["key"] for entry in self.machines[2].request("kv")["entries"]}
        return {key for key in keys if not key.startswith("selkie/")}

    def count_suspicions(self):
        return sum(machine.agent.text().count(" suspect") for machine in self.machines)

    def cross(self, seconds):
        """The moment is so many seconds ahead. Leases, TTLs and probes begin before it, and end after it."""
        self.assertGreaterEqual(seconds, 30)
        self.clock.jump(seconds - 30)
        self.cluster.run(20)
        first, second, third = self.machines
        terms, suspicions = self.terms(), self.count_suspicions()
        first.request("kv/set", key="short", value="v", ttl_s=15)
        first.request("kv/set", key="long", value="v", ttl_s=25)
        first.request("kv/set", key="replaced", value="before")
        second.request("register", service="brief:1", ttl_s=15)
        self.assertEqual(set(self.cluster.watch(third, "web", 13)), {Answers(3, 3)})
        self.assertEqual((self.keys(), third.answers("brief")), ({"old", "replaced", "short", "long"}, Answers(1, 1)))
        second.request("kv/set", key="replaced", value="after")
        self.cluster.run(5)
        self.assertEqual((self.keys(), third.answers("brief")), ({"old", "replaced", "long"}, NOTHING))
        self.assertEqual(first.request("kv/get?key=replaced")["value"], "after")
        self.assertEqual((self.terms(), self.count_suspicions()), (terms, suspicions))

    def check_crash_and_restart(self):
        first, *_, last = self.machines
        self.cluster.crash(last)
        self.assertEqual(self.cluster.watch(first, "web", 15)[-1], Answers(2, 2))
        self.assertEqual(first.members("failed"), {last.name})
        self.cluster.stop(*self.machines[:-1])
        self.cluster.start(*self.machines)
        self.assertEqual(self.cluster.watch(first, "web", 20)[-1], Answers(3, 3))
        self.assertEqual((self.keys(), len(self.terms())), ({"old", "replaced"}, 1))

    def test_the_uptime_of_the_machines_and_the_age_of_the_agents(self):
        self.form(uptime=100)
        moments = [2**bits / per_second for bits in (31, 32) for per_second in (10**6, 10**3)]
        for uptime in sorted(start + moment for start in (0, self.started) for moment in moments):
            self.cross(uptime - self.clock.uptime)
        self.check_crash_and_restart()

    def test_the_years_2038_and_2106(self):
        for moment in 2**31, 2**32:
            self.form(date=moment - 60)
            self.cross(moment - self.clock.date)
            self.check_crash_and_restart()
            self.doCleanups()


if __name__ == "__main__":
    _network.main()
