"""One run of a member on an event loop, from its start until it has left."""

from __future__ import annotations

import asyncio
import contextlib
import queue
import time
from typing import Optional

from selkie._convert import c_duration
from selkie._dispatcher import Dispatcher
from selkie._enums import ErrorCode, State
from selkie._errors import Error
from selkie._handle import Handle, NotRunning
from selkie._handlers import Handler, Registry, Runner
from selkie._kv_events import read_native_status
from selkie._leadership import LeaderJob, Leadership
from selkie._native import ffi, lib
from selkie._notifications import Message, OwnersChange, Request
from selkie._options import Options
from selkie._stall import StallWatch
from selkie._waiter import Waiter

LISTENER_GRACE_SECONDS = 1  # for a program to start its first loop
LINK_SECONDS = 0.25  # after the join, for the store to find another member that has one
SYNC_SECONDS = 2  # after the join, for the store to catch up with that member
STORE_POLL_SECONDS = 0.01  # no notification reports a link
CLEANUP_SECONDS = 1  # for cancelled handlers, and for an event loop that is late


def is_receiver(handler: Handler) -> bool:
    """A program that follows the owners of keys wants its share of them, even if it gets no messages."""
    return handler.kind in (Message, Request, OwnersChange)


class Session:
    def __init__(self, options: Options, registry: Registry, runner: Runner, may_listen: bool) -> None:
        """With `may_listen`, the member accepts messages at first, because a loop can begin only after the start."""
        self.loop = asyncio.get_running_loop()
        self._has_receiver = options.node["owns_among"] != ffi.NULL or any(map(is_receiver, registry.handlers))
        self._accepts_messages = self._has_receiver or may_listen
        self.handle = Handle(options, self._accepts_messages)
        self.dispatcher = Dispatcher(self.handle, registry, runner, self._on_change)
        self._options, self._registry = options, registry
        self._changed = asyncio.Event()
        self._leaderships: list[Leadership] = []
        self._leaving: Optional[asyncio.Task[None]] = None
        self._was_delivered: Optional[bool] = None  # set once the member is stopped
        self._has_cut_off_request = False  # the library does not count a request that has expired
        timeout, releases = options.thread["stall_timeout_us"] / 1e6, options.thread["release_when_stalled"]
        self._stall_watch = StallWatch(self.handle, self.dispatcher.listeners, runner, timeout, releases)

    def add_leader_job(self, job: LeaderJob) -> None:
        self._leaderships.append(Leadership(self.handle, job))

    def _on_change(self) -> None:
        self._changed.set()
        for leadership in self._leaderships:
            leadership.notify()

    # ---- Accepting messages ----

    def accept_messages(self) -> None:
        """The program has got a handler or a listener. Any thread may call this."""
        self._has_receiver = True
        if not self._accepts_messages:
            self._announce_acceptance(True)

    def keep_keys(self) -> None:
        """The program acts on the keys that it owns now, so they must not move when the time for a first loop ends."""
        if self._accepts_messages:
            self._has_receiver = True

    def _decline_messages_without_receiver(self) -> None:
        if self._accepts_messages and not self._has_receiver:
            self._announce_acceptance(False)
            if self._has_receiver:  # another thread has added a handler meanwhile
                self._announce_acceptance(True)

    def _announce_acceptance(self, accepts: bool) -> None:
        try:
            self.handle.run(lib.set_accepts_messages, accepts)
        except NotRunning:
            return
        except Error as error:
            if error.code not in (ErrorCode.LEAVING, ErrorCode.FORKED):
                raise
        self._accepts_messages = accepts

    # ---- Joining ----

    async def _wait_while(self, state: State) -> None:
        while self.handle.is_running and self.handle.state() == state:
            self._changed.clear()
            await self._changed.wait()

    async def wait_until_joined(self) -> None:
        await self._wait_while(State.JOINING)
        if "kv_size" in self._options.thread:
            await self._wait_for_store()

    async def _wait_for_store(self) -> None:
        """The entries arrive a moment after the join, and until then reads miss them, and `setdefault` raises.
        The wait is short, because requests already arrive, and the program may add their handlers only afterwards."""
        joined_at = time.monotonic()
        timeout = LINK_SECONDS
        while self.handle.is_running and self.handle.state() == State.JOINED:
            status = read_native_status(self.handle)
            if status.links > 0:
                timeout = SYNC_SECONDS
            if status.is_synced or time.monotonic() - joined_at >= timeout:
                return
            await asyncio.sleep(STORE_POLL_SECONDS)

    def watch_for_listener(self) -> None:
        self.loop.call_later(LISTENER_GRACE_SECONDS, self._check_for_listener)

    def _check_for_listener(self) -> None:
        """A program without handlers may start its first loop at any time, and gets all that has arrived by then."""
        if not self.handle.is_running:
            return
        self._decline_messages_without_receiver()
        if self._registry.handlers or self._leaderships or self.dispatcher.listeners.was_iterated:
            self.dispatcher.stop_expecting_listener()
        else:
            self.watch_for_listener()

    # ---- Leaving ----

    def _leaving_task(self) -> asyncio.Task[None]:
        if self._leaving is None:
            self._leaving = asyncio.create_task(self._leave())
        return self._leaving

    async def _leave(self) -> None:
        """The work of a leader stops before the lead is given up. Running handlers finish before the node leaves: then
        they could no longer send, and the next owners would handle their messages again."""
        timeout = self._options.leave_timeout
        start = time.monotonic()
        self.dispatcher.runner.is_leaving = True
        for leadership in self._leaderships:
            leadership.resign()
        await self.dispatcher.runner.finish((Message, Request), timeout / 2)
        self.dispatcher.runner.end_turns()  # a later message could change state that has already been handed over
        if self._leaderships:
            rest = max(0, start + timeout / 2 - time.monotonic())
            await asyncio.wait([leadership.task for leadership in self._leaderships], timeout=rest)
        await self._hand_over((start + timeout - time.monotonic()) / 2)
        if self.handle.is_running:
            self._release_interrupted_requests()
            self._start_leaving(start + timeout - time.monotonic())
            await self._wait_while(State.LEAVING)
        if self.handle.is_running:
            await self.dispatcher.drain()  # the last responses and reports of lost messages

    async def _hand_over(self, timeout: float) -> None:
        """Gives up the keys while the member can still send, so that the handlers of OwnersChange can move their state.
        They are called from here, because the library sends no notification if the member had no keys to give up."""
        handlers = [handler for handler in self._registry.handlers if handler.kind is OwnersChange]
        if not handlers or not self.handle.is_running or self.handle.state() != State.JOINED:
            return
        if self.handle.call(lib.selkie_thread_set_available, False) != 0:
            return
        for handler in handlers:
            self.dispatcher.runner.start(handler, OwnersChange("this member gives up its keys"), 0)
        await self.dispatcher.runner.finish((OwnersChange,), timeout)

    def _release_interrupted_requests(self) -> None:
        """Otherwise their requesters would wait until this member has left."""
        if self.dispatcher.runner.has_interrupted_requests and self.handle.is_running:
            self.handle.call(lib.selkie_thread_set_available, False)

    def _start_leaving(self, seconds: float) -> None:
        self.handle.call(lib.selkie_thread_leave, c_duration("the timeout", max(0, seconds)))  # fails the second time

    async def stop(self) -> bool:
        """Returns whether everything was delivered. If this is cancelled, the member still says that it leaves."""
        self.dispatcher.close_listeners()
        try:
            await asyncio.shield(self._leaving_task())
            await asyncio.sleep(0)  # the handlers of the last notifications
        finally:
            self._has_cut_off_request |= self.dispatcher.runner.is_busy_with((Request,))
            cancelled = self.dispatcher.runner.close(spared=asyncio.current_task())
            was_delivered = self.close(min(CLEANUP_SECONDS, self._options.leave_timeout))
        cancelled += [leadership.task for leadership in self._leaderships]
        if cancelled:
            await asyncio.wait(cancelled, timeout=CLEANUP_SECONDS)
        return was_delivered

    def close(self, timeout: Optional[float] = None) -> bool:
        """Stops the member without the help of the event loop, which must not run on another thread."""
        if self._was_delivered is None:
            self._was_delivered = False
            self.dispatcher.runner.end_turns()
            if not self.loop.is_closed():
                self._stall_watch.close()
                for leadership in self._leaderships:
                    leadership.task.cancel()
                self._changed.set()
            self._release_interrupted_requests()
            self.dispatcher.close()
            is_complete = self.handle.stop(self._options.leave_timeout if timeout is None else timeout)
            has_lost = self.dispatcher.has_lost_while_leaving or self._has_cut_off_request
            self._was_delivered = is_complete and not has_lost
        return self._was_delivered

    def leave_from_another_thread(self) -> None:
        """Blocks until the member has left, also if its event loop is blocked or does not run."""
        waiter: Waiter[asyncio.Task[None]] = Waiter()
        with contextlib.suppress(queue.Empty, asyncio.CancelledError, RuntimeError):
            if self.loop.is_running():
                self.loop.call_soon_threadsafe(lambda: self._leaving_task().add_done_callback(waiter.set_result))
                leaving = waiter.result(min(self._options.leave_timeout, 3600) + CLEANUP_SECONDS)
                leaving.result()
        with contextlib.suppress(NotRunning):
            self._start_leaving(min(CLEANUP_SECONDS, self._options.leave_timeout))
            while self.handle.state() != State.LEFT:
                time.sleep(0.01)
