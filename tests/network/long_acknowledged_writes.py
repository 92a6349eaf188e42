"""What `true` means for a write of the Consul-compatible API. No virtual time passes after the response."""

import select
import unittest

import _network
from _virtual_cluster import Cluster

from _consul_api import ask, receive, send  # isort: skip (_network extends the path)

TIMEOUT_S = 0.25
STEP_S = 0.01


class AcknowledgedWrites(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self)
        self.first, self.second = self.cluster.add(2)
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(4)

    def send(self, machine, method, path):
        connection = send(machine.agent, f"kv/{path}", method)
        self.cluster.clock.run(0)
        return connection

    def write(self, machine, method, path):
        """Returns how long the response took."""
        began = self.cluster.clock.uptime
        connection = self.send(machine, method, path)
        while not select.select([connection.sock], [], [], 0)[0]:
            self.assertLess(self.cluster.clock.uptime - began, TIMEOUT_S + 2 * STEP_S)
            self.cluster.wait_for_disks()
            self.cluster.clock.run(STEP_S)
        self.assertEqual(receive(connection).text, "true")
        return self.cluster.clock.uptime - began

    def test_another_agent_sees_them_and_they_survive_a_power_cut(self):
        for key in "old/a", "old/b", "a", "b":  # the store delays all but the first, to send them together
            self.assertLess(self.write(self.first, "PUT", key), TIMEOUT_S / 2)
        self.write(self.second, "DELETE", "old/?recurse")
        self.write(self.second, "DELETE", "a")
        self.assertEqual(ask(self.first.agent, "kv/?keys").json, ["b"])
        self.cluster.crash(*self.cluster.machines)
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(4)
        self.assertEqual(ask(self.first.agent, "kv/?keys").json, ["b"])

    def test_a_silent_member_delays_only_a_few_of_them(self):
        self.cluster.cut(self.second)
        self.assertLess(sum(self.write(self.first, "PUT", "a") for _ in range(20)), 4 * TIMEOUT_S)

    def test_an_agent_that_is_cut_off_accepts_them_also_while_it_stops(self):
        self.cluster.cut(self.first)
        self.send(self.first, "PUT", "abandoned").close()
        self.assertGreater(self.write(self.first, "PUT", "a"), TIMEOUT_S - STEP_S)
        connection = self.send(self.first, "PUT", "b")
        self.cluster.stop(self.first)
        self.assertEqual(receive(connection).text, "true")


if __name__ == "__main__":
    _network.main()
