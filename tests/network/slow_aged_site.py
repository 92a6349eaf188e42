"""A site that has seen a thousand disposable workers does its everyday work like a young site, in virtual time.

SELKIE_WORKERS overrides their number. bench/aged-site compares the CPU times, which vary with the machine's load."""

import json
import os
import signal
import unittest

import _network
from _aged_site import FORGET_AFTER, WORKERS, Site
from _network import _selkie
from _virtual_cluster import NOTHING, Answers

import _browser  # isort: skip (_network extends the path)
import _dns  # isort: skip
import _kv  # isort: skip
from _credentials import write_secret  # isort: skip
from _status import problems  # isort: skip

SLACK = 50  # bytes
EVENTS = 15
WEB = Answers(2, 2)
RECOVERY = 30  # seconds


class Operator:
    """Each check leaves the site healthy."""

    def __init__(self, test, site):
        self.test, self.site, self.first = test, site, site.first

    def succeed(self, machine, *words):
        status, output = self.site.command(machine.agent, *words)
        self.test.assertEqual(status, 0, f"{machine.name}: {words}: {output}")
        return output

    def report_of_problems(self):
        status, output = self.site.command(self.first.agent, "status")
        self.test.assertNotEqual(status, 0, output)
        return output

    def until_healthy(self, seconds=RECOVERY):
        machines = self.site.machines
        self.site.run_until(lambda: not any(problems(machine.agent) for machine in machines), seconds)
        for machine in machines:
            self.test.assertIn("Healthy", self.succeed(machine, "status"))

    def until_web_is_served(self, machine):
        """Meanwhile, the machine may refuse to answer, but must not deny the service."""
        answers = self.site.watch(machine, "web", 15)
        self.test.assertNotIn(0, [count for answer in answers for count in answer], answers)
        self.test.assertEqual(answers[-1], WEB)

    def assert_no_workers_in_dns(self, machines):
        for service in "runner", "preview-0":
            self.test.assertEqual(self.site.ask(machines, service), [NOTHING] * len(machines), service)

    # ---- What operators look at ----

    def check_dns(self):
        self.test.assertEqual(self.site.ask(self.site.machines, "web"), [WEB] * len(self.site.machines))
        self.assert_no_workers_in_dns(self.site.machines)

    def check_status(self):
        self.until_healthy(seconds=0)

    def check_members(self):
        lines = self.succeed(self.first, "members").splitlines()
        self.test.assertLess(len(lines), 30)
        alive = [line.split()[0] for line in lines if " alive " in line]
        self.test.assertEqual(alive, [machine.name for machine in self.site.machines])
        for machine in self.site.machines:
            self.test.assertEqual(machine.members("failed"), set())
            # A worker runs for seconds. If gossip misses a machine meanwhile, nothing repairs that after its leave.
            unknown = self.site.worker_count - len(machine.members("left"))
            self.test.assertIn(unknown, range(self.site.worker_count // 200 + 1))

    def check_web_ui(self):
        with _browser.Browser() as browser:
            browser.open(f"http://{self.first.request('agent')['http']}/")
            browser.wait_for_text("Healthy")
            browser.wait_for_text("web 2/2", "db 1/1", selector="#service-grid")
            browser.activate("#tab-members")
            browser.wait_for_text(*(machine.name for machine in self.site.machines), selector="#table")
            fetched = "performance.getEntriesByType('resource').map((one) => [one.decodedBodySize, one.name])"
            size, url = max(browser.value(fetched))
            self.test.assertLess(size, 20_000, url)
            self.test.assertEqual(browser.errors, [])

    # ---- What they do, and what happens to them ----

    def check_events(self):
        """Gossip misses the receiver, so it has to ask a live member for each event."""
        receiver = self.site.servers[1]
        for number in range(EVENTS):
            self.site.cut(receiver)
            self.first.request("event", name="deploy", payload=str(number))
            self.site.run(2)
            self.site.cut()
            self.site.run(5)
        self.site.run(RECOVERY)
        lines = self.succeed(receiver, "monitor", "--json", "--last", 1000, "event:deploy").splitlines()
        self.test.assertCountEqual([int(json.loads(line)["payload"]) for line in lines], range(EVENTS))

    def check_failed_job(self):
        backup = "run", "--one", "backup", "--tag", "role=db", "--expect-every", "1d", "--"
        self.site.command(self.site.database.agent, *backup, "false")
        self.site.run(2)
        self.test.assertIn("backup", self.report_of_problems())
        self.succeed(self.site.database, *backup, "true")
        self.until_healthy()

    def check_new_worker(self):
        worker = self.site.start_worker()
        self.site.run(15)
        answers = self.first.answers("runner"), _dns.ask(f"{worker.ip}:8600", "web.service.selkie")
        status, report = self.site.command(worker, "status")
        self.site.end_agents([worker], signal.SIGTERM)
        self.site.run(2 * FORGET_AFTER)
        self.test.assertEqual(answers, (Answers(1, 1), ("NOERROR", 2)))
        self.test.assertEqual(status, 0, report)

    def check_crashed_server(self):
        self.site.crash(self.site.database)
        self.site.run(2 * FORGET_AFTER)
        report, answers = self.report_of_problems(), self.first.answers("web")
        self.site.start(self.site.database)
        self.test.assertIn(f"{self.site.database.name} failed", report)
        self.test.assertIn("db has no instance", report)
        self.test.assertNotIn("worker", report)
        self.test.assertEqual(answers, Answers(1, 1))
        self.until_healthy()

    def check_key_rotation(self):
        def fingerprints():
            listed = json.loads(self.succeed(self.first, "keys", "--json"))
            self.test.assertCountEqual([one["name"] for one in listed], [one.name for one in self.site.machines])
            (keys,) = {tuple(member["keys"]) for member in listed}
            return keys

        file = self.site.agents.folder / "new.key"
        write_secret(file, _selkie.run("keygen")[1])
        self.succeed(self.first, "keys", "install", file)
        old, new = fingerprints()
        self.succeed(self.first, "keys", "use", new)
        self.succeed(self.first, "keys", "remove", old)
        self.site.run(RECOVERY)
        self.test.assertEqual(fingerprints(), (new,))
        self.until_healthy(seconds=0)

    def check_partition(self):
        """The servers still work, so the controllers keep them in DNS. Dead workers must not return with them."""
        sides = self.first, self.site.database
        self.site.cut(*self.site.servers)
        try:
            for machine in sides:
                _kv.put(machine.agent, f"partition/{machine.name}")
            self.site.run(2 * FORGET_AFTER)
            self.test.assertEqual(self.first.answers("web"), WEB)
            self.assert_no_workers_in_dns(self.site.machines)
            self.test.assertEqual(self.first.members("failed"), {server.name for server in self.site.servers})
        finally:
            self.site.cut()
        # A write can time out on its link before the neighbour is suspect. That is a problem for 90 s, of which the
        # other side learns only after the members are back.
        self.site.run(RECOVERY)
        self.until_healthy(4 * RECOVERY)
        for machine in self.site.machines:
            self.test.assertEqual(len(_kv.values(machine.agent, "partition/")), len(sides))

    def check_restart(self):
        self.site.stop(self.first)
        self.site.start(self.first)
        self.until_web_is_served(self.first)
        self.assert_no_workers_in_dns([self.first])
        self.until_healthy()

    def check_power_cut(self):
        self.succeed(self.first, "kv", "set", "--wait", "db/host", "m4")
        self.site.crash(*self.site.machines)
        self.site.start(*self.site.machines)
        self.until_web_is_served(self.first)
        self.check_dns()
        self.until_healthy()
        for machine in self.site.machines:
            self.test.assertEqual(self.succeed(machine, "kv", "get", "db/host").strip(), "m4")


# Restarts come late, because they clear tables. The checks after them depend on what the files hold.
BEFORE_RESTARTS = "dns status members web_ui events failed_job new_worker key_rotation partition crashed_server"
WITH_RESTARTS = "restart power_cut status web_ui events new_worker key_rotation partition"


class AgedSite(unittest.TestCase):
    def operate(self, worker_count):
        """Returns the idle costs after each list of checks."""
        site = Site(self)
        site.age(worker_count)
        operator, costs = Operator(self, site), []
        for checks in BEFORE_RESTARTS, WITH_RESTARTS:
            for name in checks.split():
                with self.subTest(name, workers=worker_count, has_restarted=checks == WITH_RESTARTS):
                    getattr(operator, f"check_{name}")()
            costs.append(site.measure_idle_costs())
            print(f"after {worker_count} workers, per idle agent and second: {costs[-1]}", flush=True)
        self.doCleanups()
        return costs

    def test_it_works_like_a_young_site_and_sends_and_writes_at_most_three_times_as_much(self):
        worker_count = int(os.environ.get("SELKIE_WORKERS", WORKERS))
        for young, aged in zip(self.operate(0), self.operate(worker_count)):
            for name in "network_bytes", "disk_bytes":
                with self.subTest(name):
                    self.assertLessEqual(getattr(aged, name), 3 * getattr(young, name) + SLACK)


if __name__ == "__main__":
    _network.main()
