"""One of five agents gets many datagrams: random ones, and again what came to it before.

They are written to its port of the switch, so they seem to come from other members.
"""

import collections
import datetime
import pathlib
import random
import socket
import struct
import time
import unittest

import _network

SEED = 1
ETHERNET, IP, UDP = 14, 20, 8  # bytes of the headers
ANY_PROTOCOL = 3
OUTGOING = 4  # to the host, as the switch sees it
BATCH = 64  # datagrams; fewer than a socket holds
MEMORY_MOST = 1024  # KiB that the agent may grow by


class Port:
    """What goes through a port of the switch to its host."""

    def __init__(self, host):
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ANY_PROTOCOL))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 23)
        self.socket.bind((host, ANY_PROTOCOL))
        self.socket.setblocking(False)

    def recorded(self, address):
        """The datagrams for this IPv4 address since the last call. The switch also floods frames for other hosts."""
        frames = []
        while True:
            try:
                frame, (_, _, direction, _, _) = self.socket.recvfrom(2000)
            except BlockingIOError:
                return frames
            is_udp = frame[12:14] == b"\x08\0" and frame[ETHERNET + 9] == socket.IPPROTO_UDP
            if direction == OUTGOING and is_udp and frame[ETHERNET + 16 : ETHERNET + IP] == socket.inet_aton(address):
                frames.append(with_payload(frame, frame[ETHERNET + IP + UDP :]))


def with_payload(frame, payload):
    """The same datagram with this payload, and without a checksum: the kernel has not filled that in."""
    size = IP + UDP + len(payload)
    ip = bytearray(frame[ETHERNET : ETHERNET + IP])
    ip[2:4], ip[10:12] = size.to_bytes(2, "big"), b"\0\0"
    total = sum(struct.unpack(">10H", ip))
    ip[10:12] = (0xFFFF - (total % 0xFFFF or 0xFFFF)).to_bytes(2, "big")
    ports = frame[ETHERNET + IP : ETHERNET + IP + 4]
    return frame[:ETHERNET] + ip + ports + struct.pack(">HH", size - IP, 0) + payload


class Flood(unittest.TestCase):
    datagrams = 0  # of each kind

    def test_encrypted(self):
        self.check(True, ("ignored_invalid", "ignored_clear", "ignored_no_key"), ("ignored_replayed",))

    def test_clear(self):
        self.check(False, ("ignored_invalid", "ignored_other_cluster"), ())

    def check(self, is_encrypted, random_counters, replay_counters):
        """The counters are those that have to rise."""
        with _network.Network() as self.network:
            self.network.is_encrypted = is_encrypted
            self.network.start(5)
            self.target = self.network.members[0]
            self.port = Port(self.target.namespace)
            recorded = self.record()
            generator = random.Random(SEED)

            def some():
                head = generator.choice((b"", b"\x01", b"\xff"))
                return with_payload(recorded[0], head + generator.randbytes(generator.randrange(1200)))

            self.flood("random datagrams", some, random_counters)
            self.flood("replayed datagrams", lambda: generator.choice(recorded), replay_counters)
            self.port.socket.close()

    def record(self):
        """What comes to the target while another member crashes and starts again."""
        self.network.agree("all joined")
        crashed = self.network.members[-1]
        self.network.kill(crashed)
        self.network.agree("a crash is noticed")
        self.network.start_member(crashed.namespace, "--join", self.target.address)
        self.network.agree("it is back")
        return self.port.recorded(self.target.address.partition(":")[0])

    def flood(self, what, make, counters):
        reports = _network.Reports(self.network.members)
        before = self.target.json("stats")["node"]
        self.send(make, self.datagrams // 5)  # buffers of the allocator have their size now
        memory = self.memory()
        self.send(make, self.datagrams - self.datagrams // 5)
        grown = self.memory() - memory
        stats = self.target.json("stats")["node"]
        self.network.agree(f"{what}: all still agree")
        print(f"{what}: the target grew by {grown} KiB", flush=True)
        self.assertLess(grown, MEMORY_MOST)
        self.assertGreaterEqual(stats["datagrams_received"] - before["datagrams_received"], self.datagrams)
        for counter in counters:
            self.assertGreater(stats[counter] - before[counter], self.datagrams // 10, counter)
        self.assertEqual(reports.failures(), [])
        self.check_log(reports.entries(self.target))

    def send(self, make, count):
        """Send so many, and no more at a time than the socket of the target holds."""
        for _ in range(0, count, BATCH):
            for _ in range(BATCH):
                self.port.socket.send(make())
            while self.waiting() > 0:
                time.sleep(0.0001)

    def waiting(self):
        """How many bytes wait in the sockets of the target. The table can briefly have a second line."""
        sockets = pathlib.Path(f"/proc/{self.target.process.pid}/net/udp6").read_text().splitlines()[1:]
        return sum(int(line.split()[4].split(":")[1], 16) for line in sockets)

    def memory(self):
        status = pathlib.Path(f"/proc/{self.target.process.pid}/status").read_text()
        return int(status.split("VmRSS:")[1].split()[0])

    def check_log(self, entries):
        """Each reason has at most one line a second."""
        times = collections.defaultdict(list)
        for entry in entries:
            reason = entry["message"].split(" from ")[0].rstrip(",")
            times[reason].append(datetime.datetime.fromisoformat(entry["time"]).timestamp())
        for reason, said in times.items():
            print(f"logged {len(said)} times: {reason}", flush=True)
            pauses = [later - earlier for earlier, later in zip(said, said[1:])]
            self.assertGreater(min(pauses, default=1), 0.99, reason)
