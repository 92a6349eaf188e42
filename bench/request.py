"""One end of a series of requests between two Python programs. bench/requests starts both ends:

    request.py selkie|pyzmq|grpcio blocking|asyncio client|server COUNTER CLIENT SERVER"""

from __future__ import annotations

import asyncio
import concurrent.futures
import importlib
import mmap
import sys
import threading
from collections.abc import Awaitable, Callable
from typing import Any

library, style, role, path, CLIENT, SERVER = sys.argv[1:]
is_server = role == "server"
PAYLOAD = bytes(64)
TIMEOUT = 60
THREADS = 32  # as many as BlockingCluster has for its handlers
SELKIE_OPTIONS = {"bind": SERVER if is_server else CLIENT, "keys": bytes(range(200, 232)), "join_timeout": TIMEOUT}
SELKIE_SEED = None if is_server else SERVER
GRPC_CHANNEL = f"ipv4:{SERVER}", [("grpc.enable_http_proxy", 0)]
with open(path, "r+b") as file:
    counter = memoryview(mmap.mmap(file.fileno(), 8)).cast("Q")


def repeat(request: Callable[[], bytes]) -> None:
    while request() == PAYLOAD:
        counter[0] += 1


async def repeat_async(request: Callable[[], Awaitable[bytes]]) -> None:
    while await request() == PAYLOAD:
        counter[0] += 1


def selkie_blocking() -> None:
    selkie = importlib.import_module("selkie")
    cluster, to = selkie.BlockingCluster(SELKIE_SEED, **SELKIE_OPTIONS), selkie.Address(SERVER)
    cluster.on_request("echo")(lambda request: request.payload)
    with cluster:
        if is_server:
            threading.Event().wait()
        repeat(lambda: cluster.request(to, "echo", PAYLOAD, timeout=TIMEOUT))


async def selkie_asyncio() -> None:
    async def echo(request: Any) -> Any:
        return request.payload

    selkie = importlib.import_module("selkie")
    cluster, to = selkie.Cluster(SELKIE_SEED, **SELKIE_OPTIONS), selkie.Address(SERVER)
    cluster.on_request("echo")(echo)
    async with cluster:
        if is_server:
            await asyncio.Event().wait()
        await repeat_async(lambda: cluster.request(to, "echo", PAYLOAD, timeout=TIMEOUT))


def curve_socket(context: Any) -> Any:
    zmq = importlib.import_module("zmq")
    socket = context.socket(zmq.REP if is_server else zmq.REQ)
    socket.curve_secretkey = secret_key = b"JTKVSB%%)wK0E.X)V>+}o?pNmC{O&4W4b!Ni{Lh6"  # as in stream.c
    if is_server:
        socket.curve_server = True
        socket.bind(f"tcp://{SERVER}")
    else:
        socket.curve_publickey = socket.curve_serverkey = zmq.curve_public(secret_key)
        socket.connect(f"tcp://{SERVER}")
    return socket


def pyzmq_blocking() -> None:
    def request() -> Any:
        socket.send(PAYLOAD)
        return socket.recv()

    socket = curve_socket(importlib.import_module("zmq").Context())
    while is_server:
        socket.send(socket.recv())
    repeat(request)


async def pyzmq_asyncio() -> None:
    async def request() -> Any:
        await socket.send(PAYLOAD)
        return await socket.recv()

    socket = curve_socket(importlib.import_module("zmq.asyncio").Context())
    while is_server:
        await socket.send(await socket.recv())
    await repeat_async(request)


def grpc_handlers(grpc: Any, echo: Callable[[bytes, Any], Any]) -> list[Any]:
    return [grpc.method_handlers_generic_handler("bench", {"echo": grpc.unary_unary_rpc_method_handler(echo)})]


def grpcio_blocking() -> None:
    grpc = importlib.import_module("grpc")
    if is_server:
        handlers = grpc_handlers(grpc, lambda payload, _: payload)
        server = grpc.server(concurrent.futures.ThreadPoolExecutor(THREADS), handlers)
        server.add_insecure_port(SERVER)
        server.start()
        threading.Event().wait()
    call = grpc.insecure_channel(*GRPC_CHANNEL).unary_unary("/bench/echo")
    repeat(lambda: call(PAYLOAD, timeout=TIMEOUT, wait_for_ready=True))


async def grpcio_asyncio() -> None:
    async def echo(payload: bytes, _: Any) -> bytes:
        return payload

    grpc = importlib.import_module("grpc")
    if is_server:
        server = grpc.aio.server(handlers=grpc_handlers(grpc, echo))
        server.add_insecure_port(SERVER)
        await server.start()
        await asyncio.Event().wait()
    call = grpc.aio.insecure_channel(*GRPC_CHANNEL).unary_unary("/bench/echo")
    await repeat_async(lambda: call(PAYLOAD, timeout=TIMEOUT, wait_for_ready=True))


if style == "blocking":
    {"selkie": selkie_blocking, "pyzmq": pyzmq_blocking, "grpcio": grpcio_blocking}[library]()
else:
    asyncio.run({"selkie": selkie_asyncio, "pyzmq": pyzmq_asyncio, "grpcio": grpcio_asyncio}[library]())
