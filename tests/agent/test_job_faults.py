"""Jobs while agents crash, restart or hang, and with a store that is off or full."""

import json
import signal
import socket
import types
import unittest

import _agents
from _jobs import PATIENT, Run, jobs, on, start_cluster, stopped, until_state
from _registration import request


class Faults(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_a_run_is_lost_with_its_machine_and_the_next_owner_starts(self):
        first, second = start_cluster(self.agents, 2, "--profile", "local")
        run = Run(self, first, "backup", "--no-overlap", *on(0)).started()
        until_state(second, "backup", "running")
        first.signal(signal.SIGKILL)
        run.kill()
        self.assertEqual(until_state(second, "backup", "lost", failing=True)["last"]["member"], "m0")
        self.assertEqual(second.run("run", "--one", "backup", "--no-overlap", "echo", "x"), (0, "x\n", ""))

    def test_a_run_outlasts_restarts_of_its_agent(self):
        agent = self.agents.start(name="restarts")
        run = Run(self, agent, "backup").started()
        started = jobs(agent)["backup"]["last"]["started"]
        for number in (signal.SIGTERM, signal.SIGKILL):
            agent.signal(number)
            self.assertEqual(agent.exit_code(), 0 if number == signal.SIGTERM else -number)
            agent = self.agents.start(name="restarts")
            self.assertEqual(until_state(agent, "backup", "running")["last"]["started"], started)
            self.assertEqual(agent.run("run", "--one", "backup", "--no-overlap", "echo", "x")[:2], (1, ""))
        self.assertEqual(run.end(), (0, ""))
        until_state(agent, "backup", "succeeded", failing=False)

    def test_runs_end_without_their_agent(self):
        gone, slow = self.agents.start(), self.agents.start()
        runs = [Run(self, agent, "backup").started() for agent in (gone, slow)]
        gone.signal(signal.SIGKILL)
        with stopped(slow):
            for run in runs:
                run.process.terminate()
            for run in runs:
                self.assertEqual(run.process.wait(_agents.DEADLINE), -signal.SIGTERM)
                self.assertIn("backup: its result may be missing from `selkie jobs`", run.process.stderr.read())
        self.assertEqual(until_state(slow, "backup", "failed")["last"]["signal"], signal.SIGTERM)

    def test_an_agent_that_hangs_after_naming_the_owner_only_delays_a_job(self):
        agent = types.SimpleNamespace(socket=self.agents.folder / "hangs.sock")
        listener = self.enterContext(socket.socket(socket.AF_UNIX))
        listener.bind(str(agent.socket))
        listener.listen()
        run = Run(self, agent, "backup")
        body = json.dumps({"owners": [{"self": True}], "alive": 1})
        with listener.accept()[0] as client:
            client.recv(1000)
            client.sendall(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        run.started()
        listener.close()
        self.assertEqual(run.end(7)[0], 7)

    def test_a_member_that_does_not_respond_only_delays_a_job(self):
        first, second = start_cluster(self.agents, 2, *PATIENT)
        with stopped(second):
            code, out, err = first.run("run", "--one", "backup", "--no-overlap", *on(0), "echo", "x")
        self.assertEqual((code, out), (0, "x\n"))
        self.assertIn("warning: backup: it may overlap with another run", err)

    def test_a_new_agent_learns_of_a_run_before_it_starts_one(self):
        first, _ = start_cluster(self.agents, 2, *PATIENT)
        Run(self, first, "backup", *on(0)).started()
        new = self.agents.start("--tag", "m2=1", *PATIENT, join=first)
        self.assertEqual(new.run("run", "--one", "backup", "--no-overlap", *on(2), "echo", "x")[:2], (1, ""))


class Limits(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def check_overlap_is_local(self, agent, job, reason):
        run = Run(self, agent, job, "--no-overlap").started()
        self.assertEqual(agent.run("run", "--one", job, "--no-overlap", "echo", "x")[:2], (1, ""))
        code, err = run.end(7)
        self.assertEqual(code, 7)
        self.assertRegex(err, f"it may overlap with another run: .*{reason}")

    def test_jobs_run_without_a_store(self):
        agent = self.agents.start("--kv", "off")
        self.assertEqual(agent.run("run", "--one", "backup", "echo", "x"), (0, "x\n", ""))
        self.check_overlap_is_local(agent, "backup", "--kv off")
        code, _, err = agent.run("jobs")
        self.assertEqual((code, "--kv off" in err), (1, True), err)

    def test_jobs_run_with_a_full_store_and_known_jobs_are_still_recorded(self):
        agent = self.agents.start("--kv-size", "4000")
        agent.run("run", "--one", "known", "true")
        for size in (1000, 100, 10, 0):
            for number in range(10):
                request(agent, "POST", "kv/set", {"key": f"{size}/{number}", "value": "x" * size})
        self.check_overlap_is_local(agent, "known", "full")
        self.assertEqual(until_state(agent, "known", "failed")["last"]["exit_status"], 7)
        code, out, err = agent.run("run", "--one", "new", "echo", "x")
        self.assertEqual((code, out), (0, "x\n"))
        self.assertRegex(err, "new: its result may be missing from `selkie jobs`: .*full")

    def test_the_number_of_jobs_is_bounded(self):
        def announce(name, interval=60):
            return request(agent, "POST", "jobs/announce", {"name": name, "interval_s": interval})[1]["warning"]

        agent = self.agents.start()
        announce("unwatched", 0)
        for number in range(1000):
            self.assertIsNone(announce(f"job {number}"))
        self.assertIn("forgetting the job unwatched", agent.text())
        code, out, err = agent.run("run", "--one", "one more", "echo", "x")
        self.assertEqual((code, out, "the limit of 1000 jobs" in err), (0, "x\n", True), err)
        self.assertEqual(set(jobs(agent)), {f"job {number}" for number in range(1000)})


if __name__ == "__main__":
    unittest.main()
