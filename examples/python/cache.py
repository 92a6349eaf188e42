"""A cache that is sharded across its members.
Start several: `cache.py cluster.key 127.0.0.1:7000`, and `cache.py cluster.key 127.0.0.1:7001 127.0.0.1:7000`.
Then type `colour=blue` into one, and `colour` into another. A miss prints an empty line.

Entries follow their keys when members join or stop. A crash or a long pause loses that member's entries, and a network
partition can lose all. Reads can return overwritten values until the members agree again."""
import sys
import threading
import time
from typing import NamedTuple

import selkie

CACHES = "role=cache"
EXPIRY_US = 3600 * 1_000_000
PUT, MOVE, GET = range(3)  # the numbers of requests. The name of a MOVE is the version of its entry


class Entry(NamedTuple):
    value: bytes
    version: int  # the wall-clock time of the write, in microseconds: which of two copies is newer?
    tenure: int  # of the key when the entry arrived: may another owner have overwritten it since?

    def value_in(self, tenure: int) -> bytes:
        is_valid = self.tenure == tenure and wall_clock_us() <= self.version + EXPIRY_US
        return self.value if is_valid else b""


MISSING = Entry(b"", 0, 0)
entries: dict[bytes, Entry] = {}
lock = threading.Lock()  # handlers run in threads
cluster = selkie.BlockingCluster(
    sys.argv[3:], key_file=sys.argv[1], bind=sys.argv[2], tags={"role": "cache"}, owns_among=CACHES
)


def wall_clock_us() -> int:
    return time.time_ns() // 1000


def ask_owner(number: int, key: bytes, value: bytes = b"", name: str = "") -> bytes:
    try:
        return cluster.request_owner(key, name, value, number, among=CACHES, timeout=15)
    except selkie.Error as error:
        print(f"{key!r}: {error}", file=sys.stderr)
        return b""


def move_unless_owned(key: bytes) -> None:
    """An outdated entry moves too, without its value, because its version still displaces older copies."""
    with lock:
        if key not in entries or cluster.owns(key, among=CACHES):
            return
        entry = entries.pop(key)
    ask_owner(MOVE, key, entry.value_in(cluster.tenure(key)), name=str(entry.version))


@cluster.on_request()
def serve(request: selkie.Request) -> bytes:
    with lock:
        entry = entries.get(request.key, MISSING)
        if request.number == GET:
            return entry.value_in(request.tenure)
        if request.number == MOVE:
            version = int(request.name)
        else:  # a write wins, even over an entry from a clock that is ahead
            version = max(wall_clock_us(), entry.version + 1)
        if version > entry.version:
            entries[request.key] = Entry(request.payload, version, request.tenure)
    move_unless_owned(request.key)  # the key may have moved while this request waited for a thread
    return b""


@cluster.on(selkie.OwnersChange)
def move_entries(_: selkie.OwnersChange) -> None:
    for key in list(entries):
        move_unless_owned(key)


with cluster:
    for line in sys.stdin.buffer:
        key, sign, value = line.strip().partition(b"=")
        if sign:
            ask_owner(PUT, key, value)
        else:
            print(ask_owner(GET, key).decode(), flush=True)
