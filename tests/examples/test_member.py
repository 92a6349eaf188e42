"""The program of the README: members with the same key meet, and it says what is wrong."""

import os
import subprocess
import tempfile
import unittest

import _terminal
from _loopback import free_address

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "member")
SECONDS = 60  # far more than anything here takes


@unittest.skipUnless(os.path.exists(PROGRAM), "built without libuv or libsodium")
class Member(unittest.TestCase):
    def key_file(self, digit):
        file = self.enterContext(tempfile.NamedTemporaryFile("w"))
        file.write(digit * 64 + "\n")
        file.flush()
        return file.name

    def start(self, *arguments):
        return _terminal.start(self, PROGRAM, *arguments)

    def test_members_with_the_same_key_meet(self):
        key, first, second, stranger = self.key_file("1"), free_address(), free_address(), free_address()
        one = self.start(key, first)
        self.start(self.key_file("2"), stranger, first)
        other = self.start(key, second, first)
        self.assertEqual(other.output.readline(), f"{first} joined\n")
        self.assertEqual(one.output.readline(), f"{second} joined\n")

    def test_it_says_what_is_wrong(self):
        key = self.key_file("1")
        for arguments, complaint in (
            ([], "usage: member KEY_FILE ADDRESS"),
            (["/dev/null", "127.0.0.1"], "/dev/null: there is no key in it"),
            ([key, "nowhere"], "nowhere"),
            ([key, "127.0.0.1:0", "a:b:c"], 'seeds: "a:b:c"'),
        ):
            with self.subTest(arguments=arguments):
                done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, timeout=SECONDS)
                self.assertIn(done.returncode, (1, 2))
                self.assertIn(complaint, done.stderr)


if __name__ == "__main__":
    unittest.main()
