"""A sharded cache in front of a database that all members share. Start several in one directory:
`read_through.py cluster.key 127.0.0.1:7000`, and `read_through.py cluster.key 127.0.0.1:7001 127.0.0.1:7000`.
Then type `colour=blue` into one, and `colour` into another.

No fault loses a confirmed write. A write fails if the stored value has a later time, so keep the clocks synchronized.
Reads can return overwritten values until the members agree again, at most until the expiry.

When you adapt it:
- Report a write that the database skips as an error, but accept a repetition of the latest write.
- A write that ends with an error may still take effect.
- Limit the wait for the database's locks, because a member can be paused in a transaction.
- With BlockingCluster, choose a threading.Lock from a fixed list by the key's hash. Its handlers need no
  asyncio.shield, because they are never cancelled while they run."""
import asyncio
import contextlib
import signal
import sqlite3
import sys
import time
import weakref
from typing import Any

import selkie

CACHES = "role=cache"
EXPIRY_SECONDS = 60
CREATE = "CREATE TABLE IF NOT EXISTS items (key PRIMARY KEY, value, version)"
LOAD = "SELECT value FROM items WHERE key = ?"
STORE = """INSERT INTO items VALUES (?, ?, ?) ON CONFLICT (key) DO UPDATE
           SET value = excluded.value, version = excluded.version WHERE excluded.version >= items.version"""

cluster = selkie.Cluster(
    sys.argv[3:], key_file=sys.argv[1], bind=sys.argv[2], tags={"role": "cache"}, owns_among=CACHES
)
entries: dict[bytes, tuple[int, bytes]] = {}  # the tenure, and the value
locks: weakref.WeakValueDictionary[bytes, asyncio.Lock] = weakref.WeakValueDictionary()  # only those in use


def execute(statement: str, *parameters: Any) -> Any:
    """Returns the first row of a query, or the number of rows that a write has changed."""
    with contextlib.closing(sqlite3.connect("items.db")) as database, database:
        cursor = database.execute(statement, parameters)
        return cursor.fetchone() if cursor.description else cursor.rowcount


@cluster.on_request("get")
async def get(request: selkie.Request) -> bytes:
    async with locks.setdefault(request.key, asyncio.Lock()):  # or a slow load could bring back an overwritten value
        tenure, value = entries.get(request.key, (None, b""))
        if tenure != request.tenure:
            row = await asyncio.to_thread(execute, LOAD, request.key)
            value = row[0] if row else b""
            entries[request.key] = (request.tenure, value)
            asyncio.get_running_loop().call_later(EXPIRY_SECONDS, entries.pop, request.key, None)
        return value


async def store(key: bytes, value: bytes, version: int) -> None:
    async with locks.setdefault(key, asyncio.Lock()):
        entries.pop(key, None)  # the next read loads whatever the database has accepted
        if await asyncio.to_thread(execute, STORE, key, value, version) == 0:
            raise selkie.Rejected("the stored value has a later time: is the writer's clock behind?")


@cluster.on_request("put")
async def put(request: selkie.Request) -> None:
    version, _, value = request.payload.partition(b" ")
    # The deadline cancels this handler. The shield keeps the lock until the database has finished.
    await asyncio.shield(store(request.key, value, int(version)))


async def ask_owner(name: str, key: str, payload: str = "") -> bytes:
    try:
        return await cluster.request_owner(key, name, payload, among=CACHES, timeout=15)
    except selkie.Error as error:
        print(f"{key}: {error}", file=sys.stderr)
        return b""


async def main() -> None:
    # SIGTERM makes the member leave and exit. After a KeyboardInterrupt, Python would wait for another line.
    asyncio.get_running_loop().add_signal_handler(signal.SIGINT, signal.raise_signal, signal.SIGTERM)
    execute(CREATE)
    async with cluster:
        while line := await asyncio.to_thread(sys.stdin.readline):
            key, sign, value = line.strip().partition("=")
            if sign:  # with the version, a write that arrives twice or late cannot undo a newer write
                await ask_owner("put", key, f"{time.time_ns()} {value}")
            else:
                print((await ask_owner("get", key)).decode(), flush=True)


asyncio.run(main())
