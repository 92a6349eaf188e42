"""The sharded cache of docs/programs.md: each member finds the entries of all, also after one was killed."""

import os
import select
import subprocess
import tempfile
import time
import unittest

import _terminal
from test_member import SECONDS, free_address

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "cache")


@unittest.skipUnless(os.path.exists(PROGRAM), "built without libuv or libsodium")
class Cache(unittest.TestCase):
    def setUp(self):
        self.key = self.enterContext(tempfile.NamedTemporaryFile("w"))
        self.key.write("1" * 64 + "\n")
        self.key.flush()

    def start(self, *arguments):
        process = _terminal.start(self, PROGRAM, self.key.name, *arguments, stdin=subprocess.PIPE)
        self.addCleanup(process.stdin.close)
        return process

    def type(self, member, line):
        member.stdin.write(f"{line}\n".encode())
        member.stdin.flush()

    def ask(self, member, key):
        """Asks again after the deadline of the request, which an overloaded machine can miss."""
        for _ in range(3):
            self.type(member, key)
            if select.select([member.output], [], [], 20)[0]:
                return member.output.readline()
        self.fail(f"no answer for {key}")

    def put(self, member, key, value, reader):
        """Members may still be learning of each other, so this repeats until the reader finds the entry."""
        end = time.monotonic() + SECONDS
        answer = None
        while answer != f"{value}\n":
            self.assertLess(time.monotonic(), end, answer)
            self.type(member, f"{key}={value}")
            answer = self.ask(reader, key)

    def test_a_new_member_gets_its_share_of_the_entries(self):
        seed = free_address()
        first = self.start(seed)
        keys = [f"k{number}" for number in range(30)]
        for key in keys:
            self.put(first, key, key, first)
        second = self.start(free_address(), seed)
        self.await_entries(second, keys)
        first.kill()
        self.assertTrue(any(self.ask(second, key) == f"{key}\n" for key in keys))

    def await_entries(self, member, keys):
        end = time.monotonic() + SECONDS
        while missing := [key for key in keys if self.ask(member, key) != f"{key}\n"]:
            self.assertLess(time.monotonic(), end, missing)

    def test_a_rolling_restart_keeps_all_entries(self):
        address = free_address()
        old = self.start(address)
        keys = [f"k{number}" for number in range(30)]
        for key in keys:
            self.put(old, key, key, old)
        for _ in range(2):
            seed, address = address, free_address()
            new = self.start(address, seed)
            self.await_entries(new, keys)
            self.await_entries(old, keys)
            old.stdin.close()
            self.assertEqual(old.wait(SECONDS), 0)
            self.assertEqual([self.ask(new, key) for key in keys], [f"{key}\n" for key in keys])
            old = new

    def test_all_find_the_entries_and_other_members_answer_for_one_that_was_killed(self):
        seed = free_address()
        first, second, third = self.start(seed), self.start(free_address(), seed), self.start(free_address(), seed)
        keys = [f"k{number}" for number in range(30)]
        for key in keys:
            self.put(first, key, "old", second)
            self.put(first, key, "old", third)
        third.kill()
        answers = [self.ask(first, key) for key in keys]
        self.assertLessEqual(set(answers), {"old\n", "\n"})
        self.assertIn("old\n", answers)
        for key in keys:
            self.put(first, key, "new", first)


if __name__ == "__main__":
    unittest.main()
