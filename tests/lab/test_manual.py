"""The commands and the output that lab/docs/tuning.md and lab/docs/sim.md quote."""

import re
import shlex
import unittest

import _selkie
from _selkie import SOURCE

DOCS = SOURCE / "lab" / "docs"
COMMAND = re.compile(r"^    selkie sim (.*)$", re.M)
NUMBER = re.compile(r"\d+(?:\.\d+)?")


class Tuning(unittest.TestCase):
    text = (DOCS / "tuning.md").read_text()

    def test_each_command_is_a_valid_scenario(self):
        """Running them all takes a quarter of an hour."""
        commands = COMMAND.findall(self.text)
        self.assertGreater(len(commands), 15)
        for command in commands:
            status, _, error = _selkie.run("sim", *shlex.split(command, comments=True), "--print-scenario", cwd=SOURCE)
            self.assertEqual((status, error), (0, ""), command)

    def test_each_network_is_quoted_as_it_is(self):
        for name in ("good", "bad"):
            lines = (DOCS / "tuning" / f"{name}.sim").read_text().splitlines()
            self.assertIn("\n\n" + "".join(f"    {line}\n" for line in lines if not line.startswith("#")), self.text)


class Sim(unittest.TestCase):
    def test_the_quoted_report_is_printed(self):
        text = (DOCS / "sim.md").read_text()
        flags = re.sub(r"--svg \S+", "", COMMAND.search(text).group(1))
        quoted = re.search(r"^    selkie sim [^\n]*\n\n(.*?)^!\[", text, re.M | re.S).group(1)
        lines = [line[4:] for line in quoted.splitlines() if line]
        self.assertGreater(len(lines), 4)
        printed = _selkie.sim(f"--quiet {flags}")[1].splitlines()
        for line in lines:  # the engine may become a little quicker or slower
            (same,) = [other for other in printed if NUMBER.sub("", other).split() == NUMBER.sub("", line).split()]
            for before, now in zip(NUMBER.findall(line), NUMBER.findall(same), strict=True):
                self.assertAlmostEqual(float(before), float(now), delta=float(now) / 5, msg=same)


if __name__ == "__main__":
    unittest.main()
