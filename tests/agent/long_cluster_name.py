"""A machine moves to another cluster with all its stored files, and serves nothing of the old cluster."""

import signal
import unittest

import _agents
import _selkie
from _agents import request, until


class Move(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.snapshot = self.agents.folder / "snapshot"
        self.saved_catalog = self.agents.folder / "snapshot.catalog"
        self.flags = ["--profile", "local"]

    def start(self, cluster, name, *flags, **options):
        return self.agents.start(*self.flags, "--cluster", cluster, "--name", name, *flags, name=name, **options)

    def start_mover(self, cluster, **options):
        files = ("--snapshot", self.snapshot, "--kv-file", self.agents.folder / "store")
        return self.start(cluster, "mover", *files, **options)

    def check_move(self):
        database = self.start("prod", "database", "--service", "db:5432 id=main")
        mover = self.start_mover("prod", join=database)
        address, database_address = mover.address, database.address
        self.assertEqual(database.run("kv", "set", "password", "secret")[0], 0)
        mover.until_prints("secret", "kv", "get", "password")
        mover.until_prints("db", "services")
        database.signal(signal.SIGKILL)  # a restarted agent lists a failed member after a second
        until(lambda: mover.members()[database_address] == "failed", mover)
        mover.signal(signal.SIGTERM)
        mover.exit_code()
        self.assertIn(database_address, self.saved_catalog.read_text())
        saved_file = self.saved_catalog.stat().st_ino

        other = self.start("dev", "other", "--kv-file", self.agents.folder / "other-store")
        mover = self.start_mover("dev", join=other, bind=address)
        until(lambda: self.saved_catalog.stat().st_ino != saved_file, mover)  # it has restored all that it will
        self.assertEqual(set(mover.members()), {address, other.address})
        self.assertNotIn("db", mover.run("services")[1])
        self.assertNotIn(database_address, self.saved_catalog.read_text())
        self.assertEqual(mover.run("kv", "set", "--wait", "moved", "yes")[0], 0)
        for agent in mover, other:
            self.assertEqual(request(agent, "GET", "kv/password")[0], 404)

    def test_without_a_key(self):
        self.check_move()

    def test_with_the_same_key(self):
        key = self.agents.folder / "key"
        key.touch(0o600)
        key.write_text(_selkie.run("keygen")[1])
        self.flags += ["--key", key]
        self.check_move()


if __name__ == "__main__":
    unittest.main()
