"""`make slow RESUME=1` repeats no test that has passed, and is green only once every test has passed."""

import os
import shutil
import signal
import subprocess
import unittest

from _agents import until
from _small_project import ENVIRONMENT, Case

FIRST, SECOND, THIRD, OTHER = "timed/slow_a", "timed/slow_b", "timed/slow_c", "network/slow_d"  # in this order
SLOW = "make", "slow", "PHASES=timed network"


class Resume(Case):
    def setUp(self):
        super().setUp()
        self.register(FIRST, SECOND, THIRD, OTHER)

    def resume(self, **variables):
        return self.run_in_tree(*SLOW, "RESUME=1", **variables)

    def interrupt_in(self, name, number, *arguments):
        marker = self.tree / "build/has-started"
        self.write_test(name, f"touch {marker} && exec sleep 600")
        options = {"cwd": self.tree, "env": ENVIRONMENT, "stdout": subprocess.DEVNULL, "start_new_session": True}
        # A job in the background inherits an ignored SIGINT.
        with subprocess.Popen(["env", "--default-signal=INT", *SLOW, *arguments], **options) as make:
            try:
                until(marker.exists)
            finally:
                os.killpg(make.pid, number)
        marker.unlink()
        self.write_test(name)

    def test_an_interrupted_phase_continues_with_the_unfinished_test(self):
        self.assertEqual(self.run_in_tree(*SLOW)[0], 0)  # the next run discards these results
        self.take_runs()
        self.interrupt_in(SECOND, signal.SIGINT)
        self.assertEqual(self.take_runs(), [FIRST, SECOND])
        self.interrupt_in(THIRD, signal.SIGKILL, "RESUME=1")
        self.assertEqual(self.take_runs(), [SECOND, THIRD])
        for runs in [THIRD, OTHER], []:
            status, lines = self.resume()
            self.assertEqual((status, self.take_runs()), (0, runs))
            self.assertEqual(lines[-1], "100% tests passed, 0 tests failed out of 5")  # with the build

    def test_a_failed_or_missing_test_keeps_the_summary_red(self):
        self.write_test(FIRST, "printf -- '-\\nTest Passed.\\n'; false")  # only ctest's own verdict counts
        (self.tree / OTHER).unlink()
        for runs in [FIRST, SECOND, THIRD], [FIRST]:
            status, lines = self.resume()
            self.assertEqual((status, self.take_runs()), (2, runs))
            self.assertEqual(lines[-3:-1], [f"FAILED: default/{FIRST}", f"FAILED: default/{OTHER}"])

    def test_a_broken_build_is_red_and_loses_no_result(self):
        self.resume()
        self.take_runs()
        (self.tree / "tests.cmake").write_text("broken(")
        self.assertIn("FAILED: build-default", self.resume()[1])
        self.register(FIRST, SECOND, THIRD, OTHER)
        self.assertEqual((self.resume()[0], self.take_runs()), (0, []))

    @unittest.skipUnless(shutil.which("git"), "git is not installed")
    def test_a_new_test_runs_and_each_kept_result_names_its_commit(self):
        old = self.commit()
        self.resume()
        self.take_runs()
        added = f"{FIRST}_too"
        self.register(FIRST, added, OTHER)
        new = self.commit()
        self.assertEqual((self.resume()[0], self.take_runs()), (0, [added]))
        kept = [line for line in self.resume()[1] if line.startswith("kept")]
        commits = {FIRST: old, added: new, OTHER: old}
        self.assertEqual(kept, [f"kept: default/{name}: passed at {commit}" for name, commit in commits.items()])

    def test_a_skip_does_not_become_a_pass(self):
        self.write_test(FIRST, "echo 'skipped: no server'; exit 77")
        self.write_test(SECOND, "echo 'skipped: one case: no server'")
        self.write_test(THIRD, "printf '[  PASSED  ] 0 test(s).\\n 1 SKIPPED TEST(S)\\n'")  # all cases of cmocka
        self.assertEqual(self.resume()[0], 0)
        self.take_runs()
        self.assertEqual((self.resume(CI="true")[0], self.take_runs()), (2, [FIRST, SECOND, THIRD]))

    def test_a_phase_without_ctest_runs_until_it_has_passed(self):
        for commands, expected in ("false", (1, 1)), ("true", (0, 1)), ("false", (0, 0)):
            self.write_test("scripts/cross", commands)
            self.assertEqual((self.run_set("--resume", "slow", "cross")[0], len(self.take_runs())), expected)

    def test_a_killed_mutant_is_kept_once_its_test_has_passed_without_it(self):
        verdicts = "echo '[1/2] killed by node/test_x   a'; echo '[2/2] SURVIVED   b'"
        for ending in "a test fails without any mutant", "1 of 2 killed, 1 not killed":
            self.write_test("scripts/mutants", f"{verdicts}; echo {ending}; false")
            self.assertEqual(self.run_set("--resume", "slow", "mutants")[0], 1)
            self.assertRegex(self.take_runs()[0], "--since-release$")
        self.write_test("scripts/mutants")
        self.assertEqual(self.run_set("--resume", "slow", "mutants")[0], 0)
        self.assertRegex(self.take_runs()[0], "--since-release --skip=a$")

    def test_the_output_of_a_flaky_test_stays(self):
        self.write_test(OTHER, "[ -e build/has-failed ] || { touch build/has-failed; echo the clue; false; }")
        self.assertEqual([self.resume()[0] for _ in range(3)], [2, 0, 0])
        self.assertIn("the clue", (self.tree / "build/slow/network/earlier.log").read_text())

    def test_a_damaged_checkpoint_lets_its_phase_begin_anew(self):
        self.resume()
        self.take_runs()
        (self.tree / "build/slow/network/checkpoint.json").write_text("")
        self.assertEqual((self.resume()[0], self.take_runs()), (0, [OTHER]))


if __name__ == "__main__":
    unittest.main()
