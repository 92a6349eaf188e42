"""The queues in which the messages of a BlockingCluster wait for their senders' earlier messages."""

from __future__ import annotations

import collections
import math
import threading
import time
from typing import Optional

from selkie._notifications import Message
from selkie._series import Series, Turn
from selkie._values import Address


class SenderQueue:
    def __init__(self) -> None:
        self.turn: Optional[Turn] = None
        self.waiting: collections.deque[tuple[Series, float]] = collections.deque()  # with the time of arrival
        self.count = 0  # of the waiting messages

    def advance(self) -> Turn:
        series, _ = self.waiting[0]
        series.count -= 1
        self.count -= 1
        if series.count == 0:
            self.waiting.popleft()
        self.turn = next(series.turns)
        return self.turn


class MessageOrder:
    """Has a queue for each sender with unfinished messages, of which one has the turn. Any thread may use it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._queues: dict[Address, SenderQueue] = {}
        self._is_closed = False

    @property
    def is_empty(self) -> bool:
        return not self._queues

    def add(self, series: Series) -> Optional[Turn]:
        """Returns the turn of the first message, unless that has to wait. end_turn returns the later turns."""
        with self._lock:
            queue = self._queues.get(series.sender)
            if queue is None:
                queue = self._queues[series.sender] = SenderQueue()
            queue.waiting.append((series, time.monotonic()))
            queue.count += series.count
            return queue.advance() if queue.turn is None else None

    def peek(self, sender: Address) -> tuple[Optional[Turn], int]:
        """Returns the current turn unless it may no longer start, and how many messages wait after it."""
        with self._lock:
            queue = self._queues[sender]
            return None if self._is_closed else queue.turn, queue.count

    def end_turn(self, message: Message) -> Optional[Turn]:
        """Returns the next turn, if there is one. Does nothing unless this message has the turn."""
        with self._lock:
            queue = self._queues.get(message.sender)
            if queue is None or queue.turn is None or queue.turn[1] is not message or self._is_closed:
                return None
            if queue.waiting:
                return queue.advance()
            del self._queues[message.sender]
            return None

    def waiting_since(self) -> float:
        """Returns when the oldest message without a turn arrived, by time.monotonic, or infinity."""
        with self._lock:
            return min((queue.waiting[0][1] for queue in self._queues.values() if queue.waiting), default=math.inf)

    def close(self) -> None:
        """No waiting message starts from now on."""
        self._is_closed = True
