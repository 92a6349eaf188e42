"""The name of a test says where it runs, and the summary of CI includes `make test`."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import _selkie
from _command import call

# Its tests are shell commands from tests.cmake, with the real labels.
PROJECT = """cmake_minimum_required(VERSION 3.20)
project(small NONE)
enable_testing()
add_custom_target(programs)
include(cmake/SelkieTest.cmake)
include(tests/sets.cmake)
include(tests.cmake)
"""
COPIED = ["CMakePresets.json", "cmake/SelkieTest.cmake", "tests/sets.cmake", "tests/common/with-cpu-time"]
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/bin:/bin"}


class Sets(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(_selkie.SOURCE / "scripts", self.tree / "scripts")
        for name in COPIED:
            (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(_selkie.SOURCE / name, self.tree / name)
        (self.tree / "CMakeLists.txt").write_text(PROJECT)

    def register(self, *names, failing=()):
        lines = [f"selkie_register({name} {'false' if name in failing else 'true'})\n" for name in names]
        (self.tree / "tests.cmake").write_text("".join(lines))

    def run_set(self, *arguments):
        """The exit status and the lines of the output."""
        command = ["scripts/test", *arguments]
        done = subprocess.run(command, cwd=self.tree, env=ENVIRONMENT, capture_output=True, text=True)
        return done.returncode, done.stdout.splitlines()

    def names_in(self, *arguments):
        status, lines = self.run_set(*arguments)
        self.assertEqual(status, 0, lines)
        results = json.loads((self.tree / "build" / arguments[0] / "results.json").read_text())
        return {test["name"].removeprefix("default/") for test in results if "/" in test["name"]}

    def test_the_prefix_selects_the_set_in_every_directory(self):
        directories = ("agent", "agent/deep", "engine", "network", "new")
        self.register(*(f"{directory}/{name}_x" for directory in directories for name in ("test", "long", "slow")))
        self.assertEqual(self.names_in("test"), {f"{directory}/test_x" for directory in directories})
        long = self.names_in("long", "long", "long-waiting")
        self.assertEqual(long, {f"{directory}/long_x" for directory in directories})
        slow = self.names_in("slow", "large", "network")
        self.assertEqual(slow, {f"{directory}/slow_x" for directory in directories})

    def test_another_name_is_an_error(self):
        self.register("agent/revoke")
        with self.assertRaisesRegex(AssertionError, "no set would run the test agent/revoke"):
            call("scripts/build", "default", cwd=self.tree, env=ENVIRONMENT)

    def test_ci_fails_if_make_test_has_failed_or_has_not_finished(self):
        self.register("agent/test_x", "engine/test_x", "engine/long_x", failing=["agent/test_x"])
        status, lines = self.run_set("--include", "test", "long", "long")
        self.assertEqual((status, lines[-2]), (1, "FAILED: the set test"))
        self.assertEqual(self.run_set("test")[0], 1)
        status, lines = self.run_set("--include", "test", "long", "long")
        self.assertEqual((status, lines[-2]), (1, "FAILED: default/agent/test_x"))


class OneCase(unittest.TestCase):
    PROGRAM = _selkie.BUILD / "tests/base/test_hash"

    def test_a_case_runs_alone_and_an_unknown_name_fails(self):
        done = subprocess.run([self.PROGRAM], env={"TEST_CASE": "unknown"}, capture_output=True, text=True)
        self.assertEqual(done.returncode, 1)
        names = done.stderr.partition("expected one of:")[2].split()
        self.assertGreater(len(names), 1)
        output = call(self.PROGRAM, env={"TEST_CASE": names[-1]})
        self.assertEqual([name for name in names if f"] {name}\n" in output], names[-1:])


if __name__ == "__main__":
    unittest.main()
