"""A rate limiter whose counters are sharded over all workers of all machines. `GET /alice` counts a hit of alice.

    SEEDS=host1,host2,host3 KEY_FILE=cluster.key gunicorn -w 2 -k aiohttp.GunicornWebWorker -b :8080 rate_limiter:app
"""
import asyncio
import os
from collections.abc import AsyncIterator

from aiohttp import web

import selkie

LIMIT, WINDOW_SECONDS = 5, 60
cluster = selkie.Cluster(
    os.environ["SEEDS"], key_file=os.environ["KEY_FILE"], bind=":0", forget_after=10, tags={"role": "limiter"}
)
hits: dict[bytes, int] = {}  # of the users that this worker owns


@cluster.on_request("hit")
async def count_hit(request: selkie.Request) -> str:
    if request.key not in hits:
        asyncio.get_running_loop().call_later(WINDOW_SECONDS, hits.pop, request.key)
    hits[request.key] = hits.get(request.key, 0) + 1
    return str(hits[request.key])


async def limit(request: web.Request) -> web.Response:
    try:
        count = int(await cluster.request_owner(request.match_info["user"], "hit", among="role=limiter", timeout=3))
    except selkie.Error as error:
        raise web.HTTPServiceUnavailable(text=str(error))
    return web.Response(status=200 if count <= LIMIT else 429, text=f"{count}\n")


async def membership(_: web.Application) -> AsyncIterator[None]:
    async with cluster:
        yield


async def admit_last_connections(_: web.Application) -> None:
    """aiohttp does not wait for a connection that it has only just accepted, which would find that the member left."""
    await asyncio.sleep(0.25)


app = web.Application()
app.router.add_get("/{user}", limit)
app.cleanup_ctx.append(membership)
app.on_shutdown.append(admit_last_connections)
