"""scripts/test reports what ctest ran, and in CI no skip passes unnoticed."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

import _selkie

sys.path.insert(0, str(_selkie.SOURCE / "scripts"))
import ctest_results  # noqa: E402

WITH_CPU_TIME = _selkie.SOURCE / "tests/common/with-cpu-time"
SCRIPTS = {
    "passes": "true",
    "fails": "exit 1",
    "skips": "echo 'skipped: there is no serf'; exit 77",
    "skips_silently": "exit 77",
    "skips_a_case": "seq 10000; echo 'skipped: __main__.Case.test_x: no IPv6'",
    "cmocka": "printf '[ RUN      ] a\\nskipped: no IPv6\\n[  SKIPPED ] a\\n[ RUN      ] b\\n[  SKIPPED ] b\\n'",
    "computes": f"{WITH_CPU_TIME} {sys.executable} -c 'import time\nwhile time.process_time() < 0.3: pass'",
    "sleeps": f"{WITH_CPU_TIME} sleep 0.5",
    "fails_with_cpu_time": f"{WITH_CPU_TIME} false",
    "prints_bytes": "printf '\\033[1m\\377\\001'",
}


class Summary(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory() as name:
            directory = pathlib.Path(name)
            lines = [f"add_test({test} sh -c [=[{script}]=])" for test, script in SCRIPTS.items()]
            lines.append(f"set_tests_properties({' '.join(SCRIPTS)} PROPERTIES SKIP_RETURN_CODE 77)")
            lines.append(f"add_test(missing {directory}/missing)")
            (directory / "CTestTestfile.cmake").write_text("\n".join(lines))
            results = directory / "results.xml"
            subprocess.run(["ctest", *ctest_results.options(results)], cwd=directory, capture_output=True)
            cls.tests = {test.name: test for test in ctest_results.read(results)}

    def summarize(self, *names, allowed=None):
        text, passed = ctest_results.summarize([self.tests[name] for name in names], allowed)
        return text.splitlines(), passed

    def test_a_failure_and_a_missing_program_fail(self):
        lines, passed = self.summarize("passes", "prints_bytes", "fails", "missing")
        self.assertEqual(lines, ["FAILED: fails", "FAILED: missing", "50% tests passed, 2 tests failed out of 4"])
        self.assertFalse(passed)

    def test_outside_ci_a_skip_is_named_and_not_counted(self):
        lines, passed = self.summarize("passes", "skips")
        self.assertEqual(lines[:2], ["skipped: skips: there is no serf", "1 tests skipped"])
        self.assertEqual(lines[2:], ["100% tests passed, 0 tests failed out of 1"])
        self.assertTrue(passed)

    def test_in_ci_each_kind_of_skip_fails(self):
        for name in ("skips", "skips_silently", "skips_a_case", "cmocka"):
            with self.subTest(name):
                lines, passed = self.summarize("passes", name, allowed="# none\n\n")
                self.assertEqual(lines[-2:], [f"FAILED: {name}", "50% tests passed, 1 tests failed out of 2"])
                self.assertFalse(passed)

    def test_the_list_allows_only_the_skips_that_it_names(self):
        self.assertTrue(self.summarize("skips_a_case", allowed=".*: Case.test_x: no IPv6\n")[1])
        self.assertFalse(self.summarize("skips_a_case", "skips", allowed=".*: no IPv6\n")[1])

    def test_a_test_costs_its_cpu_time_and_not_its_waiting(self):
        self.assertGreater(self.tests["computes"].cpu_seconds, 0.25)
        self.assertLess(self.tests["sleeps"].cpu_seconds, 0.25)
        self.assertEqual(self.tests["fails_with_cpu_time"].status, "failed")

    def test_cases_of_cmocka_are_named(self):
        self.assertEqual(self.tests["cmocka"].skips, ["a: no IPv6", "b: no reason given"])


if __name__ == "__main__":
    unittest.main()
