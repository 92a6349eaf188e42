"""`selkie sim` is a program of its own, selkie-sim, which may lie in several places, or nowhere."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

import _selkie

INSTALLED = pathlib.Path("/usr/local/bin/selkie-sim")  # where builds for tests would look first
FAKE = '#!/bin/sh\necho "$0: $*"\nexit 3\n'


class OtherProgram(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(_selkie.SELKIE, self.folder / "selkie")

    def fake(self, folder):
        folder.mkdir(exist_ok=True)
        (folder / "selkie-sim").write_text(FAKE)
        (folder / "selkie-sim").chmod(0o755)
        return folder

    def run_it(self, *arguments, path="/nowhere"):
        command = [self.folder / "selkie", *arguments]
        environment = {"PATH": str(path)} | _selkie.sanitizer_options()
        done = subprocess.run(command, capture_output=True, text=True, env=environment, timeout=60)
        return done.returncode, done.stdout, done.stderr

    def test_the_one_beside_the_program_gets_all_arguments(self):
        self.fake(self.folder)
        other = self.fake(self.folder / "bin")
        own = self.folder / "selkie-sim"
        self.assertEqual(self.run_it("sim", "--loss", "2 %", path=other), (3, f"{own}: --loss 2 %\n", ""))
        self.assertEqual(self.run_it("help", "sim", path=other), (3, f"{own}: --help\n", ""))

    def test_it_is_found_beside_the_file_that_a_link_names(self):
        self.fake(self.folder)
        link = self.folder / "bin"
        link.mkdir()
        (link / "selkie").symlink_to("../selkie")
        environment = _selkie.sanitizer_options()
        done = subprocess.run([link / "selkie", "sim"], capture_output=True, text=True, env=environment, timeout=60)
        self.assertEqual((done.returncode, done.stdout), (3, f"{self.folder}/selkie-sim: \n"))

    @unittest.skipIf(INSTALLED.exists(), "selkie is installed here")
    def test_it_is_found_in_the_path(self):
        other = self.fake(self.folder / "bin")
        self.assertEqual(self.run_it("sim", "-", path=other), (3, f"{other}/selkie-sim: -\n", ""))

    @unittest.skipIf(INSTALLED.exists(), "selkie is installed here")
    def test_without_it_the_command_says_what_is_missing(self):
        missing = "selkie: this command is the program selkie-sim, which is not installed\n"
        self.assertEqual(self.run_it("sim", "--members", "5"), (1, "", missing))
        self.assertEqual(self.run_it("help", "sim"), (1, "", missing))
        self.assertIn("\n  sim ", self.run_it("help")[1])


if __name__ == "__main__":
    unittest.main()
