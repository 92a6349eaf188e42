"""An agent of version 0.7 reports its local problem to the others. The variable SELKIE names the program."""

import contextlib
import http.client
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
SECONDS = 120  # far more than anything here takes


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not in time: {what}")
        time.sleep(0.1)
    return result


class Agent:
    def __init__(self, test, name, settings=""):
        self.test = test
        folder = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.socket, self.config, log = folder / "s", folder / "agent.conf", folder / "log"
        self.config.write_text(f"name {name}\nbind 127.0.0.1:0\nfailed-after 100s\n{settings}")
        with open(log, "wb") as output:
            command = [SELKIE, "agent", "--socket", self.socket, "--config", self.config]
            self.process = subprocess.Popen(command, cwd=folder, stdout=output, stderr=output)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)
        self.info = until(lambda: self.process.poll() is not None or self.answers(), "an answer")
        test.assertIsNone(self.process.poll(), log.read_text())

    def answers(self):
        with contextlib.suppress(OSError):
            return self.api("agent")

    @contextlib.contextmanager
    def request(self, route, body=None):
        with contextlib.closing(http.client.HTTPConnection("agent")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(SECONDS)
            connection.sock.connect(str(self.socket))
            connection.request("POST" if body else "GET", f"/v1/{route}", json.dumps(body) if body else None)
            with connection.getresponse() as response:
                self.test.assertEqual(response.status, 200, route)
                yield response

    def api(self, route, body=None):
        with self.request(route, body) as response:
            return json.load(response)

    def selkie(self, words, code=0):
        environment = {**os.environ, "SELKIE_SOCKET": str(self.socket)}
        options = dict(cwd=self.config.parent, env=environment, capture_output=True, text=True, timeout=SECONDS)
        done = subprocess.run([SELKIE, *words.split()], **options)
        self.test.assertEqual(done.returncode, code, f"{words}: {done.stderr}")
        return done.stdout

    def severities(self):
        return {finding["kind"]: finding["severity"] for finding in self.api("status")["findings"]}


class Problems(unittest.TestCase):
    def test_a_rejected_reload_shows_on_another_agent(self):
        observer = Agent(self, "observer")
        broken = Agent(self, "broken", f"join {observer.info['address']}\n")
        observer.selkie("wait --members 2 --timeout 100s")

        def series():
            with observer.request("metrics") as response:
                return [line for line in response.read().splitlines() if line.startswith(b"selkie_member_problem{")]

        self.assertEqual(series(), [])
        broken.config.write_text("no-such-setting 1\n")
        broken.selkie("reload", code=1)
        until(lambda: observer.severities().get("member-problem") == "warning", "the finding")
        observer.selkie("status", code=1)
        (line,) = series()
        for label in 'name="broken"', 'kind="reload-failed"', f'address="{broken.info["address"]}"':
            self.assertIn(label.encode(), line)
        self.assertEqual(float(line.split()[-1]), 1)


if __name__ == "__main__":
    unittest.main()
