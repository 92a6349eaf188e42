"""The Python package, with the library of this build: its long tests, its examples, and the frozen examples."""

import concurrent.futures
import os
import pathlib
import signal
import subprocess
import sys
import textwrap
import unittest

import _examples
import _install
from _install import EXAMPLES, SOURCE

sys.path += [os.path.join(SOURCE, "tests", name) for name in ("api", "examples")]

import _frozen_python
import _terminal
import test_cache


def setUpModule():
    global python, runs
    python = _install.install(_install.find_python(), _install.copy_tree(), _install.PREBUILT)
    os.environ.update(_install.CHECKED_MALLOC)  # for the examples
    runs = _install.start_programs(python, "python/package/long_*.py")


class Package(unittest.TestCase):
    def test_the_programs_pass_without_warnings(self):
        _install.assert_programs_pass(self, runs)


class Examples(unittest.TestCase):
    def test_the_table_has_every_example(self):
        files = {path.name for path in pathlib.Path(SOURCE, "examples").rglob("*") if path.suffix in (".c", ".py")}
        self.assertEqual(files, {*(example.file for example in _examples.TABLE), *_examples.SELF_CONTAINED})

    def test_each_handles_a_late_seed_a_quick_restart_a_wrong_key_sigterm_and_a_pipe(self):
        with concurrent.futures.ThreadPoolExecutor(len(_examples.TABLE)) as pool:  # they mostly wait
            checks = {example.command: pool.submit(_examples.check, example, python) for example in _examples.TABLE}
        for command, check in checks.items():
            with self.subTest(command):
                check.result()

    def start_first(self, file, **options):
        site, address = self.enterContext(_examples.Site(_examples.find(file), python)), test_cache.free_address()
        return site, site.start(site.example.command, seed=address, address=address, **options)

    def test_the_tour_warns_that_four_members_can_have_two_leaders(self):
        site, first = self.start_first("tour.c")
        for _ in range(3):
            site.start(site.example.command, first.address)
        _examples.until(lambda: any(member.has_printed("two leaders") for member in site.members), "no warning")

    def test_the_asgi_server_does_not_start_without_its_member(self):
        _, server = self.start_first("asgi.py", key="")
        server.expect("there is no key in it")
        self.assertNotEqual(server.process.wait(_examples.SECONDS), 0)

    def test_the_read_through_cache_ends_on_sigint_while_it_waits_for_input(self):
        _, cache = self.start_first("read_through.py")
        cache.type(["colour=blue", "colour"])
        cache.expect("blue")
        cache.process.send_signal(signal.SIGINT)
        self.assertEqual(cache.process.wait(_examples.SECONDS), -signal.SIGTERM)

    def test_an_ephemeral_entry_is_no_feature_flag(self):
        site, watcher = self.start_first("feature_flags.c")
        program = """
            import sys, selkie
            seed, key = sys.argv[1:]
            with selkie.BlockingCluster(seed, key_file=key, bind="127.0.0.1:0", kv=True, join_timeout=60) as cluster:
                cluster.kv.set("flags/a", "off", ephemeral=True)
                cluster.kv.wait(timeout=60)
                cluster.kv.set("flags/b", "on")
                cluster.kv.wait(timeout=60)"""
        _install.run(python, "-c", textwrap.dedent(program), watcher.address, str(site.key_file("1", "client")))
        watcher.expect("flags/b is on")
        self.assertNotIn("flags/a", watcher.output)


class FrozenExamples(_frozen_python.Examples):
    def setUp(self):
        self.python = python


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
