"""All readers of the catalog, against the manual's table of what each of them shows."""

import json
import re
import signal
import time
import unittest

import _agents
import _consul_api
import _dns
import _jobs
import _kv
import _manual
from _agents import request, until

SERVES = "--dns", "127.0.0.1:0", "--consul-api", "127.0.0.1:0"
FAST = "--profile", "local"


def read_table(page):
    text = (_manual.SOURCE / page).read_text().split("## What each reader shows")[1].split("\n#")[0]
    lines = re.findall(r"^\| (.*) \|$", re.sub(r"\[(.*?)\]\(.*?\)", r"\1", text), re.M)
    (_, *readers), _, *rows = (line.split(" | ") for line in lines)
    return {state: dict(zip(readers, cells, strict=True)) for state, *cells in rows}


TABLE = read_table("docs/protocol/catalog.md")


def register(agent, service, status=None, **fields):
    if status is not None:
        fields["checks"] = [{"name": "reported", "ttl_s": 3600, "initial_status": status}]
    code, answer = request(agent, "POST", "register", {"service": service, **fields})
    assert code == 200, answer


def service_events(agent, name):
    out = agent.run("monitor", "--json", "--last", "1000", f"service:{name}", f"service-starting:{name}")[1]
    return [json.loads(line) for line in out.splitlines()]


def observe(reader, name):
    """A row of the table, for a service with one instance."""

    def cell(words):
        return ",".join(words) or "-"

    def succeeds(*command):
        return "yes" if reader.run(*command)[0] == 0 else "-"

    def worst(checks):
        return max((check["Status"] for check in checks), key=["passing", "warning", "critical"].index)

    code, table, _ = reader.run("services", "--name", name)
    status, targets = request(reader, "GET", "targets")
    catalog = _consul_api.ask(reader, "catalog/services")
    if (code, status, catalog.status) != (0, 200, 200):
        return {"unavailable": (code, targets, catalog.text)}
    health = _consul_api.ask(reader, f"health/service/{name}").json if name in catalog.json else []
    labels = [one["labels"] for one in targets if one["labels"]["__meta_selkie_service"] == name]
    metrics = reader.run("stats", "--prometheus")[1]
    return {
        "`selkie services`": cell(line.split()[1] for line in table.splitlines()[1:]),
        "last event": cell(event["kind"].removeprefix("service-") for event in service_events(reader, name)[-1:]),
        "metrics": cell(re.findall(rf'selkie_service_(\w+)_instances{{service="{re.escape(name)}"}} 1', metrics)),
        "`selkie wait`": succeeds("wait", "--service", name, "--timeout", "0"),
        "DNS": "yes" if count_in_dns(reader, name) else "-",
        "targets": cell(one["__meta_selkie_state"] for one in labels),
        "Consul API": cell(worst(entry["Checks"]) for entry in health),
        "`selkie owner`": succeeds("owner", "--service", name, "key"),
    }


def count_in_dns(reader, name):
    return _dns.ask(reader.json("info")["dns"][0], f"{name}.service.selkie")[1]


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def start(self, *flags, **options):
        return self.agents.start("--name", f"m{len(self.agents.all)}", *flags, **options)

    def start_owner(self, reader, name, *flags):
        owner = self.start(*flags, "--service", f"{name}:80", join=reader)
        until(lambda: count_in_dns(reader, name), reader)
        return owner


class Table(Case):
    def check(self, state, reader, name):
        row, seen = self.unchecked.pop(state), []
        try:
            until(lambda: seen.append(observe(reader, name)) or seen[-1] == row, reader)
        except AssertionError:
            self.assertEqual(seen[-1], row, state)
        listing = request(reader, "GET", f"services?name={name}")[1]
        for instance in listing["services"] + listing["lost"]:
            is_returned = row["DNS"] == "yes"
            self.assertEqual(instance["dns_returned"], is_returned, state)
            self.assertEqual(instance["dns_since"] is None, is_returned, state)
            reason = "invalid-name" if "." in name else row["`selkie services`"]
            self.assertEqual(instance["dns_reason"], None if is_returned else reason, state)

    def check_live_members(self):
        reader = self.start(*_jobs.PATIENT, *SERVES, "--dns-fail-open", "open")
        owner = self.start(*_jobs.PATIENT, join=reader)
        for state, service, fields in (
            ("passes its checks", "good:80", {"status": "passing"}),
            ("has a warning", "warns:80", {"status": "warning"}),
            ("is not checked yet", "starts:80", {"check_ttl_s": 3600}),
            ("fails a check", "fails:80", {"status": "critical"}),
            ("fails a check, and its service fails open", "open:80", {"status": "critical"}),
            ("has no port", "worker:none", {}),
            ("has a host name", "named:db.example.com:80", {}),
            ("has `_` in its name", "a_b:80", {}),
            ("has `.` in its name", "a.b:80", {}),
        ):
            register(owner, service, **fields)
            self.check(state, reader, service.split(":")[0])
        register(owner, "expires:80")
        until(lambda: count_in_dns(reader, "expires"), reader)
        register(owner, "expires:80", ttl_s=1)
        self.check("has an expired TTL", reader, "expires")
        for number in range(20):
            register(owner, f"{number:x<63}:80")
        register(owner, "y" * 63 + ":80")
        self.check("does not fit into member data", reader, "y" * 63)
        for state, command, name in (
            ("is drained", ("drain", "good"), "good"),
            ("is deregistered", ("deregister", "a_b"), "a_b"),
            ("is on a member in maintenance", ("drain", "--all"), "named"),
        ):
            self.assertEqual(owner.run(*command)[0], 0)
            self.check(state, reader, name)
        self.start_owner(reader, "leaves", *_jobs.PATIENT).run("leave")
        self.check("is on a member that left", reader, "leaves")

    def check_suspect_member(self):
        reader = self.start(*_jobs.PATIENT, *SERVES)
        owner = self.start_owner(reader, "web", *_jobs.PATIENT)
        owner.signal(signal.SIGSTOP)  # a closed port would end the suspicion early
        until(lambda: "suspect" in reader.members().values(), reader)
        self.check("is on a suspect member", reader, "web")
        owner.signal(signal.SIGKILL)

    def check_failed_members(self):
        reader = self.start(*FAST, *SERVES)
        self.start_owner(reader, "first", *FAST).signal(signal.SIGKILL)
        self.check("is on a failed member", reader, "first")
        owners = [self.start_owner(reader, name, *FAST) for name in ("stays", "second", "third")]
        for count, owner in enumerate(owners[1:], 2):
            owner.signal(signal.SIGKILL)
            until(lambda: list(reader.members().values()).count("failed") == count, reader)
        self.check("is kept in a gossip cut", reader, "third")

    def check_missing_record(self):
        reader = self.start(*_jobs.PATIENT, *SERVES, "--kv-size", "2048")
        owner = self.start_owner(reader, "plain", *_jobs.PATIENT)
        _kv.until_synced(reader)
        until(lambda: request(reader, "GET", "targets")[0] == 200, reader)
        register(owner, "web:80", id="too-large-for-the-reader", tags=["=" * 1000 + letter for letter in "abcdefg"])
        self.check("has an instance record that has not arrived", reader, "web")

    def test_every_cell_of_the_table_holds(self):
        # long_impaired.py checks the other rows.
        self.unchecked = {state: row for state, row in TABLE.items() if not re.search("impaired|unresponsive", state)}
        self.check_live_members()
        self.check_suspect_member()
        self.check_failed_members()
        self.check_missing_record()
        self.assertEqual(self.unchecked, {})


class Events(Case):
    def test_new_tags_and_weights_of_an_instance_with_a_record_are_events(self):
        reader = self.start(*_jobs.PATIENT)
        owner = self.start(*_jobs.PATIENT, join=reader)
        for fields in {"tags": ["a"], "weight": 1}, {"tags": ["b"], "weight": 1}, {"tags": ["b"], "weight": 7}:
            register(owner, "web:80", id="web-1", **fields)
            for agent in owner, reader:
                until(lambda: any(fields.items() <= one["service"].items() for one in service_events(agent, "web")))

    def test_handlers_get_instances_without_a_port_or_an_ip_address(self):
        script, calls = self.agents.folder / "handler", self.agents.folder / "calls"
        variables = "|".join(f"$SELKIE_SERVICE_{name}" for name in ("ID", "ADDRESS", "IP", "PORT", "TAGS"))
        script.write_text(f'echo "{variables}" >>{calls}\n')
        calls.touch()
        kinds = ",".join(f"service-failing:{one}" for one in ("backup:none", "db:db.example.com:1", "a_b:127.0.0.1:2"))
        reader = self.start(*_jobs.PATIENT, "--on", f"{kinds}=sh {script}")
        owner = self.start(*_jobs.PATIENT, join=reader)
        register(owner, "db:other.example.com:1", "critical")
        register(owner, "db:db.example.com:1", "critical", id="db-1", tags=["a", "b=c,d", "e"])
        register(owner, "a_b:2", "critical")
        for name in "daily", "weekly":
            register(owner, "backup:none", "critical", id=name)
        until(lambda: len(calls.read_text().split()) >= 4, reader)
        expected = "db:db.example.com:1|db.example.com:1||1|a,e a_b:2|127.0.0.1:2|127.0.0.1|2|"
        self.assertCountEqual(calls.read_text().split(), f"{expected} daily||127.0.0.1|| weekly||127.0.0.1||".split())
        addresses = [event["service"]["address"] for name in ("db", "backup") for event in service_events(reader, name)]
        self.assertEqual(set(addresses), {"other.example.com:1", "db.example.com:1", None})

    def test_ids_that_share_an_address_are_one_instance_with_the_better_state(self):
        agent = self.start()
        for name in "web", "a_b":
            register(agent, f"{name}:80", id=f"{name}-2")
            register(agent, f"{name}:80", "critical", id=f"{name}-1")
            for number in 2, 1:
                self.assertEqual(agent.run("deregister", f"id={name}-{number}")[0], 0)
            events = [(event["kind"], event["service"]["id"]) for event in service_events(agent, name)]
            self.assertEqual(events, [(f"service-{one}", f"{name}:80") for one in ("passing", "failing", "removed")])

    def test_an_id_that_moves_to_another_port_is_removed_from_the_old_one(self):
        agent = self.start()
        for port, name in (1, "a"), (2, "b"), (3, "c"), (4, "b"):
            register(agent, f"a_b:{port}", id=name)
        events = [(event["service"]["state"], event["service"]["port"]) for event in service_events(agent, "a_b")]
        self.assertEqual(events, [("passing", 1), ("passing", 2), ("passing", 3), ("removed", 2), ("passing", 4)])


class Leaving(Case):
    def test_instances_stay_for_a_moment_so_that_agents_that_stop_together_serve_no_partial_answer(self):
        reader = self.start(*_jobs.PATIENT, *SERVES)
        owner = self.start_owner(reader, "web", *_jobs.PATIENT)
        address, start = reader.json("info")["dns"][0], time.monotonic()
        owner.signal(signal.SIGTERM)
        until(lambda: _dns.ask(address, "web.service.selkie")[1] == 0, reader)
        self.assertGreater(time.monotonic() - start, 0.24)
        self.assertEqual(owner.exit_code(), 0)

    def test_a_second_signal_in_that_moment_does_not_turn_the_leave_into_a_failure(self):
        reader = self.start(*_jobs.PATIENT, *SERVES)
        owner = self.start_owner(reader, "web", *_jobs.PATIENT)
        for number in (signal.SIGSTOP, signal.SIGINT, signal.SIGTERM, signal.SIGCONT):
            owner.signal(number)
        self.assertEqual(owner.exit_code(), 0)


class Warnings(Case):
    def test_services_prints_a_partial_list_and_fails(self):
        reader = self.start(*FAST, *SERVES, "--service", "own:80")
        for owner in [self.start_owner(reader, name, *FAST) for name in "ab"]:
            owner.signal(signal.SIGKILL)
        until(lambda: "cut off" in str(request(reader, "GET", "targets")), reader)
        for flags in (), ("--json",):
            code, out, err = reader.run("services", *flags)
            self.assertEqual(code, 1)
            self.assertIn("own", out)
            self.assertIn("cut off", err)
        self.assertEqual(reader.run("services", "--stale")[::2], (0, ""))
        self.assertNotIn("incomplete", request(reader, "GET", "services?self=true")[1])

    def test_all_readers_refuse_after_a_restart_while_the_machines_of_a_service_are_missing(self):
        seed = self.start(*FAST)
        flags = *FAST, *SERVES, "--name", "lb", "--snapshot", self.agents.folder / "snapshot"
        reader = self.agents.start(*flags, join=seed)
        owners = [self.start_owner(reader, name, *FAST) for name in "ab"]
        for owner in owners:
            owner.signal(signal.SIGKILL)
        until(lambda: all(list(one.members().values()).count("failed") == 2 for one in (seed, reader)), reader)
        reader.signal(signal.SIGTERM)
        reader.exit_code()
        reader = self.agents.start(*flags, join=seed)
        self.assertEqual(reader.run("services")[0], 1)
        self.assertEqual(_dns.ask(reader.json("info")["dns"][0], "a.service.selkie"), ("SERVFAIL", 0))
        self.assertEqual(request(reader, "GET", "targets")[0], 503)
        self.assertEqual(_consul_api.ask(reader, "health/service/a?wait=1ms").status, 503)

    def test_a_metric_counts_members_with_a_duplicate_name(self):
        reader = self.start(*_jobs.PATIENT)
        clones = [self.agents.start(*_jobs.PATIENT, "--name", "ubuntu", join=reader) for _ in range(2)]
        reader.until_prints(r"\nselkie_members_with_duplicate_name 2\n", "stats", "--prometheus")
        clones[0].run("leave")
        reader.until_prints(r"\nselkie_members_with_duplicate_name 0\n", "stats", "--prometheus")

    def test_owners_and_elections_say_that_they_see_only_member_data(self):
        agent = self.start("--service", "worker:none", "--election", "work quorum=1 service=worker")
        self.assertIn("only member data", agent.run("owner", "--service", "worker", "key")[2])
        until(lambda: "only member data" in agent.text(), agent)


class Members(unittest.TestCase):
    def test_a_member_has_the_same_instances_in_lists_and_in_member_events(self):
        agents = self.enterContext(_agents.Agents())
        lines = agents.folder / "lines"
        lines.touch()
        reader = agents.start(*FAST, "--on", f"member-failed,member-left,member-update=sh -c 'cat >>{lines}'")
        offers = "web:80 id=shop tag=a=b", "node_exporter:9100", "backup:none", "db:db.example:5432", "plain:81"

        def start(name, *flags):
            """The only instance of a service is never left out, however slow its member is."""
            services = (f"--service={name}-{offer}" for offer in offers)
            return agents.start(*FAST, "--name", name, *services, *flags, join=reader)

        failing, leaving = start("failing", "--election", "db quorum=1"), start("leaving")

        def until_listed(name):
            def find():
                members = request(reader, "GET", f"members?name={name}")[1]["members"]
                services = members[0]["services"] if members else []
                return len(services) == len(offers) and "shop" in [each["id"] for each in services] and services

            return until(find, reader)

        def assert_in_events(kind, name, expected):
            def select(text):
                events = map(json.loads, text.split("\n")[:-1])
                return [each["member"] for each in events if (each["kind"], each["member"]["name"]) == (kind, name)]

            self.assertEqual(until(lambda: select(lines.read_text()), reader)[-1]["services"], expected)
            history = reader.run("monitor", "--json", "--last", "100", kind)[1]
            self.assertEqual(select(history)[-1]["services"], expected)

        listed = {name: until_listed(name) for name in ("failing", "leaving")}
        leader = until(lambda: request(reader, "GET", "leader?election=db")[1].get("leader"), reader)
        self.assertEqual(leader["services"], listed["failing"])
        owners = request(reader, "GET", "owners?key=a&count=3&services=true")[1]["owners"]
        self.assertEqual({each["name"]: each["services"] for each in owners if not each["self"]}, listed)

        request(failing, "PATCH", "tags", {"zone": "a"})
        assert_in_events("member-update", "failing", listed["failing"])
        failing.signal(signal.SIGKILL)
        assert_in_events("member-failed", "failing", listed["failing"])
        leaving.signal(signal.SIGTERM)
        assert_in_events("member-left", "leaving", listed["leaving"])

    def test_the_instances_of_large_events_push_no_event_out_of_the_history(self):
        agents = self.enterContext(_agents.Agents())
        config = agents.folder / "large.conf"
        config.write_text("".join(f"service s{n}:none tag={n}={8000 * 'x'}\n" for n in range(60)))
        agent = agents.start("--config", config)
        for number in range(12):
            self.assertEqual(request(agent, "PATCH", "tags", {"number": str(number)})[0], 200)
        out = agent.run("monitor", "--json", "--last", "100", "member-update")[1]
        members = [json.loads(line)["member"] for line in out.splitlines()]
        self.assertEqual([member["tags"]["number"] for member in members], [str(number) for number in range(12)])
        listed = agent.json("members")["members"][0]["services"]
        self.assertEqual(len(listed), 60)
        self.assertEqual([member["services"] for member in members[:8]], 8 * [[]])
        self.assertEqual([member["services"] for member in members[-3:]], 3 * [listed])


if __name__ == "__main__":
    unittest.main()
