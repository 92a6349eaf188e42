"""Runs the handlers of BlockingCluster in threads. The thread of a handler also sends the outcome, which saves a
switch back to the event loop."""

from __future__ import annotations

import asyncio
import collections
import functools
import logging
import queue
import threading
import time
from collections.abc import Callable
from typing import Any, Optional

from selkie._handlers import CANCELLED, HandlerCall, Runner, check_deadline, deliver_result
from selkie._notifications import Change, Incoming, Message, Notification, receipt_of
from selkie._order import MessageOrder
from selkie._series import Series, Turn
from selkie._values import Address

log = logging.getLogger("selkie")

Job = Callable[[], Optional[bool]]  # if it returns True, it runs again after the jobs that are waiting

FINISH_POLL_SECONDS = 0.002  # only a member that leaves waits for handlers, so they never wake the event loop
ORDER_TIMEOUT_SECONDS = 10  # how far a handler may fall behind before its changes no longer wait for each other


def call_in_thread(function: Callable[..., Any], *arguments: Any) -> Any:
    """Raises only plain exceptions: SystemExit would end the thread, and a future cannot hold StopIteration."""
    try:
        return function(*arguments)
    except BaseException as error:
        if isinstance(error, Exception) and not isinstance(error, StopIteration):
            raise
        raise RuntimeError(f"the function raised {error!r}") from error


def run_job(job: Callable[..., Optional[bool]], *arguments: Any) -> Optional[bool]:
    try:
        return job(*arguments)
    except Exception:  # nothing would replace this thread
        log.exception("the outcome of a handler cannot be reported")
        return None


class Workers:
    """A thread pool. ThreadPoolExecutor would refuse work as soon as the interpreter begins to exit, when the member
    has yet to leave, and a handler that hangs would keep the process alive. Use it on the event loop."""

    def __init__(self, max_threads: int) -> None:
        self.max_threads = max_threads
        self._jobs: queue.SimpleQueue[Optional[Job]] = queue.SimpleQueue()
        self._idle: list[None] = []  # one entry per idle thread: a counter that needs no lock
        self._threads = 0

    def submit(self, job: Job) -> None:
        if self._idle:
            self._idle.pop()
        elif self._threads < self.max_threads:
            threading.Thread(target=self._work, name="selkie-handler", daemon=True).start()
            self._threads += 1
        self._jobs.put(job)

    def close(self) -> None:
        for _ in range(self._threads):
            self._jobs.put(None)

    def _work(self) -> None:
        while (job := self._jobs.get()) is not None:
            if run_job(job):
                self._jobs.put(job)
                continue
            del job  # a deferred request is rejected when its last reference is gone
            self._idle.append(None)


class ChangeQueue:
    """Runs the calls of one handler in order, in a thread of its own. A handler may be slow, or wait for a later
    change. So while the oldest unfinished call is overdue, the others go to the pool. Use it on the event loop."""

    def __init__(self, run: Callable[[HandlerCall], None], submit_to_pool: Callable[[HandlerCall], None]) -> None:
        self._run = run
        self._submit_to_pool = submit_to_pool
        self._thread = Workers(1)
        self._lock = threading.Lock()  # for _calls
        # The calls with their deadlines. The first one is running, or is about to run.
        self._calls: collections.deque[tuple[HandlerCall, float]] = collections.deque()
        self._timer: Optional[asyncio.TimerHandle] = None
        self._warned_about: Optional[HandlerCall] = None

    def submit(self, call: HandlerCall) -> None:
        with self._lock:
            if not self._calls:
                self._thread.submit(self._run_all)  # before the call is added, because starting the thread can fail
            self._calls.append((call, time.monotonic() + ORDER_TIMEOUT_SECONDS))
        if self._timer is None:
            self._check_deadline()

    def close(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._thread.close()

    def _run_all(self) -> None:
        with self._lock:
            call, _ = self._calls[0]
        while True:
            run_job(self._run, call)
            with self._lock:
                self._calls.popleft()
                if not self._calls:
                    return
                call, _ = self._calls[0]

    def _check_deadline(self) -> None:
        self._timer = None
        with self._lock:
            if len(self._calls) < 2:
                return
            running, deadline = self._calls[0]
            time_left = deadline - time.monotonic()
            if time_left > 0:
                self._timer = asyncio.get_running_loop().call_later(time_left, self._check_deadline)
                return
            first, *waiting = self._calls
            self._calls = collections.deque([first])
        if running is not self._warned_about:
            self._warned_about = running
            log.warning("a handler is over %g s behind, so it gets its changes out of order", ORDER_TIMEOUT_SECONDS)
        for call, _ in waiting:
            self._submit_to_pool(call)


class ThreadRunner(Runner):
    """A thread cannot be cancelled, so a cancelled call is only forgotten: it does not begin, or its outcome is
    ignored. A member that leaves still waits for it."""

    def __init__(self, workers: Workers) -> None:
        super().__init__()
        self._running: set[HandlerCall] = set()
        self._workers = workers
        self._message_workers = Workers(workers.max_threads)  # so that slow messages hold up no request
        self._order = MessageOrder()
        self._batch_threads: set[int] = set()  # those in _run_queue, whose handlers may have given up their turns
        self._change_queues: dict[int, ChangeQueue] = {}  # by the ID of the function, which need not be hashable
        self._is_closed = False

    def _submit(self, call: HandlerCall) -> None:
        if not isinstance(call.notification, Change) or self._is_closed:
            self._submit_to_pool(call)
            return
        key = id(call.function)
        if key not in self._change_queues:
            self._change_queues[key] = ChangeQueue(self._run, self._submit_to_pool)
        try:
            self._change_queues[key].submit(call)
        except RuntimeError as error:
            self._fail_without_thread(call, error)

    def _submit_to_pool(self, call: HandlerCall) -> None:
        workers = self._message_workers if isinstance(call.notification, Message) else self._workers
        try:
            workers.submit(functools.partial(self._run, call))
        except RuntimeError as error:
            self._fail_without_thread(call, error)

    def start_in_order(self, series: Series) -> None:
        self._submit_queue(self._order.add(series))

    def waiting_since(self) -> float:
        return self._order.waiting_since()

    def end_turns(self) -> None:
        self._order.close()

    def _pass_turn(self, message: Message) -> None:
        self._submit_queue(self._order.end_turn(message))

    def _submit_queue(self, turn: Optional[Turn]) -> None:
        """Finds a thread for the message that has got the turn, and for the later ones."""
        while turn is not None:
            _, message = turn
            try:
                self._message_workers.submit(functools.partial(self._run_queue, message.sender))
                return
            except RuntimeError as error:  # the process cannot start another thread
                self._report_failure(message, error)
                turn = self._order.end_turn(message)

    def _run_queue(self, sender: Address) -> bool:
        """Handles the messages that wait now as one batch, so a stream rarely has to wake a thread. Returns whether
        more have arrived. They queue for a thread again, so that busy senders cannot keep all threads."""
        self._batch_threads.add(threading.get_ident())
        turn, waiting = self._order.peek(sender)
        for _ in range(1 + waiting):
            if turn is None:
                break
            function, message = turn
            self._run_message(function, message)
            turn = self._order.end_turn(message)
        self._batch_threads.remove(threading.get_ident())
        return turn is not None

    def _run_message(self, function: Callable[[Any], Any], message: Message) -> None:
        """Unlike other calls, a message has no deadline, result or cancellation, so it needs no HandlerCall."""
        receipt = receipt_of(message)
        assert receipt is not None
        receipt.on_deferred = self._on_deferred
        try:
            function(message)
            if not receipt.is_deferred and not self._is_closed:
                receipt.free()
        except BaseException as error:  # SystemExit too would end the thread, with the turn
            if not self._is_closed:
                run_job(self._report_failure, message, error)

    def _fail_without_thread(self, call: HandlerCall, error: RuntimeError) -> None:
        """The process cannot start another thread."""
        self._forget(call)
        self._report_failure(call.notification, error)

    def _run(self, call: HandlerCall) -> None:
        self._running.add(call)
        try:
            if call not in self._calls:
                return
            check_deadline(call.notification)
            result = call_in_thread(call.function, call.notification)
            if self._wants_outcome(call):
                deliver_result(call.notification, result)
        except Exception as error:
            if self._wants_outcome(call):
                self._report_failure(call.notification, error)
        finally:
            self._forget(call)
            self._running.discard(call)

    def _wants_outcome(self, call: HandlerCall) -> bool:
        return call in self._calls and not self._is_closed

    def _cancel(self, call: HandlerCall) -> None:
        assert isinstance(call.notification, Incoming)
        self._forget(call)
        call.notification.reject(CANCELLED)

    async def finish(self, kinds: tuple[type[Notification], ...], timeout: float) -> None:
        end = time.monotonic() + timeout
        while time.monotonic() < end and self.is_busy_with(kinds):
            await asyncio.sleep(FINISH_POLL_SECONDS)

    def is_busy_with(self, kinds: tuple[type[Notification], ...]) -> bool:
        if Message in kinds and (not self._order.is_empty or self._batch_threads):
            return True
        return any(isinstance(call.notification, kinds) for call in self._calls.copy() | self._running.copy())

    def close(self, spared: Optional[asyncio.Task[Any]]) -> list[asyncio.Task[None]]:
        self.is_leaving = self._is_closed = True
        self.end_turns()
        # The last notifications, such as Lost, still reach their handlers, unless they would have to wait for a thread.
        # Changes and messages have threads of their own, so their backlog must not cost the other handlers their calls.
        calls = self._calls.copy()
        changes = {call for call in calls if isinstance(call.notification, Change)}
        messages = {call for call in calls if isinstance(call.notification, Message)}
        for group in changes, messages, calls - changes - messages:
            has_backlog = len(group) > self._workers.max_threads
            for call in group:
                if has_backlog or isinstance(call.notification, Incoming):
                    self._forget(call)
        for change_queue in self._change_queues.values():
            change_queue.close()
        self._message_workers.close()
        return []
