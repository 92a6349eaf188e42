"""Addresses for programs that need to know their port before they start, or that start again at the port that they had.

A port of 127.0.0.1 that was free a moment ago can belong to another test now. So each test process has an address of
its own, where no other one binds a port."""

import itertools
import os
import socket

HOST = "127.{}.{}.{}".format(64 | os.getpid() >> 16 & 63, os.getpid() >> 8 & 255, os.getpid() & 255)
PORTS = itertools.count(20000)  # below those that the system gives to programs that ask for any


def free_port():
    return next(PORTS)


def free_address():
    return f"{HOST}:{free_port()}"


def udp_socket(address=None):
    """A socket at this address or a free one, and its address as text."""
    host, port = (address or free_address()).split(":")
    udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    udp.bind((host, int(port)))
    udp.settimeout(60)
    return udp, "%s:%d" % udp.getsockname()
