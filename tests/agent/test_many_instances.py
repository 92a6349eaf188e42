"""A change of thousands of instances is published in steps, and is complete when the command returns."""

import json
import unittest

import _consul_api
from _agents import request

COUNT = 2000


class Steps(_consul_api.Case):
    def start_with_registrations(self):
        snapshot = self.agents.folder / "many.snapshot"
        definitions = [{"definition": json.dumps({"service": f"web:{1000 + n}"})} for n in range(COUNT)]
        contents = {"version": 1, "registrations": [], "definitions": definitions, "owns_drains": True}
        snapshot.with_suffix(".snapshot.registrations").write_text(json.dumps(contents))
        agent = self.start("many", "--snapshot", snapshot)
        self.until(agent, "health/service/web?passing", lambda found: len(found) == COUNT)
        return agent

    def start_with_settings(self):
        config = self.agents.folder / "many.conf"
        config.write_text("".join(f"service web:{1000 + n}\n" for n in range(COUNT)))
        agent = self.start("many", "--config", config)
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


if __name__ == "__main__":
    unittest.main()
