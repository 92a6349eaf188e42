"""What the benchmarks of messages and requests share: the processes at both ends, and the file in which they count."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

from _fixtures import BUILD, agents, cpu_seconds

PROGRAM = BUILD / "bench" / "bench_stream"


def require_program() -> None:
    if not PROGRAM.exists():
        sys.exit(f"there is no {PROGRAM}: install libzmq3-dev, and run `cmake build/default; make bench-build`")


class Stream(contextlib.ExitStack):
    def __init__(self) -> None:
        super().__init__()
        self.counter = self.enter_context(tempfile.NamedTemporaryFile())
        self.counter.truncate(8)

    def start(self, *command: object, files: Sequence[int] = ()) -> int:
        """Start a process that ends with the `with` block, and return its ID."""
        process = self.enter_context(subprocess.Popen([str(word) for word in command], pass_fds=files))
        self.callback(process.kill)
        return process.pid

    def count(self) -> int:
        return int.from_bytes(os.pread(self.counter.fileno(), 8, 0), sys.byteorder)

    def warm_up(self, seconds: float) -> None:
        agents.until(self.count)
        time.sleep(seconds)

    def cpu_microseconds(self, processes: Sequence[int]) -> list[float]:
        """Measure for a second, and return the CPU time of each process per counted message."""
        first, before = self.count(), [cpu_seconds(process) for process in processes]
        time.sleep(1)
        messages, after = self.count() - first, [cpu_seconds(process) for process in processes]
        if messages == 0:
            sys.exit("no message arrived for a second: one end has stalled, or the machine is too busy to measure")
        return [(now - then) * 1e6 / messages for now, then in zip(after, before)]
