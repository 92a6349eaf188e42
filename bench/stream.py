"""One end of a stream of messages between two asyncio programs. The arguments are those of stream.c:

    stream.py listener|handler|pyzmq send|receive BYTES COUNTER SENDER RECEIVER"""

from __future__ import annotations

import asyncio
import importlib
import mmap
import sys
from typing import Any

kind, role, size, path, SENDER, RECEIVER = sys.argv[1:]
payload = bytes(int(size))
with open(path, "r+b") as file:
    counter = memoryview(mmap.mmap(file.fileno(), 8)).cast("Q")


async def count_message(message: Any) -> None:
    counter[0] += 1


async def stream_on_selkie() -> None:
    selkie = importlib.import_module("selkie")
    bind, seed = (SENDER, RECEIVER) if role == "send" else (RECEIVER, SENDER)
    cluster = selkie.Cluster(seed, bind=bind, keys=[bytes(range(200, 232))])
    if kind == "handler":
        cluster.on_message("")(count_message)
    async with cluster:
        to = selkie.Address(RECEIVER)
        while role == "send":
            try:
                cluster.send(to, "", payload)
            except selkie.Error:
                await asyncio.sleep(0.005)
        async for notification in cluster:
            if isinstance(notification, selkie.Message):
                counter[0] += 1
                notification.acknowledge()


async def stream_on_pyzmq() -> None:
    zmq = importlib.import_module("zmq")
    socket = importlib.import_module("zmq.asyncio").Context().socket(zmq.DEALER)
    socket.curve_secretkey = secret_key = b"JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6"  # as in stream.c
    if role == "send":
        socket.curve_publickey = socket.curve_serverkey = zmq.curve_public(secret_key)
        socket.connect(f"tcp://{RECEIVER}")
        while True:
            await socket.send(payload)
    socket.curve_server = True
    socket.bind(f"tcp://{RECEIVER}")
    while True:
        await socket.recv()
        counter[0] += 1


asyncio.run(stream_on_pyzmq() if kind == "pyzmq" else stream_on_selkie())
