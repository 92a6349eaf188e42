"""Runs the functions that the decorators register. Each call is a task of its own."""

from __future__ import annotations

import asyncio
import dataclasses
import inspect
import logging
import time
from collections.abc import Awaitable, Callable
from typing import Any, Optional

from selkie._convert import c_bytes
from selkie._enums import ErrorCode, State
from selkie._errors import Error, Rejected
from selkie._native import lib
from selkie._notifications import Incoming, Message, Notification, IncomingQuery, Request, receipt_of

log = logging.getLogger("selkie")

Invoke = Callable[[Callable[[Any], Any], Notification], Awaitable[Any]]

RUNNING_MAX = 10_000  # messages and requests do not count: max_incoming_bytes limits them
EXIT_GRACE_SECONDS = 1  # from the cancellation of all tasks until the event loop ends, or the member begins to leave


@dataclasses.dataclass(frozen=True)
class Handler:
    kind: type[Notification]
    name: Optional[str]  # None: any name
    function: Callable[[Any], Any]


class Registry:
    def __init__(self) -> None:
        self.handlers: list[Handler] = []
        self._by_name: dict[tuple[type[Notification], Optional[str]], Handler] = {}

    def add(self, handler: Handler) -> None:
        if (handler.kind, handler.name) in self._by_name and issubclass(handler.kind, Incoming):
            raise ValueError(f"{handler.kind.__name__} {handler.name or '(any name)'} already has a handler")
        self.handlers.append(handler)
        self._by_name[handler.kind, handler.name] = handler

    def find(self, notification: Notification) -> list[Handler]:
        """What has one outcome gets one handler, preferably the handler for its name."""
        name = getattr(notification, "name", None)
        if isinstance(notification, Incoming):
            found = self._by_name.get((type(notification), name)) or self._by_name.get((type(notification), None))
            return [found] if found is not None else []
        named = [handler for handler in self.handlers if handler.name in (name, None)]
        return [handler for handler in named if isinstance(notification, handler.kind)]


async def invoke_on_loop(function: Callable[[Any], Any], notification: Notification) -> Any:
    result = function(notification)
    return await result if inspect.isawaitable(result) else result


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


def was_cut_off(notification: Notification, error: Exception) -> bool:
    """Returns whether a handler failed only because its own member no longer sends."""
    receipt = receipt_of(notification)
    if receipt is None or not isinstance(error, Error) or error.code != ErrorCode.LEAVING:
        return False
    return not receipt.handle.is_running or receipt.handle.state() in (State.LEAVING, State.LEFT)


class Runner:
    def __init__(self, invoke: Invoke) -> None:
        self._invoke = invoke
        self._tasks: dict[asyncio.Task[None], Notification] = {}
        self._requests: dict[int, asyncio.Task[None]] = {}  # by ID
        self._limited = 0  # how many tasks count towards RUNNING_MAX
        self._dropped = 0
        self.is_leaving = False
        self.has_interrupted_requests = False  # their handlers were cancelled, but their requesters still wait

    def start(self, handler: Handler, notification: Notification, request_id: int) -> None:
        """`request_id` is 0 for other notifications than requests."""
        is_limited = not isinstance(notification, (Message, Request))
        if is_limited and self._limited >= RUNNING_MAX:
            self._drop(notification)
            return
        task = asyncio.create_task(self._run(handler, notification))
        self._tasks[task] = notification
        self._limited += is_limited
        if request_id != 0:
            self._requests[request_id] = task
        receipt = receipt_of(notification)
        if receipt is not None:
            receipt.is_begun_request = isinstance(notification, Request)

        def forget(task: asyncio.Task[None]) -> None:
            del self._tasks[task]
            self._limited -= is_limited
            is_awaited = self._requests.pop(request_id, None) is not None
            if task.cancelled() and isinstance(notification, Incoming):  # perhaps before it has begun
                if is_awaited or isinstance(notification, Message):
                    self._on_interrupted(notification)
                else:
                    notification.reject("the handler was cancelled")

        task.add_done_callback(forget)

    def _on_interrupted(self, notification: Incoming) -> None:
        """asyncio.run cancels all tasks when the program ends, and then the next owner has to get the message or
        request. Only time tells that from a cancellation in a program that goes on."""

        def reject() -> None:
            if not self.is_leaving:
                notification.reject("the handler was cancelled")
                self.has_interrupted_requests = False

        self.has_interrupted_requests |= isinstance(notification, Request)
        asyncio.get_running_loop().call_later(EXIT_GRACE_SECONDS, reject)

    def cancel_request(self, request_id: int) -> None:
        if request_id in self._requests:
            self._requests.pop(request_id).cancel()

    async def finish(self, kinds: tuple[type[Notification], ...], timeout: float) -> None:
        """Waits for the handlers of these kinds of notification, including those that start meanwhile."""
        end = time.monotonic() + timeout
        while time.monotonic() < end:
            tasks = [task for task, notification in self._tasks.items() if isinstance(notification, kinds)]
            if not tasks:
                return
            await asyncio.wait(tasks, timeout=end - time.monotonic())

    def close(self, spared: Optional[asyncio.Task[Any]]) -> list[asyncio.Task[None]]:
        """Cancels the handlers, and returns their tasks. What they have not completed goes to the next owners."""
        self.is_leaving = True
        tasks = [task for task in self._tasks if task is not spared and not task.get_loop().is_closed()]
        for task in tasks:
            task.cancel()
        return tasks

    def _drop(self, notification: Notification) -> None:
        if self._dropped % RUNNING_MAX == 0:
            log.warning("%d handlers are running, so notifications are dropped: %s", RUNNING_MAX, notification.text)
        self._dropped += 1
        if isinstance(notification, Incoming):
            notification.reject()

    async def _run(self, handler: Handler, notification: Notification) -> None:
        try:
            deliver_result(notification, await self._invoke(handler.function, notification))
        except Exception as error:
            if self.is_leaving and isinstance(notification, (Message, Request)) and was_cut_off(notification, error):
                log.warning("the member left before the handler of %s had finished", notification.text)
                return  # it stays open, and goes to the next owner
            is_intended = isinstance(error, Rejected) and isinstance(notification, Incoming)
            if not is_intended:
                log.exception("the handler of %s failed", notification.text)
            if isinstance(notification, Incoming):
                notification.reject(f"{error}" if is_intended else f"{type(error).__name__}: {error}")
