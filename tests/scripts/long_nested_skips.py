"""The runner of the Python package's tests reports what those programs skip."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import _selkie

TESTS = _selkie.SOURCE / "tests"
PLAIN_UNITTEST = """
import unittest
class Case(unittest.TestCase):
    def test_a(self):
        self.skipTest("hidden")
unittest.main()
"""
PACKAGE_TEST = f"""
import sys, types, unittest
sys.modules["selkie"] = types.ModuleType("selkie")  # it is not installed here
sys.path.insert(0, "{TESTS}/python/package")
import _cases
class Case(unittest.TestCase):
    def test_a(self):
        self.skipTest("no agent")
_cases.main()
"""
RUNNER = """
import os, sys, unittest, _install
_install.SOURCE = os.getcwd()
class Programs(unittest.TestCase):
    def test_all(self):
        _install.assert_programs_pass(self, _install.start_programs(sys.executable, "../programs/*.py"))
unittest.main()
"""


class Runner(unittest.TestCase):
    def check(self, programs, status, reasons):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "tests").mkdir()
        (directory / "programs").mkdir(parents=True)
        for number, text in enumerate(programs):
            (directory / f"programs/{number}.py").write_text(text)
        (directory / "runner.py").write_text(RUNNER)
        command = [sys.executable, "-B", TESTS / "common/python_test.py", "runner.py"]
        environment = {**os.environ, "PYTHONPATH": str(TESTS / "python")}
        done = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True)
        skips = [line.split(": ", 2)[2] for line in done.stdout.splitlines() if line.startswith("skipped: ")]
        self.assertEqual((done.returncode, skips), (status, reasons), done.stderr)

    def test_a_program_that_passes_is_no_skip(self):
        self.check([""], 0, [])

    def test_each_reason_is_reported_although_the_program_exits_with_status_0(self):
        self.check(["print('skipped: no ip\\nskipped: no nft')", ""], 0, ["no ip", "no nft"])

    def test_a_skip_without_a_reason_is_reported(self):
        self.check(["raise SystemExit(77)", PLAIN_UNITTEST], 77, ["no reason given"] * 2)

    def test_a_case_of_the_package_gives_its_reason(self):
        self.check([PACKAGE_TEST], 77, ["Case.test_a: no agent"])

    def test_a_skip_hides_no_failure(self):
        self.check(["print('skipped: no ip'); raise SystemExit(1)"], 1, [])


if __name__ == "__main__":
    unittest.main()
