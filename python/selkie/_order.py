"""Lets the handlers of one sender's messages run one at a time, in order."""

from __future__ import annotations

import collections
import math
import threading
import time
from typing import Generic, Optional, TypeVar

from selkie._notifications import Message
from selkie._values import Address

Call = TypeVar("Call")


class MessageOrder(Generic[Call]):
    """A queue for each sender that has unfinished calls. The first call of a queue has the turn, and the others wait.
    Any thread may use it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._queues: dict[Address, collections.deque[tuple[Message, Call, float]]] = {}  # with the time of arrival
        self._is_closed = False

    def add(self, message: Message, call: Call) -> bool:
        """Returns whether the call has the turn. Otherwise end_turn returns it later."""
        entry = message, call, time.monotonic()
        with self._lock:
            queue = self._queues.get(message.sender)
            if queue is None:
                self._queues[message.sender] = collections.deque([entry])
                return True
            queue.append(entry)
            return False

    def peek(self, sender: Address) -> tuple[Optional[Call], int]:
        """Returns the call that has the turn unless it may no longer start, and the length of its queue."""
        with self._lock:
            queue = self._queues[sender]
            return None if self._is_closed else queue[0][1], len(queue)

    def end_turn(self, message: Message) -> Optional[Call]:
        """Returns the call that gets the turn, if there is one. Does nothing unless this message has the turn."""
        with self._lock:
            queue = self._queues.get(message.sender)
            if queue is None or queue[0][0] is not message or self._is_closed:
                return None
            queue.popleft()
            if queue:
                return queue[0][1]
            del self._queues[message.sender]
            return None

    def longest_wait(self) -> float:
        """Returns the seconds since the arrival of the oldest message that lacks the turn, or 0."""
        with self._lock:
            oldest = min((queue[1][2] for queue in self._queues.values() if len(queue) > 1), default=math.inf)
        return max(0, time.monotonic() - oldest)

    def close(self) -> None:
        """No waiting call starts from now on."""
        self._is_closed = True
