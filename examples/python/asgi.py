"""An ASGI application with one member per worker. `GET /KEY` returns the process ID of the key's owner, or status 503
if the owner does not answer in time, as during a failover.

    SEEDS=host1,host2,host3 KEY_FILE=cluster.key uvicorn --workers 2 asgi:app
"""
import os
from typing import Any

import selkie

cluster = selkie.Cluster(
    os.environ["SEEDS"], key_file=os.environ["KEY_FILE"], bind=":0", forget_after=10, tags={"role": "asgi"}
)


@cluster.on_request("pid")
async def get_pid(_: selkie.Request) -> str:
    return f"{os.getpid()}\n"


async def app(scope: dict[str, Any], receive: Any, send: Any) -> None:
    if scope["type"] == "lifespan":
        await receive()
        try:
            await cluster.start()
        except Exception as error:  # the server would take an exception to mean "no lifespan", and start anyway
            await send({"type": "lifespan.startup.failed", "message": str(error)})
            return
        await send({"type": "lifespan.startup.complete"})
        await receive()
        await cluster.stop()
        await send({"type": "lifespan.shutdown.complete"})
        return
    try:
        status, body = 200, await cluster.request_owner(scope["path"], "pid", among="role=asgi")
    except selkie.Error as error:
        status, body = 503, f"{error}\n".encode()
    await send({"type": "http.response.start", "status": status, "headers": [(b"content-type", b"text/plain")]})
    await send({"type": "http.response.body", "body": body})
