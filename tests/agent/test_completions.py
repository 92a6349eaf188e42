"""Shells complete the commands and flags that there are."""

import os
import pty
import select
import shutil
import signal
import subprocess
import tempfile
import unittest

from _agents import DEADLINE, _selkie

FILES = _selkie.SOURCE / "packaging/completions"
ENVIRONMENT = {**os.environ, "PATH": f"{_selkie.BUILD}:{os.environ['PATH']}", "TERM": "dumb"}
ENVIRONMENT["ASAN_OPTIONS"] = "detect_leaks=0"  # LeakSanitizer sometimes hangs below a zsh that completes

# What is typed, what has to be among the choices, and what must not.
CASES = [
    ("selkie ", ["agent", "members", "sim"], ["settings"]),
    ("selkie me", ["members"], ["agent"]),
    ("selkie help se", ["settings"], ["members"]),
    ("selkie help force", ["force-leave"], ["members"]),
    ("selkie tags ", ["list", "get", "set", "delete"], ["members", "agent"]),
    ("selkie keys ", ["list", "install", "use", "remove"], ["members", "agent"]),
    ("selkie kv ", ["set", "get", "delete", "list", "watch", "export", "import", "merge"], ["members", "agent"]),
    ("selkie authority ", ["new", "public"], ["members", "install"]),
    ("selkie credential ", ["new", "install"], ["members", "public"]),
    ("selkie revoke --", ["--keep", "--import"], ["--allow"]),
    ("selkie force", ["force-leave"], ["members"]),
    ("selkie members --", ["--watch", "--json", "--status"], ["--bind"]),
    ("selkie agent --adv", ["--advertise"], ["--bind"]),
]


def run(*command):
    return subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, timeout=DEADLINE).stdout


class Completions(unittest.TestCase):
    def setUp(self):
        ENVIRONMENT["HOME"] = self.enterContext(tempfile.TemporaryDirectory())  # shells write there

    def check(self, complete):
        for typed, wanted, others in CASES:
            choices = complete(typed)
            self.assertEqual([choice for choice in wanted if choice not in choices], [], typed)
            self.assertEqual([choice for choice in others if choice in choices], [], typed)

    def test_bash(self):
        def complete(typed):
            words = typed.split(" ")
            script = f"source {FILES}/selkie.bash; COMP_WORDS=({' '.join(word or repr('') for word in words)}); "
            return run("bash", "-c", f'{script}COMP_CWORD={len(words) - 1}; _selkie; echo "${{COMPREPLY[@]}}"').split()

        self.check(complete)

    @unittest.skipUnless(shutil.which("fish"), "there is no fish")
    def test_fish(self):
        def complete(typed):
            lines = run("fish", "--no-config", "-c", f"source {FILES}/selkie.fish; complete -C '{typed}'").splitlines()
            return [line.split("\t")[0] for line in lines]

        self.check(complete)

    @unittest.skipUnless(shutil.which("zsh"), "there is no zsh")
    def test_zsh(self):
        """It completes only on a terminal, and once it has printed its prompt."""
        process, terminal = pty.fork()
        if process == 0:
            os.execvpe("zsh", ["zsh", "-f"], {**ENVIRONMENT, "PS1": "ready> "})
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.waitpid, process, 0)
        self.addCleanup(os.kill, process, signal.SIGKILL)

        def read_until(mark):
            text = ""
            while mark not in text:
                self.assertTrue(select.select([terminal], [], [], DEADLINE)[0], f"no {mark!r} in {text!r}")
                text += os.read(terminal, 65536).decode(errors="replace")
            return text

        read_until("ready> ")
        os.write(terminal, f"fpath=({FILES} $fpath); autoload -U compinit; compinit -u -D; PS1='do''ne> '\n".encode())
        read_until("done> ")
        os.write(terminal, b"selkie memb\t; echo en''d\n")
        self.assertIn("selkie members", read_until("end"))


if __name__ == "__main__":
    unittest.main()
