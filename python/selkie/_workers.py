"""Threads for the handlers of BlockingCluster. ThreadPoolExecutor would refuse work as soon as the interpreter begins
to exit, when the member has yet to leave, and a handler that hangs would keep the process alive."""

from __future__ import annotations

import asyncio
import concurrent.futures
import queue
import threading
from collections.abc import Callable
from typing import Any, Optional

Job = tuple["concurrent.futures.Future[Any]", Callable[..., Any], tuple[Any, ...]]


def run_job(job: Job) -> None:
    future, function, arguments = job
    if not future.set_running_or_notify_cancel():
        return
    try:
        future.set_result(function(*arguments))
    except BaseException as error:  # SystemExit would end the event loop, and a future cannot hold StopIteration
        is_plain = isinstance(error, Exception) and not isinstance(error, StopIteration)
        future.set_exception(error if is_plain else RuntimeError(f"the function raised {error!r}"))


class Workers:
    """Call the methods on the event loop's thread."""

    def __init__(self, max_threads: int) -> None:
        self._max_threads = max_threads
        self._jobs: queue.SimpleQueue[Optional[Job]] = queue.SimpleQueue()
        self._idle = threading.Semaphore(0)
        self._threads = 0

    def run(self, function: Callable[..., Any], *arguments: Any) -> asyncio.Future[Any]:
        """Cancelling the result drops the call only if it has not begun."""
        if not self._idle.acquire(blocking=False) and self._threads < self._max_threads:
            threading.Thread(target=self._work, name="selkie-handler", daemon=True).start()
            self._threads += 1
        future: concurrent.futures.Future[Any] = concurrent.futures.Future()
        self._jobs.put((future, function, arguments))
        return asyncio.wrap_future(future)

    def close(self) -> None:
        for _ in range(self._threads):
            self._jobs.put(None)

    def _work(self) -> None:
        while (job := self._jobs.get()) is not None:
            run_job(job)
            del job  # a deferred request is rejected when its last reference is gone
            self._idle.release()
