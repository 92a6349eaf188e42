"""`selkie drain` does not report a success that the cluster or a restart would belie."""

import concurrent.futures
import json
import unittest

import _loopback
import _selkie
from _agents import until
from _registration import Case, instances, request, stop

WEB = ("--service", "web:80")
LATE = {"instance": "late:1"}


def info(agent):
    return request(agent, "GET", "agent")[1]


class Isolation(Case):
    def assert_nobody_knows(self, agent, *words):
        code, _, err = agent.run("drain", "--timeout", "200ms", *words)
        self.assertEqual((code, instances(agent)["web:80"]), (1, "draining"), err)
        self.assertIn("no other member knows", err)
        self.assertNotIn("no passing instance", err)

    def test_it_waits_until_the_agent_has_joined(self):
        seed = _loopback.free_address()
        agent = self.start(*WEB, "--service", "db:1", "--join", seed)
        self.assert_nobody_knows(agent, "web")
        self.assert_nobody_knows(agent, "--all")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            drain = pool.submit(agent.run, "drain", "--timeout", "100s", "db")
            other = self.agents.start(bind=seed, join=agent)
            self.assertEqual(drain.result(), (0, "", ""))
        self.assertEqual(instances(other)["db:1"], "draining")
        stop(other)
        until(lambda: info(agent)["members"]["left"] == 1, agent)
        self.assertEqual(agent.run("drain", "web"), (0, "", ""))  # now it is a cluster of one

    def test_failed_members_and_those_of_the_snapshot_are_missed(self):
        agent = self.start(*WEB, "--profile", "local")
        other = self.agents.start("--profile", "local", "--name", "other", join=agent)
        until(lambda: "other" in agent.run("members")[1], agent)  # without its data, it counts as a local program
        other.process.kill()
        until(lambda: info(agent)["members"]["failed"] == 1, agent)
        self.assert_nobody_knows(agent, "web")
        stop(agent)
        self.assert_nobody_knows(self.start(*WEB), "--all")

    def test_an_agent_that_is_its_own_seed_is_a_cluster_of_one(self):
        address = _loopback.free_address()
        agent = self.start(*WEB, "--join", address, bind=address)
        warning = "selkie: warning: web has no passing instance left in the cluster\n"
        self.assertEqual(agent.run("drain", "web"), (0, "", warning))


class Snapshot(Case):
    def test_an_empty_snapshot_and_a_failed_write_are_reported(self):
        self.snapshot.touch()
        agent = self.start(*WEB)
        self.assertRegex(agent.text(), "snapshot .* is empty")
        until(lambda: not info(agent)["snapshot"]["writing"], agent)
        self.snapshot.unlink()
        self.snapshot.mkdir()  # permissions would not stop root
        for word in ("web", "--all"):
            for command in ("drain", "undrain"):
                code, _, err = agent.run(command, word)
                self.assertEqual(code, 0)
                self.assertRegex(err, f"(?m)^selkie( {command})?: warning: .*cannot write its snapshot")

    def test_a_failed_write_of_the_registrations_is_reported(self):
        agent = self.start("--service", "web:80 id=web-1", "--service", "plain:1")
        self.file.mkdir()
        for service in ("web", "plain"):
            for command in ("drain", "undrain"):
                code, _, err = agent.run(command, service)
                self.assertEqual(code, 0)
                self.assertRegex(err, "a restart of the agent may undo this: .*registrations")

    def test_a_repeated_command_retries_a_failed_write_of_the_registrations_at_once(self):
        agent = self.start("--service", "web:80 id=web-1")
        for command in ("drain", "undrain"):
            self.file.unlink(missing_ok=True)
            self.file.mkdir()
            self.assertIn("cannot write", request(agent, "POST", command, {"service": "web"})[1]["warning"])
            self.file.rmdir()
            self.assertNotIn("warning", request(agent, "POST", command, {"service": "web"})[1])
            self.assertEqual('"drain"' in self.file.read_text(), command == "drain")

    def test_a_drain_ends_when_the_agent_starts_without_its_setting(self):
        def start(*services):
            return self.start(*(word for service in services for word in ("--service", service)))

        for removed in (("web:80", "db:1", "db:127.0.0.2:1"), ("web:80 id=web-1",)):
            agent = start("kept:1", "moved:1", *removed)
            self.register(agent, "late:1")
            for service in instances(agent):
                self.assertEqual(request(agent, "POST", "drain", {"service": service})[0], 200)
            stop(agent)
            stored = json.loads(self.file.read_text())
            self.file.write_text(json.dumps({**stored, "registrations": []}))  # like a wrapper, which is not stored
            stop(start("kept:1", "moved:2"))
            self.file.write_text(json.dumps({**json.loads(self.file.read_text()), "registrations": [LATE]}))
            agent = start("kept:1", "moved:2", *removed)
            drained = {service for service, state in instances(agent).items() if state == "draining"}
            self.assertEqual(drained, {"kept:1", "moved:2", "late:1"})
            stop(agent)

    def test_a_drain_stays_with_its_port_when_all_ids_change(self):
        settings = self.agents.folder / "settings"
        settings.write_text("service web:80\nservice web:81\n")
        agent = self.start("--config", settings)
        self.assertEqual(request(agent, "POST", "drain", {"service": "web:80"})[0], 200)
        stop(agent)
        settings.write_text("service web:80 id=web-0\nservice web:81 id=web-1\n")
        agent = self.start("--config", settings)
        self.assertEqual(instances(agent), {"web-0": "draining", "web-1": "passing"})
        settings.write_text("service web:80 id=shop-0\nservice web:81 id=shop-1\n")
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(instances(agent), {"shop-0": "draining", "shop-1": "passing"})

    def test_the_registrations_decide_if_the_snapshot_is_older(self):
        flags = (*WEB, "--service", "api:2")
        agent = self.start(*flags)
        self.register(agent, "db:1")
        for command, state in ("drain", "draining"), ("undrain", "passing"):
            until(lambda: self.snapshot.exists() and not info(agent)["snapshot"]["writing"], agent)
            older = self.snapshot.read_bytes()
            self.assertEqual(agent.run(command, "web", "db", "api")[0], 0)
            stop(agent)
            self.snapshot.write_bytes(older)
            agent = self.start(*flags)
            self.assertEqual(instances(agent), dict.fromkeys(("web:80", "db:1", "api:2"), state))

    def test_another_file_at_its_path_is_never_overwritten(self):
        for content in (_selkie.run("keygen")[1].encode(), b"selkie\n", 2**21 * b"x"):
            self.snapshot.write_bytes(content)
            agent = self.start(*WEB, "--election", "db quorum=1")
            self.assertRegex(agent.text(), "error .* is not a snapshot")
            self.assertIn("cannot write its snapshot: the file is not a snapshot", agent.run("drain", "web")[2])
            self.assertRegex(agent.run("stats", "--prometheus")[1], r"(?m)^selkie_snapshot_errors_total [1-9]")
            if len(content) > 2**20:  # a vote waits for the snapshot
                until(lambda: agent.run("leader", "db")[0] == 0, agent)
            stop(agent)
            self.assertTrue(self.snapshot.read_bytes() == content)

    def test_hard_links_to_it_and_to_the_registrations_keep_their_contents(self):
        agent = self.start()
        self.register(agent, "web:80")
        stop(agent)
        backups = {file: file.with_name(f"{file.name}.backup") for file in (self.snapshot, self.file)}
        for file, backup in backups.items():
            backup.hardlink_to(file)
        agent = self.start()
        self.register(agent, "db:1")
        stop(agent)
        for file, backup in backups.items():
            self.assertNotEqual(file.read_bytes(), backup.read_bytes())

    def test_a_snapshot_of_zeros_is_replaced(self):
        self.snapshot.write_bytes(bytes(100))
        stop(self.start())
        self.assertTrue(self.snapshot.read_bytes().startswith(b"selkie"))


class Mistakes(Case):
    def test_the_address_of_the_member_makes_no_second_instance(self):
        agent = self.start(*WEB)
        self.register(agent, "db:127.0.0.1:1")
        for alias, first in (("web:127.0.0.1:80", "web:80"), ("db:1", "db:127.0.0.1:1")):
            answer = request(agent, "POST", "register", {"service": alias})[1]
            self.assertIn(f"exists already as {first}", answer.get("error", ""))
        self.assertEqual(set(instances(agent)), {"web:80", "db:127.0.0.1:1"})
        code, _, err = agent.run("deregister", "db", "nope")
        self.assertEqual(code, 1)
        self.assertRegex(err, "db:127.0.0.1:1 is deregistered\n.*nope is not registered")
        self.assertIn("did you mean --service-tag?", agent.run("register", "x:1", "--tag", "a")[2])

    def test_mistakes_in_the_settings_name_their_place(self):
        config = self.agents.folder / "agent.conf"
        for line, status, message in (
            ("service web:127.0.0.1:80", 1, "agent.conf:3: .*exists already as web:80"),
            ("service web:80 weight=2", 2, "agent.conf:3: .*given twice.*first in .*agent.conf:2"),
            ("check web=/bin/sleep 8 timeout=20s", 0, "warning: .*agent.conf:3: .*timeout= as an argument"),
        ):
            config.write_text(f"bind 127.0.0.1:0\nservice web:80\n{line}\n")
            code, _, err = _selkie.run("validate", config)
            self.assertEqual(code, status, err)
            self.assertRegex(err, message)


if __name__ == "__main__":
    unittest.main()
