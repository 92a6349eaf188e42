"""One end of an overload, for `bench/requests --overload`. The server can answer 4 requests per second. The client
sends 2 per second, then 16 for 8 seconds, and then 2 again. It prints the seconds from the end of that burst until it
sent the last request that failed. It goes on for at most SECONDS after the burst.

    burst.py selkie-asyncio|grpcio-asyncio|grpcio-thread KEY_FILE ADDRESS
    burst.py selkie-client|grpcio-client KEY_FILE ADDRESS RETRIES SECONDS"""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import importlib
import sys
import time
from collections.abc import Awaitable, Callable
from typing import Any

role, KEY_FILE, SERVER = sys.argv[1:4]
library = importlib.import_module("selkie" if role.startswith("selkie") else "grpc")

USUAL_RATE, BURST_RATE = 2, 16  # requests per second

# Seconds.
WORK = 0.25  # as in examples/overload_thread.c
TIMEOUT = 2
BURST_BEGINS, BURST_ENDS = 4, 12
CALM = 14  # without a failure, after which the server has recovered. A request with two retries fails after 6 s
START_TIMEOUT = 80


def render(*_: Any) -> bytes:
    time.sleep(WORK)  # it computes nothing, so that several servers can be measured at once
    return b"done"


async def render_on_loop(*_: Any) -> bytes:
    return render()


async def selkie_asyncio() -> None:
    cluster = library.Cluster(key_file=KEY_FILE, bind=SERVER, tags={"role": "renderer"})
    cluster.on_request("render")(render_on_loop)
    async with cluster:
        await asyncio.Event().wait()


def grpc_handlers(function: Callable[..., Any]) -> list[Any]:
    methods = {"render": library.unary_unary_rpc_method_handler(function)}
    return [library.method_handlers_generic_handler("bench", methods)]


async def grpcio_asyncio() -> None:
    server = library.aio.server(handlers=grpc_handlers(render_on_loop))
    server.add_insecure_port(SERVER)
    await server.start()
    await asyncio.Event().wait()


async def grpcio_thread() -> None:
    server = library.server(concurrent.futures.ThreadPoolExecutor(1), grpc_handlers(render))
    server.add_insecure_port(SERVER)
    server.start()
    await asyncio.Event().wait()


async def measure_recovery(request: Callable[[float], Awaitable[bytes]], failure: type[Exception]) -> None:
    """`request` takes the timeout."""
    last_failure: float = BURST_ENDS
    retries = int(sys.argv[4])
    end = BURST_ENDS + int(sys.argv[5])

    async def request_with_retries(sent_at: float) -> None:
        nonlocal last_failure
        for _ in range(1 + retries):
            with contextlib.suppress(failure):
                await request(TIMEOUT)
                return
        last_failure = max(last_failure, sent_at)

    await request(START_TIMEOUT)  # until the server has started
    start, due, users = time.monotonic(), 0.0, []
    while due < min(last_failure + CALM, end):
        due += 1 / (BURST_RATE if BURST_BEGINS <= due < BURST_ENDS else USUAL_RATE)
        await asyncio.sleep(start + due - time.monotonic())
        users.append(asyncio.create_task(request_with_retries(due)))
    await asyncio.gather(*users)
    print(f"{'>' if last_failure == due else ''}{last_failure - BURST_ENDS:.1f}")


async def selkie_client() -> None:
    def request(timeout: float) -> Any:
        return cluster.request_owner("page", "render", among="role=renderer", timeout=timeout)

    async with library.Cluster(SERVER, key_file=KEY_FILE, bind="127.0.0.1:0", join_timeout=START_TIMEOUT) as cluster:
        await measure_recovery(request, library.Error)


async def grpcio_client() -> None:
    async with library.aio.insecure_channel(f"ipv4:{SERVER}", [("grpc.enable_http_proxy", 0)]) as channel:
        call = channel.unary_unary("/bench/render")
        await measure_recovery(lambda timeout: call(b"", timeout=timeout, wait_for_ready=True), library.RpcError)


ROLES = {
    "selkie-asyncio": selkie_asyncio,
    "grpcio-asyncio": grpcio_asyncio,
    "grpcio-thread": grpcio_thread,
    "selkie-client": selkie_client,
    "grpcio-client": grpcio_client,
}
asyncio.run(ROLES[role]())
