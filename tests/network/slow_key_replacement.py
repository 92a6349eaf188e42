"""The three passes of docs/key-rotation.md replace a leaked key without an outage."""

import itertools
import signal
import time
import unittest

import _manual
import _network
from _agents import _selkie, until

PAUSE = 12  # seconds in the middle of each pass, in which members with the wrong keys would fail


class KeyReplacement(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.folder = self.network.agents.folder
        self.keys = {"old": self.network.key.read_text(), "new": _selkie.run("keygen")[1]}
        self.numbers = itertools.count()
        hosts = [self.network.add_host(f"10.0.0.{number}/24") for number in (1, 2, 3, 4)]
        for host in hosts:
            self.write_keys(host, ["old"])
        *self.trusted, self.left_out = map(self.start, hosts)
        self.network.agree("all have joined")

    def write_keys(self, host, lines):
        file = self.folder / f"{host}.key"
        file.touch(0o600)
        file.write_text("".join(self.keys[line] for line in lines))

    def start(self, host):
        self.network.key = self.folder / f"{host}.key"
        flags = ("--join", "10.0.0.1,10.0.0.2", "--kv-file", self.folder / f"{host}.kv")
        return self.network.start_member(host, *flags, name=host)

    def reload(self, member, lines):
        reloads = member.text().count("reloaded the settings")
        self.write_keys(member.namespace, lines)
        member.signal(signal.SIGHUP)
        until(lambda: member.text().count("reloaded the settings") > reloads, member)

    def write_everywhere(self):
        """Each trusted member writes to the store, and all others get the value."""
        for writer in self.trusted:
            value = f"value-{next(self.numbers)}"
            self.assertEqual(writer.run("kv", "set", "key", value)[0], 0)
            for reader in self.trusted:
                reader.until_prints(value, "kv", "get", "key")

    def test_no_trusted_member_fails_and_the_old_key_is_locked_out(self):
        passes = _manual.key_passes()
        self.assertEqual(len(passes), 3)
        addresses = {member.address for member in self.trusted}
        reports = _network.Reports(self.trusted)
        for lines in passes:
            for member in self.trusted:
                self.reload(member, lines)
                end = time.monotonic() + (PAUSE if member is self.trusted[0] else 0)
                self.write_everywhere()
                while time.monotonic() < end:
                    time.sleep(1)
                    self.write_everywhere()
        self.assertEqual(reports.failed() & addresses, set())

        self.network.agree("the old key is locked out", self.trusted, [self.left_out])
        self.assertEqual([len(member["keys"]) for member in self.trusted[0].json("keys")], [1, 1, 1])
        message = "ignored a packet that none of the keys decrypts, from 10.0.0.4:7946"
        until(lambda: any(message in member.text() for member in self.trusted))

        self.network.kill(self.trusted[-1])
        self.trusted[-1] = self.start(self.trusted[-1].namespace)
        self.write_everywhere()
        self.assertEqual(list(self.folder.glob("*.aside*")), [])


if __name__ == "__main__":
    _network.main()
