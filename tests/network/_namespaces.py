"""Sockets of a test in the network namespace of one of its hosts."""

import concurrent.futures
import ctypes
import os


def call(host, function, *arguments):
    """Call a function in the network namespace of a host. Sockets that it returns stay there."""

    def enter():
        with open(f"/run/netns/{host}", "rb") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        return function(*arguments)

    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(enter).result()
