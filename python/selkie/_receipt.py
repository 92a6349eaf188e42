"""Tells the sender of a message, request or query the outcome, exactly once."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Any, Optional

from selkie._convert import c_text
from selkie._handle import Handle, NotRunning
from selkie._native import lib

REASON_MAX = 1000  # characters


class Receipt:
    """Owns a C notification until it is completed. Any thread may complete it; only the first time counts."""

    is_deferred = False  # the program has promised to complete it
    is_begun_request = False  # a handler has got it
    deadline = math.inf  # of a request, by time.monotonic
    on_deferred: Optional[Callable[[Any], None]] = None  # gets the message, and lets its sender's next message start

    def __init__(self, handle: Handle, native: Any, incomplete: dict[Receipt, Any]) -> None:
        self.handle = handle
        self._incomplete = incomplete  # the C notifications of all receipts of the member
        incomplete[self] = native

    @property
    def is_complete(self) -> bool:
        return self not in self._incomplete

    def free(self) -> None:
        """Acknowledges a message. The sender of a request or query learns that there is no answer."""
        self._complete(lib.OUTCOME_FREE)

    def respond(self, payload: bytes) -> int:
        return self._complete(lib.OUTCOME_RESPOND, payload)

    def reject(self, reason: str) -> None:
        text = reason[:REASON_MAX].replace("\0", " ").encode(errors="replace").decode()
        self._complete(lib.OUTCOME_REJECT, c_text("the reason", text))

    def pass_on(self) -> None:
        """Leaves a message or request to the next owner. Only for a member that is leaving."""
        if self.is_begun_request:  # it stays open, so that its requester counts this delivery in `redeliveries`
            self._incomplete.pop(self, None)
        else:
            self._complete(lib.OUTCOME_PASS_ON)

    def _complete(self, outcome: int, payload: bytes = b"") -> int:
        native = self._incomplete.pop(self, None)  # atomic
        if native is None:
            return 0
        try:
            error: int = self.handle.invoke(lib.complete, (native, outcome, payload, len(payload)))
        except NotRunning:  # the sender has learned that this member left
            return 0
        return 0 if error != 0 and self.handle.is_forked else error  # in a child, the outcome is up to the parent


class SharedReceipt:
    """Frees a C notification when all its handlers and loops are done with it. Any thread may release it."""

    def __init__(self, receipt: Receipt) -> None:
        self._receipt = receipt
        self._holders: set[object] = set()

    def hold(self) -> Callable[[], None]:
        """Returns the function that releases this hold. It is idempotent."""
        holder = object()
        self._holders.add(holder)

        def release() -> None:
            self._holders.discard(holder)
            if not self._holders:
                self._receipt.free()

        return release
