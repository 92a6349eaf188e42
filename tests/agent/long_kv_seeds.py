"""The store of an agent that cannot reach its cluster. This mostly waits, for the timeout of a read."""

import signal
import unittest

import _agents
import _kv
import _loopback
from _kv import run


class SilentSeeds(unittest.TestCase):
    def test_an_agent_whose_seeds_are_silent_does_not_pretend_to_have_the_store(self):
        seed = _loopback.free_address()
        agents = self.enterContext(_agents.Agents())
        ran = agents.folder / "ran"
        agent = agents.start("--join", seed, "--on", f"kv=touch {ran}")
        code, out, err = run(agent, "export")
        self.assertEqual((code, out), (1, b""))
        self.assertRegex(err, "none of the agent's seeds has answered.*--stale")
        self.assertFalse(ran.exists())
        for arguments in (("delete", "--wait", "a"), ("set", "--wait", "a", "1")):
            code, _, err = run(agent, *arguments)
            self.assertEqual(code, 1)
            self.assertIn("is not confirmed: none of the agent's seeds has answered", err)
        self.assertEqual(run(agent, "get", "a")[:2], (0, b"1"))
        self.assertIn("its entries may be outdated", agent.text())
        self.assertIn("not compared with another member's store", agent.run("info")[1])
        code, _, err = run(agent, "set", "--wait", "a", "2")
        self.assertEqual(code, 0)
        self.assertIn("warning: no other member has the write", err)

        warning = "none of the agent's seeds has answered"
        for arguments, expected in ((("get", "a"), 0), (("get", "b"), 1), (("list",), 0), (("set", "a", "3"), 0)):
            code, _, err = run(agent, *arguments)
            self.assertEqual((code, warning in err), (expected, True), err)
        with _kv.start(agent, "watch") as watch:
            watch.stdout.readline()
            watch.kill()
            self.assertIn(warning, watch.stderr.read().decode())
        agents.start(bind=seed)
        _agents.until(lambda: not _kv.status(agent)["seeds_silent"], agent)
        _agents.until(lambda: not agent.json("info")["searching"], agent)  # a seed answers before it is a member
        self.assertEqual(run(agent, "get", "a"), (0, b"3", ""))

    def test_a_lone_agent_on_loopback_is_synced_at_once(self):
        agent = self.enterContext(_agents.Agents()).start()
        self.assertEqual(agent.run("wait", "--synced", "--timeout", "5s")[0], 0)
        self.assertEqual(run(agent, "set", "--wait", "a", "1"), (0, b"", ""))  # it looks for nobody

    def test_an_agent_that_is_cut_off_from_the_members_of_its_snapshot_does_not_empty_its_handler(self):
        agents = self.enterContext(_agents.Agents())
        snapshot = ("--snapshot", agents.folder / "snapshot")
        other = agents.start()
        agent = agents.start(*snapshot, join=other)
        _kv.until_synced(other, agent)
        _kv.put(other, "ban/1", "ssh", wait=True)
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)

        other.signal(signal.SIGSTOP)
        handler = _kv.Handler(agents.folder, "runs")
        agent = agents.start(*snapshot, "--on", f"kv={handler.program}")
        self.assertEqual(run(agent, "export")[:2], (1, b""))  # after 20 s
        self.assertEqual(handler.runs(), [])
        self.assertFalse(_kv.status(agent)["has_met_member"])
        other.signal(signal.SIGCONT)
        self.assertEqual(handler.changes(0), ("yes", [("ban/1", "ssh")]))
        self.assertTrue(_kv.status(agent)["has_met_member"])


if __name__ == "__main__":
    unittest.main()
