"""Outputs whose reader has stalled."""

import contextlib
import os
import select
import socket

from _agents import until


def socket_pair():
    """What journald gives a service."""
    return [end.detach() for end in socket.socketpair()]


class Stream:
    """A full pipe, socket or terminal. `writer` is a blocking descriptor for the program."""

    def __init__(self, test, make=os.pipe):
        self.reader, self.writer = make()
        self.received = b""
        test.addCleanup(os.close, self.reader)
        test.addCleanup(os.close, self.writer)
        os.set_blocking(self.writer, False)
        while select.select([], [self.writer], [], 0.1)[1]:  # a terminal moves its data in the background
            for size in (4096, 1):
                with contextlib.suppress(BlockingIOError):
                    while True:
                        os.write(self.writer, b"\n" * size)
        os.set_blocking(self.writer, True)

    def read_until(self, text):
        """Returns all lines of the program so far."""

        def has_text():
            while select.select([self.reader], [], [], 0.02)[0]:
                self.received += os.read(self.reader, 1 << 16)
            return text.encode() in self.received

        until(has_text)
        return self.received.decode().strip().splitlines()
