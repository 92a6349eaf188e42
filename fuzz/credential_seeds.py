"""The seeds of fuzz_credentials.c."""

from __future__ import annotations

import struct
from collections.abc import Iterator

FIRST, SECOND, REVOCATION = b"\1", b"\2", b"\3"  # the target expands these


def changed(at: int, byte: bytes) -> bytes:
    return b"\4" + struct.pack(">H", at) + byte


def authority(key: int, gate_key: int = 0) -> bytes:
    return f"authority {key:064x} {gate_key:064x}\n".encode()


TEXTS = {
    "valid": b"\xef\xbb\xbf# a comment\r\n\n" + FIRST + authority(1) + authority(1),
    "group": SECOND,
    "two-credentials": FIRST + SECOND,
    "trust-only": authority(1),
    "five-authorities": b"".join(authority(key) for key in range(5)),
    "two-gate-keys": authority(1, 1) + authority(1, 2),
    "short-authority": b"authority 00",
    "short-secret": b"secret 00",
    "secret-alone": b"secret " + 128 * b"0" + b"\n" + authority(1),
    "other-secret": FIRST + changed(10, b"f"),
    "edited-name": FIRST + changed(148, b"b"),
    "bad-serial": FIRST + changed(150, b"x"),
    "long-name": b"certificate " + 70 * b"a" + b" 1 all 00",
    "revocations": b"certificate x\n" + REVOCATION + b"revocation a 1 2 3 4\n",
    "empty": b"",
    "label": b"web-1.b",
    **{
        f"rights-{number}": rights
        for number, rights in enumerate(
            b"all service:Web-* tag:zone=a tag:owner-id=* job:a,store:a* job:a* store: vote:a/b tag:x x \xff".split()
        )
    },
}

SETTLE, MINUTES_56, REVOKE = bytes([3, 200]), bytes([4, 168]), bytes([7, 0])


def change(at: int, mask: int, cut: int = 0) -> bytes:
    return b"\0\0" + struct.pack(">HBB", at, cut, mask)


def send(is_gated: bool, size: int, start: bytes) -> bytes:
    return bytes([1 if is_gated else 2, 0]) + struct.pack(">HB", size - 1, len(start)) + start


PING = send(False, 34, b"\x20")
RECONNECT = SETTLE + bytes([5, 1]) + PING
SESSIONS = {
    "renew": SETTLE + MINUTES_56 + SETTLE + MINUTES_56 + SETTLE,
    "revoke": SETTLE + REVOKE + PING + 6 * change(30, 1) + SETTLE,
    "restore": 8 * SETTLE + bytes([5, 2]) + PING + SETTLE + 8 * SETTLE + bytes([5, 40]) + PING,
    "elsewhere": SETTLE + PING + bytes([8, 1]) + PING + bytes([8, 0]),
    "forged-revocation": send(True, 75, b"\5\11" + bytes(7) + b"a\0") + SETTLE,
    "narrowed": bytes([9, 4, 9, 5, 9, 1, 9, 3]),
    "moved": bytes([9, 6]) + 3 * (PING + SETTLE),
    **{f"reissue-{how}": bytes([9, how]) + SETTLE + send(False, 60, b"\x29") + 6 * SETTLE for how in (0, 2, 7)},
    **{f"reissue-after-{count}": RECONNECT + count * change(0, 0) + bytes([9, 0]) + SETTLE for count in range(1, 6)},
    "gated": b"".join(send(True, size, bytes([kind])) for kind in range(1, 7) for size in (9, 17, 100, 758, 900)),
    "payloads": SETTLE + b"".join(send(False, 60, bytes([kind])) for kind in range(30, 54)),
    **{f"change-{at}": RECONNECT + 10 * change(at, 1) for at in (0, 1, 9, 41, 73, 82, 94, 96, 170, 200)},
    **{f"cut-{cut}": RECONNECT + 10 * change(0, 0, cut) for cut in (1, 30, 100, 200, 250)},
    **{f"memory-{count}": RECONNECT + bytes([6, count]) + SETTLE for count in range(2, 16)},
}


def credentials() -> Iterator[tuple[str, bytes]]:
    for name, text in TEXTS.items():
        yield f"text-{name}", b"\0" + text
    for name, steps in SESSIONS.items():
        yield f"sessions-{name}", b"\1" + steps
