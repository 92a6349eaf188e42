"""The cache with invalidations of docs/programs.md."""

import os
import pathlib
import select
import signal
import subprocess
import tempfile
import time
import unittest

import _agents
import _terminal
from _credentials import write_secret
from _loopback import member_address

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "invalidations")
LIFETIME_S = 60  # of a cached row. After that, a fresh value proves nothing


def type_line(member, line):
    member.stdin.write(f"{line}\n".encode())
    member.stdin.flush()


def read(member, key):
    type_line(member, key)
    assert select.select([member.output], [], [], _agents.DEADLINE)[0], "the member does not answer"
    return member.output.readline().rstrip("\n")


@unittest.skipUnless(os.path.exists(PROGRAM), "built without libuv or libsodium")
class Invalidations(unittest.TestCase):
    def setUp(self):
        self.rows = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.key = write_secret(self.rows / "cluster.key", "1" * 64 + "\n")
        self.seed = member_address()

    def start(self, address):
        member = _terminal.start(self, PROGRAM, self.key, self.rows, address, self.seed, stdin=subprocess.PIPE)
        self.addCleanup(member.stdin.close)
        return member

    def expect_invalidation(self, reader, value, loaded_at):
        _agents.until(lambda: read(reader, "colour") == value)
        self.assertLess(time.monotonic() - loaded_at, LIFETIME_S)

    def test_a_row_stays_cached_until_a_member_writes_it(self):
        reader, writer = self.start(self.seed), self.start(member_address())
        loaded_at = time.monotonic()
        self.assertEqual(read(reader, "colour"), "")
        (self.rows / "colour").write_text("red")
        self.assertEqual(read(reader, "colour"), "")
        for value in "blue", "green":
            type_line(writer, f"colour={value}")
            self.assertEqual(read(writer, "colour"), value)
            self.expect_invalidation(reader, value, loaded_at)

    def test_a_member_that_was_declared_failed_gets_the_invalidation_of_a_writer_that_has_left(self):
        agents = self.enterContext(_agents.Agents())
        agent = agents.start("--key", self.key, bind=self.seed)
        reader, writer = self.start(member_address()), self.start(member_address())

        def statuses():
            return sorted(agent.members().values())

        _agents.until(lambda: statuses() == ["alive"] * 3, agent)
        loaded_at = time.monotonic()
        self.assertEqual(read(reader, "colour"), "")
        reader.send_signal(signal.SIGSTOP)
        _agents.until(lambda: "failed" in statuses(), agent)
        type_line(writer, "colour=blue")
        writer.stdin.close()
        self.assertEqual(writer.wait(_agents.DEADLINE), 0)
        reader.send_signal(signal.SIGCONT)
        self.expect_invalidation(reader, "blue", loaded_at)

    def test_a_writer_that_reaches_nobody_fails(self):
        self.seed = "127.0.0.2:" + member_address().split(":")[1]  # another machine, where nothing runs
        writer = self.start(member_address())
        type_line(writer, "colour=blue")
        writer.stdin.close()
        self.assertEqual(writer.wait(_agents.DEADLINE), 1)

    def test_a_key_cannot_name_another_file(self):
        member = self.start(self.seed)
        type_line(member, "cluster.key=0")
        self.assertEqual(read(member, "colour"), "")
        self.assertEqual(pathlib.Path(self.key).read_text(), "1" * 64 + "\n")


if __name__ == "__main__":
    unittest.main()
