"""The Interval and Timeout of checks in the Consul-compatible API. Ansible compares them with its own, as texts."""

import unittest

import _consul_api
from _consul_api import ask


class Durations(_consul_api.Case):
    def setUp(self):
        super().setUp()
        self.agent = self.start("m0", *_consul_api.EVERYTHING)
        self.tcp = {"TCP": f"127.0.0.1:{_consul_api.port_of(self.agent)}"}

    def register(self, check):
        """Returns the durations that the agent reports."""
        self.put(self.agent, "agent/service/register", {"Name": "web", "Check": check})
        listed = ask(self.agent, "agent/checks").json["service:web"]
        return listed["Interval"], listed["Timeout"]

    def test_durations_are_written_as_in_go(self):
        for interval, timeout in ("10s", "500ms"), ("1m0s", "1s"), ("1h0m0s", "1.5s"), ("2h3m4s", "1m59.999s"):
            self.assertEqual(self.register(self.tcp | {"Interval": interval, "Timeout": timeout}), (interval, timeout))
        self.assertEqual(self.register(self.tcp | {"Interval": "90s"}), ("1m30s", "10s"))

    def test_those_of_a_ttl_check_are_empty_and_can_be_sent_back(self):
        self.assertEqual(self.register({"TTL": "1h", "Interval": "", "Timeout": ""}), ("", ""))

    def test_only_the_routes_of_the_agent_have_them(self):
        self.register(self.tcp | {"Interval": "5s"})
        self.assertEqual(ask(self.agent, "agent/health/service/id/web").json["Checks"][0]["Interval"], "5s")
        self.assertNotIn("Interval", self.until(self.agent, "health/checks/web", bool).json[0])


if __name__ == "__main__":
    unittest.main()
