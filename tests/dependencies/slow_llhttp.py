"""The agent judges HTTP alike with http-parser and with llhttp 9, which the build prefers and Debian 12 lacks.

Only parser.c knows the library, so the test compiles that file again, and repeats the link commands of this build."""

import os
import pathlib
import sys
import tempfile
import unittest

import _selkie
import _skips
from _command import call

LLHTTP = _selkie.SOURCE / "build/llhttp/usr"


def last_command(target):
    return call("ninja", "-C", _selkie.BUILD, "-t", "commands", target).splitlines()[-1].strip(":& ").split()


class Llhttp(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        call(_selkie.SOURCE / "scripts/sources", "--llhttp")
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        words = last_command("agent/CMakeFiles/selkie_agent.dir/http/parser.c.o")
        flags = [word for word in words if word.startswith(("-I", "-D", "-std"))]
        flags += ["-DSELKIE_LLHTTP", f"-I{LLHTTP}/include", "-o", cls.folder / "parser.o"]
        call(os.environ["SELKIE_CC"], *flags, "-c", _selkie.SOURCE / "agent/http/parser.c")

    def link(self, target, name):
        words = [word for word in last_command(target) if "libhttp_parser" not in word and "libllhttp" not in word]
        position = words.index("-o")
        words[position : position + 2] = ["-o", self.folder / name, self.folder / "parser.o"]
        call(*words, next(LLHTTP.glob("lib/*/libllhttp.a")), cwd=_selkie.BUILD)
        self.assertIn("llhttp_execute", call("nm", self.folder / name))
        return self.folder / name

    def test_checks_judge_responses_alike(self):
        call(self.link("tests/agent/test_connection", "test_connection"))

    def test_the_agent_serves_its_clients_and_follows_redirects(self):
        self.link("selkie", "selkie")
        tests = _selkie.SOURCE / "tests"
        environment = {**os.environ, "SELKIE_BUILD_DIR": str(self.folder)}
        for name in "long_http_clients", "long_consul_redirects":
            output = call(sys.executable, tests / "common/python_test.py", tests / f"agent/{name}.py", env=environment)
            _skips.report(self, _skips.reasons_in(0, output))


if __name__ == "__main__":
    unittest.main()
