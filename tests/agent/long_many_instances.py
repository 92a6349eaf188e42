"""A change of thousands of instances is published in steps, and is complete when the command returns."""

import contextlib
import fcntl
import json
import termios
import time
import unittest

import _consul_api
from _agents import Connection, request

COUNT = 2000


def has_unread_data(unix_socket):
    return any(fcntl.ioctl(unix_socket, termios.TIOCOUTQ, bytes(4)))


class Steps(_consul_api.Case):
    def start_with_registrations(self):
        snapshot = self.agents.folder / "many.snapshot"
        definitions = [{"definition": json.dumps({"service": f"web:{1000 + n}"})} for n in range(COUNT)]
        contents = {"version": 1, "registrations": [], "definitions": definitions, "owns_drains": True}
        snapshot.with_suffix(".snapshot.registrations").write_text(json.dumps(contents))
        agent = self.start("many", "--snapshot", snapshot)
        self.until(agent, "health/service/web?passing", lambda found: len(found) == COUNT)
        return agent

    def write_settings(self, first_port):
        config = self.agents.folder / "many.conf"
        config.write_text("".join(f"service web:{first_port + n}\n" for n in range(COUNT)))
        return config

    def start_with_settings(self, *flags):
        agent = self.start("many", "--config", self.write_settings(1000), *flags)
        self.until(agent, "health/service/web?passing", lambda found: len(found) == COUNT)
        return agent

    def test_a_drain_returns_when_all_instances_are_out_of_rotation(self):
        agent = self.start_with_settings()  # without a snapshot, the response does not wait for a disk
        self.assertEqual(request(agent, "POST", "drain", {"service": "web"})[0], 200)
        self.assertEqual(_consul_api.ask(agent, "health/service/web?passing").json, [])

    def test_a_deregistration_returns_when_all_instances_are_gone(self):
        agent = self.start_with_registrations()
        self.assertEqual(len(request(agent, "POST", "deregister", {"service": "web"})[1]["removed"]), COUNT)
        self.assertEqual(_consul_api.ask(agent, "health/service/web").json, [])

    def test_a_reload_of_all_ports_ends_a_blocking_read(self):
        agent = self.start_with_settings()
        index = _consul_api.ask(agent, "health/service/web").index
        blocked = _consul_api.send(agent, f"health/service/web?index={index}")
        _consul_api.until_waiting(agent, 1)
        self.write_settings(5000)
        self.assertEqual(request(agent, "POST", "reload")[0], 200)
        answer = _consul_api.receive(blocked)
        if any(entry["Service"]["Port"] < 5000 for entry in answer.json):  # a long list is not a snapshot
            answer = _consul_api.ask(agent, f"health/service/web?index={answer.index}")
        self.assertEqual({entry["Service"]["Port"] for entry in answer.json}, set(range(5000, 5000 + COUNT)))

    def test_a_stop_during_a_reload_stores_the_drains_of_the_new_ports(self):
        snapshot = self.agents.folder / "many.snapshot"
        agent = self.start_with_settings("--snapshot", snapshot)
        self.assertEqual(request(agent, "POST", "drain", {"service": "web"})[0], 200)
        self.write_settings(5000)
        connection = self.enterContext(contextlib.closing(Connection(agent)))
        connection.request("POST", "/v1/reload")
        while has_unread_data(connection.sock):
            time.sleep(0.001)
        agent.process.terminate()  # the signal arrives during the reload
        self.assertEqual(agent.exit_code(), 0)
        states = json.loads(snapshot.with_suffix(".snapshot.registrations").read_text())["states"]
        drained = {key.removeprefix("operator ") for key in states if key.startswith("operator ")}
        self.assertEqual(drained, {f"web:{5000 + n}" for n in range(COUNT)})


if __name__ == "__main__":
    unittest.main()
