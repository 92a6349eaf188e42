"""The functions that the decorators register, and what becomes of their results and exceptions."""

from __future__ import annotations

import abc
import asyncio
import contextlib
import dataclasses
import logging
import time
from collections.abc import Callable
from typing import Any, Optional

from selkie._convert import c_bytes
from selkie._enums import ErrorCode, State
from selkie._errors import Error, Rejected
from selkie._handle import NotRunning
from selkie._native import lib
from selkie._notifications import Incoming, Message, Notification, IncomingQuery, Request, receipt_of
from selkie._receipt import SharedReceipt
from selkie._series import Series

log = logging.getLogger("selkie")

RUNNING_MAX = 10_000  # messages and requests do not count: max_incoming_bytes limits them
CANCELLED = "the handler was cancelled"


@dataclasses.dataclass(frozen=True)
class Handler:
    kind: type[Notification]
    name: Optional[str]  # None: any name
    function: Callable[[Any], Any]
    is_ordered: bool  # its messages wait for the earlier messages of their senders


class Registry:
    def __init__(self) -> None:
        self.handlers: list[Handler] = []
        self._by_name: dict[tuple[type[Notification], Optional[str]], Handler] = {}

    def add(self, handler: Handler) -> None:
        if (handler.kind, handler.name) in self._by_name and issubclass(handler.kind, Incoming):
            raise ValueError(f"{handler.kind.__name__} {handler.name or '(any name)'} already has a handler")
        self.handlers.append(handler)
        self._by_name[handler.kind, handler.name] = handler

    def find_one(self, kind: type[Incoming], name: Optional[str]) -> Optional[Handler]:
        """What has one outcome gets one handler, preferably the handler for its name."""
        return self._by_name.get((kind, name)) or self._by_name.get((kind, None))

    def find(self, notification: Notification) -> list[Handler]:
        name = getattr(notification, "name", None)
        if isinstance(notification, Incoming):
            found = self.find_one(type(notification), name)
            return [found] if found is not None else []
        named = [handler for handler in self.handlers if handler.name in (name, None)]
        return [handler for handler in named if isinstance(notification, handler.kind)]


def check_deadline(notification: Notification) -> None:
    """Call it just before a handler. The library reports an expiry too, but behind the backlog that has caused it."""
    receipt = receipt_of(notification)
    if receipt is not None and time.monotonic() >= receipt.deadline:
        raise Rejected("the request expired before its handler could start")


def deliver_result(notification: Notification, result: Any) -> None:
    receipt = receipt_of(notification)
    if receipt is None or receipt.is_complete or receipt.is_deferred:
        return
    if isinstance(notification, Request):
        notification.respond(b"" if result is None else result)
    elif isinstance(notification, IncomingQuery) and result is not None:
        answer = c_bytes("an answer", result)
        receipt.handle.run(lib.selkie_thread_answer, notification.query, answer, len(answer))
    receipt.free()


def was_cut_off(notification: Notification, error: BaseException) -> bool:
    """Returns whether a handler failed only because its own member no longer sends."""
    receipt = receipt_of(notification)
    if receipt is None or not isinstance(error, Error) or error.code != ErrorCode.LEAVING:
        return False
    try:
        return not receipt.handle.is_running or receipt.handle.state() in (State.LEAVING, State.LEFT)
    except NotRunning:  # another thread has just stopped it
        return True


@dataclasses.dataclass(eq=False)
class HandlerCall:
    function: Callable[[Any], Any]
    notification: Notification
    request_id: int  # 0 for other notifications than requests
    release: Optional[Callable[[], None]]  # of a SharedReceipt


class Runner(abc.ABC):
    """Keeps the calls of handlers that are waiting or running. The event loop adds them, and the thread of a handler
    may forget its own, so each change of a container is one atomic operation."""

    def __init__(self) -> None:
        self._calls: set[HandlerCall] = set()
        self._limited: set[HandlerCall] = set()  # those that count towards RUNNING_MAX
        self._requests: dict[int, HandlerCall] = {}  # those whose requesters wait, by ID
        self._loop = asyncio.get_running_loop()
        self._dropped = 0
        self.is_leaving = False
        self.has_interrupted_requests = False  # their handlers were cancelled, but their requesters still wait

    def start(
        self, handler: Handler, notification: Notification, request_id: int, shared: Optional[SharedReceipt] = None
    ) -> None:
        if handler.is_ordered and isinstance(notification, Message):
            self.start_in_order(Series(notification.sender, iter([(handler.function, notification)]), 1))
            return
        is_limited = not isinstance(notification, (Message, Request))
        if is_limited and len(self._limited) >= RUNNING_MAX:
            self._drop(notification)
            return
        call = HandlerCall(handler.function, notification, request_id, shared.hold() if shared is not None else None)
        self._calls.add(call)
        if is_limited:
            self._limited.add(call)
        if request_id != 0:
            self._requests[request_id] = call
        receipt = receipt_of(notification)
        if receipt is not None:
            receipt.is_begun_request = isinstance(notification, Request)
        self._submit(call)

    def cancel_request(self, request_id: int) -> None:
        call = self._requests.pop(request_id, None)
        if call is not None:
            self._cancel(call)

    @abc.abstractmethod
    def start_in_order(self, series: Series) -> None:
        """Handles each message when it has the turn: after its sender's previous message has ended or was deferred."""

    @abc.abstractmethod
    def waiting_since(self) -> float:
        """Returns when the oldest message that waits for its turn arrived, by time.monotonic, or infinity."""

    @abc.abstractmethod
    def end_turns(self) -> None:
        """The messages that wait for their turn never start. They stay open for the next owners."""

    @abc.abstractmethod
    async def finish(self, kinds: tuple[type[Notification], ...], timeout: float) -> None:
        """Waits for the handlers of these kinds of notification, including those that start meanwhile."""

    @abc.abstractmethod
    def is_busy_with(self, kinds: tuple[type[Notification], ...]) -> bool:
        """Whether a handler of these kinds of notification runs or waits, even if its request has expired."""

    @abc.abstractmethod
    def close(self, spared: Optional[asyncio.Task[Any]]) -> list[asyncio.Task[None]]:
        """Cancels the handlers, and returns their tasks. What they have not completed goes to the next owners."""

    @abc.abstractmethod
    def _submit(self, call: HandlerCall) -> None:
        """Has the call run, its outcome reported, and then the call forgotten."""

    @abc.abstractmethod
    def _cancel(self, call: HandlerCall) -> None:
        """The requester no longer waits."""

    @abc.abstractmethod
    def _pass_turn(self, message: Message) -> None:
        """Starts the sender's next message, if this message has the turn. Call it on the event loop."""

    def _on_deferred(self, message: Message) -> None:
        """The handler may go on for long, so its end must not be what starts the next one. Any thread may call this."""
        with contextlib.suppress(RuntimeError):  # the event loop is closed
            self._loop.call_soon_threadsafe(self._pass_turn, message)

    def _forget(self, call: HandlerCall) -> None:
        self._requests.pop(call.request_id, None)
        self._limited.discard(call)
        self._calls.discard(call)
        if call.release is not None:
            call.release()

    def _drop(self, notification: Notification) -> None:
        if self._dropped % RUNNING_MAX == 0:
            log.warning("%d handlers are running, so notifications are dropped: %s", RUNNING_MAX, notification.text)
        self._dropped += 1
        if isinstance(notification, Incoming):
            notification.reject()

    def _report_failure(self, notification: Notification, error: BaseException) -> None:
        if self.is_leaving and isinstance(notification, (Message, Request)) and was_cut_off(notification, error):
            log.warning("the member left before the handler of %s had finished", notification.text)
            return  # it stays open, and goes to the next owner
        is_intended = isinstance(error, Rejected) and isinstance(notification, Incoming)
        if not is_intended:
            log.error("the handler of %s failed", notification.text, exc_info=error)
        if isinstance(notification, Incoming):
            notification.reject(f"{error}" if is_intended else f"{type(error).__name__}: {error}")
