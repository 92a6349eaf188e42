"""The seed corpus of fuzz_frames.c, which fuzz/seeds.py writes."""

from __future__ import annotations

import struct
from collections.abc import Iterator

FRAME, RECEIPT, ASK, RESPOND, CANCEL, SEND, STALL, RUN = range(8)
MESSAGE, REQUEST, CANCELLATION, RESPONSE = range(4)
IN_ANSWERS, WITH_OPEN_ID = 4, 8
SECOND_NODE = 8
NOTICE, LEAVING = 2, 3  # the numbers of a control frame and of a response


def frame(kind: int, body: bytes, number: int = 0) -> bytes:
    return bytes([FRAME, kind, number, len(body)]) + body


def request(number: int, timeout: int, key_field: int, rest: bytes) -> bytes:
    return frame(REQUEST, b"get\0" + struct.pack("<QQI", number, timeout, key_field) + rest)


def frames() -> Iterator[tuple[str, bytes]]:
    run, wait = bytes([RUN + 16 * 5]), bytes([RUN + 16 * 13])
    ask, ask_owner = bytes([ASK, 0, 9]), bytes([ASK, 1, 200])
    responses = b"".join(bytes([RESPOND + node, error, 7]) for error in range(4) for node in (0, SECOND_NODE))
    yield "honest", (ask + ask_owner + ask) * 2 + run + bytes([CANCEL]) + responses + run + wait
    yield "stalled", ask_owner + bytes([ASK, 3, 0]) + run + bytes([STALL + SECOND_NODE, 0]) + wait + responses + run
    valid = request(1, 10**6, 4, b"key\0body") + request(2, 2**64 - 1, 0, b"\0")
    yield "requests", valid * 2 + frame(CANCELLATION, b"\0" + struct.pack("<Q", 1)) + responses + wait
    invalid = request(0, 1, 0, b"\0") + request(1, 0, 0, b"\0") + request(1, 1, 9, b"k\0") + request(1, 1, 2, b"kk")
    yield "invalid-requests", invalid + frame(REQUEST, b"n" * 30 + b"\0") + frame(CANCELLATION, b"n" * 9 + b"\0")
    forged = RESPONSE + IN_ANSWERS + WITH_OPEN_ID
    yield "responses", b"".join(ask + frame(forged, bytes(9) + b"text", status) for status in range(8)) + run
    controls = (frame(CANCELLATION, bytes(9), kind) for kind in (0, NOTICE, 3, 255))
    to_second = b"".join(bytes([FRAME + SECOND_NODE]) + control[1:] for control in controls)
    owners = b"".join(bytes([ASK, key, 0]) for key in (1, 3, 5, 7))
    yield "control-frames", frame(CANCELLATION, bytes(9), NOTICE) + to_second + owners + run + wait + responses
    # A notice makes a node send requests back, unless it is too young to have failed.
    all_owners = b"".join(bytes([ASK, key, 0]) for key in range(1, 16, 2))
    yield "sent-back", wait * 2 + to_second + all_owners + run + wait + responses
    refusals = (b"\xff", b"\xff" + struct.pack("<Q", 1), b"\xff" + struct.pack("<Q", 5 * 10**6) + b"role=\n\xff")
    answers = [frame(forged, bytes(9) + refusal, LEAVING) for refusal in refusals]
    yield "refusals", b"".join(bytes([ASK, key, 0]) + b"".join(answers) for key in range(1, 16, 2)) + wait
    yield "filters", bytes([ASK, 0x81, 0, ASK + SECOND_NODE, 0x81, 0]) + run + responses + wait
    leaving = all_owners + run + bytes([RESPOND + SECOND_NODE, 3, 1]) * 8
    yield "leaving-is-no-refusal", leaving + run + wait
    yield "wrong-channel", frame(RESPONSE, bytes(9)) + frame(REQUEST + IN_ANSWERS, bytes(30))
    receipts = b"".join(bytes([RECEIPT, seen]) for seen in (0, 1, 2, 200))
    yield "rejections", frame(MESSAGE, b"m\0", 1) * 2 + receipts + bytes([SEND, 1, SEND, 2]) + run
