"""A WSGI application with one member per worker. `GET /KEY` returns the process ID of the key's owner.

    SEEDS=host1,host2,host3 KEY_FILE=cluster.key gunicorn -w 2 wsgi:app
"""
import os
from typing import Any

import selkie

cluster = selkie.BlockingCluster(os.environ["SEEDS"], key_file=os.environ["KEY_FILE"], bind=":0", tags={"role": "wsgi"})


@cluster.on_request("pid")
def get_pid(_: selkie.Request) -> str:
    return f"{os.getpid()}\n"


def app(environ: dict[str, Any], start_response: Any) -> list[bytes]:
    body = cluster.request_owner(environ["PATH_INFO"], "pid", among="role=wsgi")
    start_response("200 OK", [])
    return [body]


cluster.start()  # it leaves when the worker exits
