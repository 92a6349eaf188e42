"""The saved records of other members. They take effect half a minute after the agent has found its cluster.

db-1 wrote state/cut.snapshot and cut.snapshot.catalog with cluster.key, after web-2 and web-3 had failed together. Each
had an instance of the service web, with an implied `strict`."""

import hashlib
import pathlib
import socket
import sys
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
from agent import Case, until  # noqa: E402

FAILED_AT_MS = (0x1A2BFB24771, 0x1A2BFB24772)
FLAGS = ("--bind", "127.0.0.1:0", "--key", "cluster.key", "--failed-after", "100s")


class Catalog(Case):
    def make_failures_recent(self, snapshot):
        """Otherwise the agent would have forgotten the members."""
        contents = snapshot.read_bytes()[:-16]
        for then in FAILED_AT_MS:
            contents = contents.replace(then.to_bytes(8, "little"), int(time.time() * 1000).to_bytes(8, "little"))
        snapshot.write_bytes(contents + hashlib.blake2b(contents, digest_size=16).digest())

    def test_the_instances_of_doubted_members_are_kept(self):
        for host in "127.0.5.2", "127.0.5.3":  # the failed members stay silent
            silent = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
            silent.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            silent.bind((host, 17946))
        self.make_failures_recent(self.folder / "cut.snapshot")
        self.start(*FLAGS, "--name", "other")
        seed = self.info["address"]
        self.start(*FLAGS, "--name", "db-1", "--dns", "127.0.0.1:0", "--snapshot", "cut.snapshot", "--join", seed)
        self.selkie("wait --members 2 --timeout 100s")
        self.assertIn("incomplete", self.api("services"))
        self.selkie("services", code=1)
        self.selkie("services --stale")
        self.assertEqual(self.resolve("unknown"), (2, 0))

        until(lambda: self.resolve("web") == (0, 2), "the kept instances")


if __name__ == "__main__":
    unittest.main()
