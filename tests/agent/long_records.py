"""Instance records in a cluster of real agents: listings, DNS, targets for Prometheus, and failures."""

import contextlib
import signal
import time
import unittest

import _agents
import _certified
import _dns
import _jobs
import _kv
import _manual
import _prometheus
from _agents import request, until

RULE = "traefik.http.routers.web.rule=Host(`Example.com`)"
FAST = "--profile", "local"


def register(agent, service, **fields):
    status, answer = request(agent, "POST", "register", {"service": service, **fields})
    assert status == 200, answer


def services(agent, part="services"):
    return {one["id"]: one for one in request(agent, "GET", "services?stale=true")[1][part]}


def targets(agent, query=""):
    """The labels of each instance by its ID, or None while the catalog is unavailable."""
    status, groups = request(agent, "GET", f"targets{query}")
    if status == 503:
        return None
    labels = ({key.removeprefix("__meta_selkie_"): value for key, value in one["labels"].items()} for one in groups)
    return {one["id"]: {**one, "target": group["targets"][0]} for one, group in zip(labels, groups)}


def states(agent):
    return {name: labels["state"] for name, labels in (targets(agent) or {}).items()}


def assert_always_complete(reader, ids, is_done):
    """Polls until the catalog is available and `is_done` holds."""
    deadline = time.monotonic() + _agents.DEADLINE
    while True:
        listed = targets(reader)
        assert listed is None or set(listed) == ids, listed
        if listed is not None and is_done():
            return
        assert time.monotonic() < deadline, listed
        time.sleep(0.005)


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())


class Listings(Case):
    def test_another_agent_describes_an_instance_from_its_record(self):
        owner, reader = _jobs.start_cluster(self.agents, 2, *_jobs.PATIENT)
        register(owner, "web:80", id="web/1", tags=[RULE, "canary"], meta={"team-name": "a b"})
        register(owner, "node_exporter:db.example.com:9100")
        register(owner, "worker:none", checks=[{"name": "queue", "ttl_s": 600, "initial_status": "warning"}])
        register(owner, "plain:81")
        until(lambda: len(services(reader)) == 4 and len(states(reader)) == 3 and "web/1" in states(reader), reader)
        listed = services(reader)
        self.assertEqual((listed["web/1"]["tags"], listed["web/1"]["endpoint"]), ([RULE, "canary"], "web:80"))
        self.assertNotIn("endpoint", listed["plain:81"])
        table = reader.run("services")[1]
        self.assertRegex(table, r"node_exporter +passing +m0 +db.example.com:9100")
        self.assertRegex(table, r"worker +warning +m0 +queue: warning")
        self.assertRegex(table, r"id=web/1, traefik.*, canary, meta=team-name=a")
        self.assertEqual(reader.run("wait", "--service", "node_exporter", "--timeout", "60s")[0], 0)
        self.assertIn('passing_instances{service="worker"} 1', reader.run("stats", "--prometheus")[1])
        self.assertIn('instance_state{service="web",id="web/1",state="passing"}', owner.run("stats", "--prometheus")[1])
        self.assertIn("web:80, worker:none", reader.run("members")[1])

        labels = {"service": "web", "id": "web/1", "state": "passing", "member": "m0", "tags": f",{RULE},canary,"}
        labels.update(meta_team_name="a b", member_tag_m0="1", target="127.0.0.1:80")
        self.assertEqual(targets(reader, "?tag=canary&name=w*"), {"web/1": labels})
        self.assertEqual(targets(reader, "?tag=canary&tag=other"), {})
        self.assertEqual(request(reader, "GET", "targets?service=web")[0], 400)
        self.assertEqual(owner.run("deregister", "node_exporter")[0], 0)
        until(lambda: set(states(reader)) == {"web/1", "plain:81"}, reader)

    def test_readers_of_the_store_see_no_records(self):
        owner, _ = _jobs.start_cluster(self.agents, 2, *_jobs.PATIENT)
        register(owner, "before:none")
        _kv.put(owner, "z")
        self.assertEqual(list(_kv.values(owner)), ["z"])
        with contextlib.closing(_agents.Connection(owner)) as connection:
            connection.request("GET", "/v1/kv/watch")
            stream = connection.getresponse()
            lines = [stream.readline(), stream.readline()]
            register(owner, "after:none")
            _kv.put(owner, "zz")
            while b'"zz"' not in lines[-1]:
                lines.append(stream.readline())
        self.assertNotIn(b"selkie/", b"".join(lines))

    def test_dns_serves_the_instances_that_do_not_fit_into_member_data(self):
        owner = self.agents.start(*_jobs.PATIENT)
        for number in range(150):
            register(owner, f"service-{number}:{number + 1}", tags=[] if number < 149 else ["last", "a=b"])
        reader = self.agents.start(*_jobs.PATIENT, "--dns", "127.0.0.1:0", join=owner)
        address = reader.json("info")["dns"][0]
        answers = set()
        until(lambda: answers.add(_dns.ask(address, "last.service-149.service.selkie")) or ("NOERROR", 1) in answers)
        self.assertLessEqual(answers, {("NOERROR", 1), ("SERVFAIL", 0)})
        self.assertEqual(len(until(lambda: targets(reader), reader)), 150)
        for number in range(150):
            self.assertEqual(_dns.ask(address, f"service-{number}.service.selkie", _dns.SRV), ("NOERROR", 1))
        self.assertEqual(owner.run("drain", "service-149")[0], 0)
        until(lambda: _dns.ask(address, "service-149.service.selkie") == ("NXDOMAIN", 0), reader)

    def test_the_manual_has_a_valid_configuration_for_prometheus(self):
        path = self.agents.folder / "prometheus.yml"
        for block in _manual.blocks("docs/discovery.md", "scrape_configs:"):
            path.write_text(block)
            self.assertEqual(_prometheus.promtool("check", "config", path), "")


class Losses(Case):
    def test_an_instance_that_is_only_a_record_can_be_lost(self):
        owner, reader = _jobs.start_cluster(self.agents, 2, *_jobs.PATIENT)
        register(owner, "a_b:db.example.com:80", id="x", ttl_s=1)
        register(owner, "worker:none", ttl_s=1)
        until(lambda: len(services(reader, "lost")) == 2, reader)
        addresses = {name: one["address"] for name, one in services(reader, "lost").items()}
        self.assertEqual(addresses, {"a_b:db.example.com:80": "db.example.com:80", "worker:none": None})
        self.assertEqual(owner.run("deregister", "worker:none")[0], 0)
        register(reader, "a_b:81")
        until(lambda: not services(owner, "lost"), owner)


class Failures(Case):
    def start_owner(self, reader, name, bind=None):
        flags = "--service", f"{name}:80 id={name} meta=a=b", "--service", f"{name}_x:81 id={name}_x"
        return self.agents.start(*FAST, "--name", name, *flags, join=reader, bind=bind)

    def test_a_failed_member_keeps_its_records_until_it_returns_or_is_marked_as_left(self):
        reader = self.agents.start(*FAST)
        owner = self.start_owner(reader, "a")
        address, ids = owner.address, {"a", "a_x"}
        until(lambda: set(states(reader)) == ids, reader)
        owner.signal(signal.SIGKILL)
        assert_always_complete(reader, ids, lambda: set(states(reader).values()) == {"lost"})
        self.assertEqual(set(services(reader, "lost")), {"a:80", "a_x:81"})

        owner = self.start_owner(reader, "a", address)
        assert_always_complete(reader, ids, lambda: set(states(reader).values()) == {"passing"})
        until(lambda: not services(reader, "lost"), reader)
        owner.signal(signal.SIGKILL)
        until(lambda: reader.members()[address] == "failed", reader)
        reader.run("force-leave", address)
        until(lambda: targets(reader) == {}, reader)

    def test_a_record_that_a_restart_has_dropped_ends(self):
        reader = self.agents.start(*FAST)
        owner = self.start_owner(reader, "a")
        address = owner.address
        until(lambda: len(states(reader)) == 2, reader)
        owner.signal(signal.SIGKILL)
        owner.exit_code()
        self.agents.start(*FAST, "--name", "a", "--service", "a_x:81 id=a_x", join=reader, bind=address)
        until(lambda: states(reader) == {"a_x": "passing"}, reader)

    def test_an_agent_that_starts_never_serves_a_partial_catalog(self):
        seed = self.agents.start(*_jobs.PATIENT)
        for number in range(300):
            register(seed, f"web_{number}:80", id=str(number), tags=["x" * 1000 + "="])
        for _ in range(3):
            reader = self.agents.start(*_jobs.PATIENT, join=seed)
            assert_always_complete(reader, set(map(str, range(300))), lambda: True)

    def test_an_agent_without_a_store_lists_instances_as_member_data_describes_them(self):
        reader = self.agents.start(*FAST, "--kv", "off")
        owner = self.start_owner(reader, "a")
        until(lambda: states(reader) == {"a:80": "passing"}, reader)
        owner.signal(signal.SIGKILL)
        until(lambda: states(reader) == {"a:80": "lost"}, reader)
        self.assertNotIn("saved records", reader.text())

    def test_an_agent_whose_store_stalls_keeps_serving_its_catalog(self):
        source, _ = _jobs.start_cluster(self.agents, 2, *_jobs.PATIENT)
        small = self.agents.start(*_jobs.PATIENT, "--kv-size", "2048", join=source)
        _kv.until_synced(small)
        for number in range(10):
            _kv.put(source, f"large/{number}", "v" * 1000)
        until(lambda: _kv.status(small)["stalled"], small)
        register(source, "web:80", id="a")
        self.assertEqual(until(lambda: states(small), small), {"a": "passing"})
        self.assertRegex(small.run("info")[1], r"reserved keys: \d+ of 2,048 bytes\n +stalled")
        never_synced = self.agents.start(*_jobs.PATIENT, "--kv-size", "2048", join=source)
        self.assertEqual(until(lambda: states(never_synced), never_synced), {"a": "passing"})
        self.assertFalse(_kv.status(never_synced)["synced"])

    def test_an_agent_that_is_cut_off_refuses_until_the_members_are_back(self):
        reader = self.agents.start(*FAST)
        owners = [self.start_owner(reader, name) for name in "ab"]
        until(lambda: len(states(reader)) == 4, reader)
        for owner in owners:
            owner.signal(signal.SIGSTOP)
        until(lambda: "cut off" in str(request(reader, "GET", "targets")), reader)
        owners[0].signal(signal.SIGCONT)
        until(lambda: "not arrived" in str(request(reader, "GET", "targets")), reader)
        owners[1].signal(signal.SIGCONT)
        self.assertEqual(list(until(lambda: states(reader), reader).values()), ["passing"] * 4)

    def test_instances_are_held_when_several_members_fail(self):
        reader = self.agents.start(*FAST)
        self.agents.start(*FAST, "--service", "b:81", join=reader)
        owners = [self.start_owner(reader, name) for name in "ab"]
        until(lambda: len(states(reader)) == 5, reader)
        for owner in owners:
            owner.signal(signal.SIGKILL)
        until(lambda: list(reader.members().values()).count("failed") == 2, reader)
        held = {"a": "passing", "a_x": "passing", "b": "lost", "b:81": "passing", "b_x": "passing"}
        until(lambda: states(reader) == held, reader)


class Credentials(_certified.CertifiedCase):
    def test_a_member_that_restarts_never_lacks_its_instances(self):
        reader = self.start("reader", "store-read")
        flags, address = ("--service", "web:80 id=a meta=a=b", "--service", "web:db.example.com:81 id=b"), None
        for restarts in range(3):
            run = "--tag", f"weight={restarts}"
            web = self.start("web", "service:web,store-read", *flags, *run, join=reader, bind=address)
            address = web.address
            until(lambda: restarts > 0 or len(states(reader)) == 2, reader)
            assert_always_complete(reader, {"a", "b"}, lambda: f"_weight': '{restarts}'" in str(targets(reader)))
            web.signal(signal.SIGKILL)
            web.exit_code()

    def test_a_record_needs_the_store_and_the_right_to_its_service(self):
        reader = self.start("reader", "store-read")
        web = self.start("web", "service:web,store-read", join=reader)
        without_store = self.start("other", "service:web", join=reader)
        register(web, "web:80", id="w", tags=[RULE])
        self.assertEqual(until(lambda: targets(reader), reader)["w"]["tags"], f",{RULE},")
        for agent, service, right in (web, "db:none", "service:db"), (without_store, "web:80", "store"):
            status, answer = request(agent, "POST", "register", {"service": service, "id": "x"})
            self.assertEqual(status, 403, answer)
            self.assertIn(right, answer["error"])


if __name__ == "__main__":
    unittest.main()
