"""Messages name a page of the manual by its path, wherever selkie is installed."""

import re
import shutil
import subprocess
import unittest

import _agents
from _agents import _selkie, request


class ManualPath(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        prefix = self.agents.folder.resolve() / "prefix"
        (prefix / "bin").mkdir(parents=True)
        self.program = shutil.copy(_selkie.SELKIE, prefix / "bin")
        self.manual = prefix / "share/doc/selkie"

    def pages_in_help(self):
        text = subprocess.check_output([self.program, "help", "engine"], text=True)
        return re.findall(r"\S+\.md", text)

    def test_the_manual_is_found_below_the_prefix_of_the_program(self):
        self.manual.mkdir(parents=True)
        self.assertEqual(self.pages_in_help(), [f"{self.manual}/docs/engine.md", f"{self.manual}/lab/docs/tuning.md"])
        agent = self.agents.start(program=self.program)
        self.assertIn(f" {self.manual}/docs/api.md ", request(agent, "GET", "nothing")[1]["error"])

    def test_a_program_that_was_copied_alone_names_the_directory_of_its_build(self):
        self.assertRegex(self.pages_in_help()[0], "^/.*/docs/engine.md$")
        self.assertNotIn(str(self.manual), self.pages_in_help()[0])


if __name__ == "__main__":
    unittest.main()
