"""The report of a sanitizer fails a test that ignores the output and the exit status of the faulty process."""

import json
import unittest

from _command import call
from _small_project import Case

PROGRAM = """#include <limits.h>
#include <stdlib.h>
#include <string.h>
char *volatile memory;
int main(int argc, char **argv) {
    for (int i = 0; i < 100 && strcmp(argv[1], "leak") == 0; i++) memory = malloc(1);
    memory = malloc(1);
    free(memory);
    if (strcmp(argv[1], "use_after_free") == 0) return *memory;
    if (strcmp(argv[1], "overflow") == 0) return INT_MAX + argc;
    return 0;
}
"""
REPORTS = {"leak": "detected memory leaks", "use_after_free": "heap-use-after-free", "overflow": "integer overflow"}


class Reports(Case):
    def test_each_kind_of_report_fails_its_test_and_is_shown(self):
        presets = json.loads((self.tree / "CMakePresets.json").read_text())["configurePresets"]
        asan = next(preset["cacheVariables"] for preset in presets if preset["name"] == "asan")
        (self.tree / "faulty.c").write_text(PROGRAM)
        call("gcc", "faulty.c", *asan["CMAKE_C_FLAGS"].split(), *asan["CMAKE_EXE_LINKER_FLAGS"].split(), cwd=self.tree)
        faults = [*REPORTS, "none"]
        self.register(*(f"agent/test_{fault}" for fault in faults), "agent/test_fails", failing=["agent/test_fails"])
        for fault in faults:
            self.write_test(f"agent/test_{fault}", f"./a.out {fault} >/dev/null 2>&1 || true")
        _, lines = self.run_set("check", "sanitized-waiting")
        failed = {line for line in lines if line.startswith("FAILED: asan/")}
        self.assertEqual(failed, {f"FAILED: asan/agent/test_{fault}" for fault in (*REPORTS, "fails")})
        for report in REPORTS.values():
            self.assertIn(report, "\n".join(lines))


if __name__ == "__main__":
    unittest.main()
