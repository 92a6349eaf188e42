"""The seed corpora of fuzz_kv.c, fuzz_kv_file.c and fuzz_kv_signed.c, which fuzz/seeds.py writes."""

from __future__ import annotations

import hashlib
import struct
from collections.abc import Iterator

import kv_legacy_records as legacy
from kv_legacy_records import identity, number, word

Seeds = Iterator[tuple[str, bytes]]

# ---- Records: docs/protocol/store.md, section 39 ----

CLOSE = 3
OPEN, ACCEPT, UPDATE, SUMS, LIST, LISTS_END, CHECKED, SYNCED, MARK, CLUSTER, CERTIFICATE, HORIZON = range(18, 30)
SCOPED_MARK = 30
TOMBSTONE, LASTING, ESTIMATED, EPHEMERAL, SIGNED, RELAYED = 1, 2, 4, 8, 16, 32
LATE = 2**55  # a time after all writes of the nodes
LAST_HASH = 2**64 - 1


def hashes(*values: int) -> bytes:
    return number(len(values)) + b"".join(map(word, values))


def open_record(count: int = 0, limit: int = 65536, kind: int = OPEN) -> bytes:
    """That of a synced child with the highest horizon."""
    return bytes([kind, 3, 4]) + number(limit) + number(2**62) + number(count) + word(1)


def update(
    key: bytes, value: bytes = b"", flags: int = 0, ttl_ms: int = 0, time: int = 1, member: bytes = b""
) -> bytes:
    version = number(time) + word(len(value))
    content = bytes([len(key)]) + number(len(value)) + key + value
    return bytes([UPDATE, flags]) + member + version + number(ttl_ms) + content


def listing(*values: int) -> bytes:
    return bytes([LIST]) + word(0) + word(LAST_HASH) + hashes(*values)


def mark(member: int, origin: int, count: int) -> bytes:
    return bytes([MARK]) + identity(member) + word(origin) + word(count)


UNTRUSTED = b"\1" + bytes(72) + b"a\0all\0" + bytes(64)  # a certificate


def signature(flags: int = 0, ttl_us: int = 0, author: bytes = b"a", rest: bytes = bytes(64)) -> bytes:
    """What follows the value of a signed update, in section 43. It is not valid."""
    signer = hashlib.blake2b(UNTRUSTED, digest_size=16).digest()[:8]
    return bytes([flags]) + signer + number(ttl_us) + b"\0" + author + b"\0" + rest


SIGNED_UPDATES = (
    bytes([CERTIFICATE]) + UNTRUSTED,
    bytes([HORIZON]) + number(LATE) + b"\2k/",
    bytes([SCOPED_MARK]) + mark(2, 5, 1)[1:] + number(1) + number(3) + b"\2k/",
    bytes([HORIZON]) + number(LATE) + b"\x40" + bytes(64),
    update(b"s", b"value", SIGNED) + signature(),
    update(b"t", b"", SIGNED | TOMBSTONE, 5000) + signature(0, 1, rest=bytes(96)),
    update(b"u", b"", SIGNED | RELAYED, 1) + signature(0, 1000),
)
UPDATES = (
    update(b"a", b"value")
    + update(b"b", b"", 0, 5000)
    + update(b"c", b"", TOMBSTONE | LASTING, 5000)
    + update(b"a", b"again", time=LATE)
)
INVALID = (
    b"\0",
    bytes([SCOPED_MARK]) + mark(2, 5, 1)[1:] + number(1) + number(513),
    bytes([SCOPED_MARK + 1]),
    bytes([CLUSTER, 0, 0]) + hashes(),
    open_record(),
    bytes([UPDATE, 0]) + b"\x80" * 10,
    update(b"a", flags=RELAYED),
    update(b"a", flags=64),
    update(b"a", time=2**62),
    update(b"a", flags=EPHEMERAL, member=identity(3)),
    update(b"a", flags=EPHEMERAL, member=bytes(13)),
    update(b""),
    update(b"a\nb"),
    update(b"a", b"v", TOMBSTONE, 1),
    update(b"a", b"", TOMBSTONE),
    update(b"a", ttl_ms=2**40),
    update(b"a", b"value")[:-4],
    bytes([SUMS]) + number(1025),
    bytes([SUMS]) + hashes(1, 2),
    bytes([MARK, 0]),
)

# ---- fuzz_kv.c ----

WRITE, WRITE_MANY, FRAME, DATAGRAM, FAIL_ALLOCATION, PARTITION, NEAR_UPDATE, RUN = range(8)
SECOND_NODE = 8
IS_EPHEMERAL, IS_DELETE, HAS_TTL, WAITS = 16, 32, 64, 128
NEW_SESSION, FIRST_FRAME = 64, 128
LATER, EARLIER, HIGHER_TAG, LOWER_TAG = 16, 32, 64, 128
OWN_ORIGIN = 0xF0F0F0F0F0F0F0F0


def run(milliseconds: int) -> bytes:
    return bytes([RUN + 16 * (milliseconds.bit_length() - 2)])


def frame(records: bytes, sender: int = 2, node: int = 0) -> bytes:
    return bytes([FRAME + SECOND_NODE * node, sender, len(records)]) + records


def opening(sender: int, node: int = 0, record: bytes = open_record()) -> bytes:
    return frame(record, sender + NEW_SESSION + FIRST_FRAME, node)


def digest(body: bytes) -> bytes:
    return bytes([DATAGRAM, 0, len(body)]) + body


def confirmation(flags: int, sender: int, origin: int, count: int) -> bytes:
    body = bytes([flags]) + identity(sender) + word(origin) + word(count) + word(count)
    return bytes([DATAGRAM, 1, len(body)]) + body


def near_update(key: int, flags: int, member: int = 1) -> bytes:
    return bytes([NEAR_UPDATE, key + 16 * (member - 1), flags, 20])


def links() -> Seeds:
    kinds = (0, 1 + IS_EPHEMERAL, 2 + HAS_TTL, 3 + WAITS, IS_DELETE + 5, 4 + IS_EPHEMERAL + WAITS)
    writes = b"".join(bytes([WRITE + node, kind, 3]) for kind in kinds for node in (0, SECOND_NODE)) + run(256)
    many = bytes([WRITE_MANY, 0]) + run(256)
    yield "honest", writes + run(8192) + bytes([PARTITION, 31]) + writes + run(8192)
    yield "reconciliation", many + bytes([PARTITION, 31, WRITE_MANY + SECOND_NODE, 1]) + opening(2) + run(4096)
    yield "updates", writes + frame(UPDATES) * 2 + run(8192)
    changes = (0, EARLIER, LOWER_TAG, HIGHER_TAG, LATER)
    yield "near-versions", writes + b"".join(
        near_update(key, kind | change) for key in (0, 2) for change in changes for kind in (TOMBSTONE, 0)
    )
    yield "ephemeral", writes + b"".join(
        near_update(key, EPHEMERAL | LATER | kind, member)
        for key in (1, 6)
        for member in (1, 2, 3)
        for kind in (TOMBSTONE, 0)
    )
    sums = bytes([SUMS]) + hashes(0, 1) + bytes([SUMS]) + hashes(1, 2)
    ends = bytes([LISTS_END, CHECKED, SYNCED, 1])
    lists = listing() + listing(1, 2**63, LAST_HASH - 1)
    yield "lists", writes + many + opening(2, record=open_record(100)) + frame(sums + lists + ends) + run(512)
    tombstones = b"".join(bytes([WRITE_MANY, 1 + 2 * keys]) for keys in range(4))
    yield "signed", b"".join(map(frame, SIGNED_UPDATES)) + run(256)
    yield "long-list", tombstones + frame(listing())
    yield "other-limit", opening(2, record=open_record(limit=1024)) * 2
    marks = mark(2, 5, 1) * 2 + mark(9, 6, 1) + mark(2, 5, 2)
    yield "marks", frame(marks) + confirmation(2, 2, 5, 2) + confirmation(0, 2, 7, 1) + run(32768)
    yield "invalid", b"".join(opening(2) + frame(record) for record in INVALID) + frame(b"")
    closed = frame(bytes([CLOSE]), 1, 1) + bytes([PARTITION, 2])
    strays = frame(open_record(kind=ACCEPT)) + frame(bytes([SYNCED, 0]), 5) + opening(5, record=bytes([legacy.OPEN]))
    yield "sessions", closed + opening(1, 1) + closed + strays
    yield "many-links", b"".join(opening(sender) for sender in range(3, 45)) + run(4096)
    large = b"".join(bytes([WRITE + node, key + node, 127]) for key in range(4) for node in (0, SECOND_NODE))
    fillers = (b"".join(update(bytes([65 + n, 65 + key])) for key in range(15)) for n in range(3))
    full = large + run(1024) + b"".join(map(frame, fillers))
    yield "full", full
    yield "stall-ends", full + 4 * run(4096)
    yield "no-memory", b"".join(bytes([FAIL_ALLOCATION, n]) + frame(UPDATES) + run(2048) for n in range(4))
    digests = digest(identity(2) + word(0)) + digest(identity(9) + word(0)) + digest(b"\0")
    answers = b"".join(
        confirmation(flags, *fields)
        for flags in (0, 5)
        for fields in ((9, 0, 0), (2, 0, 0), (2, OWN_ORIGIN, 1), (2, OWN_ORIGIN, LATE))
    )
    yield "datagrams", writes + run(2048) + digests + bytes([WRITE, WAITS, 1]) + answers + bytes([DATAGRAM, 1, 1, 0])
    about_sources = b"".join(digest(identity(2) + word(0) + bytes([kind])) for kind in (1, 2, 3))
    yield "sources", about_sources + writes + 4 * run(4096) + about_sources
    yield "answer-no-memory", bytes([WRITE, WAITS, 1, FAIL_ALLOCATION, 0]) + confirmation(1, 2, OWN_ORIGIN, 1)


# ---- fuzz_kv_file.c ----

IS_RAW, IS_CUT, IS_DAMAGED, LACKS_MEMORY, IS_LEGACY, IS_NEWER, IS_STALE, IS_UNFINISHED = (1 << n for n in range(8))
HAS_CLUSTER_RECORD, MERGES_ANY_CLUSTER = 256, 512


def file(*blocks: tuple[int, bytes], flags: int = 0, position: int = 0) -> bytes:
    """A block is its age in seconds, and its records."""
    return struct.pack(">HH", flags, position) + b"".join(struct.pack("bB", age, len(b)) + b for age, b in blocks)


def current_files() -> Seeds:
    blocks = (2, UPDATES), (1, update(b"a", b"", TOMBSTONE, 500) + update(b"d")), (0, update(b"a", b"earlier"))
    yield "intact", file(*blocks)
    yield "empty", file(flags=IS_RAW)
    yield "foreign", file(flags=IS_RAW) + b"this is not the file of a store"
    yield "newer", file(*blocks, flags=IS_NEWER)
    yield "stale", file(*blocks, flags=IS_STALE)
    yield "unfinished", file(*blocks, flags=IS_UNFINISHED)
    yield "ttls", file((100, UPDATES), (2, update(b"t", ttl_ms=9000)))
    yield "future", file((-100, UPDATES))
    yield "too-large", file(*((0, update(bytes([65 + key]), bytes(200))) for key in range(8)))
    yield "record-of-a-link", file((0, UPDATES), (0, bytes([SYNCED, 0])))
    yield "invalid-record", file((0, UPDATES), (0, update(b"")))
    yield "no-cluster-record", file(*blocks, flags=HAS_CLUSTER_RECORD)
    other = bytes([CLUSTER, 3, 9]) + hashes(1, 2)
    yield "other-cluster", file((0, other + UPDATES), flags=HAS_CLUSTER_RECORD)
    yield "other-cluster-empty", file((0, other), flags=HAS_CLUSTER_RECORD)
    yield "other-cluster-merged", file((0, other + UPDATES), flags=HAS_CLUSTER_RECORD | MERGES_ANY_CLUSTER)
    for position in (3, 40, 70, 170, 200):
        yield f"cut-{position}", file(*blocks, flags=IS_CUT, position=position)
    for position in (0, 15, 40, 200):
        yield f"damaged-{position}", file(*blocks, flags=IS_DAMAGED, position=position)
    yield "no-memory", file(*blocks, flags=LACKS_MEMORY, position=2)
    signed = [(0, record) for record in SIGNED_UPDATES]
    yield "signed", file(signed[1], *signed)
    yield "signed-no-memory", file(*signed, flags=LACKS_MEMORY, position=1)


def legacy_files() -> Seeds:
    first = legacy.delta(word(2), 0, *legacy.ITEMS, beyond=5)
    second = legacy.delta(word(4), 0, legacy.item(b"a", b"", legacy.TOMBSTONE), legacy.item(b"d"), legacy.item(b"e"))
    lists = legacy.listing(word(2), 0, 2, beyond=9) + legacy.listing(word(4), 2, beyond=9) * 2
    blocks = (2, first), (1, second + first), (0, lists)
    yield "0.3-intact", file(*blocks, flags=IS_LEGACY)
    yield "0.3-only-lists", file((0, lists), flags=IS_LEGACY)
    dates = (legacy.item(key, b"", legacy.TTL | legacy.DATE, 9000, date) for key, date in ((b"t", 1), (b"u", LATE)))
    yield "0.3-ttls", file((100, first), (2, legacy.delta(word(4), 0, *dates)), flags=IS_LEGACY)
    for index, invalid in enumerate(legacy.INVALID):
        yield f"0.3-invalid-{index}", file((0, first), (0, invalid), flags=IS_LEGACY)
    yield "0.3-ephemeral", file((0, legacy.delta(identity(3), 0, *legacy.ITEMS)), flags=IS_LEGACY)
    for position in range(12, 18):  # the allocations after those of the entries
        yield f"0.3-no-memory-{position}", file(*blocks, flags=IS_LEGACY | LACKS_MEMORY, position=position)


def files() -> Seeds:
    yield from current_files()
    yield from legacy_files()


# ---- fuzz_kv_signed.c ----

OWN_WRITE, REVOKE, ENDORSE, SIGN, SEND, REPLAY, WAIT, PUBLISH = range(8)


def signed_records() -> Seeds:
    ephemeral, delete, ttl, kept = 8, 16, 32, 64
    late, moment = 8 * 26, bytes([WAIT, 5])

    def sign(*updates: tuple[int, int]) -> bytes:
        return b"".join(bytes([SIGN, what, how]) + moment for what, how in updates)

    def send(records: bytes) -> bytes:
        return bytes([SEND, 0, len(records)]) + records + moment

    writes = b"".join(bytes([OWN_WRITE, key + (0, delete, ttl)[key % 3]]) for key in range(8)) + moment
    yield "rights", writes + sign(*((key, late) for key in range(8)))
    yield "ephemeral", sign(*((key + ephemeral + who, late) for key in (0, 3, 7) for who in (64, 128, 0)))
    yield "forged", sign((0, 8 * 31), (128, late))
    yield "ends", sign((delete, late), (1 + ttl, late + 2), (2 + ttl, late + 4), (2 + ttl, late + 5))
    endorsed = sign((0, late), (1 + delete, late), (2 + ttl, late)) + bytes([REVOKE]) + moment
    yield "revoked", endorsed + bytes([ENDORSE, 0, ENDORSE, 1, ENDORSE, 2]) + sign((0, late + 8))
    expired = bytes([OWN_WRITE, 4 + ttl + kept, WAIT, 150])
    yield "replays", expired + b"".join(bytes([REPLAY, position, 4]) + moment for position in (255, 1, 5, 22, 60))
    other_tags = b"".join(bytes([REPLAY, 11, 1 << bit]) for bit in range(8))  # some are higher versions
    yield "changed-version", bytes([OWN_WRITE, 4 + kept]) + moment + other_tags
    yield "instances", bytes([PUBLISH, 0]) + moment + bytes([PUBLISH, 1]) + moment
    yield "late-replay", bytes([SIGN, 0, 0]) + moment + sign((1 + ttl, 8))
    yield "lists", send(listing())
    yield "untrusted", b"".join(map(send, (*SIGNED_UPDATES, update(b"b", b"unsigned", time=LATE))))
    for name, invalid in (
        ("author", update(b"a", flags=SIGNED) + signature(author=b"\n")),
        ("lasting", update(b"a", flags=SIGNED) + signature(2)),
    ):
        yield name, send(invalid)
