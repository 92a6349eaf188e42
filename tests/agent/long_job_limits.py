"""Jobs with a store that is off, a full reserved space, and the limit on their number."""

import json
import re
import socket
import time
import unittest

import _agents
from _jobs import PATIENT, Run, import_record, jobs, until_state
from _registration import request
from _space import fill_reserved_space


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

    def test_a_job_whose_owner_has_no_store_raises_no_alert(self):
        agent = self.agents.start("--tag", "store=on", *PATIENT)
        self.agents.start("--kv", "off", "--tag", "store=off", *PATIENT, join=agent)
        _agents.until(lambda: request(agent, "GET", "owners?job=true&key=x&among=store%3Doff")[1]["owners"])
        agent.run("run", "--one", "known", "--expect-every", "1h", "--tag", "store=on", "true")
        for name in ("known", "new"):
            self.assertEqual(agent.run("run", "--one", name, "--tag", "store=off", "true"), (0, "", ""))
            self.assertEqual(jobs(agent)[name]["state"], "unrecorded")
        self.assertEqual(jobs(agent)["known"]["last"]["state"], "succeeded")
        self.assertNotRegex(agent.run("stats", "--prometheus")[1], r"selkie_job_\w+{")
        before = jobs(agent)["known"]["first_seen"]
        time.sleep(0.002)
        agent.run("run", "--one", "known", "--tag", "store=on", "true")
        self.assertGreater(until_state(agent, "known", "succeeded", interval_s=3600)["first_seen"], before)
        self.assertIn('selkie_job_running{name="known"} 0', agent.run("stats", "--prometheus")[1])

    def test_a_job_that_version_0_3_has_marked_is_unrecorded_until_its_next_run(self):
        source, agent = self.agents.start(), self.agents.start("--tag", "store=on", *PATIENT)
        source.run("run", "--one", "backup", "true")
        export = source.run("kv", "export", "--stale")[1]
        records = json.loads(export.replace(r'\"interval_s', r'\"unrecorded\":true,\"interval_s'))
        self.assertEqual(request(agent, "POST", "kv/import", {**records, "stale": True})[0], 200)
        until_state(agent, "backup", "unrecorded")
        agent.run("run", "--one", "backup", "--tag", "store=on", "true")
        self.assertEqual(jobs(agent)["backup"]["state"], "succeeded")

    def test_jobs_run_with_a_full_reserved_space_and_known_jobs_are_still_recorded(self):
        agent = self.agents.start("--kv-size", "4000")
        agent.run("run", "--one", "known", "true")
        fill_reserved_space(agent)
        self.check_overlap_is_local(agent, "known", "full")
        self.assertEqual(until_state(agent, "known", "failed")["last"]["exit_status"], 7)
        code, out, err = agent.run("run", "--one", "new", "echo", "x")
        self.assertEqual((code, out), (0, "x\n"))
        self.assertRegex(err, "new: its result may be missing from `selkie jobs`: .*full")

    def test_a_run_beyond_the_limit_starts_and_attaches_when_another_ends(self):
        def attach(number):
            stream = self.enterContext(socket.socket(socket.AF_UNIX))
            stream.connect(str(agent.socket))
            body = json.dumps({"name": "many", "id": f"{number:016x}", "started_ms": int(time.time() * 1000)})
            head = f"POST /v1/jobs/start HTTP/1.1\r\nHost: agent\r\nContent-Length: {len(body)}\r\n\r\n"
            stream.sendall((head + body).encode())
            self.assertIn(b" 200 ", stream.recv(4096))
            return stream

        def count_claims():
            return sum(one["ephemeral"] for one in request(agent, "GET", "kv?prefix=selkie/jobs/")[1]["entries"])

        agent = self.agents.start()
        streams = [attach(number + 1) for number in range(256)]
        run = Run(self, agent, "more", "--no-overlap").started()
        self.assertRegex(agent.text(), "warning .* job more: .*limit of 256 runs")
        streams[0].close()
        _agents.until(lambda: len(jobs(agent)["many"]["running"]) == 255 and count_claims() == 256, agent)
        self.assertRegex(run.end()[1], "more: it may overlap with another run: .*limit of 256 runs")

    def test_the_number_of_jobs_is_bounded(self):
        def announce(name, interval=60):
            return request(agent, "POST", "jobs/announce", {"name": name, "interval_s": interval})[1]["warning"]

        agent = self.agents.start()
        announce("ran last", 0)
        announce("unwatched", 0)
        agent.run("run", "--one", "ran last", "true")
        import_record(agent, "failed there", 0, 600, "failed", forget_after_s=60)  # its member is forgotten
        import_record(agent, "left behind", 0, 600, forget_after_s=60)
        for number in range(1000):
            self.assertIsNone(announce(f"job {number}"))
        evicted = re.findall("forgetting the job (.*?):", agent.text())
        self.assertEqual(evicted, ["left behind", "unwatched", "ran last", "failed there"])
        code, out, err = agent.run("run", "--one", "one more", "echo", "x")
        self.assertEqual((code, out, "the limit of 1000 jobs" in err), (0, "x\n", True), err)
        self.assertEqual(set(jobs(agent)), {f"job {number}" for number in range(1000)})

    def test_jobs_with_an_interval_stay_listed_beyond_the_limit(self):
        agents = [self.agents.start(*PATIENT) for _ in range(2)]
        for index, agent in enumerate(agents):  # each is within the limit until they meet
            for number in range(850):
                request(agent, "POST", "jobs/announce", {"name": f"{number} build {index}"})
        watched = {f"{number} renew" for number in range(50)}  # the hashes of some of these sort last
        for name in watched:
            request(agents[0], "POST", "jobs/announce", {"name": name, "interval_s": 60})
        self.assertEqual(agents[1].run("join", agents[0].address)[0], 0)
        _agents.until(lambda: watched <= set(listed := jobs(agents[0])) and len(listed) > 1500, *agents)


if __name__ == "__main__":
    unittest.main()
