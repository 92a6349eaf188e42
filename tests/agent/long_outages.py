"""Outages are visible: lost instances, the sides of a partition, overdue jobs, and a catalog before the join."""

import concurrent.futures
import re
import signal
import subprocess
import unittest

import _agents
import _jobs
import _loopback
from _agents import _selkie, until
from _registration import instances, request, stop


def lost(agent):
    return {one["id"]: one["cause"] for one in request(agent, "GET", "services?stale=true")[1]["lost"]}


def metric(agent, name):
    return re.search(rf"^selkie_{re.escape(name)} (\d+)$|\Z", agent.run("stats", "--prometheus")[1], re.M)[1]


def counts(agent, service):
    """The passing and the lost instances in the metrics; nothing if the service has no series."""
    pattern = rf'^selkie_service_\w+_instances{{service="{service}"}} (\d+)$'
    return tuple(map(int, re.findall(pattern, agent.run("stats", "--prometheus")[1], re.M)))


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def wrap(self, agent, instance):
        command = [_selkie.SELKIE, "register", "--socket", agent.socket, instance, "--drain-delay", "0", "--", "cat"]
        wrapper = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True))
        self.addCleanup(wrapper.kill)
        until(lambda: instance in instances(agent), agent)
        return wrapper


class LostInstances(Case):
    def test_all_agents_know_of_a_failed_command_and_an_expired_ttl(self):
        first, second = _jobs.start_cluster(self.agents, 2, *_jobs.PATIENT)
        first.run("register", "API:7000", "--", "false")
        first.run("register", "worker:9000", "--ttl", "1s")
        self.wrap(first, "killed:1").kill()
        causes = {"API:7000": "command-failed", "worker:9000": "ttl-expired", "killed:1": "command-failed"}
        until(lambda: lost(second) == causes and not instances(second), second)
        self.assertEqual(counts(second, "api"), (0, 1))
        self.assertRegex(second.run("services")[1], r"API +lost +m0 +127.0.0.1:7000 +its command failed at ")
        listed = second.json("services", "--name", "work*")
        self.assertEqual((listed["services"], [one["id"] for one in listed["lost"]]), ([], ["worker:9000"]))
        self.assertEqual(second.json("services", "--state", "passing")["lost"], [])

        late = self.agents.start(*_jobs.PATIENT, join=second)
        until(lambda: lost(late) == causes, late)
        second.run("register", "api:7001")
        err = second.run("deregister", "worker:9000")[2]
        self.assertRegex(err, "lost instance of m0, .*deregister --lost worker`")
        self.assertEqual(second.run("deregister", "--lost", "worker")[0], 0)
        until(lambda: list(lost(late)) == ["killed:1"] and counts(late, "api") == (1, 0), late)
        self.assertEqual(counts(late, "worker"), ())
        self.assertEqual(second.run("deregister", "--lost", "worker")[0], 1)

        address = first.address
        stop(first)
        until(lambda: second.members()[address] == "left", second)
        self.assertEqual(list(lost(second)), ["killed:1"])
        second.run("force-leave", address)
        until(lambda: not lost(late), late)

    def test_deregister_ends_only_own_losses_and_with_lost_removes_no_instance(self):
        first, second = _jobs.start_cluster(self.agents, 2, *_jobs.PATIENT)
        second.run("register", "web:3")
        crashing = self.wrap(first, "web:1"), self.wrap(second, "web:2")
        for agent in first, second:  # a loss counts the instances that its agent knows
            agent.until_prints(r"(?s)(passing.*){3}", "services")
        for wrapper in crashing:
            wrapper.kill()
        until(lambda: len(lost(first)) == len(lost(second)) == 2, first, second)
        self.assertEqual(first.run("deregister", "web")[0], 0)
        self.assertEqual(list(lost(first)), ["web:2"])
        self.assertEqual(first.run("deregister", "web")[0], 1)

        for body in {"service": "web:2", "lost": True}, {"service": "web", "lost": "yes"}:
            self.assertEqual(request(second, "POST", "deregister", body)[0], 400, body)
        self.assertEqual(second.json("deregister", "--lost", "WEB"), {"removed": []})
        until(lambda: counts(first, "web") == counts(second, "web") == (1, 0), first, second)

    def test_a_planned_end_is_no_loss_and_an_agent_without_a_store_remembers_its_own(self):
        agent = self.agents.start("--kv", "off")
        agent.run("register", "done:1", "--", "true")
        self.wrap(agent, "stopped:1").terminate()
        drained = self.wrap(agent, "drained:1")
        agent.run("drain", "drained")
        drained.kill()
        agent.run("register", "missing:1", "--", self.agents.folder / "missing")
        until(lambda: not instances(agent), agent)
        self.assertEqual(lost(agent), {"missing:1": "command-failed"})
        self.assertEqual(agent.run("deregister", "missing:1")[0], 0)
        self.assertEqual(lost(agent), {})

    def test_an_agent_starts_with_a_loss_in_the_file_of_its_store(self):
        flags = "--kv-file", self.agents.folder / "store", "--name", "a"
        agent = self.agents.start(*flags)
        agent.run("register", "api:7000", "--", "false")
        until(lambda: lost(agent), agent)
        flags += "--bind", agent.address
        stop(agent)
        again = self.agents.start(*flags)
        until(lambda: lost(again) == {"api:7000": "command-failed"}, again)

    def test_the_instances_of_a_failed_member_are_lost(self):
        first, second = _jobs.start_cluster(self.agents, 2, "--profile", "local")
        services = ("--service", "search:1", "--service", "old:2", "--service", "web:3")
        third = self.agents.start("--profile", "local", "--name", "third", *services, join=first)
        until(lambda: len(instances(first)) == len(instances(second)) == 3, first, second)
        whole = metric(first, "members_hash")
        third.signal(signal.SIGKILL)
        until(lambda: len(lost(first)) == len(lost(second)) == 3, first, second)
        self.assertEqual((lost(first)["search:1"], counts(first, "search")), ("member-failed", (0, 1)))
        until(lambda: metric(first, "members_hash") == metric(second, "members_hash") != whole, first, second)

        code, out, _ = first.run("reachability", "--all")
        self.assertEqual(code, 1)
        self.assertRegex(out, r"third \S+ has failed\n\d of 3 members reach all live members")

        second.run("deregister", "--lost", "old")
        second.run("register", "web:4")
        until(lambda: list(lost(first)) == ["search:1"], first)
        second.run("force-leave", "third")
        until(lambda: not lost(first) and not lost(second), first, second)

    def test_equally_large_member_lists_have_different_hashes(self):
        one, other = self.agents.start(), self.agents.start()
        self.assertNotEqual(metric(one, "members_hash"), metric(other, "members_hash"))


class Jobs(Case):
    def test_maintenance_is_named_if_no_machine_can_run_a_job(self):
        agent = self.agents.start()
        agent.run("drain", "--all")
        for words in (("run", "--one", "backup", "true"), ("owner", "backup")):
            code, _, err = agent.run(*words)
            self.assertEqual((code, "in maintenance" in err, "tag" in err), (1, True, False), err)

    def test_a_job_is_overdue_as_in_the_alert(self):
        agent = self.agents.start()
        _jobs.import_record(agent, "in-grace", interval_s=3600, started_ago_s=3600 + 300)
        _jobs.import_record(agent, "late", interval_s=3600, started_ago_s=3600 + 700)
        _jobs.import_record(agent, "no-interval", interval_s=0, started_ago_s=50000)
        _jobs.import_record(agent, "failing", interval_s=3600, started_ago_s=60, state="failed")
        overdue = {name: job["overdue"] for name, job in _jobs.jobs(agent).items()}
        self.assertEqual(overdue, {"in-grace": False, "late": True, "no-interval": False, "failing": True})
        self.assertEqual(_jobs.jobs(agent)["late"]["state"], "succeeded")
        self.assertRegex(agent.run("jobs")[1], r"failing +failed, overdue .*\nin-grace +succeeded .*\nlate +overdue ")


class BeforeTheJoin(Case):
    def test_a_job_can_be_forgotten_with_stale(self):
        agent = self.agents.start("--join", "127.0.0.1:1")
        request(agent, "POST", "jobs/announce", {"name": "old"})
        self.assertEqual(agent.run("jobs", "forget", "old", "--stale")[0], 0)
        self.assertEqual(_jobs.jobs(agent), {})

    def test_reachability_warns_only_if_members_are_expected(self):
        lonely, single = self.agents.start("--join", "127.0.0.1:1"), self.agents.start()
        for flags in ((), ("--all",)):
            code, _, err = lonely.run("reachability", *flags)
            self.assertEqual((code, "warning: the agent has not joined" in err), (0, True), err)
            self.assertEqual(single.run("reachability", *flags)[2], "")

    def test_the_catalog_waits_for_a_seed_and_fails_without_one(self):
        seed = _loopback.free_address()
        agent = self.agents.start("--name", "lb", "--join", seed, "--service", "own:1")
        lonely = self.agents.start("--join", "127.0.0.1:1")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting, failing = pool.submit(agent.json, "services", "--name", "web"), pool.submit(lonely.run, "services")
            self.assertEqual(len(agent.json("services", "--stale")["services"]), 1)
            self.assertEqual(len(agent.json("services", "--member", "lb")["services"]), 1)
            self.assertEqual(request(agent, "GET", "services?self=true")[0], 200)
            self.assertFalse(waiting.done())
            self.agents.start("--service", "web:80", bind=seed)
            self.assertEqual([one["id"] for one in waiting.result()["services"]], ["web:80"])
            code, out, err = failing.result()
        self.assertEqual((code, out), (1, ""))
        self.assertIn("no seed has answered", err)


if __name__ == "__main__":
    unittest.main()
