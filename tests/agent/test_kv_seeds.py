"""The store of an agent that cannot reach its cluster. This mostly waits, for the timeout of a read."""

import socket
import unittest

import _agents
from _kv import run


class SilentSeeds(unittest.TestCase):
    def test_an_agent_whose_seeds_are_silent_does_not_pretend_to_have_the_store(self):
        seed = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        seed.bind(("127.0.0.1", 0))
        agents = self.enterContext(_agents.Agents())
        ran = agents.folder / "ran"
        agent = agents.start("--join", f"127.0.0.1:{seed.getsockname()[1]}", "--on", f"kv=touch {ran}")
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
        code, _, err = run(agent, "set", "--wait", "a", "2")
        self.assertEqual(code, 0)
        self.assertIn("warning: no other member has the write", err)


if __name__ == "__main__":
    unittest.main()
