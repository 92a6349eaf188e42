"""The whole table of _departing_clients.py, and readers that are slow in real time."""

import time
import unittest

import _departing_clients
import _kv
from _agents import request, until
from _departing_clients import Row, close, half_close, read_all, reset, stall

SLOW_S = 14  # a reader that shows no progress is disconnected after 10 s


class Table(_departing_clients.Case):
    floods_all_reads = True

    def for_each_client(self, check):
        for depart in (close, reset, half_close, stall):
            with self.subTest(depart.__name__):
                check(depart)
            self.doCleanups()
            self.setUp()

    def test_a_joining_agent(self):
        self.for_each_client(lambda depart: self.check_table(self.start_joining, depart))

    def test_a_running_agent(self):
        self.for_each_client(lambda depart: self.check_table(self.start_running, depart))

    def test_an_agent_beside_a_frozen_member(self):
        self.for_each_client(lambda depart: self.check_table(self.start_beside_frozen_member, depart))

    def test_a_leaving_agent(self):
        self.for_each_client(self.check_table_while_leaving)


def read_slowly(client, bytes_per_s):
    data, began = b"", time.monotonic()
    while time.monotonic() < began + SLOW_S:
        data += client.recv(bytes_per_s // 10)
        time.sleep(max(0, began + len(data) / bytes_per_s - time.monotonic()))
    return data


class SlowReaders(_departing_clients.Case):
    def test_a_steady_reader_over_tcp_gets_a_whole_listing_and_a_stalled_one_does_not(self):
        server = self.start_running()
        for number in range(600):  # more than the kernel buffers
            _kv.put(server.agent, f"key{number}", 16000 * "v")
        steady, stalled = (server.send("http", Row("GET /v1/kv")) for _ in range(2))
        self.assertEqual((read_slowly(steady, 64000) + read_all(steady))[-3:], b"]}\n")
        with self.assertRaises((AssertionError, ConnectionResetError)):
            self.assertEqual(read_all(stalled)[-3:], b"]}\n")

    def test_a_monitor_may_read_short_lines_slowly(self):
        """The overhead of such lines in a Unix socket is larger than all that was sent."""
        server = self.start()
        monitor = server.send("control", Row("POST /v1/monitor", body={"events": ["event"]}))
        server.catch_up("control")
        for number, name in enumerate(900 * ["filler"] + ["last"], start=1):
            until(lambda: request(server.agent, "POST", "event", {"name": name})[0] == 200, server.agent)
            if number % 50 == 0:  # on a busy machine, this loop takes longer than a reader may stall
                monitor.recv(400)
        self.assertNotIn(b'"last"', read_slowly(monitor, 2000))
        self.assertTrue(any(b'"last"' in line for line in monitor.makefile("rb")))


if __name__ == "__main__":
    unittest.main()
