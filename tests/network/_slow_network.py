"""A network that delays, reorders and repeats packets, also where the kernel has no netem."""

import contextlib
import fcntl
import heapq
import itertools
import os
import random
import select
import struct
import threading
import time

import _network

TUN = "/dev/net/tun"
TUNSETIFF = 0x400454CA
IFF_TUN, IFF_TAP, IFF_NO_PI = 0x0001, 0x0002, 0x1000
FRAME = 2000  # bytes, at most
IDLE = 0.05  # seconds until the switch notices a new port, or its end


def open_device(name, kind):
    """Creates a network interface, which lasts as long as the returned descriptor."""
    device = os.open(TUN, os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), kind | IFF_NO_PI))
    return device


class SlowNetwork(_network.Network):
    """A thread is the switch: each frame waits for a time of its own, so that later ones overtake it."""

    def __init__(self, least, most, repeated):
        """How many seconds a frame takes, and how many percent of them come twice."""
        super().__init__()
        self.least, self.most, self.repeated = least, most, repeated
        self.ports = []
        self.places = {}  # the port of each address
        self.waiting = []
        self.order = itertools.count()
        self.ended = False
        self.switch = threading.Thread(target=self.work, daemon=True)

    def __enter__(self):
        self.switch.start()
        return super().__enter__()

    def __exit__(self, *error):
        super().__exit__(*error)
        self.ended = True
        self.switch.join()
        for port in self.ports:
            os.close(port)

    def connect(self, host):
        port = open_device(host, IFF_TAP)
        _network.run("ip", "link", "set", host, "netns", host, "name", "eth0")
        self.ports.append(port)

    def work(self):
        while not self.ended:
            next_frame = self.waiting[0][0] - time.monotonic() if self.waiting else IDLE
            for port in select.select(list(self.ports), [], [], min(max(next_frame, 0), IDLE))[0]:
                with contextlib.suppress(OSError):  # the interface is down
                    self.take(port, os.read(port, FRAME))
            while self.waiting and self.waiting[0][0] <= time.monotonic():
                _, _, port, frame = heapq.heappop(self.waiting)
                with contextlib.suppress(OSError):
                    os.write(port, frame)

    def take(self, source, frame):
        to, sender = frame[:6], frame[6:12]
        self.places[sender] = source
        for port in [self.places[to]] if to in self.places else set(self.ports) - {source}:
            for _ in range(2 if random.random() * 100 < self.repeated else 1):
                at = time.monotonic() + random.uniform(self.least, self.most)
                heapq.heappush(self.waiting, (at, next(self.order), port, frame))
