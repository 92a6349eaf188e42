"""All sources of this build, including the tests, compile without a warning with the newest GCC and cmocka of
conda-forge. To save time, GCC only checks the syntax. Remove build/new-compiler to get newer versions."""

import concurrent.futures
import json
import os
import shlex
import subprocess
import unittest

import _conda
import _selkie
from _command import call

PREFIX = _selkie.SOURCE / "build/new-compiler"


def new_compiler():
    """The command for the new GCC, with the headers of this machine except for cmocka's."""
    _conda.install(PREFIX, "gcc", "cmocka")
    headers = PREFIX / "cmocka-headers"  # the prefix has those of other libraries too
    headers.mkdir(exist_ok=True)
    for header in PREFIX.glob("include/cmocka*.h"):
        (headers / header.name).write_bytes(header.read_bytes())
    architecture = call(os.environ["SELKIE_CC"], "-print-multiarch").strip()
    return [PREFIX / "bin/gcc", "--sysroot=/", "-isystem", headers, "-idirafter", f"/usr/include/{architecture}"]


class NewCompiler(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.compiler = new_compiler()
        cls.own_headers = call(*cls.compiler, "-print-file-name=include").strip()
        cls.old_headers = call(os.environ["SELKIE_CC"], "-print-file-name=include").strip()

    def check_syntax(self, entry):
        """Returns the compiler's errors for an entry of compile_commands.json."""
        words = shlex.split(entry["command"])
        flags = words[1 : words.index("-o")]
        flags = [self.own_headers if flag == self.old_headers else flag for flag in flags]  # of freestanding layers
        command = [*self.compiler, *flags, "-Werror", "-fsyntax-only", entry["file"]]
        done = subprocess.run(command, cwd=entry["directory"], stderr=subprocess.PIPE, text=True)
        return "" if done.returncode == 0 else f"{entry['file']}:\n{done.stderr}"

    def test_all_sources_compile_without_warnings(self):
        entries = json.loads((_selkie.BUILD / "compile_commands.json").read_text())
        by_file = {entry["file"]: entry for entry in entries}  # several targets share the helpers of the tests
        for directory in "src", "agent", "tests":
            self.assertTrue(any(file.startswith(f"{_selkie.SOURCE}/{directory}/") for file in by_file), directory)
        with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", "2"))) as pool:
            errors = "".join(pool.map(self.check_syntax, by_file.values()))
        if errors:
            self.fail(errors)


if __name__ == "__main__":
    unittest.main()
