"""The commands of lab/docs/tuning.md print the figures of the tables below them. All rows would take a quarter of an
hour, so this runs the first row of each command."""

import json
import math
import re
import shlex
import unittest

import _manual
import _selkie

MEMBERS_MAX = 500  # a larger cluster runs with this size, and its figures are not compared
COLUMNS = {
    "suspected": ("first_suspect_s", "p50"),
    "Down for all": ("all_down_s", "p50"),
    "all know": ("all_down_s", "p50"),
    "known to all, s": ("all_down_s", "p50"),
    "false Downs": ("false_downs", "mean"),
    "packets/s": ("sent_packets_per_s", "mean"),
    "bytes/s": ("sent_bytes_per_s", "mean"),
}


def table_below(block):
    """Its rows, as dictionaries."""
    below = "\n".join((_manual.SOURCE / block.page).read_text().splitlines()[block.line :])
    header, _, *rows = (line[2:-2].split(" | ") for line in re.search(r"(?m)(^\|.*\n)+", below)[0].splitlines())
    return [dict(zip(header, row, strict=True)) for row in rows]


class Tuning(unittest.TestCase):
    def simulate(self, command):
        status, output, error = _selkie.run(*shlex.split(command)[1:], cwd=_selkie.SOURCE)
        self.assertEqual((status, error), (0, ""))
        return output

    def check_first_row(self, command, row):
        self.simulate(f"{command} --print-scenario")  # the other rows are valid too
        first = re.sub(r"(--sweep [^,\s]+),\S+", r"\1", command)
        scaled = re.sub(r"(?<=members[ =])\d+", lambda size: str(min(int(size[0]), MEMBERS_MAX)), first)
        result = json.loads(self.simulate(f"{scaled} --json --quiet"))
        figures = result.get("points", [result])[0]["distributions"]
        self.assertTrue(COLUMNS.keys() & row.keys())
        for column, (name, statistic) in COLUMNS.items():
            if scaled == first and row.get(column, "-") != "-":
                quoted = float(row[column])  # the engine may become a little quicker or slower
                self.assertAlmostEqual(figures[name][statistic], quoted, delta=quoted / 5, msg=column)

    def test_each_command_prints_its_first_row(self):
        for block in _manual.blocks("lab/docs/tuning.md", "selkie sim "):
            rows = table_below(block)
            for command in block.commands:
                with self.subTest(command):
                    self.check_first_row(command, rows[0])
                del rows[: math.prod(len(values.split(",")) for values in re.findall(r"--sweep (\S+)", command))]
            self.assertEqual(rows, [], block)


if __name__ == "__main__":
    unittest.main()
