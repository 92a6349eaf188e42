"""`selkie jobs`, its metrics, and `selkie run --no-overlap`."""

import contextlib
import datetime
import json
import os
import re
import subprocess
import time
import unittest

import _agents
import _prometheus
from _agents import _selkie, until
from _jobs import PATIENT, Run, jobs, on, start_cluster, stopped, until_state
from _loopback import member_address
from _registration import request

PROGRAM = _selkie.BUILD / "examples" / "node"


def metrics(agent, name):
    """The metrics of a job, by the middle of their names."""
    lines = (line.rpartition(" ") for line in agent.run("stats", "--prometheus")[1].splitlines())
    return {
        series[len("selkie_job_") : series.index("{")]: int(value)
        for series, _, value in lines
        if series.startswith("selkie_job_") and series.endswith(f'{{name="{name}"}}')
    }


class WrongClock(unittest.TestCase):
    def test_times_in_the_future_neither_silence_the_alert_nor_stay(self):
        agents = self.enterContext(_agents.Agents())
        source, agent = agents.start(), agents.start()
        source.run("run", "--one", "backup", "--expect-every", "1d", "true")
        export = source.run("kv", "export", "--stale")[1]
        records = json.loads(re.sub(r'(first_seen_ms|started_ms)\\":\d+', r'\1\\":9000000000000', export))
        self.assertEqual(request(agent, "POST", "kv/import", {**records, "stale": True})[0], 200)
        began = int(time.time())
        shown = metrics(agent, "backup")
        for name in ("first_seen", "last_start", "last_success"):
            self.assertTrue(began <= shown[f"{name}_timestamp_seconds"] <= time.time(), shown)
        first_seen = jobs(agent)["backup"]["first_seen"]
        time.sleep(0.002)
        self.assertEqual(jobs(agent)["backup"]["first_seen"], first_seen)  # or the job would never become overdue
        agent.run("run", "--one", "backup", "true")
        self.assertNotIn("9000000000000", agent.run("kv", "export", "--stale")[1])
        self.assertEqual(jobs(agent)["backup"]["interval_s"], 86400)


class SingleMachine(unittest.TestCase):
    @unittest.skipUnless(PROGRAM.exists(), "the examples are not built")
    def test_a_job_does_not_wait_for_the_store_of_a_local_program(self):
        own = member_address()
        agent = self.enterContext(_agents.Agents()).start("--join", own, bind=own)  # with a seed, it syncs after 15 s
        program = self.enterContext(subprocess.Popen([PROGRAM, member_address(), own], stdout=subprocess.DEVNULL))
        self.addCleanup(program.kill)
        until(lambda: len(agent.members()) == 2, agent)
        self.assertEqual(agent.run("run", "--one", "backup", "--no-overlap", "true"), (0, "", ""))


class Cluster(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.first, cls.second = start_cluster(cls.agents, 2, *PATIENT)

    def row(self, name):
        return next(line for line in self.second.run("jobs")[1].splitlines() if line.startswith(name + " "))

    def test_every_agent_shows_when_and_where_a_job_last_ran(self):
        began = time.time()
        run = Run(self, self.first, "backup", *on(0), "--expect-every", "1d").started()
        job = until_state(self.second, "backup", "running", interval_s=86400, last_success=None)
        self.assertEqual([one["member"] for one in job["running"]], ["m0"])
        self.assertRegex(self.row("backup"), r"^backup +running +- +m0 ")
        self.assertEqual(metrics(self.second, "backup")["running"], 1)
        self.assertEqual(run.end(), (0, ""))
        self.assertEqual(jobs(self.first)["backup"]["state"], "succeeded")
        success = until_state(self.second, "backup", "succeeded", running=[], failing=False)["last"]
        started = datetime.datetime.fromisoformat(success["started"]).timestamp()
        self.assertTrue(began - 0.01 <= started < started + success["duration_s"] <= time.time(), success)
        self.assertEqual((success["address"], success["exit_status"]), (self.first.address, 0))

        self.assertEqual(self.second.run("run", "--one", "backup", *on(1), "sh", "-c", "exit 3")[0], 3)
        job = until_state(self.first, "backup", "failed", last_success=success, interval_s=86400, failing=True)
        self.assertEqual((job["last"]["member"], job["last"]["exit_status"], job["last"]["signal"]), ("m1", 3, None))
        self.assertRegex(self.row("backup"), r"^backup +failed +3 +m1 +[\d:]{8} +[\d.]+ m?s +[\d:]{8} +1d$")
        self.assertEqual(self.second.json("jobs")["jobs"], list(jobs(self.second).values()))
        shown = metrics(self.first, "backup")
        self.assertEqual((shown["failing"], shown["running"], shown["interval_seconds"]), (1, 0, 86400))
        for name in ("first_seen", "last_start", "last_success"):
            self.assertTrue(began - 1 <= shown[f"{name}_timestamp_seconds"] <= time.time(), shown)

        run = Run(self, self.first, "backup", *on(0)).started()
        until_state(self.second, "backup", "running", failing=True)  # so that the alert does not flap
        run.end()
        until_state(self.second, "backup", "succeeded", failing=False)

    def test_the_last_caller_sets_or_removes_the_interval(self):
        for given, shown in (("1h", "1h"), ("90s", "90s"), ("0", "-")):
            self.assertEqual(self.second.run("run", "--one", "every", "--expect-every", given, *on(0), "true")[0], 0)
            self.assertEqual(self.row("every").split()[-1], shown)
        for given in ("400d", "10ms"):
            code, _, err = self.second.run("run", "--one", "every", "--expect-every", given, "true")
            self.assertEqual((code, "1s to 366d" in err), (2, True), err)

    def test_the_latest_start_counts_even_if_an_earlier_run_ends_last(self):
        def finish(started):
            body = {"name": "order", "id": os.urandom(8).hex(), "started_ms": started * 1000}
            request(self.first, "POST", "jobs/finish", body)
            return metrics(self.first, "order")["last_start_timestamp_seconds"]

        self.assertEqual([finish(started) for started in (3000, 2000, 1000)], [3000] * 3)
        finish(2**35)  # by a wrong clock
        self.assertLessEqual(finish(4000), time.time())

    def test_a_job_that_runs_nowhere_is_listed(self):
        self.assertEqual(self.first.run("run", "--one", "not in its crontab", *on(1), "true"), (0, "", ""))
        self.assertEqual(self.first.run("run", "--one", "no machine", *on(9), "true")[0], 1)
        self.assertEqual(self.first.run("run", "--one", "no quorum", *on(0), "--quorum", 2, "true")[0], 1)
        for name in ("not in its crontab", "no machine", "no quorum"):
            until_state(self.second, name, "never-ran", last=None)
        self.assertEqual(metrics(self.second, "no quorum")["last_start_timestamp_seconds"], 0)
        self.assertRegex(self.row("no quorum"), r"never-ran +- +- +-")

    def test_a_job_can_be_forgotten_unless_it_runs(self):
        run = Run(self, self.first, "old", *on(0)).started()
        until_state(self.second, "old", "running")
        code, _, err = self.second.run("jobs", "forget", "old")
        self.assertEqual((code, "old is running" in err), (1, True), err)
        run.end()
        until_state(self.second, "old", "succeeded")
        self.assertEqual(self.second.run("jobs", "forget", "old"), (0, "", ""))
        until(lambda: "old" not in jobs(self.first))
        self.assertEqual(metrics(self.first, "old"), {})
        self.assertIn("there is no job old", self.first.run("jobs", "forget", "old")[2])
        self.assertEqual(self.first.run("jobs", "old")[0], 2)
        self.first.run("run", "--one", "old", *on(1), "true")
        until_state(self.first, "old", "never-ran", last_success=None)

    def test_names_stay_text_and_commands_are_not_stored(self):
        names = ['a"b\\\n\x1b[2J/job', "ü" * 511, os.fsdecode(b"\xff" * 1023), "line\n", "line\\n", "\\xff", "\udcff"]
        for name in names:
            self.assertEqual(self.first.run("run", "--one", name, *on(0), "true", "hunter2"), (0, "", ""))
        listed = {r'a"b\\\n\x1b[2J/job', names[1], r"\xff" * 1023, r"line\n", r"line\\n", r"\\xff", r"\xff"}
        self.assertLessEqual(listed, set(jobs(self.first)))
        self.assertEqual(self.first.run("jobs", "forget", "\\xff")[0], 0)
        self.assertEqual(listed - set(jobs(self.first)), {r"\\xff"})
        table, text = self.first.run("jobs")[1], self.first.run("stats", "--prometheus")[1]
        self.assertEqual(table.count("\n"), len(jobs(self.first)) + 1)
        for shown in (table, text, self.first.run("kv", "export")[1], self.first.text()):
            self.assertNotRegex(shown, "\x1b|hunter2")
        series = [line.rpartition(" ")[0] for line in text.splitlines() if line.startswith("selkie_job_")]
        self.assertEqual(len(series), len(set(series)))
        self.assertEqual(_prometheus.promtool("check", "metrics", text=text), "")

    def test_invalid_reports_are_refused(self):
        good = {"name": "invalid", "id": "0" * 16}
        for change in ({"name": ""}, {"id": "x" * 16}, {"started_ms": -1}, {"interval_s": "1"}, {"command": "x"}):
            for route in ("jobs/call?key=invalid", "jobs/start", "jobs/finish"):
                status, answer = request(self.first, "POST", route, {**good, **change})
                self.assertEqual((status, next(iter(change)) in answer["error"]), (400, True), answer)
        self.assertEqual(request(self.first, "POST", "jobs/announce", {"name": "invalid", "owner": 1})[0], 400)
        self.assertEqual(request(self.first, "POST", "jobs/call?key=invalid&quorum=0", good)[0], 400)
        self.assertNotIn("invalid", jobs(self.first))

    def test_a_job_does_not_start_while_it_runs_here_or_elsewhere(self):
        run = Run(self, self.first, "long", *on(0)).started()
        until_state(self.second, "long", "running")
        for number, agent in enumerate((self.first, self.second)):
            code, out, err = agent.run("run", "--one", "long", "--no-overlap", *on(number), "echo", "x")
            self.assertEqual((code, out), (1, ""))
            self.assertRegex(err, r"^selkie run: long does not start: m0 \S+ has been running it since 2\S+\n.*\n$")
        self.assertEqual(self.first.run("run", "--one", "short", "--no-overlap", *on(0), "echo", "x")[:2], (0, "x\n"))
        other = Run(self, self.second, "long", *on(1)).started()  # it did not ask for --no-overlap
        until(lambda: len(jobs(self.first)["long"]["running"]) == 2)
        other.end()
        until(lambda: len(jobs(self.first)["long"]["running"]) == 1)
        self.assertEqual(jobs(self.first)["long"]["state"], "running")
        run.kill()
        until_state(self.second, "long", "lost")
        self.assertEqual(self.second.run("run", "--one", "long", "--no-overlap", *on(1), "echo", "x")[:2], (0, "x\n"))

    def test_the_claim_of_a_long_run_does_not_expire(self):
        def ttl():
            return [one["ttl_s"] for one in request(self.second, "GET", "kv")[1]["entries"] if one["ephemeral"]]

        Run(self, self.first, "very long", *on(0)).started()
        until(lambda: time.sleep(0.5) or max(ttl(), default=60) < 55)
        until(lambda: time.sleep(0.5) or max(ttl(), default=0) >= 55)

    def test_one_of_simultaneous_starts_runs(self):
        starts = 2 * [*enumerate((self.first, self.second))]
        runs = [Run(self, agent, "race", "--no-overlap", *on(number)) for number, agent in starts]
        self.assertEqual(sum(run.has_started() for run in runs), 1)
        self.assertEqual(sorted(run.end()[0] for run in runs), [0, 1, 1, 1])

    def test_one_of_two_claims_that_cross_on_the_network_wins(self):
        agents = self.first, self.second
        for attempt in range(20):
            with contextlib.ExitStack() as stack:
                clients = [stack.enter_context(contextlib.closing(_agents.Connection(agent))) for agent in agents]
                with stopped(*agents):  # so that both have their request before either has a claim
                    for number, client in enumerate(clients):
                        body = {"name": f"race {attempt}", "id": os.urandom(8).hex(), "no_overlap": True}
                        client.request("POST", f"/v1/jobs/call?key=race&among=m{number}", json.dumps(body))
                responses = [stack.enter_context(client.getresponse()) for client in clients]
                events = [json.loads(response.readline())["event"] for response in responses]
                self.assertEqual(sorted(events), ["refused", "started"])


if __name__ == "__main__":
    unittest.main()
