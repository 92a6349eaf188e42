"""Runs the handlers of Cluster. Each call is a task of its own."""

from __future__ import annotations

import asyncio
import inspect
import time
from typing import Any, Optional

from selkie._handlers import CANCELLED, HandlerCall, Runner, check_deadline, deliver_result
from selkie._notifications import Incoming, Message, Notification, Request

EXIT_GRACE_SECONDS = 1  # from the cancellation of all tasks until the event loop ends, or the member begins to leave


class TaskRunner(Runner):
    def __init__(self) -> None:
        super().__init__()
        self._tasks: dict[HandlerCall, asyncio.Task[None]] = {}
        self._turns: dict[HandlerCall, asyncio.Future[None]] = {}  # what the tasks of waiting messages await

    def _submit(self, call: HandlerCall) -> None:
        task = self._tasks[call] = asyncio.create_task(self._run(call))
        task.add_done_callback(lambda _: self._on_done(call))

    async def _run(self, call: HandlerCall) -> None:
        try:
            # A message joins its queue only now. So it waits only if an earlier handler has awaited something, and
            # otherwise runs before the task of a later request.
            if call.ordered is not None and not self.order.add(call.ordered, call):
                await self._wait_for_turn(call)
            check_deadline(call.notification)
            result = call.function(call.notification)
            deliver_result(call.notification, await result if inspect.isawaitable(result) else result)
        except Exception as error:
            self._report_failure(call.notification, error)
        finally:
            if call.ordered is not None:
                self._pass_turn(call.ordered)

    async def _wait_for_turn(self, call: HandlerCall) -> None:
        turn = self._turns[call] = self._loop.create_future()
        await turn

    def _pass_turn(self, message: Message) -> None:
        while (call := self.order.end_turn(message)) is not None:
            turn = self._turns.pop(call)
            if not turn.cancelled():
                turn.set_result(None)
                return
            assert call.ordered is not None
            message = call.ordered

    def _on_done(self, call: HandlerCall) -> None:
        task, notification = self._tasks.pop(call), call.notification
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
