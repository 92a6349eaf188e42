"""The demo: every step happens, and nothing is left of it, also when it is interrupted."""

import os
import pathlib
import pty
import re
import select
import shutil
import signal
import subprocess
import tempfile
import unittest

import _demo
import _manual
from _agents import DEADLINE, _selkie
from _demo import STEP, STEPS, agents_of


class Demo(_demo.Case):
    def setUp(self):
        self.start(_selkie.SELKIE, "demo")

    def test_all_steps_happen(self):
        out, err = self.demo.communicate(timeout=2 * DEADLINE)
        self.assertEqual((self.demo.returncode, err), (0, ""))
        introduction, table, next_step = out.split("\n\n")
        self.assertIn('the profile "local"', introduction)
        self.assertEqual(STEP.findall(table), STEPS)
        header, *shown, _ = _manual.block("README.md", "STEP").splitlines()
        self.assertEqual(header, table.splitlines()[0])
        self.assertEqual([STEP.match(line).groups() for line in shown], STEPS[: len(shown)])
        heading = re.search(r'"(.*)" in README.md', next_step)[1]
        self.assertIn(f"\n## {heading}\n", (_selkie.SOURCE / "README.md").read_text())
        self.assertIn("selkie demo --web-ui", next_step)
        self.assertLessEqual(max(map(len, out.splitlines())), 80)
        self.nothing_is_left()

    def test_nothing_is_left_after_an_interrupt(self):
        self.assertTrue(any(line.startswith("five agents start") for line in self.demo.stdout))
        self.assertGreaterEqual(len(agents_of(self.folder)), 4)  # one may have been killed already
        self.demo.send_signal(signal.SIGINT)
        out, err = self.demo.communicate(timeout=DEADLINE)
        self.assertEqual((self.demo.returncode, err), (1, "selkie demo: interrupted\n"))
        self.nothing_is_left()


class DemoInATerminal(unittest.TestCase):
    def test_the_table_is_drawn_without_line_wrapping(self):
        """Lines that the terminal wraps would take more rows than the demo erases."""
        terminal, output = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, output)
        demo = subprocess.Popen([_selkie.SELKIE, "demo"], stdout=output, env={**os.environ, "TERM": "xterm"})
        self.addCleanup(demo.wait)
        self.addCleanup(demo.terminate)
        shown = b""
        while not (erased := re.search(rb"\033\[(\d+)A", shown)):
            self.assertTrue(select.select([terminal], [], [], DEADLINE)[0], shown)
            shown += os.read(terminal, 4096)
        table = shown[shown.index(b"\033") : erased.start()]
        self.assertEqual(table.count(b"\n"), int(erased[1]))
        self.assertRegex(table, rb"(?s)^\033\[\?7l.*as seen by.*web\.service\.selkie.*\033\[\?7h$")


class FailedDemo(unittest.TestCase):
    def test_it_prints_the_error_of_an_agent_that_fails_to_start(self):
        """The demo itself needs fewer descriptors than an agent."""
        code, _, err = _selkie.run("-c", 'ulimit -n 8 && exec "$0" demo', _selkie.SELKIE, program="sh")
        self.assertEqual(code, 1)
        self.assertRegex(err, r"\Aselkie demo: ann failed to start: selkie agent: .*open files.*\n\Z")

    def test_without_its_directory_it_deletes_nothing(self):
        """In a root directory of its own, since containers have their key at /cluster.key."""
        if not shutil.which("ldd") or subprocess.run(["unshare", "--root=/", "true"], capture_output=True).returncode:
            self.skipTest("only root can change the root directory")
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        libraries = subprocess.run(["ldd", _selkie.SELKIE], capture_output=True, text=True).stdout
        paths = re.findall(r"(/\S+) \(0x", libraries)
        for library in paths:
            (root / library[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(library, root / library[1:])
        shutil.copy(_selkie.SELKIE, root)
        (root / "cluster.key").touch()
        command = ["unshare", f"--root={root}", "/selkie", "demo"]
        directories = ":".join(map(os.path.dirname, paths))  # the new root has no ld.so.cache
        environment = {**os.environ, "TMPDIR": "/missing", "LD_LIBRARY_PATH": directories}
        done = subprocess.run(command, env=environment, capture_output=True, text=True)
        self.assertIn("cannot create a directory in /missing", done.stderr)
        self.assertTrue((root / "cluster.key").exists())


if __name__ == "__main__":
    unittest.main()
