"""What time does to registered instances: their removal, their first results and their TTLs. One agent in virtual
time. tests/consul/slow_service_histories.py compares such histories with Consul."""

import json
import select
import socket
import unittest

import _boot
import _network
import _virtual_cluster
from _network import _agents

import _consul_api  # isort: skip (_network extends the path)
from _registration import instances  # isort: skip

REMOVAL = {"DeregisterCriticalServiceAfter": "1m"}
PASSING = {"TTL": "10s", "Status": "passing"}


def tcp(port, interval, **fields):
    return {"TCP": f"127.0.0.1:{port}", "Interval": interval, **fields}


class Case(unittest.TestCase):
    def setUp(self):
        self.cluster = _virtual_cluster.Cluster(self)
        self.settings = self.cluster.agents.folder / "settings"
        self.settings.write_text("tag rack=a\n")
        (self.machine,) = self.cluster.add(1, "--config", self.settings)
        self.machine.start()
        self.wait = self.cluster.clock.run

    def put(self, path, body=None):
        answer = _consul_api.ask(self.machine.agent, f"agent/{path}", "PUT", body)
        self.assertEqual(answer.status, 200, answer.text)

    def register(self, name, check):
        self.put("service/register", {"Name": name, "Check": check})

    def checks(self):
        return _consul_api.ask(self.machine.agent, "agent/checks").json

    def listen(self, port):
        """The server never responds, so only TCP checks pass."""
        return self.enterContext(socket.create_server(("127.0.0.1", port), backlog=1000))

    def expect_after(self, seconds, **states):
        self.wait(seconds)
        self.assertEqual(instances(self.machine.agent), states)


class Removal(Case):
    def test_a_registration_starts_the_time_anew(self):
        for name in "same", "edited", "dead":
            self.register(name, tcp(81, "10s", **REMOVAL))
        self.wait(55)
        self.register("same", tcp(81, "10s", **REMOVAL))
        self.register("edited", tcp(81, "11s", **REMOVAL))
        self.expect_after(59, same="failing", edited="failing")
        self.expect_after(2)

    def test_renewals_of_a_ttl_do_not_start_the_time_anew(self):
        for _ in range(3):
            self.machine.request("register", service="dead:81", ttl_s=30, checks=[{"tcp": ":81", "remove_after_s": 15}])
            self.wait(10)
        self.expect_after(0)

    def test_only_a_failure_at_the_deadline_removes_an_instance(self):
        self.listen(83)
        self.register("recovers", tcp(81, "1h", **REMOVAL))
        self.register("proves", tcp(81, "40s", SuccessBeforePassing=3, **REMOVAL))
        self.register("dead", tcp(82, "1h", **REMOVAL))
        self.register("hangs", {"HTTP": "http://127.0.0.1:83/", "Interval": "1s", "Timeout": "7s", **REMOVAL})
        self.wait(33)  # the last early retry before the deadline is over
        self.listen(81)
        self.expect_after(26, recovers="failing", proves="failing", dead="failing", hangs="failing")
        self.expect_after(2, recovers="passing", proves="failing", hangs="failing")
        self.expect_after(58, recovers="passing", proves="failing")  # the deadline does not hurry its successes
        self.expect_after(2, recovers="passing", proves="passing")

    def test_the_first_report_gets_one_ttl(self):
        for name in "slow", "silent", "fails":
            self.register(name, {"TTL": "150s", **REMOVAL})
        self.put("check/fail/service:fails")
        self.expect_after(140, slow="failing", silent="failing")
        self.put("check/pass/service:slow")
        self.expect_after(69, slow="passing", silent="failing")
        self.expect_after(2, slow="passing")

    def test_a_report_that_waits_during_a_pause_prevents_the_removal(self):
        for name in "waits", "dead":
            self.register(name, {"TTL": "1h", **REMOVAL})
            self.put(f"check/fail/service:{name}")
        self.cluster.clock.jump(70)
        self.wait(0.8)
        self.put("check/pass/service:waits")
        self.expect_after(1, waits="passing")

    def test_renewals_that_wait_during_a_pause_get_a_second(self):
        for name in "waits", "dead":
            self.machine.request("register", service=f"{name}:80", id=name, ttl_s=10)
        self.cluster.clock.jump(20)
        self.expect_after(0.8, waits="passing", dead="passing")
        self.machine.request("register", service="waits:80", id="waits", ttl_s=10)
        self.expect_after(0.5, waits="passing")


class FirstResults(Case):
    def test_the_first_success_counts_unless_a_failure_came_before(self):
        self.listen(81)
        self.register("ready", tcp(81, "10s", SuccessBeforePassing=3))
        self.register("late", tcp(82, "10s", SuccessBeforePassing=3))
        self.expect_after(1, ready="passing", late="failing")
        self.listen(82)
        self.expect_after(20, ready="passing", late="failing")
        self.expect_after(2, ready="passing", late="passing")

    def test_a_restart_does_not_apply_the_initial_status_again(self):
        self.listen(81)
        for name, port in ("healthy", 81), ("dead", 82):
            self.register(name, tcp(port, "3s", Status="passing", FailuresBeforeCritical=3))
        self.register("silent", {"TTL": "5s", "Status": "passing"})
        self.expect_after(1, healthy="passing", dead="passing", silent="passing")
        self.wait(10)
        for end in self.cluster.stop, self.cluster.crash:
            end(self.machine)
            self.machine.start()
            self.assertEqual(instances(self.machine.agent)["dead"], "failing")
            self.expect_after(2, healthy="passing", dead="failing", silent="failing")

    def test_a_check_that_is_added_after_a_restart_has_its_initial_status(self):
        self.listen(81)
        self.register("checked", tcp(81, "3s"))
        self.register("bare", None)
        self.cluster.stop(self.machine)
        self.machine.start()
        self.expect_after(2, checked="passing", bare="passing")
        for name in "checked", "bare":
            silent = {"HTTP": "http://127.0.0.1:81/", "Interval": "10s", "Timeout": "5s", "Status": "passing"}
            self.put("check/register", {"Name": f"{name}-http", "ServiceID": name, **silent})
        self.expect_after(4, checked="passing", bare="passing")

    def test_an_edited_check_keeps_instances_that_are_only_records_in_rotation(self):
        def check_with(target):
            services = "service web:80 id=entry\nservice web:localhost:80 id=host\nservice my_app:80 id=name\n"
            self.settings.write_text(f"{services}check web={target}\ncheck my_app={target}\n")
            status, answer = _agents.request(self.machine.agent, "POST", "reload", {})
            self.assertEqual(status, 200, json.dumps(answer))

        self.listen(81)
        check_with("tcp://127.0.0.1:81")
        self.expect_after(2, entry="passing", host="passing", name="passing")
        check_with("failures=1 timeout=9s http://127.0.0.1:81/")
        self.expect_after(8, entry="passing", host="passing", name="passing")
        self.expect_after(3, entry="failing", host="failing", name="failing")


class EarlyRetries(Case):
    def seconds_of_runs(self, seconds, *servers):
        """For each server, the seconds in which a check has connected."""
        runs = {server: [] for server in servers}
        for second in range(seconds):
            self.wait(1 if second else 0.5)
            while ready := select.select(servers, [], [], 0)[0]:
                ready[0].accept()[0].close()
                runs[ready[0]].append(second)
        return list(runs.values())

    def test_a_server_that_listens_late_does_not_wait_for_the_interval(self):
        self.register("edited", tcp(82, "30s"))
        self.wait(40)
        self.register("edited", tcp(81, "30s"))
        self.register("new", tcp(81, "30s"))
        self.expect_after(0.5, new="failing", edited="failing")
        self.listen(81)
        self.expect_after(2, new="passing", edited="passing")

    def test_retries_back_off_and_end_with_the_first_interval(self):
        def register_failing(port, interval, **fields):
            check = {"HTTP": f"http://127.0.0.1:{port}/", "Interval": interval, "Timeout": "100ms"}
            self.register(f"s{port}", check | fields)

        servers = [self.listen(port) for port in range(81, 86)]
        register_failing(81, "1h")
        register_failing(82, "20s")
        register_failing(83, "17s")
        register_failing(84, "20s", Status="passing", FailuresBeforeCritical=3)
        self.register("healthy", tcp(85, "20s"))
        hourly, usual, odd, not_critical, healthy = self.seconds_of_runs(45, *servers)
        self.assertEqual(hourly, [0, 2, 4, 8, 16, 32])
        self.assertEqual(usual, [0, 2, 4, 8, 16, 20, 40])
        self.assertEqual(odd, [0, 2, 4, 8, 16, 17, 34])
        self.assertEqual(not_critical, [0, 20, 40])
        self.assertEqual(healthy, [0, 20, 40])


class RegisteringAgain(Case):
    def test_a_registration_as_passing_is_a_heartbeat(self):
        def register_all(notes):
            self.register("same", PASSING)
            self.register("edited", PASSING | {"Notes": notes})
            self.register("added", None)
            self.put("check/register", {"Name": "alive", "ServiceID": "added", **PASSING})

        register_all("first")
        self.put("check/pass/service:same?note=ready")
        self.wait(8)
        register_all("second")
        self.expect_after(9, same="passing", edited="passing", added="passing")
        self.assertEqual(self.checks()["service:same"]["Output"], "ready")
        self.expect_after(2, same="failing", edited="failing", added="failing")

    def test_it_overrides_no_problem_even_after_a_restart(self):
        problems = {"expired": "critical", "fail": "critical", "warn": "warning"}
        for name in problems:
            self.register(name, PASSING)
        self.wait(11)
        for name in "fail", "warn":
            self.put(f"check/{name}/service:{name}")
        for _ in range(2):
            self.wait(1)
            for name in problems:
                self.register(name, PASSING)
            self.assertEqual({each["ServiceID"]: each["Status"] for each in self.checks().values()}, problems)
            self.cluster.crash(self.machine)
            self.machine.start()

    def test_other_registrations_extend_no_ttl(self):
        def register_all():
            self.register("plain", {"TTL": "10s"})
            self.register("bare", None)
            self.register("kept", {"CheckID": "other", **PASSING})
            checks = [{"ttl_s": 10, "initial_status": "passing"}]
            self.machine.request("register", service="native:80", id="native", checks=checks)

        self.register("bare", PASSING)
        self.register("kept", {"CheckID": "alive", **PASSING})
        register_all()
        self.put("check/pass/service:plain")
        self.expect_after(8, plain="passing", bare="passing", kept="passing", native="passing")
        register_all()
        self.expect_after(3, plain="failing", bare="failing", kept="failing", native="failing")


class Reboots(Case):
    def restart(self):
        self.cluster.run(1)
        self.cluster.crash(self.machine)
        self.machine.start()

    def reboot(self, boot_id=None):
        _boot.change_id(self, boot_id)
        self.restart()

    def test_only_a_reboot_ends_a_status_and_only_with_a_short_ttl(self):
        self.settings.write_text("service setting:80 id=setting check-ttl=10s\n")
        self.restart()
        self.register("claims", PASSING)
        self.register("server", {"TTL": "300s"})
        self.register("job", {"TTL": "301s"})
        for name in "setting", "server", "job":
            self.put(f"check/pass/service:{name}")
        self.restart()
        self.expect_after(1, setting="passing", claims="passing", server="passing", job="passing")
        for start_again in self.reboot, self.restart:
            start_again()
            self.expect_after(0, setting="failing", claims="failing", server="failing", job="passing")

    def test_a_server_returns_with_a_heartbeat_or_by_registering_as_passing(self):
        for name in "reports", "registers", "dead":
            self.register(name, PASSING | REMOVAL)
        self.reboot()
        self.wait(1)
        self.put("check/pass/service:reports")
        self.register("registers", PASSING | REMOVAL)
        self.assertEqual(instances(self.machine.agent)["registers"], "passing")
        self.restart()
        self.expect_after(9, reports="passing", registers="passing", dead="failing")

    def test_a_server_also_returns_after_a_further_restart_unless_it_has_reported_a_failure(self):
        for name in "returns", "fails":
            self.register(name, PASSING)
        self.reboot()
        self.put("check/fail/service:fails")
        self.restart()
        for name in "returns", "fails":
            self.register(name, PASSING)
        self.expect_after(1, returns="passing", fails="failing")

    def test_a_server_can_return_with_a_further_check(self):
        self.listen(81)
        self.register("server", PASSING)
        self.reboot()
        self.wait(1)
        self.put("service/register", {"Name": "server", "Checks": [PASSING, tcp(81, "1s")]})
        self.assertEqual(self.checks()["service:server:1"]["Status"], "passing")

    def test_a_new_id_of_its_service_saves_no_status_from_a_reboot(self):
        def define(suffix):
            ttls = {"server": "10s", "job": "1h"}
            services = [{"name": name + suffix, "check": {"id": name, "ttl": ttl}} for name, ttl in ttls.items()]
            (directory / "all.json").write_text(json.dumps({"services": services}))

        directory = self.cluster.agents.folder / "consul.d"
        directory.mkdir()
        self.settings.write_text(f"consul-files {directory}\n")
        define("1")
        self.restart()
        for name in "server", "job":
            self.put(f"check/pass/{name}")
        define("2")
        self.reboot()
        self.expect_after(0, server2="failing", job2="passing")

    def test_an_unknown_boot_id_is_no_reboot(self):
        self.register("server", PASSING)
        self.reboot(boot_id="")
        self.expect_after(1, server="passing")
        self.reboot()  # now the file has no ID
        self.expect_after(1, server="passing")

    def test_heartbeats_write_no_file(self):
        file = self.cluster.agents.folder / "m1.snapshot.registrations"
        self.register("server", PASSING)
        self.cluster.run(1)
        written = file.stat().st_mtime_ns
        for _ in range(5):
            self.put("check/pass/service:server")
            self.register("server", PASSING)
            self.cluster.run(5)
        self.assertEqual(file.stat().st_mtime_ns, written)


if __name__ == "__main__":
    _network.main()
