"""What bench/streams and bench/long-lines share: processes that stream messages, and the file that counts them."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

from _fixtures import BUILD, agents

PROGRAM = BUILD / "bench" / "bench_stream"


class Stream(contextlib.ExitStack):
    def __init__(self) -> None:
        super().__init__()
        if not PROGRAM.exists():
            sys.exit(f"there is no {PROGRAM}: install libzmq3-dev, and run scripts/build release")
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
