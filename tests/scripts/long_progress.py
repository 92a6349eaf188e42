"""scripts/test shows how far its phases have come."""

import io
import os
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

import _selkie

sys.path.insert(0, str(_selkie.SOURCE / "scripts"))
import progress  # noqa: E402

LOGS = {
    "build": "-- Configuring done\n[9/40] Building C object a.o\n[10/41] Linking C executable a\n",
    "tests": "      Start  7: a\n 2/30 Test  #7: a ....   Passed    0.01 sec\n      Start  8: b\n",
    "other": "no count\n",
}


class Terminal(io.StringIO):
    def isatty(self):
        return True


class Progress(unittest.TestCase):
    def setUp(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.logs = {name: folder / name for name in (*LOGS, "new")}
        for name, text in LOGS.items():
            self.logs[name].write_text(text)
        self.enterContext(mock.patch.dict(os.environ, TERM="xterm", COLUMNS="80"))
        self.clock = self.enterContext(mock.patch("time.monotonic", return_value=0))

    def test_a_terminal_has_one_line_for_each_phase_below_the_text_that_stays(self):
        display = progress.Progress(Terminal())
        display.show(self.logs)
        display.show(self.logs)
        display.print("passed")
        lines = "selkie: build: 10 of 41\nselkie: tests: 2 of 30\nselkie: other: running\nselkie: new: running\n"
        erase = "\x1b[4A\r\x1b[J"
        self.assertEqual(display.output.getvalue(), f"{lines}{erase}{lines}{erase}passed\n")

    def test_a_pipe_gets_a_line_at_least_every_30_seconds_and_few_more(self):
        display = progress.Progress(io.StringIO())
        for self.clock.return_value in range(301):
            display.show(self.logs)
        lines = display.output.getvalue().splitlines()
        self.assertEqual(set(lines), {"selkie: build: 10 of 41; tests: 2 of 30; other: running; new: running"})
        self.assertIn(len(lines), range(11, 31))


if __name__ == "__main__":
    unittest.main()
