#!/usr/bin/env python3
"""Writes the seed corpora, which the build does: seeds.py DIRECTORY

A seed is a small input that means something, and is named after it."""

from __future__ import annotations

import hashlib
import pathlib
import re
import struct
import sys
from collections.abc import Iterator, Sequence
from typing import Any

sys.dont_write_bytecode = True  # keeps the source tree clean

import agent_seeds  # noqa: E402
import consul_definition_seeds
import credential_seeds
import frame_seeds
import instance_seeds  # noqa: E402
import kv_legacy_records
import kv_seeds  # noqa: E402

Seeds = Iterator[tuple[str, bytes]]  # names, and what is in the files
Update = tuple[int, int, int]  # who, incarnation, bits

FUZZ = pathlib.Path(__file__).resolve().parent
VECTORS = FUZZ.parent / "docs" / "protocol" / "engine.md"

# ---- packed: the test vectors of the protocol's page, after a byte for the identities' size ----


def packed() -> Seeds:
    lines = [
        line
        for block in re.findall(r"^```vectors\n(.*?)^```", VECTORS.read_text(), re.M | re.S)
        for line in block.splitlines()
    ]
    for number, line in enumerate(line for line in lines if line):
        words, data = line.split(" =")
        kind = re.sub(r"[0-9a-f]{16}", "", words.split(" from ")[0])
        name = "-".join([f"{number:02}", *re.findall(r"[A-Za-z-]+", kind)])
        yield name, bytes([8]) + bytes.fromhex(data.replace(" ", ""))
    yield "longest-identity", bytes([255, 1, 3]) + bytes(255) + b"\1\0" + bytes(255) + b"\7" + bytes(255)
    yield "shortest-identity", bytes([1, 1, 0, 65, 0, 0, 66, 1])
    yield "no-identity", bytes([0, 1, 0])


# ---- serde: what foca wrote, raw and as something to damage, after a byte that says how to take it ----

BINCODE1, FIXED, BINCODE2, POSTCARD = range(4)
AGENT, PLAIN_ID, NAMED, EVERYTHING = range(0, 16, 4)
DAMAGE, TABLE = 0x80, 0x40


def captured(name: str) -> Seeds:
    """The lines of a file of vectors: a name, and its bytes."""
    for line in (FUZZ.parent / "tests" / "codec" / "vectors" / name).read_text().splitlines():
        words = line.split("#")[0].removeprefix("accept ").removeprefix("reject ").split()
        if len(words) == 2 and words[0] != "format":
            yield words[0].split("@")[0], bytes.fromhex(words[1].replace("-", ""))


def serde() -> Seeds:
    for name, data in captured("bincode.txt"):
        yield f"bincode1-{name}", bytes([BINCODE1 | PLAIN_ID]) + data
        yield f"bincode2-{name}", bytes([BINCODE2 | PLAIN_ID]) + data
    for name, data in captured("postcard.txt"):
        yield f"postcard-{name}", bytes([POSTCARD | PLAIN_ID]) + data
    for number, (name, data) in enumerate(captured("decode.txt")):
        yield f"verdict-{number}-{name}", bytes([(BINCODE1, BINCODE2, POSTCARD)[number // 13] | PLAIN_ID]) + data
    for name, data in captured("agent.txt"):
        yield f"agent-{name}", bytes([(POSTCARD if "10" in name.split("_")[0] else BINCODE1) | AGENT]) + data
    u8, u16, ipv4, sockaddr_v6 = 1, 2, 7, 11  # of enum selkie_field_kind
    yield "ipv4-and-port", bytes([POSTCARD | TABLE, 2, ipv4, 0, u16, 0]) + bytes(32)
    yield "short-sockaddr", bytes([POSTCARD | TABLE, 1, sockaddr_v6, 0]) + bytes(3)
    yield "no-third-party", bytes([POSTCARD | TABLE, 1, u8, 0]) + bytes([1, 0, 2, PING_REQ])
    v4 = bytes(10) + b"\xff\xff" + bytes([127, 0, 0, 1, 31, 10])
    v6 = bytes([32, 1, 13, 184]) + bytes(11) + bytes([1, 31, 10])
    identities = {
        AGENT: (v4 + bytes(7) + b"\1", v6 + b"\xff" * 8),
        PLAIN_ID: (v4[12:] + b"\0\1", b"\xff" * 8),
        NAMED: ("\u00e4\u20ac\U0001f600".encode().ljust(12, b"\0") + b"\0\0\1\2", b"twelve bytes" + b"\xff" * 4),
        EVERYTHING: (bytes(120), b"\1" * 18 + b"text" + bytes(4) + b"\2" * 4 + v6[:16] + v4[:16] + v4[12:] + v6 + v4),
    }
    for codec in (BINCODE1, FIXED, BINCODE2, POSTCARD):
        for table, (one, other) in identities.items():
            for message in (PING, PING_REQ, GOSSIP):
                built = (
                    one
                    + other
                    + one
                    + bytes([message])
                    + (b"\x2a" if message <= FORWARDED_ACK else b"")
                    + b"\1\2\0\3\1"
                )
                damage = (
                    b"".join(bytes([place, change]) for place in range(0, 120, 17) for change in (1, 0x80, 0xFB))
                    + b"\x20\0"
                )
                yield f"built-{codec}-{table}-{message}", bytes([DAMAGE | codec | table]) + built + damage

        def length(size: int) -> bytes:
            return size.to_bytes(8, "little") if codec == FIXED else bytes([size])

        texts = [
            b"",
            b"plain",
            b"\xc3\xa4",
            b"\xe2\x82\xac",
            b"\xf0\x9f\x98\x80",
            b"a\0b",
            b"\xc0\xaf",
            b"\xed\xa0\x80",
            b"\xf4\x90\x80\x80",
            b"\xe2\x82",
            b"\xe2\x28\xa1",
            b"\xf0\x9f\x41\x80",
            b"\xe2\x82\x41",
            b"\x80",
            b"thirteen byte",
        ]
        for number, text in enumerate(texts):
            yield f"text-{codec}-{number}", bytes([codec | NAMED]) + length(len(text)) + text + bytes(8)
        yield f"not-text-{codec}", bytes([DAMAGE | codec | NAMED]) + b"\xff" * 60

        def tag(number: int) -> bytes:
            return number.to_bytes(4, "little") if codec == FIXED else bytes([number])

        yield f"mapped-{codec}", bytes([codec | AGENT]) + tag(1) + v4 + bytes(60)
        yield f"family-{codec}", bytes([codec | AGENT]) + tag(2) + v4 + bytes(60)
    tables: list[list[tuple[int, int]]] = [
        [(5, 3), (6, 8), (12, 0)],
        [(4, 0)],
        [],
        [(13, 0)],
        [(1, 1)],
        [(6, 0)],
        [(5, 255), (1, 0)],
        [(5, 255)] * 4 + [(6, 200)],
    ]
    for number, described in enumerate(tables):
        fields = b"".join(bytes(field) for field in described)
        data = fields + bytes([3, 2, 1, 4]) + b"text" + bytes([0, 127, 0, 0, 1, 80]) * 4
        yield f"table-{number}", bytes([TABLE | BINCODE1, len(described)]) + data
    yield "built-unknown-message", bytes([DAMAGE | BINCODE1 | PLAIN_ID]) + bytes(24) + bytes([11, 0, 0, 0, 0, 3, 1, 1])


# ---- inet: texts ----


def inet() -> Seeds:
    texts = [
        "1.2.3.4:7946",
        "0.0.0.0:0",
        "255.255.255.255:65535",
        "1.2.3.4:65536",
        "1.2.3:80",
        "1.2.3.4",
        "1.2.3.4:",
        ":80",
        "",
        "[::1]:7946",
        "[2001:db8::1]:7946",
        "[::]:0",
        "[::ffff:1.2.3.4]:80",
        "[1:2:3:4:5:6:7:8]:9",
        "[::1]",
        "[::1:80",
        "::1:80",
        "[]:80",
        "[::1]:x",
        "[fe80::1%eth0]:80",
        "localhost:80",
        "01.2.3.4:80",
        "1.2.3.4:+80",
        "1.2.3.4: 80",
        "1.2.3.4:080",
        "256.2.3.4:80",
        "1.2.3.4:80 ",
    ]
    for number, text in enumerate(texts):
        yield f"{number:02}", text.encode()
    yield "too-long", b"[" + b"0" * 100 + b"::1]:80"


# ---- schedule: programs for fuzz_schedule.c ----


def schedule() -> Seeds:
    def push(kind: int, delay: int) -> bytes:
        return bytes([0, kind, delay])

    pop, step = bytes([2]), lambda by: bytes([3, by])
    for name, choice in (("grows", 0), ("fixed", 1), ("reserved", 14)):
        yield f"ties-{name}", bytes([choice]) + b"".join(push(kind, 4) for kind in (6, 5, 4, 3, 2, 1, 0, 0, 1)) + step(
            8
        ) + pop * 10
        yield f"late-{name}", bytes([choice]) + b"".join(push(0, delay) for delay in (9, 1, 255, 3, 3)) + (
            step(2) + pop
        ) * 10
    yield "many", bytes([0]) + b"".join(push(at % 7, at * 37 % 32) for at in range(70)) + (step(3) + pop * 5) * 14
    yield "empty", bytes([0]) + pop + step(255) + pop


# ---- handle_data: programs for fuzz_handle_data.c ----

(
    PING,
    ACK,
    PING_REQ,
    INDIRECT_PING,
    INDIRECT_ACK,
    FORWARDED_ACK,
    ANNOUNCE,
    FEED,
    GOSSIP,
    BROADCAST,
    TURN_UNDEAD,
    NACK,
) = range(12)
(
    BUILT,
    ANSWER,
    DUE,
    RAW,
    CALL_ANNOUNCE,
    ADD_BROADCAST,
    APPLY_MANY,
    SET_CONFIG,
    CALL,
    MOOD,
    LOST,
    CHANGE_IDENTITY,
    REPEATED,
    DAMAGED,
) = (0, 3, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17)
NACK_WANTED = 0x80  # added to PING_REQ
PAUSED, EVICT = 0x80, 0x81  # calls that take a byte more
DO_GOSSIP, DO_BROADCAST, DO_LEAVE, DO_REUSE, DO_REVIVE = range(5)
ALIVE, SUSPECT, DOWN, LEFT, ACCUSED = range(5)  # a member's bits, by the fuzzer's table
BOUNDED, NO_RENEW, OWN_WINS, SHORT, NO_HANDLER, INVALIDATES, WANTS, PLAIN = 1, 2, 4, 8, 16, 32, 64, 128  # choice
NOTIFY_DOWN, ANNOUNCES, ANNOUNCES_DOWN, GOSSIPS, OBSERVE, FORGETFUL, BAD, LAN = 1, 2, 4, 8, 16, 32, 64, 128  # tasks
US = 0x20  # our identity as a byte: address 0, generation 5
NEWER = 0x10  # added to an identity: one generation on
LAST = 0xFC  # the highest incarnation, as a byte


def world(
    choice: int = 0,
    packet: int = 7,
    fan_out: int = 3,
    transmissions: int = 8,
    tasks: int = NOTIFY_DOWN | OBSERVE,
    bounds: int | None = None,
) -> bytes:
    head = bytes([choice, packet | (fan_out - 1) << 3 | (transmissions - 1) << 5, tasks])
    return head if bounds is None else head + bytes([bounds])


def tail(
    updates: Sequence[Update] = (), broadcasts: Sequence[bytes] = (), counted: bool = True, damage: int = 0
) -> bytes:
    data = bytes([len(updates) | len(broadcasts) << 3])
    if counted:
        data += b"".join(bytes(update) for update in updates)
    return data + b"".join(bytes([len(text)]) + text for text in broadcasts) + bytes([damage])


def packet(
    message: int,
    source: int,
    incarnation: int = 0,
    to: int | None = None,
    number: int = 0,
    peer: int = 1,
    damage: int = 0,
    **rest: Any,
) -> bytes:
    data = bytes([BUILT, message, source, incarnation]) + (b"\0" if to is None else bytes([0xE0, to]))
    plain = message & 0x7F
    if plain <= FORWARDED_ACK or plain == NACK:
        data += bytes([number])
    if PING_REQ <= plain <= FORWARDED_ACK or plain == NACK:
        data += bytes([peer])
    if message == ANNOUNCE:
        return data + bytes([damage])
    return data + tail(counted=message != BROADCAST, damage=damage, **rest)


def answer(back: int = 0, incarnation: int = 0, nack: bool = False, **rest: Any) -> bytes:
    return bytes([ANSWER, back | (0x80 if nack else 0), incarnation]) + tail(**rest)


def due(count: int = 1) -> bytes:
    return bytes([DUE, count - 1])


def call(which: int) -> bytes:
    return bytes([CALL, which])


def raw(data: bytes) -> bytes:
    return bytes([RAW]) + len(data).to_bytes(2, "big") + data


def add_broadcast(size: int, fill: int) -> bytes:
    return bytes([ADD_BROADCAST, size, fill])


def apply_many(*updates: Update, spread: bool = True) -> bytes:
    return bytes([APPLY_MANY, len(updates) | (0x80 if spread else 0)]) + b"".join(bytes(update) for update in updates)


def about(who: int, bits: int, incarnation: int = 0) -> Update:
    return who, incarnation, bits


def accused(who: int, by: int, incarnation: int = 0) -> Update:
    """Suspect, by the word of the first life of another."""
    return about(who, ACCUSED + 5 * by, incarnation)


def paused(which: int) -> bytes:
    return bytes([CALL, PAUSED, which])


def evict(who: int) -> bytes:
    return bytes([CALL, EVICT, who])


def set_config(size: int, tasks: int) -> bytes:
    return bytes([SET_CONFIG, size, tasks])


def join(*others: int) -> bytes:
    """Members 1, 2 and the others are known, and we probe."""
    return packet(GOSSIP, 1, updates=[about(who, ALIVE) for who in (2, *others)])


def handle_data() -> Seeds:
    yield "join-and-probe", world() + bytes([CALL_ANNOUNCE, 1]) + answer(updates=[about(2, ALIVE), about(3, ALIVE)]) + (
        due() + answer(0)
    ) * 6 + due(8) * 4
    yield "announce-is-answered", world() + join(3, 4) + packet(ANNOUNCE, 5) + packet(
        ANNOUNCE, 6, to=US + NEWER
    ) + packet(ANNOUNCE, 1)
    yield "ping-is-answered", world() + packet(PING, 1, number=0xC9, updates=[about(2, SUSPECT)], broadcasts=[b"hello"])
    yield "indirect-messages", world() + join() + b"".join(
        packet(message, 1, peer=9) for message in range(PING_REQ, FORWARDED_ACK + 1)
    )
    yield "indirect-for-ourselves", world() + join() + b"".join(
        packet(message, 1, peer=US) for message in range(PING_REQ, FORWARDED_ACK + 1)
    )
    yield "indirect-probe", world() + join(3, 4) + due(2) + answer(0) + answer(1) + answer(2) + answer(0) + due(4)
    yield "probe-fails", world() + join(3) + due(8) * 5
    yield "suspect-refutes", world() + join() + due(3) + packet(GOSSIP, 1, incarnation=1) + packet(
        GOSSIP, 2, incarnation=1
    ) + due(8) * 3
    yield "suspect-renamed", world() + join() + due(3) + packet(GOSSIP, 1 + NEWER) + packet(GOSSIP, 2 + NEWER) + due(
        8
    ) * 3
    yield "suspicion-about-us", world() + join() + packet(
        GOSSIP, 1, updates=[about(US, SUSPECT), about(US, SUSPECT, 3), about(US, ALIVE)]
    )
    yield "suspicion-beyond-refuting", world() + join() + packet(
        GOSSIP, 1, updates=[about(US, SUSPECT, LAST), about(3, ALIVE)]
    )
    yield "we-are-down", world() + join() + packet(
        PING, 1, updates=[about(US, DOWN), about(4, ALIVE)], broadcasts=[b"x"]
    ) + due(8)
    yield "we-are-down-for-good", world(NO_RENEW) + join() + packet(PING, 1, updates=[about(US, DOWN)]) + packet(
        PING, 2
    ) + due(8) + call(DO_REUSE) + join()
    yield "turn-undead", world() + join() + packet(TURN_UNDEAD, 1) + packet(TURN_UNDEAD, 1, to=US + NEWER) + join()
    yield "turn-undead-from-the-dead", world() + join() + packet(GOSSIP, 1, updates=[about(2, DOWN)]) + packet(
        TURN_UNDEAD, 2
    ) + packet(PING, 2)
    yield "older-self", world() + packet(
        GOSSIP, 1, updates=[about(US - NEWER, ALIVE), about(US + NEWER, SUSPECT, 2)]
    ) + due(8)
    full_table = world(BOUNDED, tasks=LAN, bounds=1) + join(3, 4, 5)
    yield "notice-to-a-full-table", full_table + packet(GOSSIP, 9, updates=[about(US, DOWN)])
    yield "superseded-source", world() + packet(GOSSIP, 1 + NEWER) + packet(GOSSIP, 1, updates=[about(2, ALIVE)])
    yield "all-precedence", world() + b"".join(
        packet(GOSSIP, 1, updates=[about(2 + NEWER * generation, bits, incarnation) for bits in (ALIVE, SUSPECT, DOWN)])
        for generation in (0, 1)
        for incarnation in (0, 1, 0)
    )
    yield "left-and-accused", world() + packet(
        GOSSIP, 1, updates=[about(2, LEFT), about(3, ACCUSED), about(4, ALIVE), about(4, LEFT)]
    )
    yield "leave", world() + join(3, 4) + call(DO_LEAVE) + packet(PING, 1) + call(DO_LEAVE) + call(DO_GOSSIP) + call(
        DO_REUSE
    ) + join()
    yield "change-identity", world() + join() + bytes([CHANGE_IDENTITY, 6]) + due(4) + bytes(
        [CHANGE_IDENTITY, 6]
    ) + join() + due(4)
    yield "broadcasts", world(INVALIDATES | WANTS) + join(3, 4) + b"".join(
        add_broadcast(size, size) for size in (1, 5, 30, 0, 0xF0, 0xF1, 0xF2)
    ) + (call(DO_BROADCAST)) * 3 + packet(BROADCAST, 1, broadcasts=[b"ab", b"cde", b"f"]) + due(8)
    yield "broadcasts-by-equal-keys", world() + join() + add_broadcast(4, 1) * 3 + add_broadcast(4, 2) + call(
        DO_BROADCAST
    ) * 4
    yield "broadcasts-refused", world() + packet(GOSSIP, 1, broadcasts=[b"ok", b"\xff", b"never"]) + packet(
        GOSSIP, 1, broadcasts=[b"\xf1"]
    ) + (add_broadcast(3, 0xFF)) + add_broadcast(3, 0xF2)
    yield "broadcasts-malformed", world() + packet(GOSSIP, 1, broadcasts=[b""]) + packet(
        GOSSIP, 1, broadcasts=[b"abc"], damage=0xD1
    ) + (packet(BROADCAST, 1, broadcasts=[b"abc"], damage=0xEA)) + packet(BROADCAST, 1, damage=0xEA) + packet(
        BROADCAST, 1, damage=0xEC
    )
    yield "no-handler", world(NO_HANDLER) + packet(GOSSIP, 1, broadcasts=[b"abc"]) + add_broadcast(3, 1) + due(8)
    yield "cut-short", world() + b"".join(
        packet(PING_REQ, 1, updates=[about(2, ACCUSED)], damage=0xD0 + cut) for cut in range(16)
    )
    yield "stray-bytes", world() + packet(ANNOUNCE, 1, damage=0xEA) + packet(GOSSIP, 1, damage=0xEA) + packet(
        TURN_UNDEAD, 1, damage=0xF0
    )
    yield "bits-flipped", world() + b"".join(
        packet(PING, 1, damage=0xE0 + bit) + bytes([at]) for at in range(4) for bit in range(8)
    )
    yield "from-ourselves", world() + packet(PING, US) + packet(PING, US + NEWER)
    yield "not-for-us", world() + packet(PING, 1, to=US + NEWER) + packet(PING, 1, to=5)
    yield "too-big", world(packet=1) + raw(bytes(17)) + raw(bytes(16)) + raw(b"")
    yield "raw", world() + raw(bytes([1, 8, 1, 0, 3, 0, 0, 0, 0, 5, 0, 0])) + raw(bytes([2])) + raw(
        bytes([1, 0x1B, 3])
    ) + raw(bytes([1]))
    for size in range(8):
        yield f"packet-size-{size}", world(WANTS, packet=size, transmissions=2) + join(3, 4, 5, 6) + add_broadcast(
            1, 1
        ) + add_broadcast(7, 2) + (due(8) + packet(ANNOUNCE, 2) + packet(PING, 1, updates=[about(7, DOWN)])) * 3 + call(
            DO_BROADCAST
        ) + call(
            DO_GOSSIP
        ) * 3
    for size in range(7):
        yield f"bounded-{size}", world(BOUNDED, bounds=size | 8 | 0x20) + b"".join(
            packet(GOSSIP, who, updates=[about(who, DOWN)]) + packet(PING, who + 3) + packet(ANNOUNCE, who + 4)
            for who in range(1, 9)
        ) + (
            add_broadcast(9, 1)
            + add_broadcast(10, 2)
            + add_broadcast(11, 3)
            + due(8)
            + packet(TURN_UNDEAD, 12)
            + packet(GOSSIP, 13, broadcasts=[b"a", b"bb"])
        )
    yield "own-wins", world(OWN_WINS) + b"".join(
        packet(GOSSIP, 1 + NEWER * g, updates=[about(2 + NEWER * (7 - g), SUSPECT)]) for g in range(8)
    ) + (packet(GOSSIP, 3, updates=[about(US, DOWN)]))
    yield "short-identities", world(SHORT) + join(3) + packet(PING, 1, updates=[about(2, DOWN)]) + due(8) + packet(
        TURN_UNDEAD, 1
    )
    yield "plain-codec", world(PLAIN) + join(3, 13) + packet(
        PING, 1, updates=[about(2, LEFT), about(13, DOWN)], broadcasts=[b"a"]
    ) + due(8) * 4 + call(DO_LEAVE)
    yield "plain-codec-lies", world(PLAIN) + join(3) + raw(bytes([0, 0, 5, 1, 0, 3, 0, 0, 0, 200])) + raw(
        bytes([0, 0, 5, 1, 0, 3, 0, 0, 0, 8, 0, 1, 2, 0, 3, 0, 0, 7])
    )
    yield "plain-codec-unwritable", world(PLAIN, packet=4) + join(13) + packet(ANNOUNCE, 13) + call(
        DO_GOSSIP
    ) + apply_many(about(13, SUSPECT)) + due(8) * 4
    yield "broadcasts-not-relayed", world(BOUNDED, bounds=7 | 0xE0) + join(3) + packet(
        GOSSIP, 1, broadcasts=[b"aa", b"bb", b"cc"]
    )
    yield "helpers-answer-twice", world() + join(3, 4) + due(2) + answer(0) * 2 + answer(1) * 2 + due(4)
    yield "periodic-tasks", world(tasks=NOTIFY_DOWN | ANNOUNCES | ANNOUNCES_DOWN | GOSSIPS) + join(3) + packet(
        GOSSIP, 1, updates=[about(2, DOWN)]
    ) + due(8) * 6
    yield "periodic-tasks-turned-off", world(tasks=ANNOUNCES | ANNOUNCES_DOWN | GOSSIPS) + join(3) + due(8) + bytes(
        [SET_CONFIG, 200, 8 | 3]
    ) + due(8) * 3
    yield "down-is-forgotten", world(tasks=FORGETFUL) + join() + packet(GOSSIP, 1, updates=[about(2, DOWN)]) + due(
        8
    ) + (packet(GOSSIP, 1, updates=[about(2 + NEWER, DOWN)])) + due(8) * 3
    yield "idle-and-active", world() + join() + due(1) + packet(GOSSIP, 1, updates=[about(2, DOWN)]) + apply_many(
        about(1, DOWN)
    ) + join(3) + due(8) * 2
    yield "apply-many", world() + apply_many(
        about(1, ALIVE), about(2, SUSPECT), about(3, DOWN), about(US, SUSPECT), about(US + NEWER, ALIVE)
    ) + (apply_many(about(1, DOWN), about(US, DOWN), spread=False)) + due(8)
    yield "timers-lost", world() + join(3) + due(2) + bytes([LOST]) + due(8) + bytes([MOOD, 1]) + due(8) + packet(
        GOSSIP, 1, updates=[about(3, DOWN)]
    ) + (call(DO_REVIVE) + bytes([MOOD, 0]) + call(DO_REVIVE) + due(8))
    yield "timers-repeated", world() + join(3) + b"".join(due() + bytes([REPEATED, which]) for which in range(4)) * 3
    yield "timers-damaged", world() + join(3) + b"".join(
        bytes([DAMAGED, bit]) + due() + call(DO_REVIVE) for bit in (0, 64, 96, 128, 160, 163, 191)
    )
    for left in range(8):
        yield f"out-of-memory-{left}", world() + bytes([MOOD, 2 | left << 2]) + join(3, 4, 5) + add_broadcast(
            30, 1
        ) + apply_many(about(6, ALIVE), about(US, SUSPECT)) + call(DO_LEAVE) + bytes(
            [CHANGE_IDENTITY, 9, MOOD, 0]
        ) + join(
            7
        ) + due(
            8
        )
    yield "set-config", world(BOUNDED, bounds=0xFF) + join() + b"".join(
        bytes([SET_CONFIG, size, tasks]) + due(2) for size in (5, 30, 255) for tasks in (0, 3, 0x93, 17)
    )
    yield "bad-config", world(tasks=BAD)
    yield "preset", world(tasks=LAN | GOSSIPS) + join(3, 4) + due(8) * 4
    everybody = join(3, 4, 5, 6, 7)
    lan = world(tasks=LAN | NOTIFY_DOWN | OBSERVE | ANNOUNCES_DOWN | GOSSIPS)
    yield "nacks-owed", world() + join(3) + b"".join(
        packet(PING_REQ | NACK_WANTED, 1, number=0xC0 + at, peer=9) for at in range(18)
    ) + (packet(INDIRECT_ACK, 9, number=0xC1, peer=1)) + due(8) * 5
    yield "nacks-wanted", lan + everybody + due(2) + answer(0, nack=True) + answer(1, nack=True) + answer(2) + due(
        8
    ) + answer(0, nack=True) * 2 + due(8) * 3
    yield "nack-for-ourselves", lan + everybody + packet(NACK, 1, peer=US) + packet(NACK, 1, peer=2)
    yield "nacks-that-the-codec-lacks", world(PLAIN) + join(3) + packet(NACK, 1) + packet(
        PING_REQ | NACK_WANTED, 1, peer=9
    ) + due(8)
    yield "accusers", lan + everybody + b"".join(
        packet(GOSSIP, by, updates=[accused(2, by), accused(3, by)]) for by in (4, 5, 6)
    ) + due(8) * 3 + (packet(GOSSIP, 7, updates=[accused(2, 7), accused(3, 3)])) + packet(ANNOUNCE, 4) + due(8) * 6
    yield "accusers-refuted", lan + everybody + packet(GOSSIP, 4, updates=[accused(2, 4)]) + packet(
        PING, 2, incarnation=1
    ) + due(8) * 4
    yield "accusers-without-room", world(BOUNDED, tasks=LAN | NOTIFY_DOWN, bounds=7 | 8 | 0x20) + everybody + packet(
        GOSSIP, 4, updates=[accused(who, 4) for who in (1, 2, 3, 5, 6)]
    ) + packet(GOSSIP, 4, updates=[accused(2, 5, 1), accused(3, 5, 1)]) + due(8) * 6
    yield "accusers-without-one-place", world(BOUNDED, tasks=LAN | NOTIFY_DOWN, bounds=5 | 8 | 0x20) + join(
        3, 4, 5
    ) + packet(GOSSIP, 4, updates=[accused(1, 4), accused(2, 4), accused(3, 4)]) + paused(3) + call(DO_LEAVE) + call(
        DO_REUSE
    ) + packet(
        GOSSIP, 4, updates=[accused(1, 5), accused(2 + NEWER, 5)]
    ) + due(
        8
    ) * 8
    yield "suspects-hear-first", lan + everybody + packet(GOSSIP, 1, updates=[accused(2, 4)]) + packet(
        PING_REQ, 1, peer=2
    ) + due(8) * 3
    yield "suspects-hear-first-in-no-room", world(packet=1, tasks=LAN) + everybody + packet(
        GOSSIP, 1, updates=[accused(2, 4)]
    ) + packet(PING_REQ, 1, peer=2)
    yield "evict", lan + everybody + evict(2) + evict(2) + evict(9) + evict(3 + NEWER) + evict(US) + packet(
        PING, 2
    ) + due(8)
    yield "evict-the-last", lan + packet(GOSSIP, 1) + evict(1) + due(8) * 3 + packet(GOSSIP, 1 + NEWER) + due(4)
    yield "paused", lan + everybody + due(2) + paused(3) + due(4) + packet(GOSSIP, 1, updates=[accused(2, 4)]) + paused(
        1
    ) + paused(2) + paused(5) + due(8) * 4
    yield "shares", lan + everybody + add_broadcast(38, 1) + add_broadcast(20, 2) + add_broadcast(9, 3) + packet(
        GOSSIP, 1, updates=[about(who, DOWN) for who in (8, 9, 10, 11)]
    ) + due(8) * 4 + call(DO_GOSSIP) * 4
    for size in (3, 4, 5):
        yield f"shares-{size}", world(
            WANTS, packet=size, tasks=LAN | NOTIFY_DOWN, transmissions=3
        ) + everybody + b"".join(add_broadcast(length, length) for length in (1, 3, 7, 12)) + packet(
            GOSSIP, 1, updates=[about(who, DOWN) for who in (8, 9, 10, 11)]
        ) + (
            call(DO_GOSSIP) + packet(PING, 1) + packet(PING, 3)
        ) * 4
    yield "idle-announces", lan + join() + apply_many(about(1, DOWN), about(2, DOWN)) + due(8) * 3 + call(
        DO_REVIVE
    ) + due(4) + join(3) + due(4) + set_config(200, 8 | 3)
    yield "reconnect-at-once", lan + join() + packet(TURN_UNDEAD, 1) + due(8)
    yield "adapting", lan + packet(GOSSIP, 1, broadcasts=[b"x"]) + join(3, 4, 5, 6, 7, 8, 9) + add_broadcast(
        5, 1
    ) + join(10, 11, 12, 14, 15) + due(8) + (set_config(201, 3 | 32) + set_config(200, 5 | 64) + join(3))
    yield "switches", lan + everybody + b"".join(
        set_config(60 + at, 3 | 32 | 64) + due(2) + packet(GOSSIP, 4, updates=[accused(2, at % 7)]) for at in range(12)
    )
    yield "revive-suspicions", lan + everybody + packet(
        GOSSIP, 1, updates=[accused(2, 4), accused(3, 4), about(4, DOWN)]
    ) + call(DO_REVIVE) + due(8) * 5
    yield "nothing", b""


# ---- member_data: programs for fuzz_member_data.c; first whether memory is fixed ----


def member_data() -> Seeds:
    def items(answer: bool, *heard: tuple[int, int, int]) -> bytes:
        """Owner, version - 1, and a shape that gives size and content."""
        return bytes([answer, len(heard)]) + b"".join(bytes(item) for item in heard)

    up = bytes(step for who in range(7) for step in (2, who))
    talk = items(False, (1, 0, 5), (2, 3, 9), (2, 1, 7), (2, 3, 8), (0xF3, 1, 1)) + items(True, (4, 2, 31), (0, 9, 3))
    own = bytes([3, 12, 3, 12, 3, 0, 3, 63])
    ends = bytes([2, 0x41, 2, 0x82, 2, 0xC3])
    timers = bytes(step for which in range(16) for step in (4, which))
    digest, ask = bytes([5, 0, 8]) + b"another.", bytes([5, 1, 22]) + b"another.salt\0\0filtered"
    parts = bytes([5, 1, 22]) + b"another.salt\3\5filtered"
    for name, memory in (("heap", b"\0"), ("fixed", b"\1")):
        yield name, memory + up + talk + own + ask + parts + digest + timers * 3 + ends + talk + timers
    yield "malformed", b"\0" + up + own + b"".join(bytes([5, kind, 3]) + b"end" for kind in range(5))


# ---- growth: programs for fuzz_growth.c; first whether settings adapt, and whether members have a limit ----


def growth() -> Seeds:
    batch, ping, gossip, broadcasts, transmissions, budget = range(6)
    queued, repeated = 1, 2
    for flags in range(4):
        # The queue is empty and has four pages when its entries get more transmissions.
        drain = [batch, 0, 250, queued, broadcasts, 150, gossip, 255]
        refill = [transmissions, 13, batch, 0, 16, queued, broadcasts, 1, gossip, 9]
        yield f"more_transmissions_{flags}", bytes([flags, *drain, *refill])
    # A batch that seems to need four pages of members needs one. The budget ends at each of its allocations.
    for steps in range(0, 100, 2):
        yield f"needless_growth_{steps}", bytes([0, ping, 0, budget, steps, batch, 0, 250, repeated, ping, 0])


# ---- node: datagrams, payloads, time and seeds; first whether there is a key, and a snapshot ----

SELF = bytes([10, 0, 0, 1, 0x1F, 0x0A]) + bytes(6)
OTHER = bytes([10, 0, 0, 2, 0x1F, 0x0A]) + bytes(5) + b"\1"


def payload(data: bytes) -> bytes:
    return bytes([7, 2]) + len(data).to_bytes(2, "big") + data


def node() -> Seeds:
    announce = payload(bytes([ANNOUNCE, 0]) + OTHER + b"\0\0" + SELF)
    gossip = payload(bytes([GOSSIP, 0]) + OTHER + b"\0\0" + SELF + b"\0\1\2" + SELF + b"\0\0")
    for name, flags in (("clear", 0), ("encrypted", 1)):
        greetings = payload(bytes([34, 1]) + bytes(24)) * 2 + payload(bytes([34, 2]) + bytes(24) + bytes([32, 0]) * 5)
        asks = payload(bytes([32, 0]) + bytes(8)) + payload(bytes([33, 0]) + bytes(8) + OTHER)
        steps = b"\0\x10name,10.0.0.2:80\1\2\3\4" + asks + announce + bytes([3, 10]) * 5 + gossip + greetings
        yield name, bytes([flags]) + steps + bytes([2, 3, 8, 3, 12])
    v6, later = bytes([32, 1, 13, 184]) + bytes(11) + b"\1\x1f\x0a" + bytes(5) + b"\1", b"\3\0new"
    members = b"\0\3" + b"\x10" + v6 + b"\0\0" + b"\x39" + v6 + b"\0\0" + v6
    members += b"\x49" + OTHER + b"\0\0" + SELF + later
    packets = (
        bytes([ANNOUNCE, 1]) + v6 + b"\0\0" + SELF,
        bytes([GOSSIP, 0x11]) + v6 + b"\0\0" + SELF + later + members,
        bytes([PING_REQ, 0x0D]) + v6 + b"\0\0" + SELF + b"\7" + v6,
        bytes([PING, 2]) + OTHER + b"\0\0" + v6 + b"\7",
        bytes([PING, 0x80]) + OTHER + b"\0\0" + SELF + b"\7",
        bytes([GOSSIP, 0]) + OTHER + b"\0\0" + SELF + b"\0\1" + b"\x83" + OTHER,
    )
    yield "ipv6", b"\0" + b"".join(map(payload, packets)) + bytes([4, 10]) * 5
    head, tail = OTHER + b"\0\0" + SELF, b"\0\1\0" + OTHER
    wrong = (
        bytes([GOSSIP]),
        bytes([GOSSIP, 8]) + head + tail,
        bytes([GOSSIP, 16]) + head + b"\xff\xff",
        bytes([GOSSIP, 0]) + head + b"\0\1",
        bytes([GOSSIP, 0]) + head + b"\0\1\3" + OTHER + b"\0\0",
        bytes([GOSSIP, 0]) + head + b"\0\1\x40" + OTHER + b"\0\0\xff\xff",
    )
    yield "wrong", b"\0" + b"".join(map(payload, wrong))
    yield "cut-off", b"\0" + b"".join(payload(packet[:-size]) for packet in packets for size in (1, 4, 14, 30))
    sections = b"selkie\0\1\1\x0d\0\0\0\0" + SELF + b"\2\x0d\0\0\0\0" + OTHER
    yield "snapshot", bytes([2, len(sections)]) + sections + b"\0\0" + bytes([3, 10])
    yield "lan", b"\1\0\3lan" + payload(b"\0" * 100) + payload(b"\1" * 100)
    yield "raw", b"\0" + bytes([6, 2, 0, 5]) + b"junk." + bytes([6, 2, 0, 0]) + bytes([6, 2, 0, 7]) + b"\xffother."


# ---- envelope: what somebody without the key does to the packets between two members ----


def envelope() -> Seeds:
    step, drop, passed, run, event, wait = b"\2", b"\0", bytes([2]), bytes([11]), bytes([10, 26]), bytes([13 + 16 * 9])
    yield "undisturbed", b"\0" + event + run * 8
    yield "two-keys", b"\1" + event + run * 4 + event + run
    yield "damaged", b"\0" + event + (wait + b"".join(bytes([1, 0, place, 1]) for place in range(0, 60, 7))) * 2
    yield "shortened", b"\0" + event + (wait + bytes([1, 255, 255, 30]) * 3) * 3
    yield "dropped", b"\0" + event + (wait + drop * 4 + step) * 8
    yield "repeated", b"\0" + event + run + b"".join(bytes([6, number, number % 6]) for number in range(40)) + run
    yield "repeated-and-damaged", b"\0" + b"".join(bytes([8, number, 0, 0, number, 3]) for number in range(20)) + run
    invented = bytes([9, 2, 5]) + b"junk." + bytes([9, 2, 60, 1, 7]) + bytes(58) + b"\x09\2\7\xff-clear"
    yield "invented", b"\0" + invented + run
    withheld, new_session = event + wait + drop * 6, bytes([15])
    late = b"".join(bytes([6, number, 3]) for number in range(50))
    yield "withheld-from-two-sessions", b"\0" + withheld + new_session + withheld + run * 8 + late
    yield "cut-off", b"\1" + (bytes([255]) + drop * 8) * 4 + event + passed * 20


# ---- events: what a member with the key sends the two others ----


def events() -> Seeds:
    def event(time: int, who: int, text: bytes, flags: int = 0) -> bytes:
        return bytes([flags, time & 255, who]) + bytes([len(text)]) + text

    def query(time: int, who: int, number: int, names: bytes, tags: bytes, text: bytes) -> bytes:
        lists = names + b"\0" + tags + b"\0" + text
        return bytes([2, time & 255, who, number]) + (5000).to_bytes(2, "big") + bytes([len(lists)]) + lists

    hand, run, ask, own = bytes([0, 2]), bytes([12 + 16 * 3]), bytes([9, 0, 0, 9]), bytes([10, 3])
    pair = bytes([1]) + event(1, 3, b"one") + event(2, 3, b"two")
    yield "events", b"\0" + hand + pair + run + hand + pair + own + run
    yield "old-and-far-ahead", b"\1" + own + run + hand + bytes([1]) + event(-1, 3, b"") + event(127, 3, b"x") + run
    yield "unknown-kind", b"\0" + hand + b"\0" + event(1, 3, b"later", 8) + run
    questions = query(1, 3, 1, b"a\0", b"", b"who?") + query(2, 2, 2, b"", b"role=web\0", b"")
    yield "queries", b"\0" + hand + bytes([1]) + questions + run + bytes([0, 5, 0, 8]) + b"\1" + bytes(7) + run
    unended = bytes([2, 2, 3, 2]) + (5000).to_bytes(2, "big") + b"\2ab"
    yield "odd-queries", b"\0" + hand + bytes([1]) + query(1, 3, 1, b"", b"=\0", b"") + unended + run
    answers = b"".join(bytes([0, 4, 0, who, 3]) + b"yes" for who in range(5))
    yield "answers", b"\0" + ask + answers * 2 + run * 2
    known = bytes([0, 0, 0, 29]) + bytes([0, 9]) + bytes(23) + b"\1\2\3\4"
    wanted = bytes([0, 1, 0, 12]) + bytes(8) + b"\0\0\1\1"

    def says(message: int, who: int, *updates: bytes) -> bytes:
        return bytes([0, 6, message, len(updates), who]) + b"".join(updates) + b"\0"

    newer, dead, left, accused = 16, bytes([2, 2, 255]), bytes([6, 2, 255]), bytes([9, 2, 0, 3])
    strangers = says(GOSSIP, 3) + says(GOSSIP, 4, b"\0\5\0") + says(ANNOUNCE, 6)
    yield "members", b"\0" + own + strangers + run + says(GOSSIP, 3, accused) + says(GOSSIP, 3, dead) + run * 2
    yield "another-self", b"\0" + says(GOSSIP, 2 + newer) + says(GOSSIP, 2 + newer, left) + says(PING, 2)[:-1] + run * 2
    yield "exchange", b"\0" + own + own + known + wanted + bytes([0, 3, 0, 9, 1]) + bytes(8) + run


# ---- messages: steps of two nodes that send each other messages, and of a malicious member ----


def messages() -> Seeds:
    def part(text: bytes, flags: int = 0, rest: bytes = b"") -> bytes:
        return bytes([0, flags, len(text), 0]) + rest + text

    def send(node: int, kind: int, size: int) -> bytes:
        return bytes([6 + 16 * (node - 1), kind]) + size.to_bytes(2, "big")

    to_all, to_owner, to_other = 0, 1, 2
    confirm, run, wait = bytes([9, 9 + 16]), bytes([14 + 16 * 4]), bytes([14 + 16 * 14])
    both = send(1, to_other, 3000) + send(2, to_other, 10)
    yield "honest", both + run + confirm + both + send(1, to_owner, 60000) + run + confirm + send(2, to_all, 0) + run
    yield "lossy", (both + bytes([11, 0b01100101])) * 5 + run + (confirm + bytes([12, 0b11])) * 5 + run
    yield "slow", b"".join(send(1, to_other, 60000) for _ in range(5)) + wait + confirm * 8 + run
    first = part(b"hi\0there", rest=b"\1")
    yield "parts", first + part(b"\0") + run + part(b"no zero") + part(b"new\0", flags=2, rest=b"\2") + wait
    yield "earlier-process", first + part(b"late\0", flags=128) + run
    yield "unknown-channel", first + part(b"middle\0", flags=34, rest=b"\7") + run
    yield "no-size", part(b"", rest=b"\1") + part(b"x", flags=64) + wait
    yield "unfinished", part(b"large\0", flags=1, rest=b"\x7f\0\1") + part(b"more", flags=64) * 20 + wait
    yield "closed", part(b"large\0", flags=1, rest=b"\x7f\0\1") + part(b"", flags=48, rest=b"\0") + run
    yield "link-without-store", bytes([5, 0, 40, 8 | 16]) + b"\1" * 39 + run
    yield "early", first + part(b"a\0", flags=16, rest=b"\3") + part(b"b\0", flags=16, rest=b"\xff") + wait
    yield "in-the-name-of-others", both + part(b"a\0", flags=12, rest=b"\1") + part(b"b\0", flags=44) + run + both + run
    reports = b"".join(bytes([3, what, 1, 1, 0, 9, 1, 255]) for what in (0, 1, 14, 16, 33))
    yield "reports", (both + send(1, to_other, 60000) + reports) * 3 + wait
    yield "raw", both + bytes([5, 0, 30, 2]) + b"\1" * 29 + bytes([5, 1, 30, 0]) + b"\1" * 29 + run


# ---- snapshot: files, after a byte that says whether the checksum is made right ----


def snapshot() -> Seeds:
    def section(kind: int, data: bytes) -> bytes:
        return bytes([kind]) + len(data).to_bytes(4, "little") + data

    head, v4, v6 = b"selkie\0\1", b"\0" + OTHER, b"\1" + bytes([32, 1, 13, 184]) + bytes(11) + b"\1\x1f\x0a" + bytes(6)
    own, clock = section(1, b"\0" + SELF[:6] + b"\1" * 6), section(3, (77).to_bytes(8, "little"))
    yield "whole", b"\1" + head + own + section(2, v4 + v6) + clock
    yield "no-checksum", b"\0" + head + own + section(2, v4)
    yield "own-only", b"\1" + head + own
    yield "later-version", b"\1" + head + own + section(99, b"more") + section(2, v4 * 3)
    yield "highest-generation", b"\1" + head + section(1, b"\0" + SELF[:6] + b"\xff" * 6) + section(3, b"\xff" * 8)
    yield "cut-off", b"\1" + head + own + section(2, v4)[:-3]
    yield "twice", b"\1" + head + own * 2 + section(2, v4) + section(2, v6)
    terms = b"".join(bytes([len(name)]) + name + struct.pack("<QQ", 9, 7) for name in (b"", b"db", b"*"))
    yield "terms", b"\1" + head + own + section(7, terms)
    yield "shares", b"\1" + head + own + section(7, terms) + section(9, b"\1" * 20)
    yield "other-cluster", b"\1" + head + own + section(10, b"\xffname") + section(5, bytes(8))
    yield "host-note", b"\1" + head + own + section(11, b"\2" + bytes(31))
    yield "terms-too-high", b"\1" + head + own + section(7, bytes(1) + b"\xff" * 16)
    yield "empty", b"\0"


# ---- tags: data of a member, which is also a program of calls that set tags and services ----

CAN_LEAD = 16  # a flag in member data


def signed_data() -> Seeds:
    def election(name: bytes) -> bytes:
        entry = name + b"\0\0" + bytes(14)
        return b"\2" + len(entry).to_bytes(2, "little") + entry

    valid = b"\1a.web\0zone=a\0weight=2\0service=web\0port=80\0\0\3web\0\0\0\x50\0" + election(b"db")
    for choice in (0, 1, 2, 3, 6, 10, 18):
        yield f"valid-{choice}", bytes([choice]) + valid
    bare = b"\2\1a.web\0\0\3\0"
    yield "other-name", b"\2\1db\0\0\3\0"
    yield "other-tag", b"\2\1a.web\0role=db\0\0\3\0"
    yield "other-service", b"\2\1a.web\0\0\3db\0\0\0\x50\0"
    yield "other-election", bare + election(b"cache")
    yield "unnamed-election", b"\2\1a.web\0\0" + bytes([CAN_LEAD | 3]) + bytes(9)
    yield "store", bare + b"\5\1\0\0"
    certificate = b"\1" + bytes(72) + b"*.web\0all\0" + bytes(64)
    section = bytes(5) + certificate + bytes(64)
    yield "untrusted", b"\1" + bare[1:] + b"\6" + len(section).to_bytes(2, "little") + section


def tags() -> Seeds:
    yield "data", b"\1web-1\0role=web\0zone=\0\0\1"
    yield "services", b"\1web-1\0\0\3db\0\2\x15\x38web\0\1\x1f\x90\0more"
    yield "marks", b"\1web-1\0\0\3\0\1\x15\0\3r\0web\0\0P\0\0\0Q\0!\4\1\1\2\3\4"
    yield "wrong-services", b"\1web-1\0\0\3web\0\1\x1f\x90db\0\2\x15\x38\0"
    candidate = b"\1web-1\0role=web\0\0" + bytes([CAN_LEAD | 3])
    yield "candidate", candidate + b"\0" + (7).to_bytes(8, "little")
    yield "candidate-without-list", candidate
    yield "candidate-without-term", candidate + b"\0\xff"
    yield "no-end", b"\1web-1\0role=web"
    yield "no-tags", b"\1web-1\0\0"
    yield "not-text", b"\1\xff\0a=b\0\0"
    yield "set", b"\0\3one\1\3two\2\4web \3\2\xc3\xa4\0\0\x40\0\x42\0"
    yield "too-large", (b"\x80\x02\x58" + b"x" * 600) + (b"\x81\x02\x58" + b"y" * 600) + b"\2\1z"
    yield "set-services", b"\x20\x50\x21\x51\x22\x23\0\3one\x20\x51\x24\x26\x22\x27"
    yield "services-too-large", (b"\x80\x02\x58" + b"x" * 600) + (b"\x81\x01\x7b" + b"y" * 379) + b"\x20\1\x21\1"
    yield "tail-too-large", b"\x20\1" + (b"\x80\x02\x58" + b"x" * 600) + (b"\x81\x01\x7f" + b"y" * 383)
    yield "invalid", b"\4\1a\5\1a\6\1a\7\1a\0\1\n\0\2\xc3("


# ---- problem: member data of another member, or steps of three bytes that change our own ----


def problem() -> Seeds:
    agent = b"\1web-1\0\0\x8b\0"
    yield "code", agent + b"\x08\1\0\x19"
    yield "longer", agent + b"\x08\3\0\xffab"
    yield "empty", agent + b"\x08\0\0"
    yield "truncated", agent + b"\x08\2\0\1"
    yield "voter", agent + b"\2\x12\0db\0\0" + bytes(14) + b"\x08\1\0\1"
    yield "disposable", agent + b"\x09\4\0\xe8\3\0\0"
    yield "disposable-longer", agent + b"\x09\5\0\xff\xff\xff\xff\1"
    yield "disposable-shorter", agent + b"\x09\3\0\0\0\1"
    yield "disposable-voter", agent + b"\2\x12\0db\0\0" + bytes(14) + b"\x09\4\0\1\0\0\0"
    set_problem, set_tag, set_instance, remove, maintenance, records = range(6)

    def steps(*pairs: tuple[int, int]) -> bytes:
        return b"".join(bytes([step]) + number.to_bytes(2, "big") for step, number in pairs)

    sizes = [(set_tag, size) for size in (*range(950, 990), 0)]
    yield "tags", steps((set_problem, 1), *sizes, (records, 4), *sizes, (set_problem, 0))
    instances = [(set_instance, port) for port in range(1, 120)]
    yield "instances", steps((set_problem, 2), *instances, (maintenance, 99), (maintenance, 0), (remove, 0))


# ---- payloads: two members whose payloads are changed on their way; first a byte with options ----

ENCRYPTED, CANDIDATES, QUORUM, PLAINTEXT_TOO, NAMED_ELECTION, LONG_LEASE = 1, 2, 4, 8, 16, 32
TRUNCATE, TRUNCATE_EVERYWHERE, FLIP_BITS, REPLACE_TAIL, INVENT, REPLAY, RUN, QUERY, USE = range(9)
SECOND = 16  # added to an action: the second node does it
GREETING, SEGMENT, KV_CONFIRMATION = 34, 41, 49
FIRST_PAYLOAD, LAST_PAYLOAD = 32, 55  # docs/protocol/node.md, section 31, with some kinds to spare


def payloads() -> Seeds:
    def query(name: str, text: str = "", node: int = 0) -> bytes:
        number = ("keys", "rtt", "view", "services", "reach", "unknown", "echo").index(name)
        return bytes([QUERY + node, number, len(text)]) + text.encode()

    def invent(data: bytes, node: int = 0) -> bytes:
        return bytes([INVENT + node, len(data)]) + data

    def keys(*requests: tuple[str, str]) -> bytes:
        return b"".join(query("keys", f'{{"do": "{what}", "key": "{key}"}}') + run for what, key in requests)

    run, long_run = bytes([RUN + 32 * 2]), bytes([RUN + 32 * 7])
    event, message, ping = bytes([USE, 0]), bytes([USE, 1, 200]), bytes([USE, 3])
    kinds = range(FIRST_PAYLOAD, LAST_PAYLOAD + 1)
    for first in kinds[::8]:
        activity = event + message + ping + query("echo", "text")
        steps = b"".join(activity + bytes([TRUNCATE_EVERYWHERE, kind, 0, 0]) for kind in range(first, first + 8))
        yield f"truncated-from-{first}", bytes([CANDIDATES | QUORUM]) + steps
    for name, fill in (("zeros", 0), ("ones", 255), ("plausible", 1)):  # the last makes valid addresses
        steps = b"".join(invent(bytes([kind]) + bytes([fill]) * size) for kind in kinds for size in (0, 60))
        yield name, bytes([CANDIDATES]) + steps
    frames = (bytes([USE, 1, 2, FLIP_BITS, SEGMENT, offset, 0x80]) + run for offset in range(34, 54))
    yield "damaged-frames", b"\0" + b"".join(frames)
    yield "ping-with-a-third-party", b"\0" + run + bytes([FLIP_BITS, PING, 1, 0x04]) + run
    yield "query-for-nobody", b"\0" + bytes([QUERY, 254, 0]) + run
    leave = bytes([USE, 7, USE + SECOND, 7])
    yield "both-leave-with-a-message", b"\0" + long_run + message + leave + long_run
    addresses = ("10.0.0.1:7946", "10.0.0.2:7946", "10.0.0.9:1", "x" * 100)
    questions = [query("rtt", " ".join(addresses)), query("rtt"), query("view"), query("view", addresses[0])]
    questions += [query("view", "?"), query("services"), query("reach"), query("unknown"), query("keys", "{}")]
    yield "queries", b"\0" + bytes([USE + SECOND, 4, 1]) + run.join(questions) + long_run
    new = [f"{number:02x}" * 32 for number in range(1, 9)]
    used = fingerprint(bytes.fromhex(new[0]))
    rotation = [("list", ""), ("install", new[0]), ("install", new[0]), ("use", used), ("remove", used)]
    rotation += [("remove", fingerprint(bytes([1, 2, 3]) + bytes(29))), ("remove", "0"), ("use", "0")]
    yield "key-rotation", bytes([ENCRYPTED]) + keys(*rotation, ("install", "short"), ("melt", ""))
    yield "too-many-keys", bytes([ENCRYPTED]) + keys(*(("install", key) for key in new))
    weights = (b"0", b"7", b"999", b"1024", b"x")
    filtered = bytes([QUERY, 6 + 8, 0, QUERY, 6 + 16, 0])  # "echo", to members with a weight
    yield "weights", b"\0" + b"".join(bytes([USE, 2, len(weight)]) + weight + filtered + run for weight in weights)
    sizes = (3, 16, 24, 30)
    greetings = b"".join(invent(bytes([GREETING, flags]) + bytes(size)) for flags in (1, 2, 8) for size in sizes)
    replays = b"".join(bytes([REPLAY, number, FLIP_BITS, GREETING, 21, 1]) for number in range(0, 40, 3))
    yield "handshakes", bytes([ENCRYPTED]) + greetings + long_run * 3 + replays
    step_down = bytes([USE, 5, 3, USE + SECOND, 5, 3])
    yield "leader", bytes([CANDIDATES | QUORUM]) + long_run * 3 + step_down + long_run + bytes([USE, 5, 1])
    handover = bytes([USE, 5, 8, USE + SECOND, 5, 8, TRUNCATE_EVERYWHERE, 46, 0, 0, USE, 5, 9, USE + SECOND, 5, 9])
    endings = b"".join(bytes([USE, 5, call, USE + SECOND, 5, call]) + long_run for call in (10, 11, 12, 7))
    yield "named-election", bytes([NAMED_ELECTION | QUORUM]) + long_run * 3 + handover + long_run + endings
    extended = bytes([NAMED_ELECTION | QUORUM | LONG_LEASE]) + long_run * 3
    # The highest bytes of a Renew's extension and generation, and of a reply's extension.
    fields = ((46, 32), (46, 40), (47, 44))
    damage = b"".join(bytes([TRUNCATE_EVERYWHERE, kind, 0, 0, FLIP_BITS, kind, at, 255]) for kind, at in fields)
    yield "long-lease", extended + damage + handover + long_run + endings
    entry = b"db\0web\0" + struct.pack("<BBIQ", 1, 9, 2, 7)
    entries = (b"\0\0" + entry[7:] + entry, entry[:-1], entry[:5], entry.upper(), entry[:-1] + b"\xff")
    voter = b"\1\0\0" + bytes([CAN_LEAD | 35]) + b"web\0\0\x50\0" + bytes(9) + b"\2"
    sections = (voter + struct.pack("<H", len(section)) + section for section in entries)
    yield "entries", b"\0" + b"".join(bytes([USE + SECOND, 8, len(data)]) + data + long_run for data in sections)
    old_candidate = b"\1\0\0" + bytes([CAN_LEAD | 3]) + bytes(9)  # the data of version 0.2
    forged = bytes([USE + SECOND, 8, len(old_candidate)]) + old_candidate
    yield "leader-with-0.2", b"\0" + forged + run + long_run
    who_left = invent(bytes([32, 0]) + bytes(8) + b"\0" + OTHER, SECOND)
    yield "leave", bytes([CANDIDATES]) + long_run * 2 + bytes([USE + SECOND, 7]) + ping + run + who_left + long_run
    findings = (bytes([33, flags]) + bytes(8) + OTHER + b"\0" + OTHER for flags in (0, 2, 4))
    yield "findings", b"\0" + b"".join(invent(finding) for finding in findings)
    yield "no-store", b"\0" + invent(bytes([KV_CONFIRMATION, 0]) + kv_legacy_records.identity(1) + bytes(24))
    yield "refused", b"\0" + bytes([USE, 6]) + long_run


def fingerprint(key: bytes) -> str:
    """As selkie_key_fingerprint computes it."""
    return hashlib.blake2b(b"selkie key fingerprint 1", key=key, digest_size=16).hexdigest()[:16]


# ---- signed_events: steps with a kind, a number, the offset of a changed byte, and bytes ----


def signed_events() -> Seeds:
    def step(what: int, number: int, data: bytes = b"", changed: int = 0xFFFF) -> bytes:
        return struct.pack(">BBHH", what, number, changed, len(data)) + data

    def query(name: bytes) -> bytes:
        return step(0, 1, name + b"\0" + bytes(8) + struct.pack("<I", 5000) + b"\0\0")

    event = b"event\0payload"
    yield "events", step(0, 0, event) + step(0, 0, b"other\0") + step(0, 3) + step(0, 9, b"later") + step(4, 20)
    yield "floors", step(0, 0, event) + step(4, 0, b"\2" + bytes(8)) + step(4, 1, b"\4" + bytes(16))
    yield "changed", b"".join(step(0, 0, event, offset) for offset in (0, 1, 21, 22, 30, 36, 50, 150, 200))
    yield "queries", b"".join(map(query, (b"echo", b"selkie:credentials", b"selkie:reach", b"selkie:keys")))
    yield "revoked", query(b"echo") + step(0, 0, event) + step(1, 1) + step(0, 0, event) + step(4, 20)
    yield "forged-revocations", b"".join(step(1, 2, changed=offset) for offset in (1, 9, 17, 18, 40))
    revocations = b"".join(step(1, 7 * 32 + first) for first in (2, 10, 18))
    sums = b"".join(step(2, form, bytes(size)) for form in range(4) for size in (2, 4, 256))
    yield "sums", revocations + sums + step(2, 1, bytes(256), changed=0)
    asked = b"".join(step(3, 0, text) for text in (b" c 2", b" c 3", b" a 1", b" " + b"x" * 70))
    yield "confirmations", step(1, 2) + asked + step(3, 0, changed=0)


# ---- seed_sources: an SRV answer, the output of a program, a list of seeds or an address ----


def seed_sources() -> Seeds:
    def record(kind: int, data: bytes) -> bytes:
        return b"\xc0\x0c" + struct.pack(">HHIH", kind, 1, 0, len(data)) + data

    def srv_answer(*records: bytes) -> bytes:
        return struct.pack(">6H", 1, 0x8180, 1, len(records), 0, 0) + b"\1a\0\0\x21\0\1" + b"".join(records)

    fields = struct.pack(">3H", 0, 0, 7000)
    whole = srv_answer(record(5, b"\xc0\x0c"), record(33, fields + b"\1b\xc0\x0c"), record(33, fields + b"\0"))
    yield "srv", whole
    yield "srv-truncated", whole[:-3]
    yield "srv-none", srv_answer()
    filters = ("interface:wg0", "10.0.0.0/8", "fd00::/8", "10.0.0.0:1/8", "10.0.0.0/", "1" * 80 + "/8")
    for number, text in enumerate(filters):
        yield f"filter-{number}", text.encode()
    yield "hosts", b'[ "db-1", "10.0.0.5:7000" ] # a comment\n[::1]:80 [::1] fe80::1 db-2:0 db-3:x :80 ' + b"x" * 300
    yield "many-hosts", " ".join(f"h{number}" for number in range(200)).encode()
    yield "seeds", b"lan, srv:_a._udp.b find:x srv:7946 db:80 db:123456 10.0.0.300 0.0.0.0 2001:db8::1 [2001:db8::1]:1"
    for number, address in enumerate(("[::1]", "[::1]:80", "10.0.0.5", "::1", ":80", "10.0.0.5:80")):
        yield f"address-{number}", address.encode()


def all_seeds() -> Iterator[tuple[pathlib.Path, bytes]]:
    for corpus, seeds in (
        ("packed", packed),
        ("serde", serde),
        ("inet", inet),
        ("schedule", schedule),
        ("handle_data", handle_data),
        ("member_data", member_data),
        ("growth", growth),
        ("node", node),
        ("envelope", envelope),
        ("credentials", credential_seeds.credentials),
        ("events", events),
        ("signed_events", signed_events),
        ("messages", messages),
        ("frames", frame_seeds.frames),
        ("kv", kv_seeds.links),
        ("kv_file", kv_seeds.files),
        ("kv_signed", kv_seeds.signed_records),
        ("snapshot", snapshot),
        ("tags", tags),
        ("problem", problem),
        ("signed_data", signed_data),
        ("payloads", payloads),
        ("seed_sources", seed_sources),
        ("consul_definitions", consul_definition_seeds.definitions),
        ("hcl", consul_definition_seeds.hcl),
        ("instances", instance_seeds.instances),
        ("records", instance_seeds.records),
        *agent_seeds.CORPORA,
    ):
        for name, data in seeds():
            yield pathlib.Path(corpus, name), data


def main() -> int | str:
    if len(sys.argv) != 2:
        return "usage: fuzz/seeds.py DIRECTORY"
    directory = pathlib.Path(sys.argv[1])
    for fuzzer in FUZZ.glob("fuzz_*.c"):
        (directory / fuzzer.stem.removeprefix("fuzz_")).mkdir(parents=True, exist_ok=True)
    for path, data in all_seeds():
        (directory / path).write_bytes(data)
    return 0


if __name__ == "__main__":
    sys.exit(main())
