"""How a thread waits for the event loop of a member."""

from __future__ import annotations

import queue
from typing import Generic, Optional, TypeVar, Union

Value = TypeVar("Value")


class Waiter(Generic[Value]):
    """The part of a future that one blocked thread needs. Only the first outcome counts.

    Unlike concurrent.futures.Future, it has no lock that the thread could hold while a signal handler interrupts it.
    That handler may wait for the event loop to stop the member, so the event loop must never wait for the thread."""

    def __init__(self) -> None:
        self._outcomes: queue.SimpleQueue[Union[Value, Exception]] = queue.SimpleQueue()
        self._is_done = False

    def done(self) -> bool:
        return self._is_done

    def set_result(self, result: Value) -> None:
        self._is_done = True
        self._outcomes.put(result)

    def set_exception(self, error: Exception) -> None:
        self._is_done = True
        self._outcomes.put(error)

    def result(self, timeout: Optional[float] = None) -> Value:
        """Raises queue.Empty after the timeout."""
        outcome = self._outcomes.get(timeout=timeout)
        if isinstance(outcome, Exception):
            raise outcome
        return outcome
