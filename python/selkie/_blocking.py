"""The member for programs without asyncio. It runs a private event loop in a thread."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import inspect
import threading
from collections.abc import Callable, Coroutine, Iterable
from typing import Any, Optional, TypeVar, Union

from selkie import _exit
from selkie._base import BaseCluster, TagFilter, c_election, member_request, owner_request, query_call
from selkie._convert import Content, c_duration
from selkie._enums import State
from selkie._handle import NotRunning
from selkie._kv import BlockingKv
from selkie._leadership import LeaderJob
from selkie._native import lib
from selkie._options import Seeds, c_seeds
from selkie._resumable import Resumable
from selkie._session import Session
from selkie._values import Receiver, Reply
from selkie._workers import ThreadRunner, Workers, call_in_thread

LeaderFunction = TypeVar("LeaderFunction", bound=Callable[[int, threading.Event], None])
Value = TypeVar("Value")

HANDLER_THREADS_MAX = 32


async def lead_in_thread(function: Callable[[int, threading.Event], None], term: int) -> None:
    outcome: concurrent.futures.Future[None] = concurrent.futures.Future()
    stop = threading.Event()

    def lead() -> None:
        if not outcome.set_running_or_notify_cancel():
            return
        try:
            outcome.set_result(call_in_thread(function, term, stop))
        except Exception as error:
            outcome.set_exception(error)

    threading.Thread(target=lead, name="selkie-handler", daemon=True).start()
    work = asyncio.wrap_future(outcome)
    try:
        await asyncio.shield(work)
    finally:
        stop.set()
        while not work.done():  # a thread cannot be cancelled, and the next term must not start a second one
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.wait([work])
        work.result()


class LoopThread:
    def __init__(self) -> None:
        self.workers = Workers(HANDLER_THREADS_MAX)
        self._loop = asyncio.new_event_loop()
        self._lock = threading.RLock()  # orders calls before the closing. A signal handler may enter it again
        self._is_open = True
        self._closing = self._loop.create_future()
        self._ended: concurrent.futures.Future[None] = concurrent.futures.Future()
        self._thread = threading.Thread(target=self._serve, name="selkie-loop", daemon=True)
        self._thread.start()

    async def _run_until_closed(self) -> None:
        await self._closing
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        if tasks:  # the calls of other threads, which are about to fail
            await asyncio.wait(tasks, timeout=1)
        await asyncio.sleep(0)  # the callbacks that pass on their results

    def _serve(self) -> None:
        try:
            self._loop.run_until_complete(self._run_until_closed())
        finally:
            self.workers.close()
            self._loop.close()
            self._ended.set_result(None)

    def run(self, coroutine: Coroutine[Any, Any, Value]) -> Value:
        with self._lock:
            if not self._is_open:
                coroutine.close()
                raise NotRunning()
            future = asyncio.run_coroutine_threadsafe(coroutine, self._loop)
        try:
            either: list[concurrent.futures.Future[Any]] = [future, self._ended]
            concurrent.futures.wait(either, return_when=concurrent.futures.FIRST_COMPLETED)
            if not future.done():
                raise NotRunning()
            return future.result()
        finally:
            if not self._ended.done():
                future.cancel()  # after KeyboardInterrupt

    def close(self) -> None:
        """Several threads may call it."""
        with self._lock:
            was_open, self._is_open = self._is_open, False
            if was_open:
                self._loop.call_soon_threadsafe(self._closing.set_result, None)
        self._thread.join()


class BlockingCluster(BaseCluster):
    """A cluster member for Flask, Django, Celery and scripts. It joins on start() or on entering `with`, and leaves on
    stop(), at the end of `with`, or when the process exits. Any thread may call its methods, which are those of Cluster
    without `await`. Handlers are plain functions, and run in up to 32 threads."""

    _thread: LoopThread

    def _check_handler(self, function: Callable[..., Any]) -> None:
        super()._check_handler(function)
        if inspect.iscoroutinefunction(function):
            raise TypeError("a handler of BlockingCluster must be a plain `def`: use selkie.Cluster for `async def`")

    # ---- Life cycle ----

    def start(self) -> None:
        """Starts the member, and waits until it has joined, or is alone after join_timeout."""
        if self._is_running:
            raise RuntimeError("this member is already running")
        self._session, self._thread = None, LoopThread()
        try:
            session = self._thread.run(self._start_session())
            _exit.register(session, self._options.leave_on_sigterm)
            self._thread.run(session.wait_until_joined())
        except BaseException:
            self.stop()
            self._thread.close()
            raise

    async def _start_session(self) -> Session:
        session = self._session = Session(self._options, self._registry, ThreadRunner(self._thread.workers))
        session.dispatcher.stop_expecting_listener()
        for job in self._leader_jobs:
            session.add_leader_job(job)
        return session

    def stop(self) -> bool:
        """Leaves the cluster, and returns False if something was lost meanwhile or remained unfinished."""
        session = self._session
        if session is None or session.handle.is_forked:
            return True
        try:
            if session.handle.is_running:
                self._thread.run(session.stop())
        except NotRunning:  # another thread has stopped it
            pass
        self._thread.close()
        _exit.unregister(session)
        return session.close()

    def __enter__(self) -> BlockingCluster:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def join(self, seeds: Seeds) -> State:
        """Replaces the seeds of a running member, waits as start does, and returns the state."""
        self._handle.run(lib.selkie_thread_join, c_seeds(seeds))
        self._thread.run(self._started().wait_until_joined())
        return self.state

    def _running(self) -> Session:
        self._handle.state()  # raises in the child of a fork, which has no event loop that would answer
        return self._started()

    # ---- Requests and queries ----

    def request(self, to: Receiver, name: str, payload: Content = b"", number: int = 0, *, timeout: float = 5) -> bytes:
        """Sends a request to a member, and returns the response. It fails as Cluster.request does."""
        call = member_request(self._c_member(to), name, payload, number, timeout)
        return self._started().dispatcher.pending.request_and_block(call)

    def request_owner(
        self,
        key: Content,
        name: str,
        payload: Content = b"",
        number: int = 0,
        *,
        among: Optional[str] = None,
        timeout: float = 5,
    ) -> bytes:
        """Sends a request to the owner of a key, and returns the response. It fails as Cluster.request_owner does."""
        call = owner_request(key, among, name, payload, number, timeout)
        return self._started().dispatcher.pending.request_and_block(call)

    def query(
        self,
        name: str,
        payload: Content = b"",
        *,
        names: Union[str, Iterable[str]] = (),
        tags: TagFilter = (),
        timeout: float = 5,
    ) -> list[Reply]:
        """Sends a query, and returns one reply per queried member. The filters are those of Cluster.query."""
        replies = self._running().dispatcher.pending.query(query_call(name, payload, names, tags, timeout), timeout)

        async def collect() -> list[Reply]:
            return [reply async for reply in Resumable[Reply](replies)]

        return self._thread.run(collect())

    # ---- The key-value store ----

    @property
    def kv(self) -> BlockingKv:
        """The replicated key-value store. Without the option kv=True, its calls fail with NO_KV."""
        return BlockingKv(self._running, lambda coroutine: self._thread.run(coroutine))

    # ---- Leader election ----

    def while_leading(
        self, election: str, *, quorum: int, priority: int = 0, service: Optional[str] = None, stop_timeout: float = 10
    ) -> Callable[[LeaderFunction], LeaderFunction]:
        """As Cluster.while_leading, for `def work(term, stop)`. A thread cannot be cancelled, so the function has to
        return as soon as the threading.Event `stop` is set."""
        options = c_election(election, quorum, priority, service, c_duration("stop_timeout", stop_timeout))

        async def add_to_session(job: LeaderJob) -> None:
            self._started().add_leader_job(job)

        def register(function: LeaderFunction) -> LeaderFunction:
            self._check_handler(function)
            self._add_leader_job(LeaderJob(election, options, lambda term: lead_in_thread(function, term)))
            if self._is_running:
                self._thread.run(add_to_session(self._leader_jobs[-1]))
            return function

        return register
