"""Addresses that no other test process uses.

A port of 127.0.0.1 that was free a moment ago can belong to another test now. So each test process has an address of
its own, where no other one binds a port, and can reserve ports of 127.0.0.1."""

import contextlib
import itertools
import os
import socket
import threading

HOST = "127.{}.{}.{}".format(64 | os.getpid() >> 16 & 63, os.getpid() >> 8 & 255, os.getpid() & 255)
PORTS = itertools.count(20000)  # below those that the system gives to programs that ask for any
BLOCKS = range(10000, 20000, 50)  # the first port of each block that a process can reserve

_lock = threading.Lock()
_unused_ports = []


def has_ipv6():
    try:
        with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as udp:
            udp.bind(("::1", 0))
        return True
    except OSError:
        return False


def free_port():
    return next(PORTS)


def free_address():
    return f"{HOST}:{free_port()}"


def _reserve(ports):
    """Raises OSError if another test has the block, or another program has one of its ports."""
    with socket.socket() as reservation:
        reservation.bind(("127.0.0.1", ports[0]))
        for port in ports:
            with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
                udp.bind(("127.0.0.1", port))
        reservation.detach()  # this TCP socket stays open, and keeps other test processes out of the block
    _unused_ports.extend(ports[1:])


def member_address():
    """An address on 127.0.0.1 that stays ours until this process ends. Members keep sending to one that has failed, so
    if another test got its port, the two clusters would merge."""
    with _lock:
        for first in BLOCKS:
            if _unused_ports:
                break
            with contextlib.suppress(OSError):
                _reserve(range(first, first + BLOCKS.step))
        assert _unused_ports, f"no block of ports is free in {BLOCKS}"
        return f"127.0.0.1:{_unused_ports.pop()}"


def udp_socket(address=None):
    """A socket at this address or a free one, and its address as text."""
    host, port = (address or free_address()).split(":")
    udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind((host, int(port)))
    udp.settimeout(60)
    return udp, "%s:%d" % udp.getsockname()
