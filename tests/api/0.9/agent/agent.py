"""What the agent of version 0.9 has gained. The variable SELKIE names the program. No stored format is new."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import time
import unittest

SELKIE = os.environ["SELKIE"]
SECONDS = 120  # far more than anything here takes
DEFAULT_WAIT_S = 5  # for the confirmation of a write
ROLES = "primary", "replica"
SETTINGS_WITH_ROLES = """
service db:5432 id=db-primary tag=primary strict
service db:5432 id=db-replica tag=replica strict
check db=every=1s timeout=100s failures=1 sh -c 'test -e {folder}/$SELKIE_SERVICE_TAGS'
"""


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
        self.folder = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.socket, log, config, key = (self.folder / file for file in ("s", "log", "agent.conf", "cluster.key"))
        key.touch(0o600)
        key.write_text("1" * 64 + "\n")
        config.write_text(f"name {name}\n{settings.format(folder=self.folder)}")
        flags = f"--socket {self.socket} --config {config} --key {key} --bind 127.0.0.1:0"
        with open(log, "wb") as output:
            self.process = subprocess.Popen([SELKIE, "agent", *flags.split()], stdout=output, stderr=output)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)
        info = until(lambda: self.process.poll() is not None or self.answers(), "an answer")
        test.assertIsNone(self.process.poll(), log.read_text())
        self.address = info["address"]

    def answers(self):
        with contextlib.suppress(OSError):
            return json.loads(self.request("agent")[1])

    def request(self, route, body=None):
        """The status and the text of the response."""
        with contextlib.closing(http.client.HTTPConnection("agent")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(SECONDS)
            connection.sock.connect(str(self.socket))
            connection.request("POST" if body else "GET", f"/v1/{route}", body and json.dumps(body))
            with connection.getresponse() as response:
                return response.status, response.read().decode()

    def start_command(self, words):
        environment = {**os.environ, "SELKIE_SOCKET": str(self.socket)}
        command = subprocess.Popen([SELKIE, *words.split()], env=environment, stdout=subprocess.DEVNULL)
        self.test.addCleanup(command.wait)
        self.test.addCleanup(command.kill)
        return command

    def selkie(self, words, code=0):
        self.test.assertEqual(self.start_command(words).wait(SECONDS), code, words)


class ConfirmedWrites(unittest.TestCase):
    WRITES = {
        "kv/set": {"key": "a", "value": "1"},
        "kv/delete": {"key": "a"},
        "kv/import": {"entries": [{"key": "b", "value": "2"}]},
    }

    def test_the_timeout_is_at_most_ten_minutes(self):
        agent = Agent(self, "alone")
        agent.selkie("wait --synced --timeout 100s")
        for route, body in self.WRITES.items():
            for timeout_s, status in (600, 200), (601, 400):
                response = agent.request(route, {**body, "wait": True, "timeout_s": timeout_s})
                self.assertEqual(response[0], status, (route, response))

    def test_the_timeout_decides_how_long_a_write_waits_for_a_paused_member(self):
        writer = Agent(self, "writer", "failed-after 10m\n")
        writer.selkie("wait --synced --timeout 100s")
        paused = Agent(self, "paused", f"failed-after 10m\njoin {writer.address}\n")
        paused.selkie("wait --synced --timeout 100s")
        writer.selkie("wait --members 2 --timeout 100s")
        paused.selkie("kv set linked yes --wait --timeout 100s")
        writer.selkie("kv set linked too --wait --timeout 100s")

        paused.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, paused.process.pid, os.WSTOPPED)
        patient = writer.start_command("kv set patient 1 --wait --timeout 10m")
        until(lambda: writer.request("kv/get?key=patient")[0] == 200, "the unconfirmed write")
        for route, body in self.WRITES.items():
            self.assertEqual(writer.request(route, {**body, "wait": True, "timeout_s": 0.05})[0], 504, route)
        with self.assertRaises(subprocess.TimeoutExpired):
            patient.wait(DEFAULT_WAIT_S + 1)
        paused.process.send_signal(signal.SIGCONT)
        self.assertEqual(patient.wait(SECONDS), 0)


class Roles(unittest.TestCase):
    def test_the_metric_names_the_role_that_a_server_does_not_have(self):
        agent = Agent(self, "db-1", SETTINGS_WITH_ROLES)
        other = Agent(self, "db-2", f"{SETTINGS_WITH_ROLES}join {agent.address}\n")

        def ids_in_other_role():
            series = r'^selkie_instance_in_other_role\{service="db",id="(.*)"\} 1$'
            return re.findall(series, agent.request("metrics")[1], re.M)

        for role, other_role in ROLES, ROLES[::-1]:
            (agent.folder / role).touch()
            (other.folder / other_role).touch()
            until(lambda: ids_in_other_role() == [f"db-{other_role}"], f"the metric of a {role}")
            (agent.folder / role).unlink()
            (other.folder / other_role).unlink()
            until(lambda: ids_in_other_role() == [], "no metric without a role")


if __name__ == "__main__":
    unittest.main()
