"""Interactive shells on a terminal, with the completions of selkie."""

import os
import pty
import select
import shutil
import signal
import termios
import unittest

from _agents import DEADLINE, _selkie, until

FILES = _selkie.SOURCE / "packaging/completions"
SHELLS = {
    "bash": (["--norc"], f"source {FILES}/selkie.bash"),
    "zsh": (["-f"], f"bindkey -e; fpath=({FILES} $fpath); autoload -U compinit; compinit -u -D"),
    "fish": (["--no-config"], f"set fish_autosuggestion_enabled 0; source {FILES}/selkie.fish"),
}
TO_START_OF_LINE = "\x01"


class Shell:
    """`folder` is its home and its working directory."""

    def __init__(self, name, folder, socket):
        if shutil.which(name) is None:
            raise unittest.SkipTest(f"there is no {name}")
        self.recorded = folder / "recorded"
        record = folder / "record"
        record.write_text(f"#!/bin/sh\nprintf '%s\\0' \"$@\" >{self.recorded}\necho has recorded\n")
        record.chmod(0o755)
        environment = {"PATH": f"{_selkie.BUILD}:{folder}:{os.environ['PATH']}", "HOME": str(folder), "TERM": "dumb"}
        environment.update(SELKIE_SOCKET=str(socket), LC_ALL="C.UTF-8")
        environment |= _selkie.sanitizer_options("detect_leaks=0")  # it sometimes hangs below a zsh that completes
        flags, setup = SHELLS[name]
        self.process, self.terminal = pty.fork()
        if self.process == 0:
            os.chdir(folder)
            os.execvpe(name, [name, *flags], environment)
        self.output = ""
        self.enter(f"{setup}; record")

    def close(self):
        os.kill(self.process, signal.SIGKILL)
        os.waitpid(self.process, 0)
        os.close(self.terminal)

    def is_editing(self):
        """Until the line editor has taken over, the terminal would interpret the keys itself."""
        return not termios.tcgetattr(self.terminal)[3] & termios.ICANON

    def enter(self, keys):
        """Types a line that runs `record`, and keeps what the terminal shows in `output`."""
        until(self.is_editing)
        os.write(self.terminal, f"{keys}\n".encode())
        self.output = ""
        while "has recorded" not in self.output:
            if not select.select([self.terminal], [], [], DEADLINE)[0]:
                raise AssertionError(f"the shell hangs after {keys!r}: {self.output!r}")
            self.output += os.read(self.terminal, 65536).decode(errors="replace")

    def arguments_after(self, keys):
        """The arguments that selkie would get if the user pressed these keys, and then Enter."""
        self.enter(f"selkie {keys}{TO_START_OF_LINE}record ")
        return self.recorded.read_text().split("\0")[1:-1]
