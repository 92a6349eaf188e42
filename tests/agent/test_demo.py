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

import _manual
from _agents import DEADLINE, _selkie

STEP = re.compile(r"(?m)^(.*?) +[\d.]+ [mu]?s +(.*)$")
STEPS = [  # with the DNS answer after each
    ("five agents start", "ann bob cat dan eve"),
    ("eve is killed", "ann bob cat dan"),
    ("eve restarts", "ann bob cat dan eve"),
    ("bob freezes", "ann     cat dan eve"),
    ("bob resumes", "ann bob cat dan eve"),
    ("dan leaves", "ann bob cat     eve"),
    ("dan restarts", "ann bob cat dan eve"),
]


def agents_of(folder):
    """The processes whose command line names this folder."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if folder.encode() in (process / "cmdline").read_bytes():
                found.append(int(process.name))
        except OSError:
            pass  # it ended meanwhile
    return found


@unittest.skipUnless(os.path.exists("/proc/self/cmdline"), "needs /proc")
class Demo(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        # The demo must ignore the user's own agent. Files in its directories would be left over in the folder.
        own_agent = {"SELKIE_LOG_LEVEL": "nonsense", "STATE_DIRECTORY": self.folder, "RUNTIME_DIRECTORY": self.folder}
        self.demo = subprocess.Popen(
            [_selkie.SELKIE, "demo"],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env={**os.environ, "TMPDIR": self.folder, **own_agent},
        )
        self.addCleanup(self.demo.stdout.close)
        self.addCleanup(self.demo.stderr.close)
        self.addCleanup(self.demo.wait)
        self.addCleanup(self.demo.kill)

    def nothing_is_left(self):
        self.assertEqual((agents_of(self.folder), os.listdir(self.folder)), ([], []))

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
