"""Members with the same key find each other. Packets with another key, or changed ones, have no effect."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from _loopback import free_address, udp_socket

PROGRAM = os.path.join(os.environ["SELKIE_BUILD_DIR"], "examples", "authenticated")
SECONDS = 60


@unittest.skipUnless(os.path.exists(PROGRAM), "built without libsodium")
class Authenticated(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.key, self.other_key = (pathlib.Path(folder.name, name) for name in ("key", "other"))
        self.key.write_bytes(os.urandom(32))
        self.other_key.write_bytes(os.urandom(32))

    def start(self, key, address, peer):
        """Start a member."""
        member = subprocess.Popen([PROGRAM, key, address, peer], stdout=subprocess.PIPE, text=True)
        self.addCleanup(member.stdout.close)
        self.addCleanup(member.wait)
        self.addCleanup(member.kill)
        return member

    def captured_announce(self, key):
        """An Announce of a member with this key, which has ended: its address, the packet, and whom it is for."""
        udp, seed = udp_socket()
        address = free_address()
        with udp:
            member = self.start(key, address, seed)
            packet = udp.recv(2048)
            member.kill()
            member.wait()
        return address, packet, seed

    def first_heard_by(self, seed, *packets):
        """Send packets to a new member at this address, then let a friend join it. Its first line, and the friend."""
        udp, nobody = udp_socket()
        friend = free_address()
        with udp:
            member = self.start(self.key, seed, nobody)
            udp.recv(2048)  # it listens now
            host, port = seed.split(":")
            for packet in packets:
                udp.sendto(packet, (host, int(port)))
            self.start(self.key, friend, seed)
            return member.stdout.readline(), friend

    def test_two_with_the_same_key_find_each_other(self):
        first, second = free_address(), free_address()
        one, other = self.start(self.key, first, second), self.start(self.key, second, first)
        self.assertEqual(one.stdout.readline(), f"member-up {second}\n")
        self.assertEqual(other.stdout.readline(), f"member-up {first}\n")

    def test_a_packet_with_the_same_key_is_taken(self):
        sender, packet, seed = self.captured_announce(self.key)
        self.assertEqual(self.first_heard_by(seed, packet)[0], f"member-up {sender}\n")

    def test_a_packet_with_another_key_is_ignored(self):
        _, packet, seed = self.captured_announce(self.other_key)
        heard, friend = self.first_heard_by(seed, packet)
        self.assertEqual(heard, f"member-up {friend}\n")

    def test_a_changed_packet_is_ignored(self):
        _, packet, seed = self.captured_announce(self.key)
        flipped = packet[:-1] + bytes([packet[-1] ^ 1])
        heard, friend = self.first_heard_by(seed, flipped, packet[:-1], packet[:39], b"", packet + bytes(2048))
        self.assertEqual(heard, f"member-up {friend}\n")

    def test_a_wrong_key_file_is_named(self):
        self.key.write_bytes(b"too short")
        command = [PROGRAM, self.key, "127.0.0.1:0", "127.0.0.1:1"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS)
        self.assertEqual(done.returncode, 2)
        self.assertIn("expected a file of 32 bytes", done.stderr)


if __name__ == "__main__":
    unittest.main()
