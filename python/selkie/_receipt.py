"""Tells the sender of a message, request or query the outcome, exactly once."""

from __future__ import annotations

from typing import Any

from selkie._convert import c_text
from selkie._handle import Handle, NotRunning
from selkie._native import lib

REASON_MAX = 1000  # characters


class Receipt:
    """Owns a C notification until it is settled. Any thread may settle it; only the first time counts."""

    def __init__(self, handle: Handle, news: Any, unsettled: dict[Receipt, Any]) -> None:
        self.handle = handle
        self.is_deferred = False  # the program has promised to settle it
        self.is_begun_request = False  # a handler has got it
        self._unsettled = unsettled  # the C notifications of all receipts of the member
        unsettled[self] = news

    @property
    def is_settled(self) -> bool:
        return self not in self._unsettled

    def free(self) -> None:
        """Acknowledges a message. The sender of a request or query learns that there is no answer."""
        self._settle(lib.OUTCOME_FREE)

    def respond(self, payload: bytes) -> int:
        return self._settle(lib.OUTCOME_RESPOND, payload)

    def reject(self, reason: str) -> None:
        text = reason[:REASON_MAX].replace("\0", " ").encode(errors="replace").decode()
        self._settle(lib.OUTCOME_REJECT, c_text("the reason", text))

    def pass_on(self) -> None:
        """Leaves a message or request to the next owner. Only for a member that is leaving."""
        if self.is_begun_request:  # it stays open, so that its requester counts this delivery in `redeliveries`
            self._unsettled.pop(self, None)
        else:
            self._settle(lib.OUTCOME_PASS_ON)

    def _settle(self, outcome: int, payload: bytes = b"") -> int:
        news = self._unsettled.pop(self, None)  # atomic
        if news is None or self.handle.is_forked:
            return 0
        try:
            return int(self.handle.call(lib.settle, news, outcome, payload, len(payload)))
        except NotRunning:  # the sender has learned that this member left
            return 0
