"""Shows how far the running phases of a set of tests have come."""

from __future__ import annotations

import os
import pathlib
import re
import shutil
import time
from typing import TextIO

# "[3/40] Building" of Ninja and of our scripts, and " 3/40 Test #7" of ctest
STEPS = re.compile(rb"^\[(\d+)/(\d+)\] |^ *(\d+)/(\d+) Test +#", re.M)
REDRAW_S = 0.5
REPORT_S = 15  # without a terminal


def steps_in(log: pathlib.Path) -> str | None:
    """The last count in a log, as in "3 of 40"."""
    try:
        counts = STEPS.findall(log.read_bytes())
    except FileNotFoundError:
        return None
    if not counts:
        return None
    done, total = (int(number) for number in counts[-1] if number)
    return f"{done} of {total}"


class Progress:
    """On a terminal, each running phase has a line that is redrawn. Elsewhere, one line names them all now and then."""

    def __init__(self, output: TextIO) -> None:
        self.output = output
        self.is_terminal = output.isatty() and os.environ.get("TERM", "dumb") != "dumb"
        self.drawn_lines = 0
        self.reported_at = time.monotonic()

    def print(self, text: str) -> None:
        """Print text that stays, above the lines of the phases."""
        self.erase()
        print(text, file=self.output, flush=True)
        self.reported_at = time.monotonic()

    def show(self, logs: dict[str, pathlib.Path]) -> None:
        """Call this every REDRAW_S, with the log of each running phase."""
        if not self.is_terminal and time.monotonic() - self.reported_at < REPORT_S:
            return
        states = [f"{name}: {steps_in(log) or 'running'}" for name, log in logs.items()]
        if not self.is_terminal:
            self.print(f"selkie: {'; '.join(states)}")
            return
        self.erase()
        width = shutil.get_terminal_size().columns - 1  # a line that wraps would be erased only in part
        self.output.write("".join(f"selkie: {state}"[:width] + "\n" for state in states))
        self.output.flush()
        self.drawn_lines = len(states)

    def erase(self) -> None:
        if self.drawn_lines > 0:
            self.output.write(f"\x1b[{self.drawn_lines}A\r\x1b[J")
        self.drawn_lines = 0
