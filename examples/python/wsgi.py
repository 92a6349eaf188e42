"""A WSGI application with one member per worker. `GET /KEY` returns the process ID of the key's owner, or status 503
if the owner does not answer in time, as during a failover.

    SEEDS=host1,host2,host3 KEY_FILE=cluster.key gunicorn -w 2 wsgi:app
"""
import os
from typing import Any

import selkie

cluster = selkie.BlockingCluster(
    os.environ["SEEDS"], key_file=os.environ["KEY_FILE"], bind=":0", forget_after=10, tags={"role": "wsgi"}
)


@cluster.on_request("pid")
def get_pid(_: selkie.Request) -> str:
    return f"{os.getpid()}\n"


def app(environ: dict[str, Any], start_response: Any) -> list[bytes]:
    try:
        status, body = "200 OK", cluster.request_owner(environ["PATH_INFO"], "pid", among="role=wsgi")
    except selkie.Error as error:  # a timeout is an OSError, after which gunicorn would only close the connection
        status, body = "503 Service Unavailable", f"{error}\n".encode()
    start_response(status, [("Content-Type", "text/plain")])
    return [body]


cluster.start()  # it leaves when the worker exits
