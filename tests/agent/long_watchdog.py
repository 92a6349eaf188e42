"""The agent feeds the watchdog of systemd from its event loop. A socket of the test stands in for systemd."""

import contextlib
import resource
import socket
import unittest

import _agents
from _agents import until


class Watchdog(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.path = str(self.agents.folder / "notify")
        self.systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.systemd.bind(self.path)

    def start(self, *flags, **variables):
        environment = {"NOTIFY_SOCKET": self.path, "WATCHDOG_USEC": "40000", **variables}
        return self.agents.start(*flags, environment=environment)

    def receive(self, count):
        self.systemd.settimeout(_agents.DEADLINE)
        return [self.systemd.recv(100).decode() for _ in range(count)]

    def discard(self):
        self.systemd.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while self.systemd.recv(100):
                pass

    def test_it_is_fed_again_and_again(self):
        self.start()
        self.assertEqual(self.receive(4), ["READY=1"] + 3 * ["WATCHDOG=1"])

    def test_it_is_fed_without_free_descriptors(self):
        agent = self.start()
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (3, 3))
        self.discard()
        self.assertEqual(self.receive(3), 3 * ["WATCHDOG=1"])

    def test_the_watchdog_of_another_process_is_not_fed(self):
        agent = self.start(WATCHDOG_PID="1")
        self.assertEqual(agent.run("leave")[0], 0)
        self.assertEqual(self.receive(2), ["READY=1", "STOPPING=1"])

    def test_it_does_not_keep_the_agent_running(self):
        agent = self.start(WATCHDOG_USEC="3600000000")
        self.assertEqual(agent.run("leave")[0], 0)
        self.assertEqual(agent.exit_code(), 0)

    def test_child_processes_cannot_feed_it(self):
        agent = self.start("--on", "query=sh -c 'echo x${NOTIFY_SOCKET}${WATCHDOG_USEC}x'")
        self.assertIn("xx", until(lambda: agent.run("query", "test")[1], agent))


if __name__ == "__main__":
    unittest.main()
