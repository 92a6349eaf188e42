"""Each command, DNS, the Consul-compatible API and the metrics, on the site of _ordinary_site.py.

A command is covered by a test whose name begins with `test_COMMAND_`. The tests of a class share their site, so each
test undoes what it has changed. On a busy machine a member can be suspect or impaired for a while, so the tests repeat
a reading until it is right."""

import collections
import json
import pathlib
import re
import sys
import time
import unittest

import _install

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "agent"))

import _consul_api
import _dns
import _dns_case
import _selkie
from _agents import DEADLINE, request, until
from _certified import install
from _credentials import write_secret
from _ordinary_site import AGENT_RIGHTS, GROUP, HOSTS, SPARE_HOST, WEB_PORT, Site

WITHOUT_CLUSTER = {
    "authority": "it works with files on a workstation",
    "demo": "it starts its own agents",
    "help": "it prints a text",
    "keygen": "it prints random bytes",
    "sim": "it simulates its own cluster",
    "validate": "it only reads settings",
    "version": "it prints a text",
}
# Findings of `selkie status` that an overloaded machine causes. Some last for minutes.
CAUSED_BY_LOAD = {"events-slow", "member-impaired", "member-suspect", "members-flap", "missing-acks"}
TIMEOUT = "--timeout", f"{DEADLINE}s"


def setUpModule():
    global python
    python = _install.install(_install.find_python(), _install.copy_tree(), _install.PREBUILT)


def rows(table):
    """The cells of each line, as awk splits them."""
    return [line.split() for line in table.splitlines()]


def name_cell(member):
    return member.name or "-"


def endpoint(member):
    return f"{member.host}:{member.port}"


class SiteTests:
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(Site(python, cls.has_credentials))
        cls.site.start()
        cls.first, cls.second, cls.storeless = cls.site.machines

    def setUp(self):
        self.addCleanup(self.site.clear_spare_host)

    def output(self, machine, *command):
        status, out, err = machine.agent.run(*command)
        self.assertEqual(status, 0, f"selkie {command}: {out}{err}")
        return out

    def eventually(self, check):
        """Repeats a function until its assertions hold, and returns its result."""
        deadline = time.monotonic() + DEADLINE
        while True:
            try:
                return check()
            except AssertionError:
                if time.monotonic() > deadline:
                    raise
            time.sleep(0.25)

    def succeed(self, machine, *command):
        """For a command that gives the other members a fixed time to answer, or that needs a leader."""
        return self.eventually(lambda: self.output(machine, *command))

    def expect(self, read, expected):
        self.eventually(lambda: self.assertEqual(read(), expected))

    def expect_items(self, read, expected):
        self.eventually(lambda: self.assertCountEqual(read(), expected))

    def expect_match(self, pattern, machine, *command):
        self.eventually(lambda: self.assertRegex(self.output(machine, *command), pattern))

    def instances(self, service=None):
        return [one for one in self.site.members if one.service is not None and service in (None, one.service)]

    def resolve(self, machine, name, kind=_dns.A):
        return _dns.values(_dns_case.response(machine.agent.json("info")["dns"][0], name, kind))

    def expect_addresses(self, service, hosts):
        for machine in self.site.machines:
            self.expect_items(lambda: self.resolve(machine, f"{service}.service.selkie"), hosts)

    def retire(self, machine):
        self.output(machine, "leave")
        self.site.until_exited(machine)
        self.site.until_known()

    # ---- Inspect the cluster ----

    def test_status_finds_no_problem(self):
        def check(machine):
            status, out, _ = machine.agent.run("status", "--json")
            texts = {one["kind"]: one["text"] for one in json.loads(out)["findings"]}
            self.assertLessEqual(set(texts), {"healthy", *CAUSED_BY_LOAD}, out)
            if CAUSED_BY_LOAD.isdisjoint(texts):
                self.assertEqual(status, 0)
                self.assertIn(f"Healthy: all {len(self.site.members)} members are alive", texts["healthy"])

        for machine in self.site.machines:
            self.eventually(lambda: check(machine))

    def test_members_lists_each_member_in_the_same_columns(self):
        expected = [[name_cell(one), one.address, "alive"] for one in self.site.members]
        expected += [[name_cell(one), one.address, "left"] for one in self.site.departed]
        for machine in self.site.machines:
            self.expect_items(lambda: [row[:3] for row in rows(self.output(machine, "members"))[1:]], expected)

    def test_members_filters_by_tag_and_asks_programs_for_their_version(self):
        def read():
            listed = self.first.agent.json("members", "--versions", "--status", "alive", "--tag", "role=app")
            return [(one["address"], one["version"]) for one in listed["members"]]

        version = re.search(r"\d+\.\d+\.\d+\S*", _selkie.run("version")[1])[0]
        self.expect_items(read, [(one.address, version) for one in self.site.members if one.is_python])

    def test_services_lists_each_instance_in_the_same_columns(self):
        expected = [[one.service, "passing", name_cell(one), endpoint(one)] for one in self.instances()]
        for machine in self.site.machines:
            self.expect_items(lambda: rows(self.output(machine, "services"))[1:], expected)

    def test_leader_hands_over_to_the_agent_at_an_ip_address(self):
        for machine in self.second, self.storeless:
            self.succeed(self.first, "leader", "db", "--transfer", machine.host)
            self.expect(lambda: self.output(self.first, "leader", "db").split()[:2], [machine.name, machine.address])
            self.expect_items(lambda: self.resolve(self.first, "db.leader.selkie"), [machine.host])

    def test_leader_prints_a_program_in_the_same_columns(self):
        def check():
            *leader, term = self.output(self.storeless, "leader", "schedule").split()
            self.assertIn(leader, [[name_cell(one), one.address] for one in self.site.schedulers])
            table = [row[:4] for row in rows(self.output(self.storeless, "leader", "--all"))]
            self.assertIn(["schedule", *leader, term], table)

        self.eventually(check)

    def test_info_counts_the_members_and_all_agents_have_the_same_view(self):
        counts = f"{len(self.site.members)} alive, {len(self.site.departed)} left"
        for machine in self.site.machines:
            self.expect_match(rf"(?s)^name +{machine.name}\n.*\nmembers +{counts}\n", machine, "info")
        self.expect(lambda: len({one.agent.json("info")["view"] for one in self.site.machines}), 1)

    def test_monitor_has_the_leave_of_a_program(self):
        program = self.site.start_python(SPARE_HOST)
        self.site.until_known()
        self.site.stop_python(program)
        identity = f"{program.name} {program.address}".lstrip()
        self.expect_match(rf"member-left {identity}\b", self.storeless, "monitor", "--last", 1000, "member-left")

    # ---- Manage the services of a machine ----

    def test_drain_takes_the_instances_of_the_machine_s_programs_out_too(self):
        def expect_app_on(hosts):
            passing = [endpoint(one) for one in self.instances("app") if one.host in hosts]
            self.expect_addresses("app", hosts)
            self.expect_items(read_targets, passing)
            self.expect_consul_list("health/service/app?passing", describe, passing)
            counted = f"{len(passing)} instances of app are passing\n"
            self.expect(lambda: self.output(self.first, "wait", "--service", "app", "--instances", 1), counted)

        def read_targets():
            status, groups = request(self.first.agent, "GET", "targets?name=app")
            self.assertEqual(status, 200, groups)
            return [one["targets"][0] for one in groups if one["labels"]["__meta_selkie_state"] == "passing"]

        def describe(entry):
            return f"{entry['Node']['Address']}:{entry['Service']['Port']}"

        self.addCleanup(self.output, self.storeless, "undrain", "--all", *TIMEOUT)
        self.output(self.storeless, "drain", "--all", *TIMEOUT)
        self.expect_addresses("web", HOSTS[:2])
        expect_app_on(HOSTS[:2])
        self.expect_match("set by the agent of its machine", self.first, "members")  # the programs publish it
        self.assertIn(f"notice: {self.storeless.name} is in maintenance.", self.first.agent.run("status")[1])
        self.output(self.storeless, "undrain", "--all", *TIMEOUT)
        expect_app_on(HOSTS)

    def test_drain_warns_of_a_service_that_only_programs_offered(self):
        for machine in self.site.machines:
            self.addCleanup(self.output, machine, "undrain", "--all", *TIMEOUT)
            status, _, err = machine.agent.run("drain", "--all", *TIMEOUT)
            self.assertEqual((status, "app has no passing instance" in err), (0, machine is self.storeless), err)

    def test_undrain_puts_an_instance_back(self):
        self.output(self.second, "drain", "web", *TIMEOUT)
        self.expect_addresses("web", [self.first.host, self.storeless.host])
        self.output(self.second, "undrain", "web", *TIMEOUT)
        self.expect_addresses("web", HOSTS)

    def test_register_adds_an_instance_beside_those_of_programs(self):
        self.output(self.storeless, "register", "app:9100")
        self.addCleanup(self.output, self.storeless, "deregister", "app:9100")
        self.expect_distinct_targets("app", [*map(endpoint, self.instances("app")), f"{self.storeless.host}:9100"])

    def test_deregister_leaves_the_instances_of_programs_alone(self):
        of_programs = [endpoint(one) for one in self.instances("app")]
        self.output(self.first, "register", "app:9100")
        self.expect_distinct_targets("app", [*of_programs, f"{self.first.host}:9100"])
        self.output(self.first, "deregister", "app")
        self.expect_distinct_targets("app", of_programs)

    def test_report_makes_an_instance_pass_on_all_agents(self):
        self.output(self.second, "register", "mail:25", "--check-ttl", "1h")
        self.addCleanup(self.output, self.second, "deregister", "mail")
        self.assertEqual(self.output(self.second, "services", "--name", "mail", "--state", "passing").count(":25"), 0)
        self.output(self.second, "report", "mail", "passing")
        self.expect_addresses("mail", [self.second.host])

    # ---- Run and configure an agent ----

    def test_agent_serves_the_catalog_soon_after_its_start(self):
        def time_a_start():
            began = time.monotonic()
            machine = self.site.start_agent(SPARE_HOST)
            until(lambda: request(machine.agent, "GET", "targets")[0] == 200, machine.agent)
            seconds = time.monotonic() - began
            self.expect_items(lambda: self.resolve(machine, "app.service.selkie"), HOSTS)
            self.retire(machine)
            return seconds

        # An agent that waits for something in vain takes 10 seconds at each start, whereas load slows only some starts.
        self.eventually(lambda: self.assertLess(time_a_start(), 5))

    def test_join_returns_without_waiting_for_names(self):
        def time_a_join():
            machine = self.site.start_agent(SPARE_HOST, has_seeds=False)
            began = time.monotonic()
            out = self.output(machine, "join", self.second.host, "--wait", f"{DEADLINE}s")
            seconds, count = time.monotonic() - began, len(self.site.members)
            self.site.until_known()
            self.retire(machine)
            self.assertEqual(out, f"joined: the cluster has {count} members\n")
            return seconds

        self.eventually(lambda: self.assertLess(time_a_join(), 2.5))  # the command gives up on a name after 3 seconds

    def test_wait_succeeds_in_each_form(self):
        count = len(self.site.members)
        everybody = f"{count} members are alive\n"
        for machine in self.site.machines:
            for flags in [], ["--ready"], ["--joined", "--synced"]:
                self.assertEqual(self.output(machine, "wait", *flags, "--members", count, *TIMEOUT), everybody)
        instances = len(self.instances("app"))
        out = self.output(self.first, "wait", "--service", "app", "--instances", instances, *TIMEOUT)
        self.assertEqual(out, f"{instances} instances of app are passing\n")

    def test_wait_does_not_count_a_program_that_has_left(self):
        for flags in (
            ["--members", len(self.site.members) + 1],
            ["--service", "app", "--instances", len(self.instances("app")) + 1],
        ):
            self.expect(lambda: self.first.agent.run("wait", *flags, "--timeout", 0)[0], 1)

    def test_leave_removes_the_agent_and_keeps_the_program_of_its_machine(self):
        machine = self.site.start_agent(SPARE_HOST)
        program = self.site.start_python(SPARE_HOST, port=9001)
        self.expect_addresses("web", [*HOSTS, SPARE_HOST])
        self.site.until_known()
        self.retire(machine)
        self.expect_addresses("web", HOSTS)
        self.expect_addresses("app", [*HOSTS, SPARE_HOST])
        self.site.stop_python(program)

    def test_force_leave_refuses_the_ip_address_of_a_live_agent(self):
        def check():
            status, _, err = self.first.agent.run("force-leave", self.storeless.host)
            self.assertEqual(status, 1)
            self.assertRegex(err, rf"({self.storeless.name}|{self.storeless.address}) is alive")

        self.assertEqual(self.site.departed[0].host, self.storeless.host)
        self.eventually(check)

    def test_force_leave_ends_the_problems_of_a_crashed_machine(self):
        def read_lost():
            return [row[:4] for row in rows(self.output(self.first, "services", "--state", "lost"))[1:]]

        crashed = self.site.start_agent(SPARE_HOST), self.site.start_python(SPARE_HOST, port=9001)
        self.site.until_known()
        self.expect_addresses("app", [*HOSTS, SPARE_HOST])
        for member in crashed:
            member.process.kill()
            self.site.until_exited(member)
        for member in crashed:
            self.expect(lambda: self.first.agent.members()[member.address], "failed")
            self.eventually(lambda: self.assertIn(member.label, self.first.agent.run("status")[1]))
        self.expect_items(read_lost, [[one.service, "lost", name_cell(one), endpoint(one)] for one in crashed])
        self.output(self.first, "force-leave", SPARE_HOST)
        self.site.until_known()
        self.expect(read_lost, [])

    def test_reload_tells_the_other_agents_of_a_new_service(self):
        settings = self.storeless.settings.read_text()
        for more, hosts in ("service cache:6379\n", [self.storeless.host]), ("", []):
            self.storeless.settings.write_text(settings + more)
            self.output(self.storeless, "reload")
            self.expect_addresses("cache", hosts)

    def test_tags_reach_the_other_agents(self):
        self.output(self.storeless, "tags", "set", "zone=b")
        self.addCleanup(self.output, self.storeless, "tags", "delete", "zone")
        self.assertCountEqual(rows(self.output(self.storeless, "tags")), [["role", "host"], ["zone", "b"]])
        tagged = "members", "--tag", "zone=b"
        self.expect(lambda: [row[0] for row in rows(self.output(self.first, *tagged))[1:]], [self.storeless.name])

    # ---- Share data and work ----

    def test_kv_confirms_a_write_although_most_members_have_no_store(self):
        self.succeed(self.first, "kv", "set", "--wait", *TIMEOUT, "flags/checkout", "on")
        self.expect(lambda: self.output(self.second, "kv", "get", "flags/checkout").strip(), "on")
        status, _, err = self.storeless.agent.run("kv", "get", "flags/checkout")
        self.assertEqual(status, 5)
        self.assertIn("--kv off", err)

    def test_kv_lists_the_owner_of_each_ephemeral_entry(self):
        def read():
            return [(row[1], row[-1]) for row in rows(self.output(self.second, "kv", "list", "online"))[1:]]

        self.expect_items(read, [(one.label, one.address) for one in [*self.site.schedulers, self.site.billing]])

    def test_run_starts_each_job_on_exactly_one_agent(self):
        def check(job):
            owner = self.output(self.first, "owner", "--job", job).split()[1:]
            callers = sorted(self.site.machines, key=lambda one: [one.address] != owner)  # or the first would stand in
            outputs = [self.output(one, "run", "--one", job, "--", "echo", one.address) for one in callers]
            self.assertEqual("".join(outputs).split(), owner)

        for number in range(6):
            self.eventually(lambda: check(f"backup{number}"))

    def test_run_explains_why_a_service_of_programs_gets_no_job(self):
        status, _, err = self.storeless.agent.run("run", "--one", "sweep", "--service", "app", "--", "true")
        self.assertEqual(status, 1)
        self.assertIn("no machine that runs jobs reports the service app", err)

    def test_jobs_names_the_machine_of_the_last_run(self):
        self.output(self.second, "register", "reports:7000")
        self.addCleanup(self.output, self.second, "deregister", "reports")
        self.expect_match("^done", self.second, "run", "--one", "report", "--service", "reports", "--", "echo", "done")
        self.expect_match(rf"(?m)^report +succeeded +0 +{self.second.name} ", self.first, "jobs")

    def test_event_reaches_each_agent_and_program_once(self):
        self.output(self.storeless, "event", "deploy", "v2")
        for machine in self.site.machines:
            self.expect(lambda: len(rows(self.output(machine, "monitor", "--last", 1000, "event:deploy"))), 1)
        for program in self.site.members:
            if program.is_python:
                self.expect(lambda: program.log.read_text().count("event deploy\n"), 1)

    def test_query_prints_each_answer_with_its_member(self):
        for role in "host", "app":
            expected = [[f"{one.label}:", one.address] for one in self.site.members if one.tags.get("role") == role]
            query = "query", "where", "--tag", f"role={role}"
            self.expect_items(lambda: rows(self.output(self.storeless, *query)), expected)

    def test_query_names_the_programs_that_have_no_answer(self):
        def read():
            replies = map(json.loads, self.first.agent.run("query", "where", "--json")[1].splitlines())
            return [(one["address"], one["reply"]) for one in replies if "address" in one]

        self.expect_items(read, [(one.address, "answer" if one.tags else "none") for one in self.site.members])

    def test_query_that_no_program_answers_misses_only_agents(self):
        def read():
            return [row[0] for row in rows(self.first.agent.run("query", "deploy")[1])[1:]]

        self.expect_items(read, [one.name for one in self.site.machines])

    def test_owner_ranks_the_programs_of_a_service_alike_on_all_agents(self):
        def check():
            command = "owner", "cart-17", "--service", "app", "--n", 16
            first, *others = [rows(self.output(machine, *command)) for machine in self.site.machines]
            self.assertCountEqual(first, [[name_cell(one), one.address] for one in self.instances("app")])
            self.assertEqual(others, [first, first])

        self.eventually(check)

    # ---- Diagnose failures ----

    def test_why_explains_an_agent_and_programs(self):
        worker, departed = self.instances("app")[0], self.site.departed[0]
        for member, status in (self.storeless, "alive"), (worker, "alive"), (departed, "left"):
            identity = f"{member.name} {member.address}".lstrip()
            self.expect_match(rf"^{identity} {status} since", self.first, "why", member.label)

    def test_rtt_lists_the_other_members_in_the_same_columns(self):
        def read(*flags):
            table = self.output(self.first, "rtt", *flags)
            self.assertRegex(table, r"^[\d.,]+ m?s ")
            return [row[-2:] for row in rows(table)]

        def others(source):
            return [[name_cell(one), one.address] for one in self.site.members if one is not source]

        self.expect_items(read, others(self.first))
        self.expect_items(lambda: read("--from", self.storeless.name), others(self.storeless))
        self.expect_items(lambda: read("--from", self.second.host), others(self.second))

    def test_reachability_gets_an_answer_from_each_member(self):
        count = len(self.site.members)
        self.expect_match(f"^{count - 1} of {count - 1} other members answered\n$", self.storeless, "reachability")
        self.expect_match(f"^{count} of {count} members reach all others\n$", self.first, "reachability", "--all")

    def test_stats_has_a_series_for_each_member_and_counts_the_instances(self):
        def check(machine):
            lines = self.output(machine, "stats", "--prometheus").splitlines()
            samples = [line.rsplit(" ", 1) for line in lines if not line.startswith("#")]
            series = collections.Counter(name for name, _ in samples)
            self.assertEqual([name for name in series if series[name] > 1], [])  # Prometheus drops such a sample
            self.assertEqual({name: value for name, value in samples if name in expected}, expected)

        expected = {}
        for status, members in ("alive", self.site.members), ("left", self.site.departed):
            expected[f'selkie_members{{status="{status}"}}'] = str(len(members))
            for one in members:
                expected[f'selkie_member_status{{name="{one.name}",address="{one.address}",status="{status}"}}'] = "1"
        for service in "web", "app":
            expected[f'selkie_service_passing_instances{{service="{service}"}}'] = str(len(self.instances(service)))
        for election in "db", "schedule":
            expected[f'selkie_election_voters{{election="{election}"}}'] = "3"
        for machine in self.site.machines:
            self.eventually(lambda: check(machine))
        self.assertRegex(self.output(self.first, "stats"), r"(?m)^[1-9][\d,]* +datagrams_received ")

    # ---- DNS and HTTP ----

    def expect_distinct_targets(self, service, endpoints):
        """haproxy uses only one of the records that share a target."""

        def check(machine):
            records = self.resolve(machine, f"_{service}._tcp.service.selkie", _dns.SRV)
            resolved = [f"{host}:{port}" for port, target in records for host in self.resolve(machine, target)]
            self.assertCountEqual(resolved, endpoints)
            self.assertEqual(len({target for _, target in records}), len(endpoints), records)

        for machine in self.site.machines:
            self.eventually(lambda: check(machine))

    def test_dns_has_a_target_for_each_instance_and_an_address_for_each_machine(self):
        for service in "web", "app":
            self.expect_distinct_targets(service, [endpoint(one) for one in self.instances(service)])
            self.expect_addresses(service, HOSTS)

    def test_dns_resolves_the_name_of_each_member(self):
        for member in self.site.members:
            if member.name:
                self.expect(lambda: self.resolve(self.storeless, f"{member.name}.node.selkie"), [member.host])
        reverse = ".".join(reversed(self.second.host.split("."))) + ".in-addr.arpa"
        name = f"{self.second.name}.node.selkie"
        self.expect(lambda: self.resolve(self.first, reverse, _dns.PTR), [name])

    def test_prometheus_discovers_each_instance(self):
        def read():
            status, groups = request(self.storeless.agent, "GET", "targets")
            self.assertEqual(status, 200, groups)
            return [(one["labels"]["__meta_selkie_member"], *one["targets"]) for one in groups]

        self.expect_items(read, [(one.label, endpoint(one)) for one in self.instances()])

    def consul(self, path):
        answer = _consul_api.ask(self.second.agent, path)
        self.assertEqual(answer.status, 200, answer.text)
        return answer.json

    def expect_consul_list(self, path, describe, expected):
        self.expect_items(lambda: [describe(item) for item in self.consul(path)], expected)

    def test_the_consul_api_lists_each_member_as_a_node(self):
        members = self.site.members
        nodes = [(one.label, one.host, one.tags) for one in members]
        self.expect_consul_list("catalog/nodes", lambda node: (node["Node"], node["Address"], node["Meta"]), nodes)
        self.expect(lambda: len({node["ID"] for node in self.consul("catalog/nodes")}), len(members))
        alive, left = 1, 3
        statuses = [(one.address, alive) for one in members] + [(one.address, left) for one in self.site.departed]
        self.expect_consul_list("agent/members", lambda one: (f"{one['Addr']}:{one['Port']}", one["Status"]), statuses)

    def test_the_consul_api_lists_each_instance(self):
        self.expect_items(lambda: self.consul("catalog/services"), ["app", "web"])
        self.expect_items(lambda: self.consul("agent/services"), [f"web:{WEB_PORT}"])
        for service in "web", "app":
            expected = [(one.label, one.host, one.port) for one in self.instances(service)]
            self.expect_consul_list(
                f"catalog/service/{service}",
                lambda one: (one["Node"], one["ServiceAddress"], one["ServicePort"]),
                expected,
            )
            self.expect_consul_list(
                f"health/service/{service}?passing",
                lambda one: (one["Node"]["Node"], one["Service"]["Address"], one["Service"]["Port"]),
                expected,
            )
        worker = self.instances("app")[0]
        self.expect_items(lambda: self.consul(f"catalog/node/{worker.label}")["Services"], [f"app:{worker.port}"])

    def test_the_consul_api_lists_each_check(self):
        def describe(check):
            return check["Node"], check["ServiceName"], check["Status"]

        checks = [(one.label, "", "passing") for one in self.site.members]
        checks += [(one.label, one.service, "passing") for one in self.instances()]
        worker = self.instances("app")[0]
        self.expect_consul_list("health/state/any", describe, checks)
        self.expect_consul_list("health/checks/app", describe, [one for one in checks if one[1] == "app"])
        of_worker = [one for one in checks if one[0] == worker.label]
        self.expect_consul_list(f"health/node/{worker.label}", describe, of_worker)


class WithSharedKey(SiteTests, unittest.TestCase):
    has_credentials = False

    def test_keys_rotates_the_key_of_each_member(self):
        def read():
            keys = {one["address"]: one.get("keys") for one in self.storeless.agent.json("keys")}
            return [keys.get(one.address) for one in self.site.members]

        def expect_keys(*fingerprints):
            self.expect(read, [list(fingerprints)] * len(self.site.members))

        (old,) = self.eventually(read)[0]
        self.site.key = _selkie.run("keygen")[1]
        self.succeed(self.first, "keys", "install", write_secret(self.site.folder / "new.key", self.site.key))
        (new,) = set(self.eventually(read)[0]) - {old}
        expect_keys(old, new)
        self.succeed(self.first, "keys", "use", new, "--ignore-left")
        self.succeed(self.first, "keys", "remove", old, "--ignore-left")
        expect_keys(new)

    def test_credentials_says_which_programs_need_a_name_before_a_migration(self):
        def read():
            return re.findall(r"(?m)^ +(\S+) has no name", self.first.agent.run("credentials", "--check")[1])

        self.expect_items(read, [one.address for one in self.site.members if not one.name])


class WithCredentials(SiteTests, unittest.TestCase):
    has_credentials = True

    def test_credential_install_gives_an_agent_other_rights(self):
        def rights():
            return re.findall(rf"(?m)^{self.storeless.name} .* (\S+)$", self.output(self.first, "credentials"))

        for allowed in "service:*,tag:*,vote:db", AGENT_RIGHTS:
            status, _, err = install(self.storeless.agent, self.site.authority.text(self.storeless.name, allowed))
            self.assertEqual(status, 0, err)
            self.expect(rights, [allowed])

    def test_credentials_lists_the_certificate_of_each_member(self):
        def read():
            return re.findall(r"(?m)^(\S+) +alive +(\S+) ", self.output(self.storeless, "credentials"))

        self.expect_items(read, [(one.name, f"*.{GROUP}" if one.is_python else one.name) for one in self.site.members])
        self.expect_match("^the migration is complete", self.first, "credentials", "--check")

    def test_revoke_reaches_each_member(self):
        self.site.authority.issue("retired")
        self.succeed(self.first, "revoke", "--authority", self.site.authority.path, "retired")
        for member in self.site.members:
            if member.agent is not None:
                self.expect_match(r"(?m)^retired ", member, "credentials")
            elif not member.is_python:
                self.eventually(lambda: self.assertIn("retired is revoked", member.log.read_text()))


class Coverage(unittest.TestCase):
    def test_each_command_has_a_test_or_needs_no_cluster(self):
        commands = re.findall(r"(?m)^  ([a-z][a-z-]*) ", _selkie.run("--help")[1].partition("\nTopics")[0])
        tests = dir(WithSharedKey) + dir(WithCredentials)

        def has_test(command):
            return any(test.startswith(f"test_{command.replace('-', '_')}_") for test in tests)

        self.assertCountEqual([command for command in commands if not has_test(command)], WITHOUT_CLUSTER)


if __name__ == "__main__":
    unittest.main()
