"""The private event loop of a BlockingCluster, and the calls that other threads make on it."""

from __future__ import annotations

import asyncio
import contextlib
import queue
import sys
import threading
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, TypeVar

from selkie._handle import NotRunning
from selkie._waiter import Waiter
from selkie._workers import Workers

Value = TypeVar("Value")

BLOCKED_SECONDS = 10  # longer than the event loop takes to free the member, with CALL_GRACE_SECONDS


class LoopThread:
    """Callers take no lock, for the reason that Waiter gives. A waiter enters `_waiters` before its call is scheduled,
    so either the scheduling fails, or the end of the event loop finds the waiter."""

    def __init__(self, workers: Workers) -> None:
        self.workers = workers
        self._loop = asyncio.new_event_loop()
        self._closing = self._loop.create_future()
        self._waiters: set[Waiter[Any]] = set()
        self._tasks: dict[Waiter[Any], asyncio.Task[None]] = {}  # only the event loop uses it
        self._is_joined = False
        self._thread = threading.Thread(target=self._serve, name="selkie-loop", daemon=True)
        try:
            self._thread.start()
        except KeyboardInterrupt:  # the thread may run, but the caller never gets this object to close it
            self._loop.call_soon_threadsafe(self._closing.set_result, None)
            raise

    # ---- On the event loop ----

    def _serve(self) -> None:
        try:
            self._loop.run_until_complete(self._run_until_closed())
        finally:
            self.workers.close()
            self._loop.close()
            for waiter in self._waiters.copy():
                waiter.set_exception(NotRunning())

    async def _run_until_closed(self) -> None:
        await self._closing
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        if tasks:  # the calls of other threads, which are about to fail
            await asyncio.wait(tasks, timeout=1)

    def _begin_call(self, function: Callable[[], Awaitable[Value]], waiter: Waiter[Value]) -> None:
        async def call() -> None:
            try:
                waiter.set_result(await function())
            except Exception as error:
                waiter.set_exception(error)

        if self._closing.done():
            waiter.set_exception(NotRunning())
            return
        task = self._tasks[waiter] = self._loop.create_task(call())
        task.add_done_callback(lambda _: self._tasks.pop(waiter))

    def _cancel_call(self, waiter: Waiter[Any]) -> None:
        if waiter in self._tasks:
            self._tasks[waiter].cancel()

    async def _close_after(self, last: Callable[[], Awaitable[None]]) -> None:
        try:
            await last()
        finally:
            if not self._closing.done():
                self._closing.set_result(None)

    # ---- On other threads ----

    def _schedule(self, callback: Callable[..., None], *arguments: Any) -> None:
        if sys.is_finalizing():  # the interpreter no longer runs other threads
            raise NotRunning()
        try:
            self._loop.call_soon_threadsafe(callback, *arguments)
        except RuntimeError:  # the event loop is closed
            raise NotRunning() from None

    @contextlib.contextmanager
    def _waiter(self) -> Iterator[Waiter[Any]]:
        """It fails with NotRunning when the event loop has ended."""
        waiter: Waiter[Any] = Waiter()
        try:
            self._waiters.add(waiter)
            yield waiter
        except BaseException:
            if not waiter.done():  # after KeyboardInterrupt
                with contextlib.suppress(NotRunning):
                    self._schedule(self._cancel_call, waiter)
            raise
        finally:
            self._waiters.discard(waiter)

    def run(self, function: Callable[[], Awaitable[Value]]) -> Value:
        """Calls a coroutine function on the event loop, and waits for its outcome."""
        waiter: Waiter[Value]
        with self._waiter() as waiter:
            self._schedule(self._begin_call, function, waiter)
            return waiter.result()

    def close(self, last: Callable[[], Awaitable[None]]) -> bool:
        """Runs `last` unless the event loop is closing, and waits until it has ended. Returns False if the event loop
        is blocked: it then does all that when it goes on. Several threads may call it."""
        with contextlib.suppress(NotRunning), self._waiter() as waiter:
            self._schedule(self._begin_call, lambda: self._close_after(last), waiter)
            if not self._wait_for_end():
                return False
            waiter.result()
        was_joined, self._is_joined = self._is_joined, True
        if not was_joined:  # joining takes a lock, so a signal handler that interrupts it must not join, too
            self._thread.join()
        return True

    def _wait_for_end(self) -> bool:
        """A signal handler may have interrupted code whose lock the event loop needs, such as that of a log handler.
        A deadline for the whole wait would also expire on a busy machine, so this one is for each turn."""
        if threading.current_thread() is self._thread:  # the garbage collector runs finalizers on any thread
            return False
        try:
            with self._waiter() as ended:
                while True:
                    with self._waiter() as turn:
                        self._schedule(turn.set_result, None)
                        turn.result(BLOCKED_SECONDS)
                    with contextlib.suppress(queue.Empty):
                        ended.result(BLOCKED_SECONDS / 10)
        except NotRunning:
            return True
        except queue.Empty:
            return False
