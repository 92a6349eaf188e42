"""The seed corpora of fuzz_kv.c and fuzz_kv_file.c, which fuzz/seeds.py writes."""

from __future__ import annotations

import struct
from collections.abc import Iterator

Seeds = Iterator[tuple[str, bytes]]

# ---- Records ----

OPEN, ACCEPT, CLOSE, VECTOR, VECTOR_END, DELTA, EPHEMERAL_DELTA, DELTAS_END, DIGEST, SUM = range(1, 11)
SUMS_END, LIST, LISTS_END, CHECKED, SYNCED, UNSETTLED, SETTLED = range(11, 18)
TOMBSTONE, TTL, DATE = 1, 2, 4
CURRENT, FORMER, EPHEMERAL = range(3)
LATE = 2**40  # a time after all writes of the nodes


def number(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + number(value >> 7)


def writer(value: int) -> bytes:
    return struct.pack("<Q", value)


def writer_of(node: int, role: int = CURRENT) -> bytes:
    return bytes([0xF0 + 2 * role + node]) + b"\xff" * 7


def identity(last_byte: int) -> bytes:
    return bytes([0, 10, 0, 0, last_byte, 0x1F, 0x0A, 0, 0, 0, 0x0F, 0x42, 0x40])


def item(key: bytes, value: bytes = b"", flags: int = 0, ttl_ms: int = 5000, date: int = 0) -> bytes:
    expiry = (number(ttl_ms) if flags & TTL else b"") + (number(date) if flags & DATE else b"")
    return number(1) + bytes([len(key)]) + number(len(value) << 3 | flags) + expiry + key + value


def delta(source: bytes, start: int, *items: bytes, beyond: int = 0) -> bytes:
    kind = DELTA if len(source) == 8 else EPHEMERAL_DELTA
    return bytes([kind]) + source + number(start) + b"".join(items) + number(0) + number(beyond)


def listing(source: bytes, start: int, *distances: int, beyond: int = 0) -> bytes:
    return bytes([LIST]) + source + number(start) + b"".join(map(number, distances)) + number(0) + number(beyond)


def range_sum(source: bytes) -> bytes:
    return bytes([SUM]) + source + number(0) + number(LATE) + bytes(8)


ITEMS = item(b"a", b"value"), item(b"b", b"", TTL), item(b"c", b"", TOMBSTONE), item(b"a", b"again")
INVALID = (
    b"\0",
    bytes([SETTLED + 1]),
    bytes([VECTOR]) + writer(0) + number(1),
    bytes([VECTOR]) + writer(2) + number(2**62),
    bytes([VECTOR]) + writer(2) + b"\x80" * 10,
    delta(writer(3), 0),
    delta(identity(3)[:5] + bytes(8), 0),
    delta(writer(2), 0, item(b"")),
    delta(writer(2), 0, item(b"a\nb")),
    delta(writer(2), 0, item(b"a", b"v", TOMBSTONE)),
    delta(writer(2), 0, item(b"a", b"", TTL, 0)),
    delta(writer(2), 0, item(b"a", b"", DATE)),
    delta(writer(2), 0, item(b"a", b"value"))[:-4],
    delta(writer(2), 0, item(b"a"))[:-4],
)

# ---- fuzz_kv.c ----

WRITE, WRITE_MANY, FRAME, DATAGRAM, FAIL_ALLOCATION, PARTITION, RUN = range(7)
SECOND_NODE = 8
IS_EPHEMERAL, IS_DELETE, HAS_TTL, WAITS = 16, 32, 64, 128
NEW_SESSION, FIRST_FRAME = 64, 128


def run(milliseconds: int) -> bytes:
    return bytes([RUN + 16 * (milliseconds.bit_length() - 2)])


def frame(records: bytes, sender: int = 2, node: int = 0) -> bytes:
    return bytes([FRAME + SECOND_NODE * node, sender, len(records)]) + records


def datagram(is_times: bool, body: bytes, node: int = 0) -> bytes:
    return bytes([DATAGRAM + SECOND_NODE * node, is_times, len(body)]) + body


def opening(sender: int, node: int = 0) -> bytes:
    return frame(bytes([OPEN, 1, 9, VECTOR_END]), sender + NEW_SESSION + FIRST_FRAME, node)


def links() -> Seeds:
    kinds = (0, 1 + IS_EPHEMERAL, 2 + HAS_TTL, 3 + WAITS, IS_DELETE, 4 + IS_EPHEMERAL + WAITS)
    writes = b"".join(bytes([WRITE + node, kind, 3]) for kind in kinds for node in (0, SECOND_NODE)) + run(256)
    many, reopen = bytes([WRITE_MANY, 0]) + run(256), opening(2) + run(512)
    yield "honest", writes + run(8192) + bytes([PARTITION, 31]) + writes + run(65536)
    yield "dropped-tombstones", many + bytes([WRITE_MANY + SECOND_NODE, 1]) + run(4096)
    yield "deltas", b"".join(frame(delta(source, 0, *ITEMS)) for source in (writer(2), writer(4), identity(3)) * 2)
    yield "unsettled", frame(bytes([UNSETTLED]) + delta(writer(2), 0, *ITEMS)) + frame(bytes([SETTLED])) + run(2048)
    yield "gap", frame(delta(writer(2), 9, *ITEMS) * 2) + run(256)
    yield "own-writers", writes + b"".join(
        frame(record) + run(512)
        for source in (writer_of(0), writer_of(0, EPHEMERAL))
        for record in (listing(source, 0, beyond=LATE), bytes([VECTOR]) + source + number(LATE))
    ) + frame(delta(identity(1), 0, *ITEMS))
    lists = listing(writer(2), 0, 2, beyond=9) + listing(writer(8), 0)
    yield "lists", many + frame(delta(writer(2), 0, *ITEMS) + lists)
    sums = range_sum(writer_of(0)) + range_sum(writer(8)) + bytes([SUMS_END, DIGEST]) + bytes(8)
    yield "sums", writes + many + frame(sums + bytes([LISTS_END, CHECKED, SYNCED, DELTAS_END])) + run(512)
    yield "invalid", b"".join(reopen + frame(record) for record in INVALID) + frame(b"")
    closed = frame(bytes([CLOSE]), 1, 1) + bytes([PARTITION, 2])
    yield "sessions", closed + opening(1, 1) + closed + frame(bytes([ACCEPT, 0, 0])) + frame(bytes([SYNCED]), 5)
    yield "many-links", b"".join(opening(sender) for sender in range(3, 45)) + run(4096)
    large = b"".join(bytes([WRITE + node, key + node, 127]) for key in range(4) for node in (0, SECOND_NODE))
    filler = b"".join(item(bytes([65 + key])) for key in range(40))
    full = large + run(1024) + b"".join(frame(delta(writer(2 + 2 * n), 0, filler)) for n in range(3))
    yield "full", full
    yield "stall-ends", full + 4 * run(4096)
    yield "no-memory", b"".join(
        bytes([FAIL_ALLOCATION, n]) + frame(delta(writer(2 + 2 * n), 0, *ITEMS)) + run(2048) for n in range(4)
    )
    times = b"".join(writer_of(0, role) + writer(LATE) for role in range(3))
    bodies = [(False, identity(sender) + bytes(8)) for sender in (2, 9)] + [(False, b"\0"), (True, b"\0")]
    bodies += [(True, bytes([is_answer]) + identity(sender) + times) for is_answer in (0, 1) for sender in (2, 9)]
    yield "datagrams", writes + run(2048) + bytes([WRITE, WAITS, 1]) + b"".join(datagram(*body) for body in bodies)


# ---- fuzz_kv_file.c ----

IS_RAW, IS_CUT, IS_DAMAGED, LACKS_MEMORY = 1, 2, 4, 8


def file(*blocks: tuple[int, bytes], flags: int = 0, position: int = 0) -> bytes:
    """A block is its age in seconds, and its records."""
    return struct.pack(">BH", flags, position) + b"".join(struct.pack("bB", age, len(b)) + b for age, b in blocks)


def files() -> Seeds:
    first, second = delta(writer(2), 0, *ITEMS, beyond=5), delta(writer(4), 0, item(b"a", b"", TOMBSTONE), item(b"d"))
    blocks = (2, first), (1, second + first), (0, listing(writer(2), 0, 2, beyond=9))
    yield "intact", file(*blocks)
    yield "empty", file(flags=IS_RAW)
    yield "foreign", file(flags=IS_RAW) + b"this is not the file of a store"
    expiring = item(b"t", b"", TTL), item(b"u", b"", TTL | DATE, 9000, 1)
    yield "ttls", file((100, first), (20, delta(writer(4), 0, *expiring)))
    yield "future", file((-100, first))
    yield "gap", file((0, delta(writer(2), 9, *ITEMS)))
    yield "ephemeral", file((0, delta(identity(3), 0, *ITEMS)))
    yield "record-of-a-link", file((0, first + bytes([SYNCED])))
    for position in (3, 20, 40, 70, 130, 170):
        yield f"cut-{position}", file(*blocks, flags=IS_CUT, position=position)
    for position in (0, 15, 40, 70):
        yield f"damaged-{position}", file(*blocks, flags=IS_DAMAGED, position=position)
    for position in (1, 2, 3, 4):
        yield f"no-memory-{position}", file(*blocks, flags=LACKS_MEMORY, position=position)
