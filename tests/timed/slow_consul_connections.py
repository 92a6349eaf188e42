"""Bursts of connections to the Consul-compatible API, and clients that read slowly."""

import concurrent.futures
import contextlib
import pathlib
import resource
import signal
import socket
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "agent"))
import _agents  # noqa: E402
import _consul_api  # noqa: E402
from _consul_api import ask, metric, port_of  # noqa: E402

SMALL = b"GET /v1/agent/checks HTTP/1.0\r\nHost: localhost\r\n\r\n"
LARGE = b"GET /v1/kv/?recurse HTTP/1.0\r\nHost: localhost\r\n\r\n"


class Bursts(_consul_api.Case):
    def setUp(self):
        super().setUp()
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard != resource.RLIM_INFINITY and hard < 8192:
            self.skipTest("needs 8,192 open files")
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        resource.setrlimit(resource.RLIMIT_NOFILE, (1024, hard))  # the agent has to raise it
        self.agent = self.start("m0")
        resource.setrlimit(resource.RLIMIT_NOFILE, (8192, hard))

    def connect(self, count):
        address = ("127.0.0.1", port_of(self.agent))
        return [self.enterContext(socket.create_connection(address, _agents.DEADLINE)) for _ in range(count)]

    def test_clients_may_connect_first_and_send_their_requests_later(self):
        clients = self.connect(1100)
        time.sleep(0.3)
        for client in clients:
            client.sendall(SMALL)
        self.assertEqual({client.recv(12) for client in clients}, {b"HTTP/1.1 200"})
        self.assertEqual(metric(self.agent, "evictions_total"), 0)

    def test_a_client_waits_only_behind_1024_others_and_replaces_the_longest_idle(self):
        start = time.monotonic()
        silent = self.connect(1023)
        self.assertEqual((ask(self.agent, "agent/checks").status, metric(self.agent, "evictions_total")), (200, 0))
        self.connect(1)
        self.assertEqual(ask(self.agent, "agent/checks").status, 200)
        self.assertGreater(time.monotonic() - start, 3.5)
        time.sleep(1)
        self.assertEqual((silent[0].recv(1), metric(self.agent, "evictions_total")), (b"", 1))
        silent[1].sendall(SMALL)
        self.assertEqual(silent[1].recv(12), b"HTTP/1.1 200")


class SlowReaders(_consul_api.Case):
    def request(self, agent, buffer_size):
        client = self.enterContext(socket.socket())
        client.settimeout(_agents.DEADLINE)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer_size)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)  # as on a real network
        client.connect(("127.0.0.1", port_of(agent)))
        client.sendall(LARGE)
        return client

    def is_complete(self, client, rate, seconds=14):
        """Reads `rate` bytes per second for a time, and then the rest."""
        got = bytearray(client.recv(1))
        start = time.monotonic()
        with contextlib.suppress(ConnectionError):
            while part := client.recv(2000):
                got += part
                time.sleep(max(0, start + min(len(got) / rate, seconds) - time.monotonic()))
        return got.rstrip().endswith(b"]")

    def start_with_large_store(self):
        (agent,) = self.cluster([])
        for number in range(250):  # more than the kernel buffers
            self.put(agent, f"kv/{number}", 16000 * "x")
        return agent

    def test_only_clients_that_keep_reading_get_a_large_answer(self):
        agent = self.start_with_large_store()
        clients = [self.request(agent, size) for size in (16384, 32768, 4096, 4096)]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            results = list(pool.map(self.is_complete, clients, (16000, 100000, 2000, 1)))
        self.assertEqual(results, [True, True, False, False])
        self.assertGreater(metric(agent, "evictions_total"), 0)

    def test_a_slow_reader_does_not_keep_the_agent_from_stopping(self):
        agent = self.start_with_large_store()
        client = self.request(agent, 16384)
        client.recv(1)
        agent.signal(signal.SIGTERM)
        self.assertFalse(self.is_complete(client, 30000))
        self.assertEqual(agent.exit_code(), 0)


if __name__ == "__main__":
    unittest.main()
