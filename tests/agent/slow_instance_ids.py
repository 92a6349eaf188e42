"""Instances that member data cannot describe or hold: IDs, metadata, host names, TTL checks and many instances."""

import json
import signal
import subprocess
import types
import unittest

import _manual
import _registration
import _selkie
from _agents import DEADLINE, request, until
from _registration import instances, stop
from _space import fill_reserved_space


def described(agent, field):
    listed = request(agent, "GET", "services?stale=true")[1]["services"]
    return {service["id"]: service.get(field) for service in listed}


def as_version_0_4(file, *keys):
    """The text of a file of registrations, with the two lists of 0.4, and the mark that it gives these drains."""
    contents = json.loads(file.read_text())
    entries = contents["registrations"]
    contents["registrations"] = [entry for entry in entries if "instance" in entry]
    contents["definitions"] = [entry for entry in entries if "definition" in entry]
    for key in keys:
        contents["states"][key]["drain_in_snapshot"] = True
    return json.dumps(contents)


class Case(_registration.Case):
    def expect(self, agent, expected):
        until(lambda: instances(agent) == expected, agent)

    def succeed(self, agent, *words):
        code, _, err = agent.run(*words)
        self.assertEqual(code, 0, err)

    def refuse(self, agent, route, status, message, /, **fields):
        answer = request(agent, "POST", route, fields)
        self.assertEqual(answer[0], status, answer)
        self.assertIn(message, answer[1]["error"])

    def observers(self, agent):
        """One peer with the store, and one that sees only member data."""
        return self.agents.start(join=agent), self.agents.start("--kv", "off", join=agent)


class Describing(Case):
    def test_the_examples_of_the_manual_work(self):
        config = self.agents.folder / "shop.conf"
        config.write_text(_manual.file("docs/registration.md", "/etc/selkie/conf.d/shop.conf"))
        agent = self.start("--config", config)
        self.assertEqual(described(agent, "tags")["shop-1"], ["canary", "traefik.http.routers.shop.rule=Host(`shop`)"])
        self.assertEqual(described(agent, "meta")["node_exporter:9100"], {"version": "1.4", "team": "Online Shop"})
        for command in _manual.block("docs/registration.md", "selkie register backup:none").commands:
            self.succeed(agent, *command.split()[1:])
        self.assertEqual(instances(agent)["backup:none"], "passing")

    def test_long_tags_keep_their_case_and_order_also_after_a_restart(self):
        tags = [f"Zeta.{90 - i}=Host(`A,b`) " + "x" * 10 for i in range(90)] + ["b,a", "Label", "label"]
        agent = self.start()
        peer = self.agents.start(join=agent)
        self.register(agent, "web:80", id='a/b: "c"', tags=tags)
        until(lambda: described(peer, "tags") == {'a/b: "c"': tags}, peer)
        stop(agent)
        self.assertEqual(described(self.start(), "tags"), {'a/b: "c"': tags})

    def test_an_id_keeps_its_drain_when_its_service_and_port_change(self):
        agent = self.start()
        peer, plain = self.observers(agent)
        self.register(agent, "web:80", id="a")
        self.succeed(agent, "drain", "a")
        self.register(agent, "api:81", id="a")
        self.expect(plain, {"api:81": "draining"})
        until(lambda: described(peer, "name") == {"a": "api"}, peer)
        self.register(agent, "api:db.example:81", id="a")
        self.expect(plain, {})
        self.refuse(agent, "register", 413, "too large", service="web:80", id="a", tags=["x." * 9000])
        self.assertEqual((described(agent, "name"), instances(agent)), ({"a": "api"}, {"a": "draining"}))

    def test_a_failed_reload_keeps_the_records(self):
        config = self.agents.folder / "agent.conf"
        config.write_text("service web:80 id=a meta=v=1\nservice db:none\n")
        agent = self.start("--config", config)
        self.register(agent, "zz:1", id="z")
        self.succeed(agent, "drain", "db")
        changed = "service web:81 id=a meta=v=2\nservice new:none\nservice zz:2 id=z\n"
        config.write_text(changed + "service twice:1\nservice twice:127.0.0.1:1\n")
        self.assertIn("agent.conf:5: ", agent.run("reload")[2])
        self.assertEqual(instances(agent), {"a": "passing", "db:none": "draining", "z": "passing"})
        self.assertEqual(described(agent, "meta")["a"], {"v": "1"})
        self.succeed(agent, "deregister", "z")
        config.write_text(changed)
        self.succeed(agent, "reload")
        self.assertEqual(set(instances(agent)), {"a", "new:none", "z"})
        self.assertEqual(described(agent, "meta")["a"], {"v": "2"})

    def test_the_settings_refuse_what_cannot_work(self):
        for flags, message in (
            (("--service", "web:80 check=tcp remove-after=1m"), "only for registered instances"),
            (("--service", "web:80 id=a, db:81 id=a"), "given twice"),
            (("--service", "web:80 id=a", "--kv", "off"), "kv on"),
        ):
            code, _, err = _selkie.run("validate", *flags)
            self.assertNotEqual(code, 0)
            self.assertIn(message, err)

    def test_files_of_consul_are_registered_only_if_all_are_valid(self):
        agent = self.start()
        good, bad = self.agents.folder / "good.json", self.agents.folder / "bad.json"
        good.write_text('{"service": {"name": "web", "port": 80, "tags": ["a=b"]}}')
        bad.write_text('{"service": {"name": "a b"}}')
        code, _, err = agent.run("register", good, bad)
        self.assertEqual((code, instances(agent)), (2, {}))
        self.assertIn("bad.json: ", err)
        self.assertIn("no options", agent.run("register", good, "--weight", "2")[2])
        self.succeed(agent, "register", good)
        self.assertEqual(described(agent, "tags"), {"web": ["a=b"]})


class Sharing(Case):
    def test_ids_share_a_port_and_fail_drain_and_go_one_by_one(self):
        agent = self.start()
        peer, plain = self.observers(agent)
        self.register(agent, "web:80", tags=["x"])
        self.register(agent, "web:80", id="web", tags=["y"], check_ttl_s=600)
        self.succeed(agent, "report", "id=web", "failing")
        self.expect(peer, {"web:80": "passing", "web": "failing"})
        until(lambda: described(plain, "tags") == {"web:80": ["x"]}, plain)  # the failing ID lends no tag
        self.assertEqual(instances(plain), {"web:80": "passing"})
        self.succeed(agent, "drain", "web:80")
        self.assertEqual(instances(peer), {"web:80": "draining", "web": "failing"})
        self.assertEqual(instances(plain), {"web:80": "failing"})
        self.succeed(agent, "deregister", "id=web")
        self.expect(peer, {"web:80": "draining"})
        self.expect(plain, {"web:80": "draining"})
        self.register(agent, "web:80", id="new")
        self.expect(plain, {"web:80": "passing"})
        self.succeed(agent, "deregister", "web")
        self.expect(peer, {})

    def test_a_hundred_services_fit_and_move_into_member_data_when_there_is_room(self):
        agent = self.start()
        peer, plain = self.observers(agent)
        names = [f"service-number-{i}:{i + 1}" for i in range(100)]
        for name in names:
            self.register(agent, name)
        self.expect(peer, dict.fromkeys(names, "passing"))
        self.assertEqual(self.stored(), names)
        self.assertNotIn(names[-1], instances(plain))
        self.succeed(agent, "drain", names[-1])
        self.assertEqual(instances(peer)[names[-1]], "draining")
        self.succeed(agent, "deregister", *names[:-1])
        self.expect(plain, {names[-1]: "draining"})

    def test_tags_elections_and_maintenance_have_room_beside_many_services(self):
        services = ",".join(f"service-number-{i}:80" for i in range(100))
        flags = "--service", services, "--tag", "note=" + "x" * 300
        agent = self.start(*flags, "--election", "a quorum=1 service=service-number-0")
        self.assertEqual(len(instances(agent)), 100)
        self.succeed(agent, "drain", "--all", "--reason", "x" * 100)
        self.assertEqual(set(instances(agent).values()), {"draining"})

    def test_a_drain_waits_for_a_member_that_lacks_the_record(self):
        agent = self.start("--service", "web:none", "--failed-after", "10m")
        peer = self.agents.start(join=agent)
        self.expect(peer, {"web:none": "passing"})
        peer.signal(signal.SIGSTOP)
        try:
            self.assertEqual(request(agent, "POST", "drain", {"service": "web"}), (200, {"records": True}))
            self.refuse(agent, "drain", 504, "not confirmed", service="web", confirm=True)
        finally:
            peer.signal(signal.SIGCONT)


class Lifetimes(Case):
    def test_drains_and_ttl_checks_outlast_a_crash(self):
        flags = "--service", "db:none"
        agent = self.start(*flags)
        for name in "abc":
            self.register(agent, "web:80", id=name, check_ttl_s=600)
        self.succeed(agent, "report", "a", "passing")
        self.succeed(agent, "report", "b", "passing")
        self.succeed(agent, "drain", "b", "db")
        expected = {"a": "passing", "b": "draining", "c": "failing", "db:none": "draining"}
        self.assertEqual(instances(agent), expected)
        until(lambda: len(json.loads(self.file.read_text()).get("states", ())) == 4, agent)  # db has two
        written = self.file.stat().st_mtime_ns
        self.succeed(agent, "report", "a", "passing", "--output", "again")
        self.succeed(agent, "members")
        self.assertEqual(self.file.stat().st_mtime_ns, written)
        agent.process.kill()
        agent.exit_code()
        self.assertEqual(instances(self.start(*flags)), expected)

    def test_registering_again_keeps_the_status_and_check_ids_are_unique(self):
        agent = self.start()
        checks = [{"id": "alive", "ttl_s": 600}]
        self.register(agent, "web:none", id="a", checks=checks)
        self.succeed(agent, "report", "web", "passing", "--check", "alive")
        self.register(agent, "web:none", id="a", checks=checks, tags=["new"])
        self.refuse(agent, "register", 400, "alive already", service="web:none", id="b", checks=checks)
        self.refuse(agent, "report", 400, "no TTL check", service="a", status="passing", check="other")
        self.refuse(agent, "report", 404, "no instance", service="id=b", status="passing")
        self.assertEqual(instances(agent), {"a": "passing"})

    def test_an_instance_that_fails_too_long_is_removed_and_lost(self):
        agent = self.start()
        self.register(agent, "web:80", check_ttl_s=600, remove_after_s=1)
        self.succeed(agent, "report", "web", "failing")
        until(lambda: not instances(agent) and "web" not in self.file.read_text(), agent)
        lost = request(agent, "GET", "services")[1]["lost"]
        self.assertEqual([instance["cause"] for instance in lost], ["check-failed"])

    def test_a_wrapper_removes_only_its_own_id(self):
        agent = self.start()
        self.register(agent, "web:80", id="other")
        words = "register", "--socket", agent.socket, "web:80", "--id", "web", "--drain-delay", "0s", "--", "cat"
        with subprocess.Popen([_selkie.SELKIE, *words], stdin=subprocess.PIPE) as wrapper:
            self.expect(agent, {"other": "passing", "web": "passing"})
            wrapper.terminate()
            wrapper.wait(DEADLINE)
        self.expect(agent, {"other": "passing"})

    def test_a_full_reserved_space_refuses_new_records_but_neither_a_failure_nor_a_restart(self):
        flags = "--kv-size", "4000", "--kv-file", self.agents.folder / "kv", "--service", "db:1 id=d"
        agent = self.start(*flags)
        peer = self.agents.start("--kv-size", "4000", join=agent)
        self.register(agent, "web:none", id="a", check_ttl_s=600)
        self.succeed(agent, "report", "a", "passing")
        fill_reserved_space(agent)
        self.refuse(agent, "register", 507, "cannot publish", service="web:none", id="b")
        self.succeed(agent, "report", "a", "failing")
        self.expect(peer, {"a": "failing", "d": "passing"})
        stop(peer)
        stop(agent)
        agent = self.start(*flags[:-1], flags[-1] + " meta=large=" + "x" * 900)
        self.expect(self.agents.start("--kv-size", "4000", join=agent), {"a": "failing", "d": "passing"})

    def test_the_copy_of_version_0_4_completes_a_file_that_0_3_has_rewritten(self):
        agent = self.start()
        self.register(agent, "web:80", id="a")
        for service in "db:1", "api:2":
            self.register(agent, service, meta={"version": "0.4"})
        self.register(agent, "plain:3")
        self.succeed(agent, "drain", "a")
        stop(agent)
        self.assertEqual(self.stored(), ["plain:3"])
        self.copy.write_text(as_version_0_4(self.file))
        self.file.write_text('{"version": 1, "registrations": [{"instance": "db:1"}]}')
        for _ in range(2):
            agent = self.start()
            self.assertEqual(instances(agent), {"a": "draining", "db:1": "passing", "api:2": "passing"})
            self.assertFalse(described(agent, "meta")["db:1"])
            stop(agent)
        agent = self.start()
        self.succeed(agent, "deregister", "a", "api")
        stop(agent)
        self.assertEqual(instances(self.start()), {"db:1": "passing"})

    def test_a_drain_that_was_ended_under_version_0_3_does_not_return(self):
        """An agent without the file of registrations stands in for 0.3, which changes only the snapshot."""
        flags = "--service", "web:80 id=w, kept:81 id=k, db:none"
        for rewrites_file in False, True:
            agent = self.start(*flags)
            self.register(agent, "plain:3")
            self.register(agent, "api:4", id="a")
            self.succeed(agent, "drain", "web", "kept", "db", "plain", "api")
            stop(agent)
            text = as_version_0_4(self.file, "operator w", "operator k", "operator plain:3")
            self.file.unlink()
            agent = self.start("--service", "web:80, kept:81, plain:3, api:4")
            self.succeed(agent, "undrain", "web", "plain", "api")
            stop(agent)
            for path in self.file, self.copy:
                path.write_text(text)
            if rewrites_file:
                self.file.write_text('{"version": 1, "registrations": [{"instance": "plain:3"}]}')
            expected = {"w": "passing", "plain:3": "passing", "k": "draining", "db:none": "draining", "a": "draining"}
            for _ in range(2):
                agent = self.start(*flags)
                self.assertEqual(instances(agent), expected)
                stop(agent)

    def test_the_drain_of_a_client_that_was_ended_under_version_0_3_does_not_return(self):
        client = types.SimpleNamespace(socket=self.agents.folder / "web.client")
        flags = "--client-socket", f"{client.socket} allow=service:web"
        agent = self.start(*flags)
        for service in "web:1", "web:2":
            self.register(client, service)
        self.succeed(agent, "drain", "web")
        stop(agent)
        text = as_version_0_4(self.file, "client web:1", "client web:2")
        self.file.unlink()
        agent = self.start("--service", "web:1, web:2")
        self.succeed(agent, "undrain", "web:1")
        stop(agent)
        self.file.write_text(text)
        for _ in range(2):
            agent = self.start(*flags)
            self.assertEqual(instances(agent), {"web:1": "passing", "web:2": "draining"})
            stop(agent)

    def test_the_log_says_how_to_remove_an_id_that_cannot_be_restored(self):
        agent = self.start()
        self.register(agent, "web:80", id="web")
        stop(agent)
        agent = self.start("--kv", "off")
        self.assertIn("`selkie deregister id=web`", agent.text())
        self.succeed(agent, "deregister", "id=web")

    def test_metadata_cannot_pose_as_an_entry_of_a_damaged_file(self):
        agent = self.start()
        self.register(agent, "web:80", id="a", meta={"instance": "db:1"})
        stop(agent)
        self.file.write_text(self.file.read_text()[:-2])
        self.assertEqual(instances(self.start()), {"a": "passing"})


class Clients(Case):
    def setUp(self):
        super().setUp()
        self.client = types.SimpleNamespace(socket=self.agents.folder / "web.client")
        self.agent = self.start("--client-socket", f"{self.client.socket} allow=service:web")

    def test_a_client_gains_no_reach(self):
        self.register(self.agent, "web:1", id="theirs", check_ttl_s=600)
        for fields, message in (
            ({"service": "web:db.example:80"}, "member's address"),
            ({"service": "web:none"}, "with a port"),
            ({"checks": [{"tcp": "127.0.0.1:1"}]}, "member's address"),
            ({"tagged_addresses": {"lan": {"address": "127.0.0.1", "port": 1}}}, "member's address"),
            ({"checks": [{"id": "x", "ttl_s": 5}]}, "ID of a check"),
            ({"checks": [{"ttl_s": 5}] * 5}, "at most 4"),
            ({"checks": [{"http": "https://:1/"}] * 2}, "one HTTPS check"),
            ({"check_https": True, "check_path": "/", "check_every_s": 0.5}, "one HTTPS check"),
            ({"checks": [{"grpc": "grpcs://"}] * 2}, "or gRPC check"),
            ({"id": "db:5432"}, "colon"),
            ({"id": "theirs"}, "another owner"),
        ):
            self.refuse(self.client, "register", 403, message, **{"service": "web:80", **fields})
        self.register(self.client, "web:2", id="mine", check_ttl_s=600)
        self.refuse(self.client, "register", 400, "conflicts", service="web:1", id="mine")
        for selector in "theirs", "id=theirs", "web:1":
            self.refuse(self.client, "report", 403, "another owner", service=selector, status="passing")
            for route in "drain", "deregister":
                self.refuse(self.client, route, 403, "another owner", service=selector)
        self.assertEqual(request(self.client, "POST", "report", {"service": "web:2", "status": "passing"})[0], 200)
        self.assertEqual(instances(self.agent), {"theirs": "failing", "mine": "passing"})

    def test_a_client_takes_none_of_the_operators_https_checks(self):
        check = {"http": "https://:1/", "every_s": 3600}
        self.register(self.client, "web:1", checks=[check])
        for port in 1, 2:
            self.register(self.agent, f"pay:{port}", checks=[check] * 64)
        self.register(self.client, "web:2", checks=[check])
        self.refuse(self.agent, "register", 400, "over TLS", service="pay:3", checks=[check])

    def test_an_id_moves_to_another_port(self):
        for port in 1, 2:
            self.register(self.client, f"web:{port}", id="a")
        self.assertNotIn("evicting", self.agent.text())
        self.assertEqual(described(self.agent, "endpoint"), {"a": "web:2"})

    def test_records_count_against_a_budget(self):
        meta = {"a": "x" * 15000}
        for port in range(1, 5):
            self.register(self.client, f"web:{port}", meta=meta)
        self.refuse(self.client, "register", 403, "its limit is 65536", service="web:5", meta=meta)
        self.assertTrue(self.register(self.client, "web:4", meta=meta)["renewed"])

    def test_the_operator_takes_over_ids_of_instances_and_checks(self):
        self.register(self.client, "web:1", id="a")
        self.register(self.client, "web:2", id="b", check_ttl_s=600)
        self.refuse(self.agent, "register", 413, "too large", service="db:1", id="a", tags=["x." * 9000])
        self.assertEqual(described(self.agent, "name"), {"a": "web", "b": "web"})
        self.register(self.agent, "db:1", id="a", checks=[{"id": "service:b", "ttl_s": 600}])
        self.assertEqual(described(self.agent, "name"), {"a": "db"})
        self.assertEqual(self.file.read_text().count('"definition"'), 1)


if __name__ == "__main__":
    unittest.main()
