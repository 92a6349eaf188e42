"""Files that the program writes: replaced as a whole or not at all."""

import os
import pathlib
import resource
import signal
import subprocess
import tempfile
import time
import unittest

import _selkie

QUICKLY = "--members 3 --duration 2s --html"
LONG = "--members 100 --duration 1000h --html"


class OutputFiles(unittest.TestCase):
    def setUp(self):
        holder = tempfile.TemporaryDirectory()
        self.addCleanup(holder.cleanup)
        self.folder = pathlib.Path(holder.name)
        self.page = self.folder / "page.html"

    def test_a_run_that_is_interrupted_leaves_the_old_file(self):
        self.page.write_text("old")
        for flags in (LONG, "--seeds 1..2 " + LONG):
            program = subprocess.Popen(
                [str(_selkie.SELKIE), "sim", *flags.split(), self.page, "--html", self.folder / "new.html"],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            while cpu_ticks(program.pid) < 20:  # it simulates
                self.assertIsNone(program.poll())
                time.sleep(0.01)
            program.send_signal(signal.SIGINT)
            self.assertEqual(program.wait(timeout=60), -signal.SIGINT)
            self.assertEqual([file.name for file in self.folder.iterdir()], ["page.html"])
            self.assertEqual(self.page.read_text(), "old")

    def test_a_file_that_cannot_be_written_is_named_before_the_run(self):
        for path, wanted in ((self.folder, "Is a directory"), (self.folder / "no" / "x", "No such file or directory")):
            self.assertEqual(_selkie.sim(f"{LONG} {path}"), (1, "", f"selkie sim: {path}: {wanted}\n"))

    def test_a_file_keeps_its_mode_and_a_link_its_file(self):
        self.page.write_text("old")
        self.page.chmod(0o640)
        link = self.folder / "link.html"
        link.symlink_to("page.html")
        for path in (self.page, link):
            self.assertEqual(_selkie.sim(f"{QUICKLY} {path}")[0], 0)
            self.assertTrue(self.page.read_text().startswith("<!DOCTYPE"))
            self.page.write_text("old")
        self.assertEqual(self.page.stat().st_mode & 0o777, 0o640)
        self.assertTrue(link.is_symlink())
        self.assertEqual(len(list(self.folder.iterdir())), 2)

    def test_a_file_stays_as_it_was_if_there_is_no_room(self):
        def limit():
            resource.setrlimit(resource.RLIMIT_FSIZE, (1000, 1000))

        self.page.write_text("old")
        link = self.folder / "link.html"
        link.symlink_to("page.html")
        for path in (self.page, link):
            result = _selkie.sim(f"{QUICKLY} {path}", preexec_fn=limit)
            self.assertEqual((result[0], result[2]), (1, f"selkie sim: {path}: File too large\n"))
            self.assertEqual(self.page.read_text(), "old")
        self.assertEqual(len(list(self.folder.iterdir())), 2)

    def test_a_new_file_has_the_mode_that_the_user_wants(self):
        self.assertEqual(_selkie.sim(f"{QUICKLY} {self.page}", preexec_fn=lambda: os.umask(0o027))[0], 0)
        self.assertEqual(self.page.stat().st_mode & 0o777, 0o640)

    def test_what_is_no_regular_file_is_written_too(self):
        self.assertEqual(_selkie.sim(QUICKLY + " /dev/null")[0], 0)
        self.assertIn("<!DOCTYPE", _selkie.sim(QUICKLY + " /dev/stdout")[1])

    @unittest.skipUnless(os.path.exists("/dev/full"), "no /dev/full here")
    def test_a_full_device_is_an_error(self):
        code, _, err = _selkie.sim(QUICKLY + " /dev/full")
        self.assertEqual((code, err), (1, "selkie sim: /dev/full: No space left on device\n"))


def cpu_ticks(pid):
    """How long a process and those that it waited for have worked, or 20 where nobody says so."""
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="ascii").rsplit(")", 1)[1].split()
        children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split()
    except FileNotFoundError:
        time.sleep(0.5)
        return 20
    return int(fields[11]) + sum(cpu_ticks(int(child)) for child in children)


if __name__ == "__main__":
    unittest.main()
