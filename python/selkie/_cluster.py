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
    the member is not running, is already running, or runs on another event loop.

    Register the handlers of requests and messages before the start, because other members need a moment to learn of a
    later handler. Handlers start in order and run concurrently, except that one sender's messages wait for each other.
    max_incoming_bytes limits how many requests and messages wait or are handled at a time. All other notifications
    share a limit of 10,000 running handlers. Beyond it, they are dropped with a warning.

    Every program with a listener, or with a handler of messages, requests or OwnersChange, owns keys. Any other program
    announces that it accepts no messages. Such programs share the keys only if no member accepts any.

    A blocked program stays a member, because the member runs in its own thread. With release_when_stalled, a blocked
    event loop or listener gives up the member's keys and leadership until it goes on. A handler that hangs without
    blocking the event loop is not detected.

    The member also leaves when the process exits, and before SIGTERM ends the process, if the main thread has started
    it. Like every signal handler in Python, that of SIGTERM runs between the main thread's statements, so a long call
    into C can delay it. If the event loop is blocked, SIGTERM takes up to 2 seconds longer than leave_timeout. Prefer
    `stop` to just exiting: when asyncio.run ends, it cancels the handlers, their work goes to the next owners, and the
    successor of a leader takes about 2 seconds.

    In the child of a fork, the calls of the parent's member fail with FORKED. The child does not keep the port."""

    # ---- Life cycle ----

    async def start(self) -> None:
        """Starts the member, and waits until it has joined, or is alone after join_timeout. With kv=True, a member that
        has joined waits up to 2 seconds more for the store. Requests, messages and events already arrive meanwhile."""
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
        """Leaves the cluster within leave_timeout, in these steps:

        - The member cancels the leader's task, and waits for the running handlers of requests and messages, for up to
          half of leave_timeout. They can still send. Messages that wait for earlier ones start only in this time. New
          requests and messages for its keys wait for the next owners. It does not wait for tasks that a cancelled
          handler has left behind, as under asyncio.shield.
        - It gives up its keys, and calls the handlers of OwnersChange, which can still send their state to the next
          owners. They get half of the remaining time.
        - It waits for the outcome of the messages and requests that it has sent, and for its deferred responses.
          Sending now fails with LEAVING.
        - It leaves, and cancels the handlers that still run. What it has not handled goes to the next owners.

        Returns False if a message was lost or rejected meanwhile, or if something remained unfinished, such as an
        incoming request. Earlier losses do not count: selkie.Lost reports them. It also returns False if the member has
        sent an event or a message to all and has never reached the cluster of its seeds, or if its writes of the last
        30 seconds to the store may be lost. Later calls return the same result.

        To stop in the handler of a request or message, call this in a task of its own, and do not wait for it."""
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
        the member stops. Several tasks can listen, and each gets the notifications from then on. A single listener also
        gets those from before its loop.

        A program with handlers has to start that loop within a second of joining. Otherwise the loop misses what came
        before it: such messages are rejected, and such requests fail with NO_REQUESTS. A program that has neither a
        loop nor a handler of messages or requests after that second accepts no messages until it has one, unless it has
        called `owns` by then.

        Once all loops have asked for the next notification, a message without `acknowledge` or `defer` is rejected,
        unless it is a message to all. The member logs the first such rejection. Answer a request or query before the
        loop goes on too, or call `defer`.

        After the only loop has ended, its last message stays open until the next loop starts, or goes to the next owner
        when the member stops. Later messages and requests without a handler wait for the next loop, so these requests
        fail with DEADLINE if there is none."""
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
        also a TimeoutError. The timeout is at most an hour. Unlike in C, a timeout of 0 expires immediately. The
        deadline cancels the handler, and so does cancelling this call. If a request expires while it waits for the
        receiver's event loop or for a thread, its handler does not start, but a listener still gets it. `to` is as in
        `send`."""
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
        the task ends by itself, this member steps down, and backs off before it is a candidate again. A cancellation
        can get lost, as in asyncio.wait_for before Python 3.12. So a task that still runs after stop_timeout, but at
        least 10 s, is logged and cancelled again, which interrupts its clean-up.

        The task outlasts short outages. If an outage has cancelled the task, and the lease is renewed after all, the
        member hands over to another candidate. If there is none, the task starts again in the same term.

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
