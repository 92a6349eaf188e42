"""What the benchmark of the engine prints, and that its checks can fail."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(os.environ.get("SELKIE_SOURCE_DIR", pathlib.Path(__file__).resolve().parents[2]))
BUILD = pathlib.Path(os.environ.get("SELKIE_BUILD_DIR", SOURCE / "build" / "release"))
PROGRAM = BUILD / "bench" / "bench_engine"
TIMES = {"median_ns", "min_ns", "max_ns"}


def run(*command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=500)
    return done.returncode, done.stdout, done.stderr


def bench(*arguments):
    return run(PROGRAM, *arguments)


def results(*arguments):
    code, out, err = bench("--json", *arguments)
    assert code == 0, err
    return json.loads(out)["results"]


class Folder(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)

    def file(self, name, content):
        path = pathlib.Path(self.folder.name) / name
        path.write_text(content)
        return path


class Figures(unittest.TestCase):
    def test_an_operation_has_its_fields(self):
        (row,) = results("--codec", "packed", "--n", "100", "--op", "ping_ack")
        self.assertEqual(set(row), {"op", "codec", "n"} | TIMES)
        self.assertEqual((row["op"], row["codec"], row["n"]), ("ping_ack", "packed", 100))
        for name in TIMES:
            self.assertGreater(row[name], 0, name)
        self.assertLessEqual(row["min_ns"], row["median_ns"])
        self.assertLessEqual(row["median_ns"], row["max_ns"])

    def test_every_operation_is_measured_with_every_codec_and_documented(self):
        rows = results("--n", "100")
        names = [row["op"] for row in rows if row["codec"] == "packed"]
        self.assertEqual(names, [row["op"] for row in rows if row["codec"] == "bincode1"])
        self.assertEqual(len(names), 12)
        page = (SOURCE / "docs/dev/performance.md").read_text()
        for name in names:
            self.assertIn(f"`{name}`", page)

    def test_memory_and_the_longest_call_have_figures_of_their_own(self):
        rows = {
            row["op"]: row
            for row in results(
                "--codec", "packed", "--n", "1000", "--op", "bytes_per_member,bytes_per_update,worst_call"
            )
        }
        self.assertEqual(set(rows), {"bytes_per_member", "bytes_per_update", "worst_call"})
        self.assertGreaterEqual(rows["bytes_per_member"]["bytes_per_member"], 8)  # the identity itself
        self.assertGreater(rows["bytes_per_update"]["bytes_per_update"], 0)
        self.assertGreater(rows["worst_call"]["worst_call"], 0)
        self.assertIn("call", rows["worst_call"])

    def test_a_table_has_a_row_for_each(self):
        code, out, _ = bench("--codec", "packed", "--n", "100,200", "--op", "gossip_idle")
        self.assertEqual(code, 0)
        self.assertEqual(
            [line.split()[:3] for line in out.splitlines()[1:]],
            [["gossip_idle", "packed", "100"], ["gossip_idle", "packed", "200"]],
        )


class Mistakes(unittest.TestCase):
    def refused(self, *arguments, saying):
        code, out, err = bench(*arguments)
        self.assertEqual((code, out), (2, ""), err)
        self.assertIn(saying, err.splitlines()[0])
        self.assertIn("usage:", err)

    def test_a_flag_that_does_not_exist(self):
        self.refused("--fast", saying="--fast")
        self.refused("fast", saying="fast")

    def test_a_flag_without_its_value(self):
        self.refused("--n", saying="--n needs a value")

    def test_a_value_that_is_none(self):
        self.refused("--n", "5", saying="100 to 1000000, not 5")
        self.refused("--n", "1000x", saying="1000x")
        self.refused("--n", ",", saying="--n")
        self.refused("--codec", "json", saying="packed and bincode1, not json")
        self.refused("--op", "fly", saying="ping_ack")
        self.refused("--repeat", "3", saying="7 to")


@unittest.skipUnless(shutil.which("valgrind"), "no valgrind here")
class Instructions(Folder):
    def check(self, figures):
        path = self.file("figures.json", json.dumps(figures))
        return run(
            sys.executable,
            SOURCE / "bench" / "instructions",
            "--check",
            "--figures",
            path,
            "--op",
            "ping_ack",
            "--codec",
            "packed",
        )

    def figures(self, instructions):
        return {
            "built_by": bench("--built-by")[1].strip(),
            "results": [{"op": "ping_ack", "codec": "packed", "n": 1000, "instructions": instructions}],
        }

    def test_a_rise_fails(self):
        code, out, _ = self.check(self.figures(1.0))
        self.assertEqual(code, 1, out)
        self.assertIn("ping_ack packed 1000: ", out)

    def test_a_fall_does_not(self):
        code, out, _ = self.check(self.figures(1e6))
        self.assertEqual(code, 0, out)
        self.assertIn("They fell", out)

    def test_what_has_no_figure_fails(self):
        code, out, _ = self.check({**self.figures(1.0), "results": []})
        self.assertEqual(code, 1, out)

    def test_figures_of_another_compiler_are_not_compared(self):
        code, out, _ = self.check({**self.figures(1.0), "built_by": "another"})
        self.assertEqual(code, 77, out)
        self.assertIn("skipped", out)


if __name__ == "__main__":
    unittest.main()
