"""A cache that is sharded across its members.
Start several: `cache.py cluster.key 127.0.0.1:7000`, and `cache.py cluster.key 127.0.0.1:7001 127.0.0.1:7000`.
Then type `colour=blue` into one, and `colour` into another."""
import sys
import selkie

PUT, MOVE, GET = range(3)
cluster = selkie.BlockingCluster(sys.argv[3:], key_file=sys.argv[1], bind=sys.argv[2], tags={"role": "cache"})
entries: dict[bytes, bytes] = {}


def ask_owner(number: int, key: bytes, value: bytes) -> bytes:
    try:
        return cluster.request_owner(key, "", value, number, among="role=cache", timeout=15)
    except selkie.Error as error:
        print(f"{key!r}: {error}", file=sys.stderr)
        return b""


@cluster.on_request()
def serve(request: selkie.Request) -> bytes:
    if request.number == PUT:
        entries[request.key] = request.payload
    elif request.number == MOVE:  # a local entry is newer than a moved one
        entries.setdefault(request.key, request.payload)
    return entries.get(request.key, b"") if request.number == GET else b""


@cluster.on(selkie.OwnersChange)
def move_entries(_: selkie.OwnersChange) -> None:
    for key in list(entries):
        if not cluster.owns(key, among="role=cache") and (value := entries.pop(key, None)) is not None:
            ask_owner(MOVE, key, value)


with cluster:
    for line in sys.stdin.buffer:
        key, sign, value = line.strip().partition(b"=")
        if sign:
            ask_owner(PUT, key, value)
        else:
            print(ask_owner(GET, key, b"").decode(), flush=True)
