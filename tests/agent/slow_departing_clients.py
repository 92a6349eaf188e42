"""The whole table of _departing_clients.py, and readers that are slow in real time."""

import concurrent.futures
import contextlib
import ctypes
import functools
import math
import socket
import struct
import time
import unittest

import _departing_clients
import _kv
import _other_systems
from _agents import request, until
from _departing_clients import Row, close, half_close, read_all, reset, stall

SLOW_S = 14  # a reader that shows no progress is disconnected after 10 s
SO_ATTACH_FILTER, SO_DETACH_FILTER = 26, 27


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


def read_slowly(client, bytes_per_s, duration_s=SLOW_S):
    data, began = b"", time.monotonic()
    while time.monotonic() < began + duration_s and (part := client.recv(bytes_per_s // 10)):
        data += part
        time.sleep(max(0, began + len(data) / bytes_per_s - time.monotonic()))
    return data


@contextlib.contextmanager
def outage(client):
    """Meanwhile the client's kernel drops all packets of this connection, as a network that is down does."""
    drop = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))  # in BPF: return 0
    client.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(drop)))
    yield
    client.setsockopt(socket.SOL_SOCKET, SO_DETACH_FILTER, 0)


class SlowReaders(_departing_clients.Case):
    def test_a_steady_reader_over_tcp_gets_a_whole_listing_and_a_stalled_one_does_not(self):
        server = self.start_running()
        for number in range(600):  # more than the kernel buffers
            _kv.put(server.agent, f"key{number}", 16000 * "v")
        steady = server.send("http", Row("GET /v1/kv"))
        stalled = server.send("http", Row("GET /v1/kv")), server.send("consul", Row("GET kv/?recurse"))
        self.assertEqual((read_slowly(steady, 64000) + read_all(steady))[-3:], b"]}\n")
        for client in stalled:  # only a reset frees the kernel's buffer
            self.assertRaises(ConnectionResetError, read_all, client)

    def test_a_steady_reader_gets_a_whole_listing_under_gvisor(self):
        server = self.start(environment=_other_systems.environment(self.agents.folder))
        for number in range(600):  # more than the kernel buffers by default
            _kv.put(server.agent, f"key{number}", 16000 * "v")
        steady = server.send("http", Row("GET /v1/kv"))
        self.assertEqual((read_slowly(steady, 64000) + read_all(steady))[-3:], b"]}\n")

    def test_steady_readers_with_small_buffers_get_the_end_of_a_listing_and_of_a_response(self):
        """Their windows open in steps that TCP_USER_TIMEOUT ignores. The kernel sends the end after the close."""
        server = self.start_running()
        for number in range(20):
            _kv.put(server.agent, f"key{number}", 16000 * "v")
        requests = ("http", Row("GET /v1/kv")), ("consul", Row("GET kv/?recurse"))
        clients = [server.send(*each, buffer_size=size) for each in requests for size in (4096, 16384, 32768)]
        rates = 3 * [8000] + 3 * [16000]  # only responses have a minimum
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            responses = pool.map(functools.partial(read_slowly, duration_s=math.inf), clients, rates)
        ends = [response.rstrip()[-2:] for response in responses]
        self.assertEqual(ends, 3 * [b"]}"] + 3 * [b"}]"])

    def test_lines_that_only_the_kernel_accepts_do_not_keep_a_stalled_stream_open(self):
        server = self.start()
        stalled = server.send("http", Row("GET /v1/events"), buffer_size=4096)
        server.catch_up("http")

        def send_event(name, payload=""):
            until(lambda: request(server.agent, "POST", "event", {"name": name, "payload": payload})[0] == 200)

        for _ in range(12):  # more than the client's buffer
            send_event("filler", 1000 * "x")
        for _ in range(SLOW_S):
            send_event("filler")
            time.sleep(1)
        send_event("too-late")
        self.assertIn(b"filler", stalled.recv(2000, socket.MSG_WAITALL))
        with contextlib.suppress(ConnectionResetError):
            self.assertFalse(any(b"too-late" in line for line in stalled.makefile("rb")))

    def test_a_watcher_gets_its_change_and_the_end_of_its_watch_after_an_outage(self):
        server = self.start_running()
        watcher = server.send("http", Row("GET /v1/kv/watch", "?prefix=flags/"))
        lines = self.enterContext(watcher.makefile("rb"))
        self.assertTrue(any(b'"synced"' in line for line in lines))
        with outage(watcher):
            _kv.put(server.agent, "flags/checkout")
            time.sleep(SLOW_S)
        self.assertIn(b'"flags/checkout"', lines.read())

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
