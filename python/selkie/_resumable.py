"""Async iterators that go on after a read was cancelled, for example by asyncio.wait_for."""

from __future__ import annotations

import dataclasses
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable
from typing import TypeVar

T = TypeVar("T")


@dataclasses.dataclass(frozen=True)
class Pause:
    """What a generator yields instead of awaiting. The pause may end early, so it checks its condition again."""

    wait: Callable[[], Awaitable[object]]


class Resumable(AsyncIterator[T]):
    """A cancellation ends an async generator for good if it arrives in one of its `await`s. So this class waits for it.
    The generator is async all the same, so that the event loop runs its clean-up, not the garbage collector."""

    def __init__(self, steps: AsyncGenerator[T | Pause, None]) -> None:
        self._steps = steps

    async def __anext__(self) -> T:
        while True:
            step = await self._steps.__anext__()
            if not isinstance(step, Pause):
                return step
            await step.wait()

    async def aclose(self) -> None:
        await self._steps.aclose()
