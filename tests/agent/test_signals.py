"""Signals and successors while an agent starts or stops."""

import signal
import subprocess
import unittest

import _agents
from _agents import until


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        self.hold = self.folder / "hold"

    def script(self, text):
        """In the script, `hold` waits while the file of that name exists."""
        path = self.folder / "script"
        hold = "hold() { touch held; while [ -e hold ]; do sleep 0.05; done; }"
        path.write_text(f"#!/bin/sh\ncd {self.folder}\n{hold}\n{text}\n")
        path.chmod(0o755)
        self.hold.touch()
        return path

    def until_held(self):
        until((self.folder / "held").exists)


class Starting(Case):
    def test_sighup_during_the_start_reloads_afterwards(self):
        """The agent waits for the snapshot of a predecessor, whose service is still stopping."""
        handler = self.script('[ "$SELKIE_IS_LEADER" = yes ] && touch led || [ ! -e led ] || hold')
        snapshot = ("--snapshot", self.folder / "snapshot")
        old = self.agents.start(*snapshot, "--election", "db quorum=1", "--on", f"leader:db={handler}")
        until((self.folder / "led").exists, old)
        old.signal(signal.SIGTERM)
        self.until_held()
        self.agents.all.append(new := _agents.Agent(self.folder, "new", *snapshot))
        until(lambda: "waiting for another agent" in new.text(), new)
        new.signal(signal.SIGHUP)
        self.hold.unlink()
        until(lambda: "reloaded the settings" in new.text(), new)


class Stopping(Case):
    def leave_with_a_handler_that_lingers(self):
        agent = self.agents.start("--on", "event=" + str(self.script("trap '' TERM; hold")), name="same")
        agent.run("event", "deploy")
        self.until_held()
        self.assertEqual(agent.run("leave"), (0, "", ""))
        until(lambda: not agent.is_listening(), agent)
        return agent

    def test_an_agent_leaves_the_socket_of_its_successor_alone(self):
        old = self.leave_with_a_handler_that_lingers()
        new = self.agents.start(name="same")
        self.hold.unlink()
        self.assertEqual(old.exit_code(), 0)
        self.assertTrue(new.is_listening())

    def test_signals_do_not_kill_an_agent_that_has_left(self):
        agent = self.leave_with_a_handler_that_lingers()
        agent.signal(signal.SIGHUP)
        agent.signal(signal.SIGTERM)
        self.hold.unlink()
        self.assertEqual(agent.exit_code(), 0)

    def test_the_first_sigterm_after_a_leave_lets_the_service_stop(self):
        handler = self.script('[ "$SELKIE_IS_LEADER" = yes ] && touch runs || [ ! -e runs ] || { hold; rm runs; }')
        agent = self.agents.start("--election", "db quorum=1", "--on", f"leader:db={handler}")
        until((self.folder / "runs").exists, agent)
        leave = self.enterContext(subprocess.Popen([_agents._selkie.SELKIE, "leave", "--socket", agent.socket]))
        self.addCleanup(leave.kill)
        self.until_held()
        agent.signal(signal.SIGTERM)
        self.assertTrue(agent.is_listening())
        self.hold.unlink()
        self.assertEqual((agent.exit_code(), leave.wait(_agents.DEADLINE)), (0, 0))
        self.assertFalse((self.folder / "runs").exists())

    def test_a_skipped_check_is_no_error_at_the_stop(self):
        (directory := self.folder / "consul.d").mkdir(mode=0o700)
        (directory / "disk.json").touch(mode=0o600)
        (directory / "disk.json").write_text('{"check": {"name": "disk", "args": ["true"], "interval": "10s"}}')
        agent = self.agents.start("--consul-files", directory)
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        self.assertNotIn("selkie agent:", agent.text())


if __name__ == "__main__":
    unittest.main()
