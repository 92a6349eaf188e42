"""The mutants that scripts/mutation.py makes of C sources, and how it plants the patches of this folder."""

import pathlib
import runpy
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
import mutation  # noqa: E402


def changed(source):
    """Each mutant of a source as the lines that it has instead."""
    differences = [mutation.difference(source, mutant.apply(source)) for mutant in mutation.mutants(source)]
    return {line[1:].strip() for text in differences for line in text.splitlines() if line.startswith("+")}


def in_function(statements):
    """The mutants of statements, without those of the function around them."""
    return changed(f"int f(void) {{\n    {statements}\n}}\n") - {"int f(void) { return 0;"}


class Generated(unittest.TestCase):
    def test_operators_are_swapped(self):
        self.assertEqual(in_function("x = a < b && c;"), {"x = a <= b && c;", "x = a < b || c;"})
        self.assertEqual(in_function("x = a * b - c;"), {"x = a / b - c;", "x = a * b + c;"})
        self.assertEqual(in_function("x->count++;"), {"x->count--;"})

    def test_signs_pointers_and_addresses_are_no_operators(self):
        self.assertEqual(in_function("const char *x = *y ? -z : &a->b;"), set())

    def test_constants_change_by_one(self):
        self.assertEqual(in_function("x = 0x10u;"), {"x = 0x11u;", "x = 0xfu;"})
        self.assertEqual(in_function("x = 0;"), {"x = 1;"})
        self.assertEqual(in_function("x = true;"), {"x = false;"})
        self.assertEqual(in_function("return x[1];"), {"return x[2];", "return x[0];"})

    def test_sizes_of_arrays_stay(self):
        self.assertEqual(in_function("struct a x[2];"), set())

    def test_calls_are_dropped_where_nobody_uses_their_result(self):
        self.assertEqual(in_function("send(a, b);"), {";"})
        self.assertEqual(in_function("(void)a->send(b);"), {";"})
        self.assertEqual(in_function("x = send(a, b);"), set())
        self.assertEqual(in_function("return (send(a, b));"), set())

    def test_conditions_are_negated(self):
        self.assertEqual(in_function("if (f(a)) {\n    }"), {"if (!(f(a))) {"})

    def test_functions_return_at_once(self):
        self.assertEqual(changed("struct s;\nstatic void f(int a) {\n}\n"), {"static void f(int a) { return;"})
        self.assertEqual(changed("void *f(int a) {\n}\n"), {"void *f(int a) { return 0;"})

    def test_only_code_is_changed(self):
        for text in (
            "/* a < b, 1\n + 2 */",
            "// a < b + 1",
            'x = "a < b + 1 \\" /* 2";',
            "x = ' ';",
            "SELKIE_ASSERT(a < b && f(1));",
            '_Static_assert(1 < 2, "1 + 1");',
            "\n#define X (a < b + 1) \\\n    + 2 /* 3\n 4 */\n",
            "\n#include <a.h> /* < */\n",
        ):
            with self.subTest(text):
                self.assertEqual(in_function(text), set())

    def test_code_behind_a_comment_mark_in_a_string_is_changed(self):
        self.assertEqual(in_function('x = "/*" + 0; /* */'), {'x = "/*" - 0; /* */', 'x = "/*" + 1; /* */'})


class Changed(unittest.TestCase):
    def test_lines_of_a_diff_are_those_that_are_new(self):
        diff = "--- src/a.c\n+++ src/a.c\n@@ -1,2 +1 @@ f\n@@ -5,0 +5,2 @@\n@@ -9 +11,0 @@\n+++ src/b.c\n@@ -1 +1 @@\n"
        self.assertEqual(mutation.changed_lines(diff), {("src/a.c", 1), ("src/a.c", 5), ("src/a.c", 6), ("src/b.c", 1)})


class Patches(unittest.TestCase):
    PATCH = "Why.\n\n--- a/src/a.c\n+++ b/src/a.c\n@@ -7,4 +7,3 @@ f\n any\n-    old();\n-    x();\n+    new();\n any\n"

    def test_a_patch_fits_wherever_its_lines_stand(self):
        sources = {"src/a.c": "{\n  old();\n  x();\n}\n", "src/b.c": "old();\nx();\n"}
        self.assertEqual(mutation.plant(self.PATCH, sources), ("src/a.c", "{\n    new();\n}\n"))

    def test_a_patch_follows_its_lines_to_another_file(self):
        sources = {"src/a.c": "", "src/b.c": "old();\nx();\n"}
        self.assertEqual(mutation.plant(self.PATCH, sources), ("src/b.c", "    new();\n"))

    def test_a_patch_whose_lines_are_missing_or_ambiguous_does_not_fit(self):
        for text in ("old();\ny();\n", "old();\nx();\nold();\nx();\n"):
            with self.subTest(text), self.assertRaisesRegex(mutation.Misfit, r"old\(\);\n +x\(\);"):
                mutation.plant(self.PATCH, {"src/a.c": text})


class Judges(unittest.TestCase):
    def test_the_named_test_comes_first_and_only_short_tests_have_little_time(self):
        copy = runpy.run_path(str(pathlib.Path(mutation.__file__).with_name("mutants")))["Copy"](1, None)
        copy.tests = ["node/slow_a", "node/test_b", "discovery_swarm/test_c", "catalog/test_d"]
        runs = []
        copy.failing = lambda tests, quick=False: runs.extend((test, quick) for test in tests)
        self.assertIsNone(copy.noticed_by("src/node/x.c", ["discovery_swarm/test_c"]))
        self.assertEqual(runs, [("discovery_swarm/test_c", True), ("node/test_b", True), ("node/slow_a", False)])


if __name__ == "__main__":
    unittest.main()
