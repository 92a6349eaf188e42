"""Detects a loop `async for` over a cluster that hangs while the event loop runs. The C library detects a blocked
event loop, but cannot see the queues of the listeners, nor the messages that wait for their senders' earlier ones."""

from __future__ import annotations

import asyncio
import logging
import time

from selkie._handle import Handle
from selkie._handlers import Runner
from selkie._listeners import Listeners, Queue
from selkie._native import lib

log = logging.getLogger("selkie")

CHECKS_PER_TIMEOUT = 5


def is_pending(queue: Queue, releases: bool) -> bool:
    """With `releases`, a loop that hangs in its body counts even if nothing waits for it: it may be the leader."""
    return not queue.is_waiting and (queue.messages > 0 or (releases and not queue.is_abandoned))


class StallWatch:
    """Uses timers, because a task would keep a program waiting that gathers asyncio.all_tasks()."""

    def __init__(self, handle: Handle, listeners: Listeners, runner: Runner, timeout: float, releases: bool) -> None:
        self._handle, self._listeners, self._timeout, self._releases = handle, listeners, timeout, releases
        self._idle: dict[tuple[Queue, int], int] = {}  # for how many checks a pending queue has had this count of reads
        self._runner = runner
        self._is_stalled = self._is_released = self._has_warned_of_order = False
        self._schedule()

    def close(self) -> None:
        self._timer.cancel()

    def _schedule(self) -> None:
        self._timer = asyncio.get_running_loop().call_later(self._timeout / CHECKS_PER_TIMEOUT, self._check)

    def _check(self) -> None:
        if not self._handle.is_running:
            return
        self._schedule()
        self._check_order()
        self._check_listeners()

    def _check_order(self) -> None:
        if not self._has_warned_of_order and time.monotonic() - self._runner.waiting_since() >= self._timeout:
            self._has_warned_of_order = True
            log.warning(
                "a message has waited for %g s, because one sender's messages are handled one at a time: "
                "if their order does not matter, use on_message(name, concurrent=True)",
                self._timeout,
            )

    def _check_listeners(self) -> None:
        pending = [(queue, queue.reads) for queue in self._listeners.queues if is_pending(queue, self._releases)]
        self._idle = {key: self._idle.get(key, -1) + 1 for key in pending}
        is_stalled = any(checks >= CHECKS_PER_TIMEOUT for checks in self._idle.values())
        if is_stalled and not self._is_stalled:
            effect = "this member gives up its keys and leadership" if self._releases else "senders are waiting"
            log.warning("the program has not read its notifications for %g s: %s", self._timeout, effect)
        elif self._is_stalled and not is_stalled:
            log.info("the program reads its notifications again")
        self._is_stalled = is_stalled
        if self._releases and self._is_released != is_stalled:
            has_changed = self._handle.call(lib.selkie_thread_set_available, not is_stalled) == 0
            self._is_released ^= has_changed
