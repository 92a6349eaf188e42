"""Builds changed copies of the examples beside selkie.c and selkie.h, as a reader of the manual does."""

import pathlib
import subprocess
import tempfile

import _selkie


class Amalgamation:
    def __init__(self, test):
        self.directory = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([_selkie.SOURCE / "scripts/amalgamate", self.directory], check=True)
        self.compile("-c", "selkie.c")

    def compile(self, *arguments):
        subprocess.run(["cc", "-std=c11", "-Wall", "-Wextra", "-Werror", *arguments], cwd=self.directory, check=True)

    def build(self, source):
        """Returns the path of the program with this source text."""
        (self.directory / "program.c").write_text(source)
        self.compile("program.c", "selkie.o", "-o", "program")
        return self.directory / "program"
