"""The file in which registrations survive a restart of the agent."""

import json
import pathlib
import re
import unittest

from _agents import until
from _jobs import stopped
from _registration import Case, instances, request, stop

# Later versions must read this.
VERSION_1 = """{"version": 1, "registrations": [
 {"instance": "web:172.17.0.5:8080 tag=canary,v2 weight=3 strict=yes"},
 {"instance": "worker:9000", "ttl_s": 3600.0}]}"""
COPY = r"""{"version": 1, "registrations": [],
 "definitions": [{"definition": "{\"service\":\"web:80\",\"id\":\"a\"}"}]}"""


class ReadErrors(Case):
    def test_a_file_that_cannot_be_read_is_not_taken_for_damaged(self):
        path = self.agents.folder / "snapshot.registrations"
        path.symlink_to("/proc/self/mem")  # a regular file whose first byte gives EIO
        agent = self.start()
        self.assertIn(f"cannot use {path}: Input/output error", agent.text())
        self.assertTrue(path.is_symlink())


class Sharing(Case):
    def test_a_second_agent_neither_reads_nor_writes_the_files_of_the_first(self):
        first = self.start()
        self.register(first, "web:80")
        self.assertEqual(first.run("drain", "--all")[0], 0)
        link = self.agents.folder / "link"
        link.symlink_to(".")
        second = self.agents.start("--snapshot", link / "snapshot", "--election", "db quorum=1")
        self.assertRegex(second.text(), "error .* another agent uses the file")
        self.assertEqual(instances(second), {})
        self.assertNotIn("maintenance", second.text())
        self.assertIn("another agent", self.register(second, "db:1")["warning"])
        self.assertIn("cannot write its snapshot: another agent", second.run("drain", "--all")[2])
        self.assertRegex(second.run("stats", "--prometheus")[1], r"(?m)^selkie_snapshot_errors_total [1-9]")
        self.assertNotIn("restart", second.run("reload")[1])
        self.assertEqual(self.stored(), ["web:80"])

    def test_an_agent_waits_for_a_predecessor_that_is_leaving(self):
        first = self.start("--failed-after", "1m")
        self.register(first, "web:80")
        other = self.agents.start(join=first)
        until(lambda: len(first.members()) == 2, first)
        with stopped(other):  # nobody confirms the leave, so it outlasts the wait for an agent that is running
            first.process.terminate()
            second = self.start()
        self.assertIn("no other member confirmed", first.text())
        self.assertEqual(request(second, "GET", "agent")[1]["snapshot"]["error"], None)
        self.assertIn("web:80", instances(second))


class Storing(Case):
    def test_registrations_survive_a_crash_and_a_ttl_starts_anew(self):
        agent = self.start()
        self.register(agent, "web:8080", tags=["canary"])
        self.register(agent, "gone:1")
        self.assertEqual(request(agent, "POST", "deregister", {"service": "gone:1"})[0], 200)
        self.assertIsNone(self.register(agent, "worker:9000", ttl_s=2)["warning"])
        agent.process.kill()
        agent.exit_code()
        self.assertEqual(self.stored(), ["web:8080 tag=canary", "worker:9000"])
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        agent = self.start()
        until(lambda: "deregistered worker:9000: its TTL has expired" in agent.text(), agent)
        self.assertEqual(instances(agent), {"web:8080": "passing"})

    def test_a_drained_registration_stays_drained_but_its_successor_does_not(self):
        self.file.write_text(VERSION_1)
        agent = self.start()
        self.assertEqual(request(agent, "POST", "drain", {"service": "worker"})[0], 200)
        stop(agent)
        agent = self.start()
        self.register(agent, "worker:9000", weight=2)
        self.assertEqual(instances(agent), {"web:172.17.0.5:8080": "passing", "worker:9000": "draining"})
        request(agent, "POST", "deregister", {"service": "worker"})
        self.register(agent, "worker:9000")
        self.assertEqual(instances(agent)["worker:9000"], "passing")

    def test_without_a_snapshot_the_command_warns(self):
        agent = self.agents.start()
        code, _, err = agent.run("register", "web:8080")
        self.assertEqual((code, instances(agent)), (0, {"web:8080": "passing"}))
        self.assertRegex(err, "may not survive a restart.*--snapshot")
        self.assertEqual(agent.run("deregister", "web"), (0, "", ""))

    def test_a_failed_write_is_reported_and_retried(self):
        agent = self.start()
        self.register(agent, "old:1")
        self.file.unlink()
        self.file.mkdir()  # permissions would not stop root
        self.assertIn("cannot write", self.register(agent, "web:8080")["warning"])
        self.assertRegex(agent.run("deregister", "old")[2], "may return after a restart.*cannot write")
        self.assertEqual(instances(agent), {"web:8080": "passing"})
        self.file.rmdir()
        until(lambda: "is up to date again" in agent.text(), agent)
        self.assertEqual((self.stored(), agent.text().count("cannot write")), (["web:8080"], 1))
        self.file.unlink()
        self.file.mkdir()
        self.register(agent, "lost:1")
        stop(agent)
        self.assertIn("the latest changes are lost", agent.text())

    def test_a_damaged_file_is_kept_and_its_valid_entries_are_restored(self):
        cases = (
            (VERSION_1[:60], []),
            (VERSION_1.replace("tag=", "check=/bin/true tag="), ["worker:9000"]),
            (VERSION_1[:-9], ["web:172.17.0.5:8080"]),
            (VERSION_1.replace("canary", "\0"), ["worker:9000"]),
            (VERSION_1 + "\0{junk", ["web:172.17.0.5:8080", "worker:9000"]),
        )
        for number, (text, restored) in enumerate(cases, 1):
            self.file.write_text(text)
            agent = self.start()
            self.assertEqual(sorted(instances(agent)), restored)
            stop(agent)
            self.assertRegex(agent.text(), f"is damaged.*damaged-{number}")
            self.assertEqual([words.split()[0] for words in self.stored()], restored)
        for number, (text, _) in enumerate(cases, 1):
            self.assertEqual(self.file.with_name(f"{self.file.name}.damaged-{number}").read_text(), text)

    def test_the_file_of_a_later_version_is_left_alone(self):
        self.file.write_text('{"version": 2}')
        agent = self.start()
        self.assertIn("a later version", self.register(agent, "web:8080")["warning"])
        stop(agent)
        self.assertIn("a later version", agent.text())
        self.assertEqual(self.file.read_text(), '{"version": 2}')

    def test_a_truncated_file_of_a_later_version_is_not_salvaged(self):
        self.file.write_text(VERSION_1.replace('"version": 1', '"version": 2')[:-9])
        agent = self.start()
        self.assertEqual(instances(agent), {})
        self.assertIn("a later version", agent.text())

    def test_a_registration_that_cannot_be_restored_stays_stored(self):
        self.file.write_text(VERSION_1)
        agent = self.start("--service", "worker:9000")
        self.assertIn("cannot restore the registration worker:9000", agent.text())
        self.register(agent, "db:5432")
        self.assertIn("worker:9000", self.stored())
        self.assertEqual(request(agent, "POST", "deregister", {"service": "worker"})[0], 200)
        self.assertNotIn("worker:9000", self.stored())
        self.assertIn("worker:9000", instances(agent))


class ManyServices(Case):
    def register_file(self, agent, count):
        path = self.agents.folder / "services.json"
        path.write_text(json.dumps({"services": [{"name": f"s{number}"} for number in range(count)]}))
        return agent.run("register", path)

    def count_stored(self):
        return len(json.loads(self.file.read_text())["registrations"])

    @unittest.skipUnless(pathlib.Path("/proc/self/io").exists(), "needs the I/O accounting of Linux")
    def test_the_file_is_not_written_once_per_service(self):
        agent = self.start()
        self.assertEqual(self.register_file(agent, 200), (0, "", ""))
        self.assertEqual(self.count_stored(), 200)
        written = int(re.search(r"wchar: (\d+)", pathlib.Path(f"/proc/{agent.process.pid}/io").read_text())[1])
        self.assertLess(written, 20 * self.file.stat().st_size)

    def test_the_services_before_a_refused_one_are_stored(self):
        agent = self.start("--service", "s2:1 id=s2")
        self.assertIn("the earlier services are registered, but not s2", self.register_file(agent, 4)[2])
        self.assertEqual(self.count_stored(), 2)

    def test_a_registration_is_stored_even_if_no_more_follow(self):
        agent = self.start()
        self.assertEqual(request(agent, "POST", "register", {"service": "web:80", "more": 1})[0], 400)
        self.register(agent, "web:80", more=True)
        until(self.file.exists, agent)
        self.register(agent, "db:1", more=True)
        stop(agent)
        self.assertEqual(self.stored(), ["web:80", "db:1"])


class CopyOfVersion04(Case):
    def setUp(self):
        super().setUp()
        self.file.write_text('{"version": 1, "registrations": []}')  # as 0.3 leaves it
        self.copy.write_text(COPY)

    def test_its_entries_move_into_the_file(self):
        obstacle = self.file.with_name(f"{self.file.name}.selkie.new")
        obstacle.mkdir()
        agent = self.start()
        self.assertIn("cannot write", self.register(agent, "db:1", id="b")["warning"])
        obstacle.rmdir()
        self.assertIsNone(self.register(agent, "db:1", id="b")["warning"])
        stop(agent)
        self.copy.unlink()
        self.assertEqual(sorted(instances(self.start())), ["a", "b"])

    def test_it_revives_no_deregistered_instance(self):
        agent = self.start()
        self.assertEqual(agent.run("deregister", "a")[0], 0)
        stop(agent)
        self.assertEqual(instances(self.start()), {})


if __name__ == "__main__":
    unittest.main()
