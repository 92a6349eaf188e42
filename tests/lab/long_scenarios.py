"""Scenario files: those that were written for earlier versions mean the same, and it does not matter which editor
saved them."""

import subprocess
import tempfile
import unittest

import _selkie

SCENARIOS = _selkie.SOURCE / "tests" / "lab" / "scenarios"
TEXT = "members 12\ncrash 1@2s # ü\nduration 9s\n"
PRINTED = "members 12\nduration 9s\ncrash 1@2s\nseed 1\n"


def printed(data):
    """What a file of these bytes is read as, or what is wrong with it."""
    done = subprocess.run(
        [str(_selkie.SELKIE), "sim", "-", "--print-scenario"], input=data, capture_output=True, timeout=60, check=False
    )
    return (done.stdout if done.returncode == 0 else done.stderr).decode()


class Scenarios(unittest.TestCase):
    def test_a_file_of_an_earlier_version_means_the_same(self):
        files = sorted(SCENARIOS.glob("*.sim"))
        self.assertGreater(len(files), 4)
        for file in files:
            self.assertEqual(
                _selkie.run("sim", file, "--print-scenario"),
                (0, file.with_suffix(".printed").read_text(), ""),
                file.name,
            )

    def test_the_encoding_and_the_line_ends_do_not_matter(self):
        for encoding in ("utf-8", "utf-8-sig", "latin-1"):
            for end in ("\n", "\r\n", "\r"):
                self.assertEqual(printed(TEXT.replace("\n", end).encode(encoding)), PRINTED, (encoding, end))
        self.assertEqual(printed(TEXT.rstrip().encode()), PRINTED)
        self.assertEqual(printed("\ufeffmembers 12\r\ufeff# 😀\r\nduration 9s\ncrash 1@2s".encode()), PRINTED)

    def test_what_is_no_scenario_is_named(self):
        self.assertEqual(
            printed(b""), 'selkie sim: -: this file is empty: one setting per line is expected, see `selkie help sim`\n'
        )
        for encoding in ("utf-16", "utf-16-le", "utf-16-be"):
            self.assertEqual(
                printed(TEXT.encode(encoding)), "selkie sim: -:1: it has zero bytes, as UTF-16 does: save it as UTF-8\n"
            )
        self.assertEqual(
            printed(b"members\xa012"), 'selkie sim: -:1: this line is not UTF-8: save the file in that encoding\n'
        )
        self.assertEqual(
            printed(b"members \x1b[2J"), 'selkie sim: -:1: members: "?[2J" is not a whole number from 1 to 65535\n'
        )
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(_selkie.run("sim", folder), (2, "", f"selkie sim: {folder}: Is a directory\n"))


class Flags(unittest.TestCase):
    def test_a_flag_may_be_spelt_in_several_ways(self):
        wanted = _selkie.sim("--members 12 --print-scenario")
        self.assertEqual(wanted[0], 0)
        for flags in (
            ["--members=12"],
            ["--memb", "12"],
            ["--MEMBERS", "12"],
            ["-members", "12"],
            ["–members", "12"],
            ["—members=12"],
            ["--members", "=", "12"],
            ["--members=", "12"],
            ["--members", "7", "--members", "12"],
        ):
            self.assertEqual(_selkie.run("sim", *flags, "--print_scenario"), wanted, flags)
        self.assertEqual(_selkie.run("sim", "--duration", "60 s", "--loss", "2 %", "--print-scenario")[0], 0)
        self.assertEqual(_selkie.run("sim", "-h"), _selkie.run("sim", "--help"))

    def test_a_value_that_is_missing_is_not_taken_from_the_next_flag(self):
        with tempfile.TemporaryDirectory() as folder:
            for flags, wanted in (
                ("--html --json", "--html needs a value: FILE, not --json"),
                ("--members -json", "--members needs a value: N, not -json"),
                ("--html -h", "--html needs a value: FILE, not -h"),
                ("--svg --jsn", "--svg needs a value: NAME=FILE, not --jsn"),
            ):
                self.assertEqual(_selkie.sim(flags, cwd=folder), (2, "", f"selkie sim: {wanted}\n"))
            self.assertEqual(_selkie.sim("--members 3 --duration 2s --html -page.html --html=--json", cwd=folder)[0], 0)
            self.assertEqual(
                _selkie.run("sim", "--", "--x", cwd=folder)[2], "selkie sim: --x: No such file or directory\n"
            )

    def test_what_only_looks_like_a_file_is_explained(self):
        for flags, wanted in (
            ("members=12", 'there is no file "members=12": did you mean --members=12?'),
            ("--duration 60 s", 'there is no file "s": a value with spaces needs quotes, as in "60 s"'),
            ("--members 12 x.sim", "x.sim: No such file or directory"),
        ):
            self.assertEqual(_selkie.sim(flags), (2, "", f"selkie sim: {wanted}\n"))


if __name__ == "__main__":
    unittest.main()
