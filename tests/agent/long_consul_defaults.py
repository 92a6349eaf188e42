"""A start script reads a key, and writes a default if the read fails. That must not replace the cluster's value, and
all other writes must go on working. network/slow_consul_defaults.py has the cases that take long."""

import contextlib
import socket
import struct
import unittest

import _consul_api
import _kv
import _loopback
from _agents import until
from _consul_api import EVERYTHING, ask, metric, receive, send

KEYS_MAX = HELD_MAX = 256


class Defaults(_consul_api.Case):
    def setUp(self):
        super().setUp()
        self.seed_address = _loopback.free_address()
        self.agent = self.start("late", *EVERYTHING, "--join", self.seed_address)
        # It is now like an agent that has restarted with its file. Before, it would refuse all writes.
        self.assertEqual(_kv.run(self.agent, "init")[0], 0)

    def fail_read(self, key, wait="1ms"):
        self.assertEqual(ask(self.agent, f"kv/{key}?wait={wait}").status, 503)

    def hold_reads(self, path, count):
        """The agent holds reads only in its first 25 s, which is too short to wait for each of many reads in turn."""
        expected = metric(self.agent, "requests_total") + count
        readers = [self.enterContext(contextlib.closing(send(self.agent, path))) for _ in range(count)]
        until(lambda: metric(self.agent, "requests_total") >= expected, self.agent)
        return readers

    def hold_read(self, path):
        return self.hold_reads(path, 1)[0]

    def assert_refused(self, key):
        self.assertEqual(ask(self.agent, f"kv/{key}", "PUT", "default").status, 503)
        self.assertEqual(ask(self.agent, f"kv/{key}", "DELETE").status, 503)

    def test_the_cluster_keeps_its_value_and_writes_work_once_reads_do(self):
        cluster = self.start("cluster")
        _kv.put(cluster, "password", "real")
        self.fail_read("password")
        self.assert_refused("password")
        self.start("seed", bind=self.seed_address, join=cluster)
        until(lambda: ask(self.agent, "kv/password?raw").text == "real", self.agent)
        self.put(self.agent, "kv/password", "changed")
        until(lambda: _kv.values(cluster) == {"password": "changed"}, cluster)

    def test_a_read_that_fails_after_waiting_counts(self):
        self.fail_read("password", wait="200ms")
        self.assert_refused("password")

    def test_a_client_that_closes_its_connection_has_given_up(self):
        self.hold_read("kv/password").close()
        self.assert_refused("password")
        self.put(self.agent, "kv/other")

    def test_a_client_that_resets_its_connection_has_given_up(self):
        reader = self.hold_read("kv/password")
        reader.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        reader.close()
        self.assert_refused("password")

    def test_reads_count_if_too_many_others_are_waiting(self):
        self.hold_read("kv/displaced").close()
        self.hold_reads("catalog/nodes", HELD_MAX)
        self.assertIn("too many", ask(self.agent, "kv/refused").text)
        self.assert_refused("displaced")
        self.assert_refused("refused")

    def test_the_latest_keys_are_remembered(self):
        for key in ("repeated", "oldest", "repeated", *range(KEYS_MAX - 1)):
            self.fail_read(key)
        self.assert_refused("repeated")
        self.put(self.agent, "kv/oldest")

    def test_a_waiting_reader_blocks_no_writer(self):
        reader = self.hold_read("kv/color?raw")
        self.put(self.agent, "kv/color", "blue")
        self.start("seed", bind=self.seed_address, join=self.agent)
        self.assertEqual(receive(reader).text, "blue")

    def test_failed_reads_of_other_things_and_of_watchers_block_no_writer(self):
        for path in ("kv/web2?raw", "kv/?recurse", "health/service/web?passing", "kv/web?index=5"):
            self.assertEqual(ask(self.agent, f"{path}&wait=1ms").status, 503, path)
            self.put(self.agent, "kv/web")

    def test_selkies_own_command_still_writes_the_key(self):
        self.fail_read("color")
        self.assertEqual(_kv.run(self.agent, "set", "color", "blue")[0], 0)
        self.assertEqual(_kv.values(self.agent), {"color": "blue"})


if __name__ == "__main__":
    unittest.main()
