"""The member for asyncio programs."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Iterable
from typing import Optional, TypeVar, Union

from selkie import _exit
from selkie._base import BaseCluster, TagFilter, c_election, member_request, owner_request, query_call
from selkie._convert import Content, c_duration
from selkie._enums import State
from selkie._kv import Kv
from selkie._leadership import LeaderJob
from selkie._native import lib
from selkie._notifications import Notification
from selkie._options import Seeds, c_seeds
from selkie._resumable import Pause, Resumable
from selkie._session import Session
from selkie._tasks import TaskRunner
from selkie._values import Receiver, Reply

LeaderTask = TypeVar("LeaderTask", bound=Callable[[int], Awaitable[None]])


class Cluster(BaseCluster):
    """A cluster member for asyncio. It joins on entering `async with`, and leaves on exit. Handlers get its
    notifications, and so does each `async for`. Any thread may call the methods that do not wait; use the others on the
    event loop that started the member.

    A failed call raises selkie.Error. A wrong argument can also raise TypeError or ValueError. RuntimeError means that
    the member is not running, is already running, or runs on another event loop."""

    # ---- Life cycle ----

    async def start(self) -> None:
        """Starts the member, and waits until it has joined, or is alone after join_timeout. With kv=True, a member that
        has joined waits up to 2 seconds more for the store."""
        if self._is_running:
            raise RuntimeError("this member is already running")
        session = self._session = Session(self._options, self._registry, TaskRunner(), may_listen=True)
        _exit.register(session, self._options.leave_on_sigterm)
        try:
            for job in self._leader_jobs:
                session.add_leader_job(job)
            await session.wait_until_joined()
        except BaseException:
            await self.stop()
            raise
        session.watch_for_listener()

    async def stop(self) -> bool:
        """Leaves the cluster, and returns False if something was lost meanwhile or remained unfinished. Running
        handlers finish first. Messages and requests that it has not handled go to the next owners. Later calls return
        the same result."""
        session = self._session
        if session is None or session.handle.is_forked:
            return True
        try:
            if session.loop is asyncio.get_running_loop() and session.handle.is_running:
                return await session.stop()
            if session.loop.is_running() and session.handle.is_running:
                raise RuntimeError("this member runs on another event loop")
            return session.close()
        finally:
            if not session.handle.is_running:
                _exit.unregister(session)

    async def __aenter__(self) -> Cluster:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    async def join(self, seeds: Seeds) -> State:
        """Replaces the seeds of a running member, waits as start does, and returns the state."""
        self._handle.run(lib.selkie_thread_join, c_seeds(seeds))
        await self._on_this_loop().wait_until_joined()
        return self.state

    def _on_this_loop(self) -> Session:
        session = self._started()
        if session.loop is not asyncio.get_running_loop() or session.handle.is_forked:
            session.handle.state()  # raises a better error if there is one
            raise RuntimeError("this member runs on another event loop")
        return session

    # ---- Notifications ----

    def __aiter__(self) -> AsyncIterator[Notification]:
        """Each loop gets all notifications, except the messages, requests and queries that have a handler. It ends when
        the member stops."""
        session = self._on_this_loop()
        session.accept_messages()
        return session.dispatcher.listeners.iterate()

    def __anext__(self) -> Awaitable[Notification]:
        return self.__aiter__().__anext__()

    # ---- Requests and queries ----

    async def request(
        self, to: Receiver, name: str, payload: Content = b"", number: int = 0, *, timeout: float = 5
    ) -> bytes:
        """Sends a request to a member, and returns the response. Name and payload take up to 64 KiB together. Raises
        selkie.Rejected if the handler failed, and after the timeout a selkie.Error with the code DEADLINE, which is
        also a TimeoutError. Cancelling this cancels the handler. `to` is as in `send`."""
        pending = self._on_this_loop().dispatcher.pending
        return await pending.request(member_request(self._c_member(to), name, payload, number, timeout))

    async def request_owner(
        self,
        key: Content,
        name: str,
        payload: Content = b"",
        number: int = 0,
        *,
        among: Optional[str] = None,
        timeout: float = 5,
    ) -> bytes:
        """Like request, to the owner of a key. If the owner leaves or fails first, the next owner gets the request.
        `among` selects the eligible members, as in `owners`. The key counts towards the 64 KiB."""
        call = owner_request(key, among, name, payload, number, timeout)
        return await self._on_this_loop().dispatcher.pending.request(call)

    def query(
        self,
        name: str,
        payload: Content = b"",
        *,
        names: Union[str, Iterable[str]] = (),
        tags: TagFilter = (),
        timeout: float = 5,
    ) -> AsyncIterator[Reply]:
        """Sends a query, and yields one reply per queried member. `names` and `tags` filter the members: a member must
        have one of the names and all of the tags ("role=web", "role" for any value, or a dict). Name, payload
        and filters take up to 1,000 bytes together."""

        async def steps() -> AsyncGenerator[Reply | Pause, None]:
            call = query_call(name, payload, names, tags, timeout)
            replies = self._on_this_loop().dispatcher.pending.query(call, timeout)
            try:
                async for step in replies:
                    yield step
            finally:
                await replies.aclose()

        return Resumable(steps())

    # ---- The key-value store ----

    @property
    def kv(self) -> Kv:
        """The replicated key-value store. Without the option kv=True, its calls fail with NO_KV."""
        return Kv(self._started, self._on_this_loop)

    # ---- Leader election ----

    def while_leading(
        self,
        election: str,
        *,
        quorum: int,
        priority: int = 0,
        service: Optional[str] = None,
        stop_timeout: float = 10,
        lease: float = 3,
    ) -> Callable[[LeaderTask], LeaderTask]:
        """Decorates `async def task(term)`, and joins the election. The task runs while this member leads, and is
        cancelled before the lease ends. In a handover, the next leader waits up to stop_timeout for the task to end. If
        the task ends by itself, this member steps down. A task that still runs after stop_timeout, but at least 10 s,
        is cancelled again, which interrupts its clean-up.

        :param election: the election's name, a DNS label
        :param quorum: the least votes that a leader needs, and the same number on every voter. 2 serves three voters or
            more. If the voters keep no snapshots, pass more than half of their number.
        :param priority: 0 to 255. The candidate with the highest priority fills a vacancy, but never unseats a leader
        :param service: this member is a candidate only while it has exactly one instance of this service, which passes
            its health check and is not draining
        :param lease: 3 to 60 seconds, and the same on every voter. The task outlasts outages that are about 3 seconds
            shorter, but the first election and a failover after a crash take the whole lease.
            **A voter that starts with a shorter lease can cause two leaders**: after a restart, after a crash soon
            after the lease was lowered, or as a new voter without this argument. To lower it, first stop all voters
        """
        options = c_election(election, quorum, priority, service, c_duration("stop_timeout", stop_timeout), lease)

        def register(task: LeaderTask) -> LeaderTask:
            self._check_handler(task)
            if not any(map(inspect.iscoroutinefunction, (task, inspect.unwrap(task), type(task).__call__))):
                raise TypeError("the task of while_leading must be an `async def`, so that it can be cancelled")
            self._add_leader_job(LeaderJob(election, options, task))
            if self._is_running:
                self._on_this_loop().add_leader_job(self._leader_jobs[-1])
            return task

        return register
