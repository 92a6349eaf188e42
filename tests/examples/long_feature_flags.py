"""The feature flags of docs/library.md: a flag outlives the member that set it, and reaches a later member."""

import os
import subprocess
import tempfile
import unittest

import _terminal
from test_member import SECONDS, free_address

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "feature_flags")


@unittest.skipUnless(os.path.exists(PROGRAM), "built without libuv or libsodium")
class FeatureFlags(unittest.TestCase):
    def test_a_flag_reaches_present_and_later_members(self):
        key, seed = self.enterContext(tempfile.NamedTemporaryFile("w")), free_address()
        key.write("1" * 64 + "\n")
        key.flush()
        first = _terminal.start(self, PROGRAM, key.name, seed)
        for value in ("on", "off"):
            subprocess.run([PROGRAM, key.name, "127.0.0.1:0", seed, "flags/a", value], check=True, timeout=SECONDS)
            self.assertEqual(first.output.readline(), f"flags/a is {value}\n")
        later = _terminal.start(self, PROGRAM, key.name, "127.0.0.1:0", seed)
        self.assertEqual(later.output.readline(), "flags/a is off\n")


if __name__ == "__main__":
    unittest.main()
