"""One end of a stream of messages between two Python programs. The last arguments are those of stream.c:

    stream.py handler|listener|pyzmq blocking|asyncio send|receive BYTES COUNTER SENDER RECEIVER"""

from __future__ import annotations

import asyncio
import importlib
import mmap
import sys
import threading
import time
from typing import Any

kind, style, role, size, path, SENDER, RECEIVER = sys.argv[1:]
is_sender = role == "send"
PAYLOAD = bytes(int(size))
BUSY_SECONDS = 0.005  # how long a sender waits while its buffer is full
SELKIE_OPTIONS = {"bind": SENDER if is_sender else RECEIVER, "keys": bytes(range(200, 232))}
SELKIE_SEED = RECEIVER if is_sender else SENDER
with open(path, "r+b") as file:
    counter = memoryview(mmap.mmap(file.fileno(), 8)).cast("Q")


def selkie_blocking() -> None:
    def count(message: Any) -> None:
        counter[0] += 1

    selkie = importlib.import_module("selkie")
    cluster, to = selkie.BlockingCluster(SELKIE_SEED, **SELKIE_OPTIONS), selkie.Address(RECEIVER)
    cluster.on_message("count")(count)
    with cluster:
        while is_sender:
            try:
                cluster.send(to, "count", PAYLOAD)
            except selkie.Error:
                time.sleep(BUSY_SECONDS)
        threading.Event().wait()


async def selkie_asyncio() -> None:
    async def count(message: Any) -> None:
        counter[0] += 1

    selkie = importlib.import_module("selkie")
    cluster, to = selkie.Cluster(SELKIE_SEED, **SELKIE_OPTIONS), selkie.Address(RECEIVER)
    if kind == "handler":
        cluster.on_message("count")(count)
    async with cluster:
        while is_sender:
            try:
                cluster.send(to, "count", PAYLOAD)
            except selkie.Error:
                await asyncio.sleep(BUSY_SECONDS)
        async for notification in cluster:
            if isinstance(notification, selkie.Message):
                counter[0] += 1
                notification.acknowledge()


def curve_socket(context: Any) -> Any:
    zmq = importlib.import_module("zmq")
    socket = context.socket(zmq.DEALER)
    socket.curve_secretkey = secret_key = b"JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6"  # as in stream.c
    if is_sender:
        socket.curve_publickey = socket.curve_serverkey = zmq.curve_public(secret_key)
        socket.connect(f"tcp://{RECEIVER}")
    else:
        socket.curve_server = True
        socket.bind(f"tcp://{RECEIVER}")
    return socket


def pyzmq_blocking() -> None:
    socket = curve_socket(importlib.import_module("zmq").Context())
    while is_sender:
        socket.send(PAYLOAD)
    while True:
        socket.recv()
        counter[0] += 1


async def pyzmq_asyncio() -> None:
    socket = curve_socket(importlib.import_module("zmq.asyncio").Context())
    while is_sender:
        await socket.send(PAYLOAD)
    while True:
        await socket.recv()
        counter[0] += 1


if style == "blocking":
    (pyzmq_blocking if kind == "pyzmq" else selkie_blocking)()
else:
    asyncio.run(pyzmq_asyncio() if kind == "pyzmq" else selkie_asyncio())
