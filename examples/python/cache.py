"""A cache that is sharded across its members.
Start several: `cache.py cluster.key 127.0.0.1:7000`, and `cache.py cluster.key 127.0.0.1:7001 127.0.0.1:7000`.
Then type `colour=blue` into one, and `colour` into another. A miss prints an empty line.
When you restart the first cache, give it a seed too, or all entries can be lost.

Entries follow their keys when members join or stop. A crash or a long pause loses that member's entries, and a network
partition can lose all. Reads can return overwritten values until the members agree again."""
import asyncio
import signal
import sys
import time
from typing import NamedTuple, Optional

import selkie

CACHES = "role=cache"
EXPIRY_US = 3600 * 1_000_000
MOVES_MAX = 200  # that are open at a time. Even the largest entries then fit into max_outgoing_bytes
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
moves: set[asyncio.Task[None]] = set()
unconfirmed = 0  # moves that are open or have failed
is_scanning = is_scan_due = False
cluster = selkie.Cluster(
    sys.argv[3:], key_file=sys.argv[1], bind=sys.argv[2], tags={"role": "cache"}, owns_among=CACHES, leave_timeout=5
)


def wall_clock_us() -> int:
    return time.time_ns() // 1000


async def ask_owner(number: int, key: bytes, value: bytes = b"", name: str = "") -> Optional[bytes]:
    try:
        return await cluster.request_owner(key, name, value, number, among=CACHES, timeout=15)
    except selkie.Error as error:
        print(f"{key!r}: {error}", file=sys.stderr)
        return None


@cluster.on_request()
def serve(request: selkie.Request) -> bytes:
    entry = entries.get(request.key, MISSING)
    if request.number == GET:
        return entry.value_in(request.tenure)
    if request.number == MOVE:
        version = int(request.name)
    else:  # a write wins, even over an entry from a clock that is ahead
        version = max(wall_clock_us(), entry.version + 1)
    if version > entry.version:
        entries[request.key] = Entry(request.payload, version, request.tenure)
    return b""


async def send_move(key: bytes, value: bytes, version: int) -> None:
    global unconfirmed
    if await ask_owner(MOVE, key, value, name=str(version)) is not None:
        unconfirmed -= 1


def start_move(key: bytes) -> None:
    """An outdated entry moves too, without its value, because its version still displaces older copies."""
    global unconfirmed
    unconfirmed += 1
    entry = entries.pop(key)
    move = asyncio.create_task(send_move(key, entry.value_in(cluster.tenure(key)), entry.version))
    moves.add(move)
    move.add_done_callback(moves.remove)


async def scan() -> None:
    for index, key in enumerate(list(entries), 1):
        if index % 100 == 0:
            await asyncio.sleep(0)  # a scan can take seconds, and requests must not wait for its end
        while len(moves) >= MOVES_MAX:
            await asyncio.wait(moves, return_when=asyncio.FIRST_COMPLETED)
        if cluster.state in (selkie.State.LEAVING, selkie.State.LEFT):
            return
        if key in entries and not cluster.owns(key, among=CACHES):
            start_move(key)


@cluster.on(selkie.OwnersChange)
async def move_entries(_: selkie.OwnersChange) -> None:
    """A member that stops waits for this handler, for half of leave_timeout. A slow machine moves about 5,000 small
    entries per second, with an RTT of 2 ms. Moves to a member that hangs stay open until it is declared failed, so they
    can use up MOVES_MAX until the time runs out."""
    global is_scanning, is_scan_due
    is_scan_due = True  # a running scan may have passed a key that has just moved
    if is_scanning:  # even a client's tags call this handler, so scans must not pile up
        return
    is_scanning = True
    try:
        while is_scan_due:
            is_scan_due = False
            await scan()
    finally:
        is_scanning = False
    if moves:
        await asyncio.wait(moves)


@cluster.on(selkie.StateChange)
def report_loss(change: selkie.StateChange) -> None:
    """Also counts the moves that have failed since the start. The last owner has no successor, and reports all."""
    lost = len(entries) + unconfirmed
    if change.state == selkie.State.LEFT and lost > 0:
        print(f"{lost} entries were not handed over", file=sys.stderr)


async def main() -> None:
    # SIGTERM makes the member hand over and exit. After a KeyboardInterrupt, Python would wait for another line.
    asyncio.get_running_loop().add_signal_handler(signal.SIGINT, signal.raise_signal, signal.SIGTERM)
    async with cluster:
        while line := await asyncio.to_thread(sys.stdin.buffer.readline):
            key, sign, value = line.strip().partition(b"=")
            if sign:
                await ask_owner(PUT, key, value)
            else:
                print((await ask_owner(GET, key) or b"").decode(), flush=True)


asyncio.run(main())
