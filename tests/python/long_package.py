"""The Python package, with the library of this build: its long tests, those of earlier releases, and examples."""

import os
import pathlib
import subprocess
import sys
import unittest

import _install
from _install import EXAMPLES, SOURCE

sys.path.append(os.path.join(SOURCE, "tests", "examples"))

import _terminal
import test_cache


def setUpModule():
    global python, runs
    python = _install.install(_install.find_python(), _install.copy_tree(), _install.PREBUILT)
    os.environ.update(_install.CHECKED_MALLOC)  # for the examples
    runs = _install.start_programs(python, "python/package/long_*.py")
    runs |= _install.start_programs(python, "api/*/python/*.py")


class Package(unittest.TestCase):
    def test_the_programs_pass_without_warnings(self):
        _install.assert_programs_pass(self, runs)


class Presence(unittest.TestCase):
    def test_a_member_is_seen_until_it_ends(self):
        key, seed = pathlib.Path(_install.make_directory(), "key"), test_cache.free_address()
        key.write_text("1" * 64 + "\n")
        alice = _terminal.start(self, python, f"{EXAMPLES}/presence.py", "alice", key, seed)
        self.assertEqual(alice.output.readline(), "lobby/alice is here\n")
        bob = _terminal.start(self, python, f"{EXAMPLES}/presence.py", "bob", key, "127.0.0.1:0", seed)
        self.assertEqual(alice.output.readline(), "lobby/bob is here\n")
        bob.terminate()
        self.assertEqual(alice.output.readline(), "lobby/bob has gone\n")

    def test_a_user_on_two_members_is_here_until_both_have_ended(self):
        key, seed = pathlib.Path(_install.make_directory(), "key"), test_cache.free_address()
        key.write_text("1" * 64 + "\n")

        def start(name, *addresses):
            return _terminal.start(self, python, f"{EXAMPLES}/presence.py", name, key, *addresses)

        alice = start("alice", seed)
        self.assertEqual(alice.output.readline(), "lobby/alice is here\n")
        again = start("alice", "127.0.0.1:0", seed)
        self.assertEqual(again.output.readline(), "lobby/alice is here\n")
        start("bob", "127.0.0.1:0", seed)
        self.assertEqual(again.output.readline(), "lobby/bob is here\n")
        again.terminate()
        again.wait()
        start("carol", "127.0.0.1:0", seed)
        self.assertEqual([alice.output.readline() for _ in range(2)], ["lobby/bob is here\n", "lobby/carol is here\n"])


class Cache(test_cache.Cache):
    """The test of the cache in C, with one member of that and the others in Python."""

    has_c = False

    def start(self, *arguments):
        if not self.has_c:
            self.has_c = True
            return super().start(*arguments)
        cache = f"{EXAMPLES}/cache.py"
        process = _terminal.start(self, python, cache, self.key.name, *arguments, stdin=subprocess.PIPE)
        self.addCleanup(process.stdin.close)
        return process


if __name__ == "__main__":
    unittest.main()
