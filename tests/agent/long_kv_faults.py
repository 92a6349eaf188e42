"""The agent's key-value store when something is in the way: its settings, a full store, its file, a member that does
not answer, a reader that does not read, and the start and the end of the agent."""

import contextlib
import json
import os
import pty
import resource
import signal
import stat
import subprocess
import time
import unittest

import _agents
import _kv
import _loopback
import _manual
from _agents import DEADLINE, _selkie, until
from _kv import post, put, request, run, values


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder

    def start_pair(self, *flags):
        one = self.agents.start("--name", "one", *flags)
        two = self.agents.start("--name", "two", *flags, join=one)
        _kv.until_synced(one, two)
        return one, two


class LoneAgent(Case):
    def start(self):
        return self.agents.start("--kv-file", self.folder / "kv")

    def crash_and_restart(self, agent):
        agent.signal(signal.SIGKILL)
        agent.exit_code()
        return self.start()

    def test_a_plain_write_and_a_merge_survive_a_crash(self):
        other = self.agents.start("--kv-file", self.folder / "other")
        put(other, "merged", "1", wait=True)
        agent = self.start()
        post(agent, "merge", path=str(self.folder / "other"))
        agent = self.crash_and_restart(agent)

        def write_in_time():
            """After 250 ms, the agent answers without waiting any longer for a slow disk."""
            start = time.monotonic()
            put(agent, "plain", str(start))
            return time.monotonic() - start < 0.2 and str(start)

        value = until(write_in_time, agent)
        self.assertEqual(values(self.crash_and_restart(agent)), {"merged": "1", "plain": value})

    @unittest.skipUnless(hasattr(resource, "prlimit"), "it limits the size of the agent's files")
    def test_a_plain_write_and_a_merge_fail_with_the_file(self):
        other = self.agents.start("--kv-file", self.folder / "other")
        put(other, "merged", "1", wait=True)
        agent = self.start()
        put(agent, "large", 16000 * "x", wait=True)
        resource.prlimit(agent.process.pid, resource.RLIMIT_FSIZE, (8000, 8000))
        self.assertEqual(request(agent, "/v1/kv/merge", path=str(self.folder / "other"))[0], 500)
        self.assertEqual(request(agent, "/v1/kv/set", key="a", value="")[0], 500)
        self.assertEqual([run(agent, "delete", "--prefix", "a")[0] for _ in range(2)], [1, 1])
        put(agent, "a", ephemeral=True)


class Import(Case):
    def test_a_restore_of_lost_entries_replaces_no_newer_value(self):
        one, two = self.start_pair()
        backup = self.folder / "backup.json"
        backup.write_text(json.dumps([{"key": key, "value": "monday"} for key in ("kept", "lost")]))
        put(one, "kept", "tuesday", wait=True)
        recipe = _manual.block("docs/troubleshooting.md", "selkie kv import --missing").split()[2:-1]
        self.assertEqual(run(one, *recipe, backup)[0], 0)
        self.assertEqual(values(two), {"kept": "tuesday", "lost": "monday"})

        post(one, "delete", key="lost")
        two.signal(signal.SIGKILL)
        one.until_prints(r"two .*failed", "members")
        self.assertEqual((run(one, *recipe, backup)[0], values(one)), (1, {"kept": "tuesday"}))
        self.assertEqual(run(one, *recipe, "--force", backup)[0], 0)
        self.assertEqual(values(one), {"kept": "tuesday", "lost": "monday"})

    def assert_restore_needs_force(self, agent):
        backup = b'[{"key": "lost", "value": "monday"}]'
        self.assertEqual((run(agent, "import", "--missing", "-", data=backup)[0], values(agent)), (1, {}))
        self.assertEqual(run(agent, "import", "--missing", "--force", "-", data=backup)[0], 0)

    def test_a_restore_of_lost_entries_and_a_second_disk_need_a_machine_that_was_stopped(self):
        one, two = self.start_pair()
        two.signal(signal.SIGTERM)
        one.until_prints(r"two .*left", "members")
        self.assert_restore_needs_force(one)
        self.assertIn("selkie members", run(one, "set", "--wait", "--disks", "2", "a", "1")[2])

    def test_a_restore_of_lost_entries_needs_a_seed_that_the_agent_never_knew(self):
        one = self.agents.start()
        two = self.agents.start("--join", f"{one.address},{_loopback.free_address()}")
        _kv.until_synced(one, two)
        self.assert_restore_needs_force(two)

    def test_a_long_import_shows_its_progress_on_a_terminal(self):
        seed = _loopback.free_address()
        agent = self.agents.start("--join", seed)
        backup = self.folder / "backup.json"
        backup.write_text(json.dumps([{"key": f"k/{i}", "value": ""} for i in range(300)]))
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        with subprocess.Popen(_kv.command(agent, "import", backup), stdout=subprocess.DEVNULL, stderr=terminal):
            os.close(terminal)
            self.agents.start("--join", seed, bind=seed)  # the first batch waits until the new cluster is synced
        self.assertIn(b"256 of 300", os.read(screen, 1000))


class Settings(Case):
    def test_an_agent_without_the_store_says_so_and_is_not_waited_for(self):
        off = self.agents.start("--kv", "off", "--kv-file", self.folder / "kv")
        self.assertIn("--kv-file has no effect with --kv off", off.text())
        for target in ("/v1/kv", "/v1/kv/get?key=a&stale=true", "/v1/kv/watch"):
            self.assertEqual(request(off, target)[0], 409)
        self.assertIn("it runs with --kv off", run(off, "set", "a", "b")[2])
        self.assertRegex(off.run("info")[1], r"store +off\n")
        on = self.agents.start(join=off)
        until(lambda: len(on.members()) == 2, on)
        put(on, "a", wait=True)
        self.assertEqual(list(self.folder.glob("kv*")), [])

    def test_validate_finds_mistakes_and_writes_nothing(self):
        path = self.folder / "kv"
        for flags, code, message in (
            (("--kv-file", path, "--kv-size", "1GiB", "--on", "kv=/bin/true"), 0, ""),
            (("--kv-file", path / "kv"), 0, "must exist when the agent starts"),
            (("--kv-file", self.folder), 1, "a regular file is expected"),
            (("--kv-file", path, "--snapshot", path), 2, "a file of its own"),
            (("--kv-size", "32"), 2, "1024"),
            (("--kv-size", "0"), 2, "use --kv off"),
            (("--kv", "off", "--on", "kv:a=/bin/true"), 2, "would never run"),
            (("--on", "kv:a,event=/bin/true"), 2, "cannot be combined"),
            (("--on", "kv:a/*=/bin/true"), 2, "not a pattern"),
            (("--on", f"kv:{'p' * 256}=/bin/true"), 2, "the limit is 255"),
        ):
            result = _selkie.run("validate", *flags)
            self.assertEqual(result[0], code, result)
            self.assertIn(message, result[2])
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_a_reload_keeps_the_store_and_asks_for_a_restart(self):
        config = self.folder / "agent.conf"
        config.write_text("kv-size 1MiB\n")
        agent = self.agents.start("--config", config)
        put(agent, "a", "1")
        for text, names in ((f"kv-file {config}.kv\n", ["kv-file", "kv-size"]), ("kv off\n", ["kv", "kv-size"])):
            config.write_text(text)
            self.assertEqual(agent.json("reload")["waiting_for_restart"], names)
            self.assertEqual(values(agent), {"a": "1"})
        self.assertRegex(agent.run("info")[1], r"store .*synced, 1 entry, 98 of 1,048,576 bytes\n +in memory only")

    def test_a_full_store_refuses_only_writes_that_enlarge_it(self):
        agent = self.agents.start("--kv-size", "2048")
        put(agent, "a", "v" * 1900)
        self.assertEqual(request(agent, "/v1/kv/set", key="b", value="v" * 100)[0], 507)
        batch = [{"key": "b", "value": "v" * 100}]
        self.assertEqual(request(agent, "/v1/kv/import", entries=batch, stale=True)[0], 507)
        code, _, err = run(agent, "set", "b", "v" * 100)
        self.assertEqual(code, 1)
        self.assertRegex(err, "2048.*--kv-size")
        post(agent, "import", entries=[{"key": "a", "value": "w" * 1900}], stale=True)
        post(agent, "delete", key="a")
        put(agent, "b", "v" * 100)

    def test_both_neighbours_report_that_their_limits_differ(self):
        one = self.agents.start("--kv-size", "1MiB")
        two = self.agents.start("--kv-size", "2MiB", join=one)
        for agent in (one, two):
            agent.until_prints("\nselkie_kv_other_limit_links 1\n", "stats", "--prometheus")
            self.assertRegex(agent.text(), "warning.*limit")
        two.signal(signal.SIGTERM)
        one.until_prints("\nselkie_kv_other_limit_links 0\n", "stats", "--prometheus")

    def test_deletes_that_outgrow_their_space_are_counted_and_logged(self):
        agent = self.agents.start("--kv-size", "64KiB")
        for number in range(4000):  # 1.4 MB: recent deletes may exceed their 1 MiB only by kv-size
            post(agent, "delete", key=f"{number:0255}")
        agent.until_prints("\nselkie_kv_deletes_forgotten_total [1-9]", "stats", "--prometheus")
        self.assertIn("forgets deletes early", agent.text())


class File(Case):
    def test_a_confirmed_write_survives_a_kill_in_the_state_directory_of_systemd(self):
        environment = {"STATE_DIRECTORY": str(self.folder)}
        agent = self.agents.start(environment=environment)
        put(agent, "presence", ephemeral=True)
        put(agent, "a", "1", wait=True)
        agent.signal(signal.SIGKILL)
        agent.exit_code()
        self.assertEqual(stat.S_IMODE((self.folder / "kv").stat().st_mode), 0o600)
        self.assertEqual(values(self.agents.start(environment=environment)), {"a": "1"})

    def test_wait_fails_while_the_file_cannot_be_written(self):
        agent = self.agents.start("--kv-file", self.folder / "kv")
        limit = ["prlimit", "--pid", str(agent.process.pid)]
        subprocess.run([*limit, "--fsize=10000:"], check=True)
        status, answer = request(agent, "/v1/kv/set", key="a", value="v" * 16000, wait=True)
        self.assertEqual(status, 500)
        self.assertIn(f"was made, but is not confirmed: cannot write the file {self.folder}/kv", answer["error"])
        self.assertEqual(list(values(agent)), ["a"])
        self.assertIn("its file cannot be written", agent.run("info")[1])
        subprocess.run([*limit, "--fsize=unlimited:"], check=True)
        until(lambda: request(agent, "/v1/kv/set", key="b", value="", wait=True)[0] == 200, agent)


class Waiting(Case):
    def test_wait_names_the_missing_member(self):
        one, two = self.start_pair("--failed-after", "5m")
        until(lambda: "two" in one.run("members")[1], one)
        two.signal(signal.SIGSTOP)
        connections = [self.enterContext(contextlib.closing(_agents.Connection(one))) for _ in range(3)]
        for number, connection in enumerate(connections):
            connection.request("POST", "/v1/kv/set", json.dumps({"key": str(number), "value": "", "wait": True}))
        code, _, err = run(one, "set", "--wait", "a", "1")
        self.assertEqual(code, 1)
        self.assertIn("no confirmation within 5 s from two", err)
        for connection in connections:
            response = connection.getresponse()
            self.assertEqual((response.status, json.load(response)["missing"]), (504, ["two"]))
        two.signal(signal.SIGCONT)
        until(lambda: len(values(two)) == 4, two)

    def test_reads_wait_until_the_agent_is_synced_unless_they_are_stale(self):
        first = self.agents.start()
        put(first, "a", "1")
        job = "selkie/jobs/0123456789abcdef/last"
        post(first, "import", entries=[{"key": job, "value": "newer"}], stale=True)
        late = self.agents.start("--join", _loopback.free_address())
        put(late, "b", "2", stale=True)
        waiting = [_kv.start(late, "get", "a"), _kv.start(late, "list")]
        restore = self.enterContext(contextlib.closing(_agents.Connection(late)))
        backup = [{"key": job, "value": "older"}]
        restore.request("POST", "/v1/kv/import", json.dumps({"entries": backup, "wait": True}))
        watch, stale = (self.enterContext(_kv.open_stream(late, f"/v1/kv/watch?stale={s}")) for s in ("false", "true"))
        self.assertEqual(run(late, "get", "--stale", "b")[:2], (0, b"2"))
        if _kv.status(late)["synced"]:
            self.skipTest("the machine is so slow that the agent was alone for 15 s")
        late.run("join", first.address)
        outputs = [process.communicate(timeout=DEADLINE)[0] for process in waiting]
        self.assertEqual((outputs[0], len(outputs[1].splitlines())), (b"1", 4))
        self.assertEqual([json.loads(watch.readline()).get("key") for _ in range(4)], ["a", "b", job, None])
        own, *caught_up, synced = [json.loads(stale.readline()).get("key") for _ in range(4)]
        self.assertEqual((own, sorted(caught_up), synced), ("b", ["a", job], None))  # writes arrive in any order
        self.assertEqual(json.load(restore.getresponse())["skipped"], 1)
        self.assertEqual(values(late, job), {job: "newer"})
        self.assertIn("the key-value store is synced", late.text())

    def test_waiting_reads_block_no_other_request_and_are_answered_when_the_agent_stops(self):
        address = _loopback.free_address()
        agent = self.agents.start("--join", address, bind=address)  # without any seed, it would be synced at once
        readers = []
        for _ in range(80):  # more than the server has slots
            readers.append(self.enterContext(contextlib.closing(_agents.Connection(agent))))
            readers[-1].request("GET", "/v1/kv/get?key=a")
        self.assertIn("not synced", post(agent, "delete", key="a", wait=True)["warning"])
        self.assertFalse(_kv.status(agent)["synced"])
        put(agent, "a")
        watch = _kv.start(agent, "watch", "--stale")
        self.assertEqual(watch.stdout.readline(), b"set a\n")
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        self.assertLessEqual({reader.getresponse().status for reader in readers}, {503, 200})  # 200: alone for 15 s
        self.assertEqual(watch.communicate(timeout=DEADLINE)[1], b"selkie kv: the agent exited\n")
        self.assertEqual(watch.returncode, 1)


class SlowReaders(Case):
    def test_a_stuck_watch_gets_the_latest_value_or_is_dropped_alone(self):
        agent = self.agents.start("--kv-size", "100kB")
        hot = self.enterContext(_kv.open_stream(agent, "/v1/kv/watch?stale=true&prefix=hot"))
        stuck = self.enterContext(_kv.open_stream(agent, "/v1/kv/watch?stale=true"))
        for number in range(100):  # more than the socket holds
            put(agent, "hot", f"{number:16000}")
        for number in range(20):  # the TTL makes room for the next keys
            until(lambda: _kv.status(agent)["entries"] == 1, agent)
            batch = [{"key": f"{number}/{key:0200}", "value": "", "ttl_s": 0.001} for key in range(220)]
            until(lambda: request(agent, "/v1/kv/import", entries=batch, stale=True)[0] == 200, agent)
        self.assertEqual(stuck.read().splitlines()[-1], b'{"kind":"lost"}')
        self.assertEqual(agent.text().count("dropped a watch"), 1)
        seen = []
        while seen[-1:] != [99]:
            seen += [int(change["value"]) for change in [json.loads(hot.readline())] if change["kind"] != "synced"]
        self.assertEqual(seen, sorted(set(seen)))
        self.assertLess(len(seen), 100)

    def test_an_interrupted_export_is_not_valid_json(self):
        agent = self.agents.start()
        for number in range(100):
            put(agent, str(number), "v" * 16000)
        export = _kv.start(agent, "export", "--stale")
        first = export.stdout.read(1)
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        rest, err = export.communicate(timeout=DEADLINE)
        self.assertEqual(export.returncode, 1)
        self.assertIn(b"the output is incomplete", err)
        self.assertRaises(ValueError, json.loads, first + rest)


if __name__ == "__main__":
    unittest.main()
