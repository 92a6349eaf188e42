"""The list `failed` of the saved catalog, and the state of the records in section 7 of member data.

db-1 wrote state/cut.snapshot and cut.snapshot.catalog with cluster.key. First api-4 had failed alone, with an instance
of the service api. Later web-2 and web-3 had failed together, each with an instance of the service web. Only their
records have the tag v1.2, and the records are restored only if they match section 7 in the snapshot."""

import hashlib
import socket
import sys
import time
import unittest

sys.dont_write_bytecode = True
from agent import KEYED, Case, until  # noqa: E402

FAILED_AT_MS = (0x1A2C349276F, 0x1A2C349CBEA)
FLAGS = (*KEYED, "--failed-after", "100s")
SERVFAIL = 2


class Catalog(Case):
    def make_failures_recent(self, snapshot):
        """Afterwards, only the list `failed` says that api-4 did not fail together with the others."""
        contents = snapshot.read_bytes()[:-16]
        for then in FAILED_AT_MS:
            contents = contents.replace(then.to_bytes(8, "little"), int(time.time() * 1000).to_bytes(8, "little"))
        snapshot.write_bytes(contents + hashlib.blake2b(contents, digest_size=16).digest())

    def test_the_instance_of_a_member_that_failed_alone_is_not_kept(self):
        for host in "127.0.6.2", "127.0.6.3", "127.0.6.4":  # the failed members stay silent
            silent = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
            silent.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            silent.bind((host, 17946))
        self.make_failures_recent(self.folder / "cut.snapshot")
        self.start(*FLAGS, "--name", "other")
        seed = self.info["address"]
        self.start(*FLAGS, "--name", "db-1", "--dns", "127.0.0.1:0", "--snapshot", "cut.snapshot", "--join", seed)

        until(lambda: self.resolve("v1.2.web.service") == (0, 2), "the kept instances")
        until(lambda: self.resolve("api.service")[0] != SERVFAIL, "an answer for api")
        self.assertEqual(self.resolve("api.service")[1], 0)


if __name__ == "__main__":
    unittest.main()
