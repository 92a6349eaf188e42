"""Runs a task while this member leads an election."""

from __future__ import annotations

import asyncio
import dataclasses
import logging
import math
from collections.abc import Awaitable, Callable
from typing import Any, Optional

from selkie._convert import c_text
from selkie._handle import Handle
from selkie._native import ffi, lib
from selkie._values import Election

log = logging.getLogger("selkie")

# The task is cancelled when only this much of the lease is left, so that it stops before the next leader starts. A
# healthy leader always has more than three times as much.
LEASE_MARGIN_SECONDS = 0.5
RECHECK_SECONDS = 0.1  # no notification tells that a short lease was renewed after all
CLEANUP_SECONDS_MIN = 10  # from a cancellation of the task until the next, however short stop_timeout is
TURNS_FOR_RESULTS = 20  # a result needs about three turns of the event loop for each wait_for that it passes


@dataclasses.dataclass(frozen=True)
class LeaderJob:
    election: str
    options: dict[str, Any]  # the fields of struct selkie_node_election_options
    function: Callable[[int], Awaitable[None]]


def own_term(election: Optional[Election]) -> int:
    """Returns 0 unless this member holds the lease."""
    leader = election.leader if election is not None else None
    return leader.term if leader is not None and leader.is_self else 0


def working_seconds(election: Optional[Election]) -> float:
    """Returns how long the leader may go on working without a renewal."""
    if election is None or not own_term(election) or election.must_stop:
        return 0
    return max(0, election.lease - LEASE_MARGIN_SECONDS)


class Leadership:
    def __init__(self, handle: Handle, job: LeaderJob) -> None:
        handle.join_election(job.options)
        self._handle, self._job = handle, job
        self._name = c_text("the election", job.election)
        self._changed = asyncio.Event()
        self._is_resigning = False
        self.task = asyncio.create_task(self._supervise())
        self.task.add_done_callback(self._on_ended)

    def notify(self) -> None:
        """The election may have changed."""
        self._changed.set()

    def resign(self) -> None:
        """Makes `task` end as soon as the work has stopped."""
        self._is_resigning = True
        self._handle.call(lib.selkie_thread_set_candidate, self._name, False)
        self.notify()

    def _on_ended(self, task: asyncio.Task[None]) -> None:
        """A program may cancel all tasks. This member must not lead without running the work."""
        if self._handle.is_running:
            self.resign()

    async def _wait(self, seconds: float) -> None:
        timer = asyncio.get_running_loop().call_later(seconds, self.notify) if seconds < math.inf else None
        try:
            await self._changed.wait()
        finally:
            self._changed.clear()
            if timer is not None:
                timer.cancel()

    async def _supervise(self) -> None:
        worked_term = 0
        while True:
            election = self._handle.election(self._job.election)
            term = own_term(election)
            if working_seconds(election) > 0 and not self._is_resigning:
                is_handing_over = term == worked_term and self._hand_over()
                if not is_handing_over:
                    worked_term = term
                    await self._lead(term)
            if term != 0:  # no work runs here. This has no effect unless the term has to end, or has ended
                self._handle.call(lib.selkie_thread_confirm_stop, self._name, term)
            if self._is_resigning:
                return
            await self._wait(RECHECK_SECONDS if term != 0 else math.inf)

    def _hand_over(self) -> bool:
        """A late renewal has cancelled the task in this term. If this machine is the cause, that can repeat for ever
        without ending the lease. Returns False if no other candidate is alive."""
        failed: int = self._handle.call(lib.selkie_thread_transfer_leader, self._name, ffi.NULL)
        if failed == 0:
            log.warning("election %s: handing over, because a late renewal has cancelled the task", self._job.election)
        return failed == 0

    async def _lead(self, term: int) -> None:
        work = asyncio.create_task(self._work_for(term))
        work.add_done_callback(lambda _: self.notify())
        try:
            while not work.done() and not self._is_resigning:
                election = self._handle.election(self._job.election)
                if own_term(election) != term or working_seconds(election) == 0:
                    break
                await self._wait(working_seconds(election))
            if work.done():
                self._handle.call(lib.selkie_thread_step_down, self._name, term)
        finally:
            self._cancel_until_done(work, term)
            await asyncio.wait([work])

    def _cancel_until_done(self, work: asyncio.Task[None], term: int) -> None:
        """A cancellation can get lost, as in asyncio.wait_for before Python 3.12. That looks like a slow clean-up, so
        the next cancellation comes late. It comes from a timer, because stopping the member cancels `task`."""
        if not work.cancel():
            return
        seconds = max(self._job.options["stop_timeout_us"] / 1e6, CLEANUP_SECONDS_MIN)
        timer = work.get_loop().call_later(seconds, self._on_overdue, work, term, TURNS_FOR_RESULTS)
        work.add_done_callback(lambda _: timer.cancel())

    def _on_overdue(self, work: asyncio.Task[None], term: int, turns: int) -> None:
        """On a busy machine, timers fire together. wait_for drops a cancellation that comes with a result, so the task
        first gets some turns of the event loop to take its results."""
        if work.done():
            return
        if turns > 0:
            work.get_loop().call_soon(self._on_overdue, work, term, turns - 1)
            return
        log.error("the leader's task of the election %r still runs after term %d", self._job.election, term)
        self._cancel_until_done(work, term)

    async def _work_for(self, term: int) -> None:
        try:
            await self._job.function(term)
        except Exception:
            log.exception("the leader's task of the election %r failed in term %d", self._job.election, term)
