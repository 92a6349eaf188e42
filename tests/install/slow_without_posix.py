"""The amalgamation builds without any definition on systems that lack POSIX, or have only a part of it.
tests/firmware runs it on such systems."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import _selkie

MINGW = "x86_64-w64-mingw32-gcc-posix"
STANDARD_C = re.compile(r"(errno|limits|std\w+|string|time)\.h")


class WithoutPosix(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output(_selkie.SOURCE / "scripts/amalgamate", ".")

    def output(self, *command):
        done = subprocess.run(command, cwd=self.work, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def included_headers(self):
        text = (self.work / "selkie.h").read_text() + (self.work / "selkie.c").read_text()
        return set(re.findall(r"^#include <(.*?)>", text, re.M))

    def preprocess_with(self, headers):
        """Returns selkie.c as it is compiled on a system that has only these headers."""
        system = pathlib.Path(tempfile.mkdtemp(dir=self.work))
        for header in headers:
            (system / header).parent.mkdir(exist_ok=True)
            (system / header).touch()
        return self.output("cc", "-nostdinc", "-I", system, "-DINT_MAX=__INT_MAX__", "-E", "selkie.c")

    def test_any_header_of_the_operating_system_may_be_missing(self):
        headers = self.included_headers()
        self.assertLess({"poll.h", "netdb.h"}, headers)  # ESP-IDF lacks poll.h, and WASI lacks netdb.h
        for missing in sorted(header for header in headers if not STANDARD_C.fullmatch(header)):
            with self.subTest(missing=missing):
                self.preprocess_with(headers - {missing})

    def test_an_esp32_counts_as_bare_metal(self):
        """Otherwise it would get the table sizes of a server."""
        self.assertFalse("selkie_inet_open" in self.preprocess_with(self.included_headers() - {"poll.h"}))

    def test_linux_keeps_its_sockets(self):
        self.assertTrue("selkie_inet_open" in self.output("cc", "-std=c11", "-E", "selkie.h"))

    def test_a_windows_program_links_with_its_own_panic_and_without_a_socket_library(self):
        if not shutil.which(MINGW):
            self.skipTest(f"there is no {MINGW}")
        self.output(MINGW, "-Wall", "-Werror", "-I.", _selkie.SOURCE / "examples/three_members.c", "selkie.c")


if __name__ == "__main__":
    unittest.main()
