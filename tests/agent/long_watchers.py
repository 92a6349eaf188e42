"""Many watchers of the store: they share the encoding of a change, and refused ones delay nobody."""

import base64
import json
import resource
import socket
import time
import unittest

import _agents
import _kv

WATCHES_MAX = 64


class Watchers(unittest.TestCase):
    def setUp(self):
        self.agent = self.enterContext(_agents.Agents()).start()

    def watch(self, prefix=""):
        stream = self.enterContext(_kv.open_stream(self.agent, f"/v1/kv/watch?prefix={prefix}"))
        self.assertEqual(stream.readline(), b'{"kind":"synced"}\n')
        return stream

    def test_all_routes_have_the_same_entry_also_if_it_is_not_text(self):
        streams = [self.watch(), self.watch()]
        for value in b"", 'ä😀"\\\n\x01\x7f'.encode(), b"a\0b", b"\xff", b"cut \xe2\x82", 16384 * b"\x01":
            encoded = base64.b64encode(value).decode()
            _kv.post(self.agent, "set", key='ä"', value_base64=encoded)
            is_text = b"\0" not in value and value.decode(errors="ignore").encode() == value
            expected = {"key": 'ä"', **({"value": value.decode()} if is_text else {"value_base64": encoded})}
            expected.update(ttl_s=None, ephemeral=False, member=None)
            self.assertEqual(_kv.entries(self.agent), [expected])
            self.assertEqual(_kv.request(self.agent, "/v1/kv/get?key=%C3%A4%22"), (200, expected))
            for stream in streams:
                self.assertEqual(json.loads(stream.readline().decode("ascii")), {"kind": "set", **expected})

    def test_watchers_of_different_prefixes_and_speeds_end_with_the_latest_values(self):
        streams = {prefix: self.watch(prefix) for prefix in ("", "a/", "b/")}
        keys = [f"{prefix}{number}" for number in range(125) for prefix in ("a/", "b/")]
        for version in range(8):  # more changes than the agent caches, and more bytes than a socket holds
            _kv.post(self.agent, "import", entries=[{"key": key, "value": 200 * str(version)} for key in keys])
        _kv.post(self.agent, "delete", keys=keys[::3])
        for prefix, stream in streams.items():
            expected, seen = _kv.values(self.agent, prefix), {}
            while seen != expected:
                change = json.loads(stream.readline())
                self.assertTrue(change["key"].startswith(prefix), change)
                seen[change["key"]] = change.get("value")
                if change["kind"] == "delete":
                    del seen[change["key"]]

    def test_a_late_reader_gets_the_remaining_ttl(self):
        prompt, late = self.watch("lease"), self.watch()
        for number in range(40):  # fills the socket of the late reader
            _kv.put(self.agent, f"large/{number}", 16000 * "v")
        _kv.put(self.agent, "lease", ttl_s=1000)
        first = json.loads(prompt.readline())
        time.sleep(1)  # the delay itself
        second = next(change for change in map(json.loads, late) if change["key"] == "lease")
        self.assertLess(second["ttl_s"], first["ttl_s"] - 0.5)

    def test_refused_watchers_that_stay_connected_do_not_delay_a_write(self):
        """Each of them could keep a slot for a second, which would add up to 15 seconds."""
        resource.setrlimit(resource.RLIMIT_NOFILE, 2 * resource.getrlimit(resource.RLIMIT_NOFILE)[1:])
        for _ in range(WATCHES_MAX):
            self.watch()
        refused = [self.enterContext(socket.socket(socket.AF_UNIX)) for _ in range(1000)]
        for client in refused:
            client.connect(str(self.agent.socket))
            client.sendall(b"GET /v1/kv/watch HTTP/1.1\r\n\r\n")
        began = time.monotonic()
        _kv.put(self.agent, "flag", "on")
        self.assertLess(time.monotonic() - began, 7)
        for client in refused:
            with client.makefile("rb") as response:
                self.assertRegex(response.read(), rb"(?s)^HTTP/1.1 503 .*which is the limit.*}\n$")


if __name__ == "__main__":
    unittest.main()
