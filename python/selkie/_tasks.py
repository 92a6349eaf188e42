"""Runs the handlers of Cluster. Each call is a task of its own."""

from __future__ import annotations

import asyncio
import collections
import functools
import inspect
import math
import time
from collections.abc import Callable
from typing import Any, Optional

from selkie._handlers import CANCELLED, HandlerCall, Runner, check_deadline, deliver_result
from selkie._notifications import Incoming, Message, Notification, Request, receipt_of
from selkie._series import Series
from selkie._values import Address

EXIT_GRACE_SECONDS = 1  # from the cancellation of all tasks until the event loop ends, or the member begins to leave

Waiting = tuple[Message, "asyncio.Future[None]", float]  # a message, the future that its task awaits, and since when


class TaskRunner(Runner):
    def __init__(self) -> None:
        super().__init__()
        self._tasks: dict[HandlerCall, asyncio.Task[None]] = {}
        self._turns: dict[Address, Message] = {}  # the message of each sender that has the turn
        self._waiting: dict[Address, collections.deque[Waiting]] = {}  # no queue is empty
        self._passes_turns = True

    def _submit(self, call: HandlerCall) -> None:
        task = self._tasks[call] = asyncio.create_task(self._run(call))
        task.add_done_callback(functools.partial(self._on_done, call))

    async def _run(self, call: HandlerCall) -> None:
        try:
            check_deadline(call.notification)
            result = call.function(call.notification)
            deliver_result(call.notification, await result if inspect.isawaitable(result) else result)
        except Exception as error:
            self._report_failure(call.notification, error)

    def start_in_order(self, series: Series) -> None:
        for function, message in series.turns:
            call = HandlerCall(function, message, 0, None)
            on_done = functools.partial(self._on_done, call)
            task = self._tasks[call] = self._loop.create_task(self._run_in_order(call, message, on_done))
            task.add_done_callback(on_done)

    async def _run_in_order(self, call: HandlerCall, message: Message, on_done: Callable[[Any], None]) -> None:
        """The message asks for the turn only when its task begins. So it waits only if an earlier handler has awaited
        something, and otherwise runs before the task of a later request."""
        receipt = receipt_of(message)
        assert receipt is not None
        receipt.on_deferred = self._on_deferred
        try:
            if self._turns.setdefault(message.sender, message) is not message:
                await self._queue_for_turn(message)
            result = call.function(message)
            if inspect.isawaitable(result):
                await result
            if not receipt.is_deferred:
                receipt.free()
        except Exception as error:
            self._report_failure(message, error)
        finally:
            self._pass_turn(message)
        # Only a cancelled task needs the callback, which costs a sixth of a message. An eager task has none yet.
        if (task := self._tasks.pop(call, None)) is not None:
            task.remove_done_callback(on_done)

    def _queue_for_turn(self, message: Message) -> asyncio.Future[None]:
        turn = self._loop.create_future()
        self._waiting.setdefault(message.sender, collections.deque()).append((message, turn, time.monotonic()))
        return turn

    def _pass_turn(self, message: Message) -> None:
        sender = message.sender
        if self._turns.get(sender) is not message or not self._passes_turns:
            return
        while (queue := self._waiting.get(sender)) is not None:
            following, turn, _ = queue.popleft()
            if not queue:
                del self._waiting[sender]
            if not turn.cancelled():
                self._turns[sender] = following
                turn.set_result(None)
                return
        del self._turns[sender]

    def waiting_since(self) -> float:
        return min((queue[0][2] for queue in self._waiting.values()), default=math.inf)

    def end_turns(self) -> None:
        self._passes_turns = False

    def _on_done(self, call: HandlerCall, task: asyncio.Task[None]) -> None:
        notification = call.notification
        del self._tasks[call]
        is_awaited = call.request_id in self._requests
        self._forget(call)
        if task.cancelled() and isinstance(notification, Incoming):  # perhaps before it has begun
            if is_awaited or isinstance(notification, Message):
                self._on_interrupted(notification)
            else:
                notification.reject(CANCELLED)

    def _on_interrupted(self, notification: Incoming) -> None:
        """asyncio.run cancels all tasks when the program ends, and then the next owner has to get the message or
        request. Only time tells that from a cancellation in a program that goes on."""

        def reject() -> None:
            if not self.is_leaving:
                notification.reject(CANCELLED)
                self.has_interrupted_requests = False

        self.has_interrupted_requests |= isinstance(notification, Request)
        asyncio.get_running_loop().call_later(EXIT_GRACE_SECONDS, reject)

    def _cancel(self, call: HandlerCall) -> None:
        self._tasks[call].cancel()

    async def finish(self, kinds: tuple[type[Notification], ...], timeout: float) -> None:
        end = time.monotonic() + timeout
        while time.monotonic() < end:
            tasks = [task for call, task in self._tasks.items() if isinstance(call.notification, kinds)]
            if not tasks:
                return
            await asyncio.wait(tasks, timeout=end - time.monotonic())

    def is_busy_with(self, kinds: tuple[type[Notification], ...]) -> bool:
        return any(isinstance(call.notification, kinds) for call in self._tasks)

    def close(self, spared: Optional[asyncio.Task[Any]]) -> list[asyncio.Task[None]]:
        self.is_leaving = True
        tasks = [task for task in self._tasks.values() if task is not spared and not task.get_loop().is_closed()]
        for task in tasks:
            task.cancel()
        return tasks
