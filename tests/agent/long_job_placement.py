"""Jobs whose owner does not call them, and jobs on a machine that is cut off. test_stand_in.c has long histories."""

import concurrent.futures
import itertools
import signal
import time
import unittest

import _agents
from _agents import request, until
from _credentials import Authority
from _jobs import PATIENT, Run, call, jobs, on, start_cluster, stopped, until_state


def job_of(agent, prefix="job"):
    """The name of a job that this agent owns."""
    names = (f"{prefix}-{number}" for number in itertools.count())
    return next(name for name in names if agent.json("owner", "--job", name)["owners"][0]["self"])


class StandIns(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.all = start_cluster(cls.enterClassContext(_agents.Agents()), 3, *PATIENT)
        cls.owner, *cls.others = cls.all

    def until_all_know(self, job, runner):
        """Wait until all agents have the run that has just ended."""
        last = until_state(runner, job, "succeeded")["last"]
        for agent in self.all:
            until_state(agent, job, "succeeded", last=last)
        return last

    def test_one_caller_stands_in_until_the_owner_takes_the_job_back(self):
        job = job_of(self.owner, "back\\slash")
        shown = job.replace("\\", "\\\\")
        (stand_in,) = call(self.others, job)
        self.assertIs(self.until_all_know(shown, stand_in)["stand_in"], True)
        self.assertIn("(stand-in)", self.owner.run("jobs")[1])
        # That run may have been of this period. The stand-in gets the whole burst.
        self.assertEqual(call([self.owner], job), [])
        self.assertEqual(call(2 * [self.owner, stand_in], job), 2 * [stand_in])
        self.until_all_know(shown, stand_in)
        time.sleep(5)  # the burst ends 5 s after its last run
        self.assertEqual(call(self.all, job), [self.owner])
        self.assertIs(self.until_all_know(shown, self.owner)["stand_in"], False)

    def test_a_run_that_ends_after_a_later_run_of_the_owner_keeps_no_stand_in(self):
        job, caller = job_of(self.owner, "long"), self.others[0]
        first = Run(self, caller, job, "--verbose").started()
        until_state(self.owner, job, "running")
        self.assertEqual(call([self.owner], job), [])
        time.sleep(5)  # the end of a burst
        self.assertEqual(call([self.owner], job), [self.owner])
        until(lambda: jobs(caller)[job]["last_success"], caller)
        code, err = first.end()
        self.assertEqual((code, "stands in" in err), (0, True), err)
        self.assertIs(self.until_all_know(job, caller)["stand_in"], True)
        self.assertEqual(call([caller], job), [])
        self.assertEqual(call([self.owner], job), [self.owner])

    def test_a_stand_in_runs_each_call_of_a_burst(self):
        job = job_of(self.owner, "burst")
        (stand_in,) = call(self.others, job)
        self.until_all_know(job, stand_in)
        self.assertEqual(call(3 * self.others, job), 3 * [stand_in])

    def test_a_stand_in_needs_the_quorum_and_the_confirmation_of_the_store(self):
        job = job_of(self.owner, "unconfirmed")
        with concurrent.futures.ThreadPoolExecutor() as pool, stopped(self.owner):
            plain = pool.submit(self.others[0].run, "run", "--one", job, "echo", "x")
            code, out, err = self.others[1].run("run", "--one", job, "--quorum", "3", "echo", "x")
            self.assertEqual((code, out, "--quorum is 3" in err), (1, "", True), err)
            code, out, err = plain.result()
            self.assertEqual((code, out, "not confirmed" in err), (1, "", True), err)

    def test_a_job_that_stops_running_gets_a_stand_in_or_is_shown_as_missed(self):
        plain, caller = job_of(self.owner, "stops"), self.others[0]
        for job, flags in (plain, ()), ("tagged", on(0)):
            self.assertEqual(call([self.owner], job, *flags), [self.owner])
            self.until_all_know(job, self.owner)
        for _ in range(2):
            self.assertEqual(call([caller], "tagged", *on(0)) + call([caller], plain), [])
            self.assertIs(jobs(caller)["tagged"]["missed"], False)
            time.sleep(10.1)  # calls that are closer count as one
        self.assertEqual(call([caller], "tagged", *on(0)) + call([caller], plain), [caller])
        until_state(self.others[1], plain, "succeeded", missed=False)
        until_state(self.others[1], "tagged", "succeeded", missed=True)
        self.assertRegex(self.others[1].run("jobs")[1], r"\ntagged +missed ")
        self.assertRegex(self.others[1].run("status")[1], "tagged.*overdue")
        call([self.owner], "tagged", *on(0))
        until_state(self.others[1], "tagged", "succeeded", missed=False)

    def test_jobs_with_one_name_and_overlapping_filters_all_run(self):
        """Each machine passes the filter `shared`, so a run for another filter must not count for it."""
        for agent in self.all:
            self.assertEqual(agent.run("tags", "set", "shared=1")[0], 0)
        until(lambda: all(agent.run("members")[1].count("shared=1") == 3 for agent in self.all), *self.all)
        filters = [on(0), on(1), on(2), ("--tag", "shared")]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(5):
                runs = pool.map(lambda flags: len(call(self.all, "clean", *flags)), filters)
                self.assertEqual(list(runs), [1] * len(filters))

    def test_a_quorum_that_cannot_be_met_shows_the_job_as_missed_everywhere_until_it_runs(self):
        job = job_of(self.owner, "quorum")
        self.assertEqual(call([self.owner], job), [self.owner])
        self.assertEqual(self.owner.run("run", "--one", job, "--quorum", "4", "true")[0], 1)
        self.assertIn("--quorum is 4", jobs(self.owner)[job]["refusal"])
        until_state(self.others[0], job, "succeeded", missed=True, refusal=None)
        self.assertEqual(call([self.owner], job), [self.owner])
        for agent in self.all:
            until_state(agent, job, "succeeded", missed=False, refusal=None)


class Restarts(unittest.TestCase):
    def test_the_owner_defers_once_across_its_restart_and_also_to_a_stand_in_that_has_restarted(self):
        agents = self.enterContext(_agents.Agents())
        owner, other = start_cluster(agents, 2, *PATIENT)

        def restart(agent, name, seed):
            address = agent.address
            agent.process.terminate()
            agent.process.wait()
            agent = agents.start("--name", name, *PATIENT, bind=address, join=seed)
            agent.until_prints("2 members are alive", "wait", "--members", "2")
            until(lambda: request(agent, "GET", "jobs")[1]["synced"], agent)
            return agent

        first, second = job_of(owner, "first"), job_of(owner, "second")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertEqual(list(pool.map(lambda job: call([other], job), (first, second))), 2 * [[other]])
        for job in first, second:
            until_state(owner, job, "succeeded")
        self.assertEqual(call([owner], first), [])
        owner = restart(owner, "m0", other)
        self.assertEqual(call([owner], first), [owner])
        other = restart(other, "m1", owner)
        self.assertEqual(call([owner], second), [])
        self.assertEqual(call([other], second), [other])


class CutOff(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_the_last_of_three_machines_runs_only_jobs_that_at_most_one_other_could_run(self):
        last, *others = start_cluster(self.agents, 3, "--profile", "local")
        self.assertEqual(call([last], "backup", *on(0)), [last])
        for agent in others:
            agent.signal(signal.SIGKILL)
        until(lambda: list(last.members().values()).count("failed") == 2, last)
        code, out, err = last.run("run", "--one", "backup", "echo", "x")
        self.assertEqual((code, out), (1, ""))
        self.assertRegex(err, r"^selkie run: backup does not run: .*no majority.*\n.*force-leave.*--quorum 1\n$")
        self.assertRegex(last.run("jobs")[1], r"\nbackup +missed ")
        self.assertRegex(" ".join(last.run("status")[1].split()), "The job backup was refused here: .*no majority")
        for flags in (on(0), ("--quorum", "1")):
            self.assertEqual(call([last], "backup", *flags), [last])
        self.assertNotIn("backup", last.run("status")[1])
        self.assertEqual(last.run("force-leave", "m1")[0], 0)
        self.assertEqual(call([last], "backup"), [last])  # the survivor of a pair, which prints no warning

    def test_a_machine_that_restarts_alone_misses_the_machines_that_its_snapshot_selects(self):
        role = "--tag", "role=db"
        others = start_cluster(self.agents, 2, *role)
        flags = "--name", "m2", "--tag", "m2=1", *role, "--snapshot", self.agents.folder / "m2.snapshot"
        last = self.agents.start(*flags, join=others[0])
        address = last.address
        until(lambda: last.run("members")[1].count("role=db") == 3, last)
        last.process.terminate()
        last.process.wait()
        for agent in others:
            agent.signal(signal.SIGKILL)
        last = self.agents.start(*flags, bind=address)
        code, out, err = last.run("run", "--one", "dump", *role, "echo", "x")
        self.assertEqual((code, out, "force-leave" in err), (1, "", True), err)
        self.assertEqual(last.run("run", "--one", "own", *on(2), "echo", "x")[:2], (0, "x\n"))

    def test_a_machine_that_saw_the_others_leave_runs_jobs_after_a_restart_and_warns_of_its_silent_seeds(self):
        others = start_cluster(self.agents, 2)
        flags = "--snapshot", self.agents.folder / "last.snapshot", "--join", ",".join(one.address for one in others)
        last = self.agents.start(*flags)
        address = last.address
        last.until_prints("3 members are alive", "wait", "--members", "3")
        for agent in others:
            agent.process.terminate()
        until(lambda: list(last.members().values()).count("left") == 2, last)
        self.assertEqual(last.run("run", "--one", "backup", "echo", "x"), (0, "x\n", ""))
        last.process.terminate()
        last.process.wait()
        code, out, err = self.agents.start(*flags, bind=address).run("run", "--one", "backup", "echo", "x")
        self.assertEqual((code, out, "warning: no seed answers" in err), (0, "x\n", True), err)

    def test_machines_without_the_right_to_a_job_are_not_missed_for_it(self):
        authority = Authority(self.agents.folder)

        def start(name, rights, seed=None):
            flags = "--name", name, "--profile", "local", "--credential", authority.issue(name, rights)
            return self.agents.start(*flags, join=seed)

        last = start("db", "job:backup,job:mail")
        others = [start(name, "job:mail", last) for name in ("web-1", "web-2")]
        last.until_prints("3 members are alive", "wait", "--members", "3")
        for agent in others:
            agent.signal(signal.SIGKILL)
        until(lambda: list(last.members().values()).count("failed") == 2, last)
        self.assertEqual(call([last], "backup"), [last])
        self.assertEqual(last.run("run", "--one", "mail", "echo", "x")[:2], (1, ""))

    def test_a_machine_that_none_of_two_seeds_has_answered_runs_no_job(self):
        seeds = ",".join(self.agents.start("--cluster", "other", bind=f"127.0.0.{host}:0").address for host in (2, 3))
        agent = self.agents.start("--join", seeds, "--tag", "role=db")
        runs = [Run(self, agent, "backup"), Run(self, agent, "dump", "--tag", "role=db")]
        for run in runs:
            self.assertFalse(run.has_started())
            code, err = run.end()
            self.assertEqual((code, "no seed answers" in err), (1, True), err)


if __name__ == "__main__":
    unittest.main()
