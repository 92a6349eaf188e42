"""The records in the files of version 0.3, for kv_seeds.py."""

from __future__ import annotations

import struct

OPEN, DELTA, EPHEMERAL_DELTA, LIST = 1, 6, 7, 12
TOMBSTONE, TTL, DATE = 1, 2, 4


def number(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + number(value >> 7)


def word(value: int) -> bytes:
    return struct.pack("<Q", value)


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


ITEMS = item(b"a", b"value"), item(b"b", b"", TTL), item(b"c", b"", TOMBSTONE), item(b"a", b"again")
INVALID = (
    b"\0",
    bytes([LIST]) + word(2) + b"\x80" * 10,
    delta(word(2), 2**62),
    delta(word(2), 0, item(b"")),
    delta(word(2), 0, item(b"a\nb")),
    delta(word(2), 0, item(b"a", b"v", TOMBSTONE)),
    delta(word(2), 0, item(b"a", b"", TTL, 0)),
    delta(word(2), 0, item(b"a", b"value"))[:-4],
    delta(word(2), 0, item(b"a"))[:-4],
)
