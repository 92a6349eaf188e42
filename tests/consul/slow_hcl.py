"""Consul and selkie read the same 1,000 random files in HCL, and list the same services and checks. SELKIE_SEED repeats
the files."""

import os
import random
import socket

import _lab
import slow_differences
from _lab import _namespaces
from slow_differences import BOTH, accepted, compare
import _hcl  # after _lab, which finds tests/agent

SEED = int(os.environ.get("SELKIE_SEED") or random.randrange(10**6))
ROUNDS, FILES = 10, 100  # an agent runs at most 1,024 checks


class RandomFiles(slow_differences.Both):
    def test_both_list_the_same_services_and_checks(self):
        print(f"SELKIE_SEED={SEED}", flush=True)
        self.enterContext(_namespaces.call(self.here.host, socket.create_server, ("127.0.0.1", 8080)))
        generator, allowed = random.Random(SEED), accepted("answers") | accepted("directory")
        for first in range(0, ROUNDS * FILES, FILES):
            names = (f"s{number}" for number in range(first, first + FILES))
            for number, (_, _, text) in enumerate(_hcl.random_files(generator, "http://127.0.0.1:8080/", names)):
                (self.directory / f"{number}.hcl").write_bytes(text.encode())
            for response in self.send("PUT agent/reload"):
                self.assertEqual(response.status, 200, response.text)
            for path in "agent/services", "agent/checks":
                theirs, ours = (self.here.get(path, address) for address in BOTH)
                self.assertGreater(len(theirs), FILES)
                self.assertEqual(set(theirs), set(ours))
                for name in theirs:
                    pair = theirs[name], ours[name]
                    self.assertEqual(set(compare(path, *pair)) - allowed, set(), pair)


if __name__ == "__main__":
    _lab.main()
