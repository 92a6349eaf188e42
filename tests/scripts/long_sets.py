"""The name of a test says where it runs, and the summary of CI includes `make test`."""

import shutil
import subprocess
import unittest

import _selkie
from _command import call
from _small_project import ENVIRONMENT, Case


class Sets(Case):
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

    def test_ci_runs_the_catalog_and_the_bad_tls_servers_with_sanitizers(self):
        names = "catalog/test_roles", "network/long_tls_checks"
        self.register(*names)
        self.assertEqual(self.names_in("long", "sanitized", "sanitized-waiting"), {f"asan/{name}" for name in names})

    def test_consul_and_timed_run_first_and_alone(self):
        self.register("network/slow_x", "timed/slow_x", "consul/slow_x")
        self.write_test("scripts/cross")  # it needs no build, so it could start at once
        _, lines = self.run_set("slow", "cross", "network", "timed", "consul")
        steps = [line.removeprefix("selkie: ") for line in lines if line.endswith((": started", ": passed"))]
        first = [f"{phase}: {step}" for phase in ("build-default", "consul", "timed") for step in ("started", "passed")]
        self.assertEqual(steps[:8], [*first, "cross: started", "network: started"])

    def test_a_release_and_the_nightly_run_fail_without_consul(self):
        self.register("consul/slow_x")
        self.write_test("consul/slow_x", "echo 'skipped: x: no consul from conda-forge: run scripts/setup'; exit 77")
        for name in "slow", "nightly":
            self.assertIn("FAILED: default/consul/slow_x", self.run_set(name, "consul", CI="true")[1])

    def test_only_the_nightly_run_has_all_mutants_the_analyser_and_the_coverage(self):
        self.register("fuzz/slow_x")  # the real project has only the test of coverage in the default build
        self.assertEqual(self.names_in("slow", "fuzz"), {"clang/fuzz/slow_x"})
        self.assertEqual(self.names_in("nightly", "fuzz"), {"clang/fuzz/slow_x", "fuzz/slow_x"})
        self.take_runs()
        self.write_test("scripts/mutants")
        self.write_test("scripts/lint")
        self.assertEqual(self.run_set("slow", "analyser")[0], 2)
        self.run_in_tree("make", "slow", "PHASES=mutants", "JOBS=1")
        self.assertEqual(self.take_runs(), ["scripts/mutants -j 1 rules --since-release"])
        self.run_in_tree("make", "nightly", "PHASES=mutants analyser", "JOBS=1")
        self.assertCountEqual(self.take_runs(), ["scripts/mutants -j 1 rules", "scripts/lint analyser"])

    @unittest.skipUnless(shutil.which("git"), "git is not installed")
    def test_a_release_tries_the_mutants_of_changed_files(self):
        layers = "base engine codec parts node uv thread".split()
        (self.tree / "tests.cmake").write_text("".join(f"add_custom_target(selkie_{layer})\n" for layer in layers))
        for name in "same", "edited", "moved":
            self.write_script(f"agent/{name}.c", f"{name}();")
            self.write_script(f"tests/mutants/{name}.patch", f"+++ b/agent/{name}.c\n@@\n-{name}();")
        self.write_script("src/other.c", "")
        self.write_script("tests/upgrade/_earlier.py", f"PREVIOUS = '{self.commit()}'")
        mutants = "scripts/mutants", "rules", "--since-release"
        self.assertEqual(self.run_in_tree(*mutants), (0, ["0 of 0 killed, 0 not killed, 0 do not fit"]))
        self.write_script("agent/edited.c", "edited();\nmore();")
        (self.tree / "agent/moved.c").rename(self.tree / "agent/new.c")
        status, lines = self.run_in_tree(*mutants)  # the project has no test that could kill them
        self.assertEqual((status, [line.split()[-1] for line in lines if "SURVIVED" in line]), (1, ["edited", "moved"]))
        self.assertEqual(self.run_in_tree(*mutants, "--skip=edited", "--skip=moved")[0], 0)

    def test_the_soak_shifts_the_seeds_of_each_simulated_test_and_names_a_shift_that_fails(self):
        simulated = ["catalog/test_x", *(f"node/join/test_{number}" for number in range(8))]  # more than its shares
        self.register("thread/test_x", *simulated)
        self.write_test(simulated[1], '[ "$TEST_SEED_SHIFT" -lt 1500 ]')  # so not in its first run
        status, lines = self.run_in_tree("make", "soak", "JOBS=1", "SOAK_SWARMS=tests", "SOAK_SEED=1000")
        self.assertEqual((status, set(self.take_runs())), (2, set(simulated)))
        self.assertRegex("\n".join(lines), r"TEST_SEED_SHIFT=1[5-9]\d\d")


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
