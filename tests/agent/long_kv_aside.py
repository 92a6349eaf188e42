"""An agent whose store file has another cluster name or key keeps it aside. The file neither harms the cluster nor is
lost. tests/uv/test_kv_files.c has more situations."""

import signal
import unittest

import _agents
import _kv
from _agents import _selkie, until
from _kv import put, run, status, values


class FileAside(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        self.old_key, self.new_key = self.make_key("old.key"), self.make_key("new.key")

    def make_key(self, name):
        path = self.folder / name
        path.write_text(_selkie.run("keygen")[1])
        path.chmod(0o600)
        return path

    def start(self, name, key, *flags, **options):
        flags += ("--name", name, "--key", key, "--kv-file", self.folder / f"{name}.kv")
        return self.agents.start(*flags, **options)

    def start_pair(self, key):
        one = self.start("one", key)
        two = self.start("two", key, join=one)
        _kv.until_synced(one, two)
        return one, two

    def stop(self, *agents):
        for agent in agents:
            agent.signal(signal.SIGTERM)
            self.assertEqual(agent.exit_code(), 0)

    def test_a_machine_that_missed_a_key_rotation_catches_up(self):
        keyring = self.folder / "one.key"
        keyring.write_text(self.old_key.read_text())
        keyring.chmod(0o600)
        one = self.start("one", keyring)
        two = self.start("two", self.old_key, join=one)
        _kv.until_synced(one, two)
        put(one, "kept", "1", wait=True)
        put(one, "deleted", "1", wait=True)
        self.stop(two)
        keyring.write_text(self.new_key.read_text())
        one.json("reload")
        _kv.post(one, "delete", key="deleted")
        put(one, "new", "1")
        self.stop(one)

        two = self.start("two", self.new_key)  # the oldest member, with an empty store
        one = self.start("one", keyring, join=two)
        _kv.until_synced(one, two)
        self.assertEqual(values(two), {"kept": "1", "new": "1"})
        self.assertFalse(status(two)["file_aside"])
        until(lambda: status(one)["file_aside_members"] == 0, one)
        self.assertEqual([path.name for path in self.folder.glob("*.aside*")], ["two.kv.aside"])

        self.stop(two)
        two = self.start("two", self.new_key, join=one)
        self.assertIn(f"{self.folder}/two.kv.aside was kept aside", two.run("info")[1])
        (self.folder / "two.kv.aside").unlink()
        self.assertNotIn("aside", two.run("info")[1])

    def test_after_an_offline_change_of_the_key_only_agents_with_files_wait_for_a_merge(self):
        one, two = self.start_pair(self.old_key)
        put(one, "ban/1", "ssh", wait=True)
        self.stop(one, two)
        self.stop(self.start("one", self.new_key))  # the state has to survive a restart
        handler = _kv.Handler(self.folder, "runs")
        one = self.start("one", self.new_key)
        new = self.start("new", self.new_key, "--on", f"kv={handler.program}", join=one)
        two = self.start("two", self.new_key, "--service", "web:80 id=on-two", join=one)
        self.assertEqual(handler.changes(0), ("yes", []))
        for agent in (one, two, new):
            until(lambda: "on-two" in str(_agents.request(agent, "GET", "targets")), agent)
        self.assertEqual([status(agent)["synced"] for agent in (one, two, new)], [False, False, True])
        self.assertEqual([status(agent)["file_aside"] for agent in (one, two, new)], [True, True, False])
        until(lambda: status(new)["file_aside_members"] == 2, new)
        self.assertIn("another cluster name or key, and is kept aside", one.run("info")[1])
        self.assertNotIn("aside", new.run("info")[1])
        self.assertIn("\nselkie_kv_file_aside 1\n", one.run("stats", "--prometheus")[1])

        code, _, err = run(two, "merge", self.folder / "two.kv.aside")
        self.assertEqual(code, 0, err)
        self.assertEqual(handler.changes(1), ("no", [("ban/1", "ssh")]))
        _kv.until_synced(one, two, new)
        for agent in (one, two, new):
            self.assertEqual(values(agent), {"ban/1": "ssh"})
            self.assertFalse(status(agent)["file_aside"])


if __name__ == "__main__":
    unittest.main()
