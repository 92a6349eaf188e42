"""Runs `selkie demo` in a folder of its own, and finds what it leaves behind."""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import shlex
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
class Case(unittest.TestCase):
    def start(self, *command):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        # The demo must ignore the user's own agent. Files in its directories would be left over in the folder.
        own_agent = {"SELKIE_LOG_LEVEL": "nonsense", "STATE_DIRECTORY": self.folder, "RUNTIME_DIRECTORY": self.folder}
        self.demo = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env={**os.environ, "TMPDIR": self.folder, **own_agent},
            preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL),  # the tests may run under nohup
        )
        self.addCleanup(self.demo.stdout.close)
        self.addCleanup(self.demo.stderr.close)
        self.addCleanup(self.demo.wait)
        self.addCleanup(self.demo.kill)
        self.addCleanup(self.demo.wait, DEADLINE)
        self.addCleanup(self.demo.terminate)  # only on Linux do the agents also end with a demo that is killed

    def nothing_is_left(self):
        self.assertEqual((agents_of(self.folder), os.listdir(self.folder)), ([], []))

    def read_until(self, pattern):
        """Returns the match in the next line that has one. The demo gives up by itself if a step hangs."""
        for line in self.demo.stdout:
            self.assertLessEqual(len(line.rstrip()), 80, line)
            if match := re.search(pattern, line):
                return match
        self.fail(f"the demo has exited without printing {pattern}: {self.demo.stderr.read()}")

    def start_web_ui(self, *before):
        """Types the README's command, and reads the URL and the password."""
        program, *arguments = shlex.split(_manual.block("README.md", "selkie demo --web-ui"), comments=True)
        self.start(*before, _selkie.BUILD / program, *arguments)
        self.read_login()

    def read_login(self):
        self.url, self.host = self.read_until(r"(http://(127\.0\.0\.1:\d+)/)$").groups()
        self.password = self.read_until(r"password +(\S+)$")[1]

    def get(self, path):
        """Asks the API as the web UI does."""
        login = base64.b64encode(f"anybody:{self.password}".encode()).decode()
        with contextlib.closing(http.client.HTTPConnection(self.host, timeout=DEADLINE)) as connection:
            connection.request("GET", f"/v1/{path}", headers={"Authorization": f"Basic {login}"})
            return json.loads(connection.getresponse().read())

    def leader(self):
        return (self.get("leader?election=scheduler").get("leader") or {}).get("name")

    def stop_web_ui(self, number):
        self.demo.send_signal(number)
        self.assertEqual((self.demo.wait(DEADLINE), self.demo.stderr.read()), (0, ""))
        self.nothing_is_left()
