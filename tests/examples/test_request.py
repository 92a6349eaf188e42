"""The example of docs/requests.md: its callbacks find their node."""

import os
import subprocess
import unittest

from test_member import SECONDS

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "request")


@unittest.skipUnless(os.path.exists(PROGRAM), "built without libuv or libsodium")
class Request(unittest.TestCase):
    def test_the_owner_responds(self):
        done = subprocess.run([PROGRAM, "127.0.0.1:0", "colour"], capture_output=True, text=True, timeout=SECONDS)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "colour\n", ""))


if __name__ == "__main__":
    unittest.main()
