"""A reload ends like a start: the settings win over registrations. It agrees with `selkie validate` at the limits."""

import itertools
import json
import subprocess
import unittest

import _registration
from _agents import _selkie, request, until
from _registration import stop

TLS_MAX, NAMED_MAX, RECORDS_MAX = 128, 1024, 4096
GRPC = {"grpc": "127.0.0.1:1", "interval": "1h"}


def offered(agent):
    """The origin of each instance, by its ID."""
    return {one["id"]: one["origin"] for one in request(agent, "GET", "services?stale=true")[1]["services"]}


class Case(_registration.Case):
    def setUp(self):
        super().setUp()
        self.config, self.directory = self.agents.folder / "agent.conf", self.agents.folder / "consul.d"
        self.directory.mkdir()
        self.flags = "--config", self.config, "--consul-files", self.directory
        self.write()

    def write(self, *lines, services=()):
        self.config.write_text("\n".join(["# the settings", *lines]))
        (self.directory / "services.json").write_text(json.dumps({"services": services}))

    def reload(self, agent):
        """Returns the warnings."""
        status, answer = request(agent, "POST", "reload", {})
        self.assertEqual(status, 200, answer)
        return answer.get("warnings", [])

    def until_offers(self, agent, expected):
        until(lambda: offered(agent) == expected, agent)


class Conflicts(Case):
    def read_registrations(self):
        return json.loads(self.file.read_text())["registrations"]

    def assert_settings_win(self, agent, expected, unused):
        """After a reload and after a restart. The registrations return with the empty settings."""
        before, stored = offered(agent), self.read_registrations()
        warnings = self.reload(agent)
        self.assertEqual([warning.split()[2] for warning in warnings], unused, warnings)
        self.until_offers(agent, expected)
        stop(agent)
        self.assertEqual(self.read_registrations(), stored)
        agent = self.start(*self.flags)
        self.until_offers(agent, expected)
        self.write()
        self.assertEqual(self.reload(agent), [])
        self.until_offers(agent, before)

    def test_by_the_id(self):
        agent = self.start(*self.flags)
        self.register(agent, "web:1", id="web")
        self.register(agent, "db:1")
        self.register(agent, "other:1")
        self.write("service db:1 weight=2", services=[{"name": "web", "port": 2}])
        expected = {"web": "settings", "db:1": "settings", "other:1": "registration"}
        self.assert_settings_win(agent, expected, ["web", "db:1"])

    def test_by_another_spelling_of_the_server(self):
        agent = self.start(*self.flags)
        self.register(agent, "web:127.0.0.1:1")
        self.write("service web:1")
        self.assert_settings_win(agent, {"web:1": "settings"}, ["web:127.0.0.1:1"])

    def test_by_the_id_of_a_check(self):
        agent = self.start(*self.flags)
        self.register(agent, "other:1", checks=[{"id": "service:web", "ttl_s": 3600}])
        self.write(services=[{"name": "web", "check": {"ttl": "1h"}}])
        self.assert_settings_win(agent, {"web": "settings"}, ["other:1"])

    def test_by_the_limit_of_named_checks(self):
        agent = self.start(*self.flags)
        for number in range(1, NAMED_MAX // 128 + 1):
            self.register(agent, f"many:{number}", checks=128 * [{"ttl_s": 3600}])
        self.write(services=[{"name": "web", "check": {"ttl": "1h"}}])
        expected = {"web": "settings", **{f"many:{number}": "registration" for number in range(1, 8)}}
        self.assert_settings_win(agent, expected, ["many:8"])

    def test_by_the_limit_of_https_and_grpc_checks(self):
        agent = self.start(*self.flags)
        for name, count in ("old", 1), ("large", TLS_MAX - 2), ("small", 1):
            self.register(agent, f"{name}:1", checks=count * [{"grpc": "grpcs://:1", "every_s": 3600}])
        self.write(services=[{"name": "web", "checks": 2 * [{**GRPC, "grpc_use_tls": True}]}])
        self.assertRegex("".join(self.reload(agent)), "^the registration large:1 .*128 of them")
        self.until_offers(agent, {"web": "settings", "old:1": "registration", "small:1": "registration"})

    def test_a_refused_reload_leaves_the_registration_in_use(self):
        agent = self.start(*self.flags)
        self.register(agent, "web:1", id="web", check_ttl_s=3600)
        self.assertEqual(request(agent, "POST", "report", {"service": "web", "status": "passing"})[0], 200)
        # The table finds the first mistake, and only a node finds the second.
        for lines in ["service a:1", "service a:127.0.0.1:1"], [f"tag t{n}={240 * 'x'}" for n in range(4)]:
            self.write(*lines, "name " + 60 * "n", services=[{"name": "web", "port": 2}])
            self.assertEqual(request(agent, "POST", "reload", {})[0], 400)
            self.until_offers(agent, {"web": "registration"})
            until(lambda: _registration.instances(agent) == {"web": "passing"}, agent)
        self.assertTrue(self.register(agent, "web:1", id="web", check_ttl_s=3600)["renewed"])

    def test_no_drain_is_lost(self):
        for flags in ("--snapshot", self.snapshot), ():
            self.write()
            agent = self.agents.start(*flags, *self.flags)
            self.register(agent, "web:1", id="web")
            self.register(agent, "other:1", checks=[{"id": "shared", "ttl_s": 3600}])
            for service in "web", "other":
                self.assertEqual(request(agent, "POST", "drain", {"service": service})[0], 200)
            self.write(services=[{"name": "web", "port": 2}, {"name": "db", "check": {"id": "shared", "ttl": "1h"}}])
            self.reload(agent)
            until(lambda: _registration.instances(agent).get("web") == "draining", agent)
            self.assertEqual(set(offered(agent)), {"web", "db"})
            if flags:
                stop(agent)
                agent = self.start(*self.flags)
            self.write(services=[{"name": "web", "port": 2}])
            self.reload(agent)
            until(lambda: _registration.instances(agent) == {"web": "draining", "other:1": "draining"}, agent)

    def test_a_drain_follows_the_server_in_both_directions(self):
        same_id = "web:1", {"id": "web"}, "service web:2 id=web", "web"
        other_spelling = "web:127.0.0.1:1", {}, "service web:1", "web:1"
        for case, restarts in itertools.product((same_id, other_spelling), (False, True)):
            registered, fields, line, setting = case
            agent = self.start(*self.flags)

            def apply(expected, *lines):
                nonlocal agent
                self.write(*lines)
                if restarts:
                    stop(agent)
                    agent = self.start(*self.flags)
                else:
                    self.reload(agent)
                until(lambda: _registration.instances(agent) == expected, agent)

            own_id = fields.get("id", registered)
            self.register(agent, registered, **fields)
            self.assertEqual(request(agent, "POST", "drain", {"service": "web"})[0], 200)
            apply({setting: "draining"}, line)
            apply({own_id: "draining"})
            apply({setting: "draining"}, line)
            self.assertEqual(agent.run("undrain", "web")[0], 0)
            apply({setting: "passing"}, line)
            apply({own_id: "passing"})
            self.assertEqual(request(agent, "POST", "deregister", {"service": "web"})[0], 200)
            stop(agent)

    def test_the_status_of_a_ttl_check_passes_to_the_setting_and_back(self):
        agent = self.start(*self.flags)
        self.register(agent, "web:1", id="web", checks=[{"id": "alive", "ttl_s": 600}])
        self.assertEqual(request(agent, "POST", "report", {"service": "web", "status": "passing"})[0], 200)
        self.write(services=[{"name": "web", "port": 2, "check": {"id": "alive", "ttl": "10m"}}])
        self.reload(agent)
        self.until_offers(agent, {"web": "settings"})
        self.assertEqual(_registration.instances(agent), {"web": "passing"})
        self.write()
        self.reload(agent)
        self.until_offers(agent, {"web": "registration"})
        self.assertEqual(_registration.instances(agent), {"web": "passing"})

    def test_a_setting_with_an_id_shares_its_server_also_at_a_start(self):
        agent = self.start(*self.flags)
        self.register(agent, "web:1")
        self.write(services=[{"name": "web", "address": "127.0.0.1", "port": 1}])
        self.assert_settings_win(agent, {"web": "settings", "web:1": "registration"}, [])

    def test_an_unused_registration_ends_with_its_ttl_or_on_request(self):
        agent = self.start(*self.flags)
        self.register(agent, "db:1")
        self.write("service db:1", "service web:1")
        self.register(agent, "web:1", ttl_s=1)
        self.reload(agent)
        until(lambda: self.stored() == ["db:1"], agent)
        self.assertEqual(request(agent, "POST", "deregister", {"service": "db:1"})[1]["removed"], ["db:1"])
        self.assertEqual((self.stored(), self.reload(agent)), ([], []))
        self.assertEqual(offered(agent), {"db:1": "settings", "web:1": "settings"})

    def test_a_running_command_registers_again_when_the_conflict_ends(self):
        agent = self.start(*self.flags)
        command = [_selkie.SELKIE, "register", "--socket", agent.socket, "web:1", "--", "cat"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL):
            self.until_offers(agent, {"web:1": "registration"})
            self.write("service web:1")
            self.reload(agent)
            self.until_offers(agent, {"web:1": "settings"})
            self.assertIn("ending the registration web:1", agent.text())
            self.write()
            self.reload(agent)
            self.until_offers(agent, {"web:1": "registration"})


class SameInstance(Case):
    def post(self, agent, route, service, **fields):
        status, answer = request(agent, "POST", route, {"service": service, **fields})
        self.assertEqual(status, 200, answer)

    def assert_transition(self, before, prepare, after, expected):
        """New settings have this result, whether a reload or a restart applies them."""
        for restarts in False, True:
            for path in self.snapshot, self.file:
                path.unlink(missing_ok=True)
            self.write(*before)
            agent = self.start(*self.flags)
            prepare(agent)
            self.write(*after)
            if restarts:
                stop(agent)
                agent = self.start(*self.flags)
            else:
                self.reload(agent)
            self.assertEqual(_registration.instances(agent), expected, f"restarts: {restarts}")
            stop(agent)

    def test_a_drain_does_not_pass_to_an_instance_at_a_host_name(self):
        def prepare(agent):
            self.register(agent, "db:127.0.0.1:1")
            self.post(agent, "drain", "db:127.0.0.1:1")

        lines = ["service db:replica.invalid:1"]
        self.assert_transition(lines, prepare, lines, {"db:replica.invalid:1": "passing", "db:127.0.0.1:1": "draining"})

    def test_a_drain_passes_to_new_ports_only_if_all_removed_settings_were_drained(self):
        def prepare(agent):
            for service in "all", "some:1", "stays:1":
                self.post(agent, "drain", service)

        before = ["service all:1, all:2, some:1, some:2, stays:1, stays:2"]
        expected = {"all:3": "draining", "some:3": "passing", "stays:2": "passing", "stays:3": "draining"}
        self.assert_transition(before, prepare, ["service all:3, some:3, stays:2, stays:3"], expected)

    def test_a_restart_knows_that_a_reload_has_added_a_setting_beside_a_drain(self):
        def prepare(agent):
            self.post(agent, "drain", "web:80")
            self.write("service web:80, web:81")
            self.reload(agent)

        self.assert_transition(["service web:80"], prepare, ["service web:81"], {"web:81": "passing"})

    def test_a_restart_knows_that_a_reload_has_removed_a_setting_beside_a_drain(self):
        def prepare(agent):
            self.post(agent, "drain", "web:80")
            self.write("service web:80")
            self.reload(agent)

        self.assert_transition(["service web:80, web:81"], prepare, ["service web:82"], {"web:82": "draining"})

    def test_a_report_outlasts_a_new_ttl_and_a_new_spelling(self):
        def prepare(agent):
            self.post(agent, "report", "backup", status="passing")
            self.post(agent, "report", "export", status="passing")
            self.post(agent, "report", "sync", status="failing")

        before = [f"service {name}:none check-ttl=26h" for name in ("backup", "export", "sync")]
        after = [f"service {name}:none check-ttl=30h" for name in ("backup", "Export", "sync")]
        expected = {"backup:none": "passing", "Export:none": "passing", "sync:none": "failing"}
        self.assert_transition(before, prepare, after, expected)

    def test_an_inactive_registration_does_not_take_the_place_of_one_in_use(self):
        def prepare(agent):
            self.register(agent, "web:127.0.0.1:1")
            self.write("service web:1")
            self.reload(agent)
            self.write("service web:127.0.0.1:1 id=web:127.0.0.1:1")
            self.reload(agent)
            self.register(agent, "web:1")

        self.assert_transition([], prepare, [], {"web:1": "passing"})

    def test_a_registration_that_matches_two_instances_is_refused(self):
        agent = self.start(*self.flags)
        self.register(agent, "web:80")
        self.register(agent, "web:81", id="Web:80")
        status, answer = request(agent, "POST", "register", {"service": "Web:80"})
        self.assertEqual(status, 409, answer)
        self.assertIn("matches both web:80 and id=Web:80", answer["error"])
        self.write("service Web:80")
        self.assertEqual(len(self.reload(agent)), 2)
        self.assertEqual(offered(agent), {"Web:80": "settings"})

    def test_a_registration_does_not_become_an_alias_by_giving_up_its_id(self):
        agent = self.start(*self.flags)
        self.register(agent, "web:80", id="web:80")
        self.register(agent, "web:127.0.0.1:80")
        status, answer = request(agent, "POST", "register", {"service": "web:80"})
        self.assertEqual(status, 400, answer)
        self.assertIn("exists already as web:127.0.0.1:80", answer["error"])
        stop(agent)
        self.assertEqual(set(offered(self.start(*self.flags))), {"web:80", "web:127.0.0.1:80"})


class Reserve(Case):
    """Tags may use the room that the node reserves for maintenance. So may an instance, once it is accepted."""

    PAD = "tag pad=" + 900 * "p"  # leaves less than the reserve
    post, assert_transition = SameInstance.post, SameInstance.assert_transition

    def test_a_registration_stays_beside_later_tags_and_settings(self):
        def prepare(agent):
            self.register(agent, "web:1", weight=2)

        expected = {"web:1": "passing", "db:1": "passing"}
        self.assert_transition(["kv off"], prepare, ["kv off", self.PAD], {"web:1": "passing"})
        self.assert_transition(["kv off"], prepare, ["kv off", self.PAD, "service db:1 weight=2"], expected)

    def test_a_registration_from_a_maintenance_stays(self):
        def prepare(agent):
            self.assertEqual(request(agent, "POST", "maintenance", {"enabled": True})[0], 200)
            self.register(agent, "web:1", weight=2)
            self.assertEqual(request(agent, "POST", "maintenance", {"enabled": False})[0], 200)

        self.assert_transition(["kv off", self.PAD], prepare, ["kv off", self.PAD], {"web:1": "passing"})

    def test_an_inactive_registration_returns_but_a_new_one_is_refused(self):
        agent = self.start(*self.flags, "--kv", "off")
        self.register(agent, "web:1", weight=2)
        self.write(self.PAD, "service web:1")
        self.assertEqual(len(self.reload(agent)), 1)
        self.write(self.PAD)
        self.assertEqual(self.reload(agent), [])
        for resumed in False, True:
            self.assertEqual(request(agent, "POST", "register", {"service": "web:2", "resumed": resumed})[0], 400)
        self.assertEqual(offered(agent), {"web:1": "registration"})


class Limits(Case):
    def assert_agreement(self, make_lines, fitting, too_many, *flags):
        for count in fitting, too_many:
            self.write()
            agent = self.agents.start(*self.flags, *flags)
            self.write(*make_lines(count))
            code, _, err = _selkie.run("validate", "--socket", self.agents.folder / "socket", *self.flags, *flags)
            status, answer = request(agent, "POST", "reload", {})
            self.assertEqual((code == 0, status == 200), (count == fitting, count == fitting), (count, err, answer))
            agent.process.kill()

    def test_the_number_of_records(self):
        def make_lines(count):
            return [f"service web:{port} id={port}" for port in range(1, count + 1)]

        self.assert_agreement(make_lines, RECORDS_MAX, RECORDS_MAX + 1)

    @staticmethod
    def make_large_lines(count):
        return [f"service web:{port} meta=a={15000 * 'x'}" for port in range(1, count + 1)]

    def test_the_size_of_all_records(self):
        self.assert_agreement(self.make_large_lines, 130, 140)

    def test_the_space_in_the_store(self):
        self.assert_agreement(self.make_large_lines, 60, 80, "--kv-size", "1MiB")

    def test_member_data_without_a_store(self):
        self.assert_agreement(lambda count: [f"service s{n}:1" for n in range(count)], 50, 200, "--kv", "off")


if __name__ == "__main__":
    unittest.main()
