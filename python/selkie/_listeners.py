"""The loops `async for` over a cluster. Each loop gets every notification, through a bounded queue of its own."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import dataclasses
import logging
import weakref
from collections.abc import Callable
from typing import Any, Optional

from selkie._notifications import Incoming, Lost, Message, Missed, Notification, Request, receipt_of
from selkie._receipt import SharedReceipt

log = logging.getLogger("selkie")

QUEUE_BYTES_MAX = 16 << 20  # as in selkie/thread.h
LOST_BYTES_MAX = 128 << 20  # reports of lost messages come in bursts, as large as a send buffer
OVERHEAD_BYTES = 600  # of the Python objects of one notification


@dataclasses.dataclass
class Item:
    """A notification that one or more queues hold."""

    notification: Notification
    holders: int
    is_handled: bool = False  # a loop has gone past it
    release_shared: Optional[Callable[[], None]] = None  # of a SharedReceipt
    reject_ignored: Optional[Callable[[Any], None]] = None  # of a message that the program has to acknowledge

    @property
    def is_droppable(self) -> bool:
        """Messages and requests count towards max_incoming_bytes instead, so their senders wait."""
        return not isinstance(self.notification, (Message, Request))

    @property
    def size(self) -> int:
        return OVERHEAD_BYTES + len(self.notification.text) + len(getattr(self.notification, "payload", b""))

    def release(self) -> None:
        self.holders -= 1
        if self.holders > 0:
            return
        receipt = receipt_of(self.notification)
        if receipt is not None and not receipt.is_complete and not receipt.is_deferred:
            if self.reject_ignored is not None:
                self.reject_ignored(self.notification)
            else:
                receipt.free()
        if self.release_shared is not None:
            self.release_shared()


@dataclasses.dataclass
class Gap:
    """Stands for dropped notifications."""

    count: int = 0


class Queue:
    def __init__(self) -> None:
        self.entries: collections.deque[Item | Gap] = collections.deque()
        self.current: Optional[Item] = None  # what the loop is handling
        self.changed = asyncio.Event()
        self.is_waiting = False  # the loop waits for a notification
        self.reads = 0
        self.messages = 0  # how many entries are messages or requests
        self.iterators: weakref.WeakSet[Iterator] = weakref.WeakSet()
        self.task: Optional[asyncio.Task[Any]] = None  # of the loop
        self._bytes = {False: 0, True: 0}  # by whether they are reports of lost messages
        self._gap: Optional[Gap] = None  # until the program has read it, all that can be dropped is dropped

    @property
    def is_abandoned(self) -> bool:
        return not self.iterators and not self.is_waiting

    def put(self, item: Item) -> None:
        if item.is_droppable and not self._admits(item):
            if self._gap is None:
                self._gap = Gap()
                self.entries.append(self._gap)
            self._gap.count += 1
            item.release()
        else:
            self._count(item, 1)
            self.entries.append(item)
        self.changed.set()

    def take(self) -> Item:
        entry = self.entries.popleft()
        self.reads += 1
        if isinstance(entry, Item):
            self._count(entry, -1)
            return entry
        self._gap = None
        text = f"{entry.count} notifications were dropped, because the program did not read them in time"
        return Item(Missed(text, entry.count), holders=1)

    def take_all(self) -> list[Item]:
        return [self.take() for _ in range(len(self.entries))]

    def finish_current(self) -> None:
        item, self.current = self.current, None
        if item is not None:
            item.is_handled = True
            item.release()

    def _admits(self, item: Item) -> bool:
        if isinstance(item.notification, Lost):
            return self._bytes[True] + item.size <= LOST_BYTES_MAX
        return self._gap is None and self._bytes[False] + item.size <= QUEUE_BYTES_MAX

    def _count(self, item: Item, sign: int) -> None:
        if item.is_droppable:
            self._bytes[isinstance(item.notification, Lost)] += sign * item.size
        else:
            self.messages += sign


class Iterator:
    """One `async for`. Python has no call for the end of a loop, so its queue is abandoned when this is freed."""

    def __init__(self, listeners: Listeners, queue: Queue) -> None:
        self._listeners, self._queue = listeners, queue
        queue.iterators.add(self)

    def __del__(self) -> None:
        self._listeners.on_iterator_freed()

    def __aiter__(self) -> Iterator:
        return self

    async def __anext__(self) -> Notification:
        queue = self._queue
        queue.finish_current()
        while not queue.entries:
            if self._listeners.is_closed:
                raise StopAsyncIteration
            queue.changed.clear()
            queue.is_waiting = True
            try:
                await queue.changed.wait()
            finally:
                queue.is_waiting = False
        queue.current = queue.take()
        return queue.current.notification


class Listeners:
    """There is always a queue, so that a program with one loop at a time misses nothing before or between them."""

    def __init__(self) -> None:
        self.queues = [Queue()]
        self.was_iterated = False
        self.is_closed = False
        self._loop = asyncio.get_running_loop()
        self._unfinished: dict[asyncio.Task[Any], list[Item]] = {}
        self._has_warned_of_rejection = False

    def iterate(self) -> Iterator:
        """A loop inside another loop of the same task continues the outer loop, which cannot read meanwhile."""
        task = asyncio.current_task()
        self.was_iterated = True
        self._remove_abandoned()
        if task is not None:
            self._finish(task)
        queue = next((queue for queue in self.queues if queue.is_abandoned or queue.task is task), None)
        if queue is None:
            queue = Queue()
            self.queues.append(queue)
        queue.task = task
        return Iterator(self, queue)

    def put(self, notification: Notification, shared: Optional[SharedReceipt]) -> None:
        if len(self.queues) > 1:
            self._remove_abandoned()
        item = Item(notification, holders=len(self.queues))
        if shared is not None and self.was_iterated:  # otherwise the program may never have a loop
            item.release_shared = shared.hold()
        # Every member gets a message to all, so it is no loss if this program ignores it.
        if isinstance(notification, Message) and not notification.is_for_all:
            item.reject_ignored = self._reject_ignored
        for queue in self.queues:
            queue.put(item)

    def _reject_ignored(self, message: Message) -> None:
        if not self._has_warned_of_rejection:
            self._has_warned_of_rejection = True
            log.warning("%s is rejected, because no loop has called acknowledge() or defer() for it", message.text)
        message.reject()

    def close(self) -> list[Incoming]:
        """Ends all loops. Returns what no loop has seen, although a sender waits for it."""
        self.is_closed = True
        unseen = []
        for queue in self.queues:
            for item in queue.take_all():
                if item.holders == 1 and not item.is_handled and isinstance(item.notification, Incoming):
                    unseen.append(item.notification)
                elif item.reject_ignored is not None:
                    continue  # this loop might have handled the message, so it stays open for the next owner
                else:
                    item.release()
            queue.changed.set()
        return unseen

    def on_iterator_freed(self) -> None:
        """The garbage collector calls this, on any thread."""
        if len(self.queues) > 1:
            with contextlib.suppress(RuntimeError):  # the event loop is closed
                self._loop.call_soon_threadsafe(self._remove_abandoned)

    def _remove_abandoned(self) -> None:
        """A message or request that no other loop has seen or will see goes to a remaining loop."""
        for queue in [queue for queue in self.queues if queue.is_abandoned]:
            if len(self.queues) == 1:
                return
            self.queues.remove(queue)
            heir = next((other for other in self.queues if not other.is_abandoned), self.queues[0])
            if queue.current is not None:
                self._keep_unfinished(queue.task, queue.current)
            for item in queue.take_all():
                if item.holders == 1 and not item.is_handled and not item.is_droppable:
                    heir.put(item)
                else:
                    item.release()

    def _keep_unfinished(self, task: Optional[asyncio.Task[Any]], item: Item) -> None:
        """A loop has ended on this item, by `break` or by an exception. Python does not say which, so the item stays
        open until the task starts another loop or ends."""
        if task is None or not isinstance(item.notification, Incoming):
            item.release()
            return
        if task not in self._unfinished:
            task.add_done_callback(self._finish)
        self._unfinished.setdefault(task, []).append(item)

    def _finish(self, task: asyncio.Task[Any]) -> None:
        items = self._unfinished.pop(task, [])
        task.remove_done_callback(self._finish)
        if not items or self.is_closed:
            return
        error = task.exception() if task.done() and not task.cancelled() else None
        if error is not None:
            log.error("the task that handled %s failed", items[-1].notification.text, exc_info=error)
        for item in items:
            if isinstance(item.notification, Incoming) and (error is not None or task.cancelled()):
                item.notification.reject("the task that handled it has failed or was cancelled")
            item.release()
