"""What the agent of version 0.7 has gained. The variable SELKIE names the program."""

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


class Alone(unittest.TestCase):
    def test_address_reason_and_dns_off(self):
        agent = Agent(self, "a", "dns 127.0.0.2:0\ndns off\ndns 127.0.0.1:0\n")
        self.assertRegex(agent.info["address_reason"], r"\w")
        self.assertEqual([address.split(":")[0] for address in agent.info["dns"]], ["127.0.0.1"])

    def test_advertise_accepts_an_interface_or_a_range(self):
        """Only validates the settings, because the choice of the address depends on the networks of the machine."""
        agent = Agent(self, "a")
        key = agent.config.with_name("cluster.key")
        key.touch(0o600)
        key.write_text("1" * 64 + "\n")
        for value, code in ("interface:wg0", 0), ("100.64.0.0/10", 0), ("100.64.0.0/33", 2):
            agent.config.with_name("other.conf").write_text(f"key cluster.key\nadvertise {value}\n")
            agent.selkie("validate --config other.conf", code)

    def test_brief_service_events_omit_the_instances_of_the_member(self):
        agent = Agent(self, "a", "service web:80\n")
        agent.selkie("drain web:80")
        last = {"events": ["service-draining"], "last": 1}

        def from_events(query):
            with agent.request(f"events?event=service-draining&last=1{query}") as stream:
                return json.loads(next(line for line in stream if line.startswith(b"data:"))[len("data:"):])

        def from_command(flags):
            return json.loads(agent.selkie(f"monitor --json --last 1 {flags} service-draining"))

        until(lambda: agent.selkie("monitor --json --last 1 service-draining"), "the event")
        for event in agent.api("monitor", last), from_events(""), from_command(""):
            self.assertEqual(len(event["member"]["services"]), 1)
        for event in agent.api("monitor", {**last, "brief": True}), from_events("&brief=true"), from_command("--brief"):
            self.assertEqual(event["member"]["name"], "a")
            self.assertNotIn("services", event["member"])

    def test_a_rejected_reload_is_a_problem_until_a_reload_succeeds(self):
        agent = Agent(self, "a")
        settings = agent.config.read_text()
        agent.config.write_text(settings + "no-such-setting 1\n")
        agent.selkie("reload", code=1)
        until(lambda: agent.severities().get("reload-failed") in ("warning", "critical"), "the finding")
        agent.selkie("status", code=1)
        agent.config.write_text(settings)
        agent.selkie("reload")
        until(lambda: "reload-failed" not in agent.severities(), "the end of the finding")


class Pair(unittest.TestCase):
    def test_a_witness_and_an_agent_that_has_left(self):
        witness = Agent(self, "witness", "election db quorum=2 witness\n")
        self.assertEqual(witness.api("leader?election=db")["can_lead"], 0)
        settings = "election db quorum=2\nelection cron quorum=1\nservice web:80\n"
        server = Agent(self, "server", f"{settings}join {witness.info['address']}\n")
        until(lambda: witness.api("leader?election=db")["voters"] == 2, "both voters")
        until(lambda: witness.api("leader?election=db")["can_lead"] == 1, "one candidate")

        server.process.terminate()
        until(lambda: witness.severities().get("no-instances") == "warning", "the finding about web")
        until(lambda: witness.severities().get("no-voters") == "warning", "the finding about cron")


if __name__ == "__main__":
    unittest.main()
