"""Handlers of the key-value store: what they get, also when they are slow, fail or are reloaded."""

import fcntl
import json
import os
import signal
import sys
import unittest

import _agents
import _kv
import _manual
from _agents import until
from _kv import post, put


class Handlers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.config = cls.agents.folder / "agent.conf"
        cls.config.write_text("log-level info\n")
        cls.other = cls.agents.start("--kv-size", "700kB")
        cls.agent = cls.agents.start("--kv-size", "700kB", "--name", "one", "--config", cls.config, join=cls.other)
        _kv.until_synced(cls.agent)

    def setUp(self):
        self.handler = _kv.Handler(self.agents.folder, self._testMethodName)
        self.addCleanup(self.handler.hold.unlink, missing_ok=True)

    def configure(self, *lines):
        self.config.write_text("".join(f"{line}\n" for line in lines))
        self.assertEqual(self.agent.run("reload")[0], 0)

    def test_a_stop_of_the_agent_does_not_end_the_input_early(self):
        state, program = self.agents.folder / "state", self.agents.folder / "replace"
        trap = "trap 'cat >new && mv new state; exit' TERM"
        program.write_text(f"#!/bin/sh\ncd {state.parent}\n{trap}\ntouch began\nsleep 1000 & wait\n")
        program.chmod(0o755)
        config = self.agents.folder / "stopping.conf"
        config.write_text("kv on\n")
        agent = self.agents.start("--config", config)
        for number in range(200):  # more than a pipe holds
            put(agent, f"ban/{number}", 1000 * "x-")
        config.write_text(f"kv on\non kv:ban/={program}\n")
        self.assertEqual(agent.run("reload")[0], 0)
        until((self.agents.folder / "began").exists, agent)
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        self.assertFalse(state.exists())

    def test_the_first_run_has_all_entries_of_the_cluster(self):
        put(self.other, "first/a", "$(reboot)\n\x1b")
        put(self.other, "first/b", "2")
        put(self.other, "firstborn")
        empty = _kv.Handler(self.agents.folder, "empty")
        flags = ("--on", f"kv:first/={self.handler.program}", "--on", f"kv:nothing={empty.program}")
        late = self.agents.start("--name", "late", *flags, join=self.other)
        self.assertEqual(self.handler.changes(0), ("yes", [("first/a", "$(reboot)\n\x1b"), ("first/b", "2")]))
        self.assertEqual(empty.changes(0), ("yes", []))
        names = ("SELKIE_EVENT", "SELKIE_KV_PREFIX", "SELKIE_SELF_NAME", "SELKIE_SELF_ADDRESS")
        self.assertEqual([self.handler.run(0)[name] for name in names], ["kv", "first/", "late", late.address])

        self.handler.hold.touch()
        post(self.other, "delete", key="first/a")
        self.assertEqual(self.handler.changes(1), ("no", [("first/a", None)]))
        late.signal(signal.SIGTERM)
        self.assertEqual(late.exit_code(), 0)
        self.assertRaises(ProcessLookupError, os.kill, self.handler.run(1)["pid"], 0)

    def test_a_killed_agent_takes_only_running_handlers_and_their_children_with_it(self):
        def is_running(handler):
            with open(f"{handler.path}.running", "w") as lock:
                try:
                    fcntl.lockf(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except OSError:
                    return True
            return False

        daemon = _kv.Handler(self.agents.folder, "daemon")
        self.addCleanup(daemon.hold.unlink)
        daemon.hold.touch()
        self.handler.hold.touch()
        ended = self.agents.folder / "ended"
        starter = f"[ $SELKIE_KV_FULL = no ] && exec touch {ended}; {daemon.program} &"
        flags = ("--on", f"kv:kill=sh -c '{self.handler.program}; true'", "--on", f"kv:kill=sh -c '{starter}'")
        agent = self.agents.start(*flags, "--handler-timeout", "1h")  # alone: others would wait for its confirmations
        self.handler.run(0), daemon.run(0)
        put(agent, "kill")
        until(ended.exists, agent)  # so the run that started the daemon is over
        self.assertTrue(is_running(self.handler))
        agent.signal(signal.SIGKILL)
        agent.exit_code()
        self.assertEqual("a running kv handler survives" in agent.text(), _agents._selkie.PORTABLE)
        notices = _agents._selkie.run("validate", "--bind", "127.0.0.1:0", "--on", "kv=/bin/cat")[2]
        self.assertEqual("a running kv handler survives" in notices, _agents._selkie.PORTABLE)
        if not _agents._selkie.PORTABLE:
            until(lambda: not is_running(self.handler))
        self.assertTrue(is_running(daemon))

    def test_the_example_of_the_manual_keeps_its_list(self):
        script, banned = self.agents.folder / "apply-bans", self.agents.folder / "banned"
        script.write_text(_manual.block("docs/kv.md", "#!/usr/bin/env python3"))
        banned.write_text("192.0.2.1\n")
        put(self.agent, "ban/192.0.2.2")
        put(self.agent, "ban/192.0.2.3")
        self.configure(f"on kv:ban/={sys.executable} -S {script} {banned}")
        until(lambda: banned.read_text() == "192.0.2.2\n192.0.2.3\n", self.agent)
        for key in ("ban/no address", "ban/192.0.2.4"):
            put(self.agent, key)
        post(self.agent, "delete", key="ban/192.0.2.2")
        until(lambda: banned.read_text() == "192.0.2.3\n192.0.2.4\n", self.agent)

    def test_a_slow_handler_gets_what_changed_meanwhile_in_one_run(self):
        put(self.agent, "slow/gone")
        self.handler.hold.touch()
        self.configure(f"on kv:slow/={self.handler.program}")
        self.handler.run(0)
        for number in range(20):
            put(self.agent, "slow/counter", str(number))
        post(self.agent, "delete", key="slow/gone")
        put(self.agent, "slow/counter", "mine", ephemeral=True)
        self.handler.hold.unlink()
        changes = [("slow/counter", "19"), ("slow/gone", None), ("slow/counter", "mine")]
        self.assertEqual(self.handler.changes(1), ("no", changes))

    def test_thousands_of_changes_are_delivered_once(self):
        self.handler.hold.touch()
        self.configure(f"on kv:n/={self.handler.program}")
        self.handler.run(0)
        for number in range(17):  # more than the agent frees in one step
            post(self.agent, "import", entries=[{"key": f"n/{number}/{key}", "value": ""} for key in range(250)])
        self.handler.hold.unlink()
        self.assertEqual(len(self.handler.run(1)["changes"]), 4250)
        put(self.agent, "n/0/0", "1")
        self.assertEqual(self.handler.changes(2), ("no", [("n/0/0", "1")]))

    def test_a_write_that_changes_neither_value_nor_ttl_does_not_run_the_handler(self):
        settings = [{"key": "same/port", "value": "80"}, {"key": "same/workers", "value": "4"}]
        post(self.other, "import", entries=settings, wait=True)
        self.configure(f"on kv:same/={self.handler.program}")
        self.handler.run(0)
        for agent in (self.other, self.agent):
            post(agent, "import", entries=settings, wait=True)
            put(agent, "same/port", "80", wait=True)
            result = _kv.run(agent, "import", "--replace", "same/", "-", "--wait", data=json.dumps(settings).encode())
            self.assertEqual(result[0], 0)
        put(self.other, "same/new", "1")
        self.assertEqual(self.handler.changes(1), ("no", [("same/new", "1")]))
        for number, ttl_s in enumerate((3600, 3600, None), 2):  # a TTL is added, renewed and removed
            put(self.other, "same/port", "80", ttl_s=ttl_s)
            self.assertEqual(self.handler.changes(number), ("no", [("same/port", "80")]))

    def test_a_change_of_a_key_that_the_current_run_has_read_is_not_lost(self):
        self.configure(f"on kv:again={self.handler.program}")
        self.handler.run(0)
        self.handler.hold.touch()
        put(self.agent, "again", "1")
        self.assertEqual(self.handler.changes(1), ("no", [("again", "1")]))
        put(self.agent, "again", "2")
        self.handler.hold.unlink()
        self.assertEqual(self.handler.changes(2), ("no", [("again", "2")]))

    def test_a_failed_run_is_repeated_and_its_output_is_not_logged(self):
        put(self.agent, "fail/a", "hunter2")
        self.handler.fail.touch()
        self.handler.hold.touch()
        self.configure(f"on kv:fail/={self.handler.program}")
        self.handler.run(0)
        self.handler.fail.unlink()
        self.handler.hold.unlink()
        self.assertEqual(self.handler.changes(1), ("yes", [("fail/a", "hunter2")]))
        self.handler.fail.touch()
        self.handler.hold.touch()
        post(self.agent, "delete", key="fail/a")
        self.handler.hold.unlink()
        self.handler.run(2)
        self.handler.fail.unlink()
        put(self.agent, "fail/b", "2")
        until(lambda: self.handler.changes(-1) == ("no", [("fail/a", None), ("fail/b", "2")]), self.agent)
        self.assertIn("failed with exit code 1. Its output is withheld", self.agent.text())
        self.assertNotIn("hunter2", self.agent.text() + self.agent.run("monitor", "--last", "2000")[1])
        self.assertRegex(_kv.open_stream(self.agent, "/v1/metrics").read(), rb"\nselkie_handlers_failed_total [1-9]")

    def test_a_run_that_times_out_is_repeated_even_if_it_exits_with_0(self):
        script = f"trap \"exit 0\" TERM; echo $SELKIE_KV_FULL >>{self.handler.path}; sleep 600 & wait"
        self.configure("handler-timeout 200ms", f"on kv:none=sh -c '{script}'")
        until(lambda: self.handler.path.exists() and self.handler.path.read_text().startswith("yes\nyes\n"), self.agent)

    def test_a_handler_need_not_read_its_input(self):
        for number in range(8):  # more than a pipe holds
            put(self.agent, f"unread/{number}", "v" * 16000)
        self.configure(f"on kv:unread/=sh -c 'echo $SELKIE_KV_FULL >>{self.handler.path}'")
        until(self.handler.path.exists, self.agent)
        for number in range(8):
            post(self.agent, "delete", key=f"unread/{number}")
        until(lambda: self.handler.path.read_text().startswith("yes\nno\n"), self.agent)

    def test_a_reload_restarts_only_changed_handlers_and_never_overlaps_them(self):
        kept = _kv.Handler(self.agents.folder, "kept")
        put(self.agent, "reload/a", "1")
        self.handler.hold.touch()
        self.configure(f"on kv:reload/={self.handler.program}", f"on kv:reload/={kept.program}")
        self.handler.run(0), kept.run(0)
        logged = len(self.agent.text())
        self.configure(f"on kv:reload/={kept.program}", f"on kv:reload/={self.handler.program} --changed")
        put(self.agent, "reload/b", "2")
        self.assertEqual(kept.changes(1), ("no", [("reload/b", "2")]))
        self.handler.hold.unlink()
        self.assertEqual(self.handler.changes(1), ("yes", [("reload/a", "1"), ("reload/b", "2")]))
        self.assertNotIn("failed with", self.agent.text()[logged:])  # a second run at once cannot take the lock

    def test_a_handler_that_falls_too_far_behind_gets_a_full_run(self):
        self.handler.hold.touch()
        self.configure(f"on kv:far/={self.handler.program}")
        self.handler.run(0)
        for number in range(26):
            batch = [{"key": f"far/{number}/{key:0200}", "value": "", "ttl_s": 0.001} for key in range(220)]
            until(lambda: _kv.request(self.agent, "/v1/kv/import", entries=batch)[0] == 200, self.agent)
        until(lambda: not _kv.entries(self.agent, "far/"), self.agent)
        put(self.agent, "far/last", "1")
        self.handler.hold.unlink()
        self.assertEqual(self.handler.changes(1), ("yes", [("far/last", "1")]))
        self.assertIn("fell too far behind", self.agent.text())


if __name__ == "__main__":
    unittest.main()
