"""The setting forget-after, as operators see it. node/members/test_forgetting has the times, cuts and restarts."""

import contextlib
import re
import shutil
import signal
import unittest

import _agents
import _jobs
import _manual
from _agents import _selkie, request, until
from _credentials import Authority, write_secret
from _status import problems, until_finding, until_healthy

FAST = ("--profile", "local")
HOURLY = ("--expect-every", "1h")


def status_of(agent, name):
    return next((one["status"] for one in agent.json("members")["members"] if one["name"] == name), None)


def lost_services(agent):
    return sorted(one["name"] for one in request(agent, "GET", "services?state=lost&stale=true")[1]["lost"])


def jobs_in_metrics(agent):
    with contextlib.closing(_agents.Connection(agent)) as connection:
        connection.request("GET", "/v1/metrics")
        return set(re.findall(r'(?m)^selkie_job_\w+\{name="(\w+)"', connection.getresponse().read().decode()))


class Disposable(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.key = write_secret(self.agents.folder / "key", _selkie.run("keygen")[1])

    def start(self, name, *flags, **options):
        key = shutil.copy(self.key, self.agents.folder / f"{name}.key")
        join = self.agents.all[0] if self.agents.all else None
        agent = self.agents.start(*FAST, "--name", name, "--key", key, *flags, join=join, **options)
        self.assertEqual(agent.run("wait", "--joined", "--synced")[0], 0)
        until(lambda: all(status_of(one, name) == "alive" for one in self.agents.all if one.process.poll() is None))
        return agent

    def test_the_recipe_leaves_only_what_still_matters_of_a_crashed_worker(self):
        settings, failures = self.agents.folder / "agent.conf", self.agents.folder / "failures"
        *_, forget_after = _manual.file("docs/maintenance.md", "/etc/selkie/conf.d/cluster.conf").commands
        settings.write_text(forget_after.replace("15m", "3s"))
        server = self.start("server", "--on", f"member-failed=touch {failures}")
        other = self.start("other")
        worker = self.start("worker", "--config", settings, "--tag", "role=worker", "--service", "preview:80")
        on_worker = "--tag", "role=worker"
        worker.run("register", "api:7000", "--", "false")  # the store has this loss
        worker.run("run", "--one", "good", *on_worker, "--", "true")
        worker.run("run", "--one", "bad", *on_worker, "--", "false")
        runs = [_jobs.Run(self, worker, "cut", *on_worker), _jobs.Run(self, worker, "due", *on_worker, *HOURLY)]
        for run, name in zip(runs, ("cut", "due")):
            run.started()
            _jobs.until_state(server, name, "running")
        until(lambda: lost_services(server) == ["api"], server)
        self.assertEqual(jobs_in_metrics(server), {"good", "bad", "cut", "due"})

        worker.signal(signal.SIGKILL)
        until(lambda: status_of(server, "worker") == "left", server)
        until(failures.exists, server)
        self.expect_only_the_error_and_the_expected_job(server)

        # An agent that has never known the worker, and the next machine at its address.
        self.expect_only_the_error_and_the_expected_job(self.start("newcomer"))
        address = next(one["address"] for one in server.json("members")["members"] if one["name"] == "worker")
        until(lambda: status_of(other, "worker") == "left", other)
        self.start("successor", bind=address)
        self.expect_only_the_error_and_the_expected_job(server)

    def expect_only_the_error_and_the_expected_job(self, agent):
        def failing():
            return {name: job["failing"] for name, job in _jobs.jobs(agent).items()}

        until(lambda: failing() == {"good": False, "bad": True, "cut": False, "due": True}, agent)
        until(lambda: set(problems(agent)) == {"job-failed"}, agent)
        self.assertEqual((jobs_in_metrics(agent), lost_services(agent)), ({"bad", "due"}, []))

    def test_a_member_that_was_only_paused_returns_with_its_service_and_no_write_is_lost(self):
        server, _ = self.start("server"), self.start("other")
        worker = self.start("worker", "--forget-after", "1s", "--service", "web:80")
        self.assertEqual(worker.run("kv", "set", "--wait", "before", "1")[0], 0)
        with _jobs.stopped(worker):
            until(lambda: status_of(server, "worker") == "left" and "web" not in server.run("services")[1], server)
            until_healthy(server)
            self.assertEqual(server.run("kv", "set", "--wait", "during", "1")[0], 0)
        server.until_prints("web.*passing", "services")
        worker.until_prints("1", "kv", "get", "during")
        server.until_prints("1", "kv", "get", "before")

    def test_nobody_needs_the_right_for_a_job_of_a_forgotten_member(self):
        authority = Authority(self.agents.folder)
        server = self.agents.start(*FAST, "--credential", authority.issue("server", "store-read"))
        self.agents.start(*FAST, "--credential", authority.issue("other", "store-read"), join=server)
        flags = "--credential", authority.issue("worker", "job:build"), "--forget-after", "1s"
        worker = self.agents.start(*FAST, *flags, join=server)
        until(lambda: worker.run("run", "--one", "build", "--", "true")[0] == 0, worker)
        _jobs.until_state(server, "build", "succeeded")
        worker.signal(signal.SIGKILL)
        until(lambda: status_of(server, "worker") == "left", server)
        until_healthy(server)
        report = "".join(server.run("credentials", "--check")[1:])
        self.assertIn("complete", report)
        self.assertNotIn("job:build", report)

    def test_a_key_rotation_counts_the_forgotten_members_and_waits_for_the_others(self):
        server, other = self.start("server"), self.start("other")
        crashed, stopped = (self.start(name, "--forget-after", "1s") for name in ("crashed", "stopped"))
        permanent = self.start("permanent")
        self.assertNotIn("forgotten", server.run("keys")[1])
        crashed.signal(signal.SIGKILL)
        for agent in (stopped, permanent):
            agent.signal(signal.SIGTERM)
            agent.exit_code()
        until(lambda: status_of(server, "crashed") == "left", server)
        until(lambda: [one.get("forgotten_count") for one in server.json("keys")] == [2, 2, None], server, other)
        new = write_secret(self.agents.folder / "new", _selkie.run("keygen")[1])
        fingerprint = server.json("keys", "install", new)[0]["keys"][1]
        status, _, err = server.run("keys", "use", fingerprint)
        self.assertEqual(status, 1)
        self.assertRegex(err, r"\Aselkie keys: permanent left, [^\n]*\n\Z")
        status, out, _ = server.run("keys", "use", fingerprint, "--ignore-left")
        self.assertEqual(status, 0)
        self.assertIn("does not wait for 2 expired members", out)

    def test_a_change_needs_a_restart(self):
        settings = self.agents.folder / "agent.conf"
        settings.write_text("forget-after 1s\n")
        server, _ = self.start("server"), self.start("other")
        worker = self.start("worker", "--config", settings)
        settings.write_text("forget-after 24h\ntag reloaded=1\n")
        worker.run("reload")
        self.assertRegex(worker.text(), "forget-after.*restart|restart.*forget-after")
        server.until_prints("reloaded=1", "members")
        worker.signal(signal.SIGKILL)
        until(lambda: status_of(server, "worker") == "left", server)

    def test_a_voter_stays_a_problem(self):
        server, _ = self.start("server"), self.start("other")
        voter = self.start("voter", "--forget-after", "1s", "--election", "db quorum=1")
        worker = self.start("worker", "--forget-after", "2s")
        voter.signal(signal.SIGKILL)
        until_finding(server, "member-failed", "voter")
        worker.signal(signal.SIGKILL)
        until(lambda: status_of(server, "worker") == "left", server)
        self.assertEqual(status_of(server, "voter"), "failed")

    def test_an_invalid_time_names_the_limit_of_its_own_setting(self):
        for flag in ("--forget-after", "--dns-ttl"):
            for text in ("soon", "2d", "400d"):
                self.assertRegex(_selkie.run("validate", flag, text)[2], r"to (86400s|24h)\b")

    def test_validate_checks_the_time_and_its_space_in_member_data(self):
        def is_valid(*flags):
            return _selkie.run("validate", "--name", "a", "--bind", "127.0.0.1:0", "--kv", "off", *flags)[0] == 0

        self.assertTrue(is_valid("--forget-after", "24h"))
        self.assertFalse(is_valid("--forget-after", "25h"))
        default = re.search(r"`forget-after TIME` \| (\S+) \|", (_manual.SOURCE / "docs/settings.md").read_text())[1]
        self.assertTrue(is_valid("--forget-after", default))
        full = "--tag", "a=" + 989 * "x"
        self.assertTrue(is_valid(*full))
        self.assertFalse(is_valid(*full, "--forget-after", "1m"))


if __name__ == "__main__":
    unittest.main()
