"""A cluster member for asyncio programs. The C library runs the member in a background thread (selkie/thread.h)."""

from __future__ import annotations

import asyncio
import collections
import os
from collections.abc import AsyncIterator, Iterable, Mapping
from typing import Any, Optional, Union

from selkie._native import ffi, lib
from selkie._news import Address, Error, Leader, Member, News, Reply, news_of, text_of

Content = Union[str, bytes]
Path = Union[str, "os.PathLike[str]", None]


def c_text(text: Optional[str]) -> Any:
    """Encodes a string or path as a C string, which cannot contain NUL."""
    if text is None:
        return ffi.NULL
    if "\0" in text:
        raise ValueError(f"{text!r} contains a NUL byte")
    return text.encode(errors="surrogateescape")


def c_path(path: Path) -> Any:
    return c_text(None if path is None else os.fspath(path))


def c_tags(tags: Mapping[str, str]) -> Any:
    for key in tags:
        if "=" in key or not key:
            raise ValueError(f"{key!r} is not a valid tag key: expected a non-empty string without '='")
    return c_texts(f"{key}={value}" for key, value in tags.items())


def c_texts(texts: Iterable[str]) -> Any:
    """Encodes a list as NUL-terminated strings, followed by an empty string."""
    found = [c_text(text) for text in texts]
    if b"" in found:
        raise ValueError("names and tags must not be empty")
    return b"".join(text + b"\0" for text in found) + b"\0" if found else ffi.NULL


def c_bytes(content: Content) -> bytes:
    return content.encode() if isinstance(content, str) else bytes(content)


def check(error: int) -> None:
    if error != 0:
        raise Error.of(error)


class Cluster:
    """A cluster member. It joins on entering `async with`, and leaves on exit. `async for` yields its notifications;
    iterate from one task only. Call all methods from the event loop's thread. They raise selkie.Error on failure.

    seeds            existing members to join, as in "host1,host2:7946". The first member needs none
    key_file         a file from `selkie keygen`. Without a key, the member listens only on loopback
    bind, advertise  the address to listen on, and the address at which other members reach this one
    snapshot         a file that stores the member's state, so that it can rejoin after a restart
    name, tags       the name and tags that other members see
    cluster          the cluster's name. Clusters with different names ignore each other
    trusted_network  allow members on other machines without a key
    leave_timeout    the maximum time for a graceful leave, in seconds
    message_timeout  seconds without an ack until a message is reported lost; at least 5. None means 60
    max_deliveries   the maximum number of successive owners that a message is delivered to, 1 to 16"""

    def __init__(
        self,
        seeds: Optional[str] = None,
        *,
        key_file: Path = None,
        bind: Optional[str] = None,
        advertise: Optional[str] = None,
        snapshot: Path = None,
        name: Optional[str] = None,
        tags: Optional[Mapping[str, str]] = None,
        cluster: Optional[str] = None,
        trusted_network: bool = False,
        leave_timeout: float = 5,
        message_timeout: Optional[float] = None,
        max_deliveries: int = 3,
    ) -> None:
        if message_timeout is not None and not message_timeout >= 5:
            raise ValueError(f"message_timeout is {message_timeout!r}: expected at least 5 seconds, or None")
        if not 1 <= max_deliveries <= 16:
            raise ValueError(f"max_deliveries is {max_deliveries!r}: expected 1 to 16")
        self._options = (
            c_text(seeds),
            c_path(key_file),
            c_text(bind),
            c_text(advertise),
            c_path(snapshot),
            c_text(name),
            c_tags(tags or {}),
            c_text(cluster),
            trusted_network,
            0 if message_timeout is None else int(min(message_timeout * 1e6, 2**64 - 1)),
            max_deliveries,
        )
        self._leave_timeout = leave_timeout
        self._native: Any = None  # None unless the member is running
        self._news: collections.deque[Any] = collections.deque()  # C notifications that are not yielded yet
        self._current: Any = None  # the last notification yielded, which may still be in use
        self._has_news: asyncio.Event
        self._queries: dict[int, asyncio.Queue[Optional[Reply]]] = {}

    # ---- Life cycle ----

    async def __aenter__(self) -> Cluster:
        if self._native is not None:
            raise RuntimeError("this member is already running")
        error_text = ffi.new("char[]", lib.SELKIE_THREAD_COMPLAINT_SIZE)
        native = lib.start(*self._options, error_text)
        if native == ffi.NULL:
            raise Error(text_of(error_text))
        self._native = native
        self._has_news = asyncio.Event()
        self._watch()
        return self

    async def __aexit__(self, *_: object) -> None:
        """Leaves the cluster. Unhandled messages are not freed, because freeing a message acknowledges it. They are
        redelivered to the next owner instead."""
        native = self._running()
        asyncio.get_running_loop().remove_reader(lib.selkie_thread_fd(native))
        for news in [self._current, *self._news]:
            if news is not None and news.kind != lib.SELKIE_NEWS_MESSAGE:
                lib.selkie_news_free(news)
        self._native = self._current = None
        self._news.clear()
        self._has_news.set()
        for replies in self._queries.values():
            replies.put_nowait(None)
        timeout_us = max(0, int(self._leave_timeout * 1e6))
        stop = asyncio.get_running_loop().run_in_executor(None, lib.selkie_thread_stop, native, timeout_us)
        await asyncio.shield(stop)

    def _running(self) -> Any:
        if self._native is None:
            raise RuntimeError("this member is not running: use `async with`")
        return self._native

    # ---- Notifications ----

    def __aiter__(self) -> Cluster:
        return self

    async def __anext__(self) -> News:
        """Returns the next notification. The iteration ends when the member leaves."""
        if self._current is not None:
            lib.selkie_news_free(self._current)
            self._current = None
        while not self._news:
            if self._native is None:
                raise StopAsyncIteration
            self._has_news.clear()
            self._watch()
            await self._has_news.wait()
        self._current = self._news.popleft()
        return news_of(self._current)

    def _watch(self) -> None:
        asyncio.get_running_loop().add_reader(lib.selkie_thread_fd(self._native), self._on_readable)

    def _on_readable(self) -> None:
        """Reads only as many notifications as the program is waiting for. The rest stay in the C library's bounded
        queue."""
        while self._queries or not self._news:
            news = lib.selkie_thread_next(self._native)
            if news == ffi.NULL:
                return
            if news.kind == lib.SELKIE_NEWS_REPLY:
                self._deliver_reply(news.reply)
                lib.selkie_news_free(news)
            else:
                self._news.append(news)
                self._has_news.set()
        asyncio.get_running_loop().remove_reader(lib.selkie_thread_fd(self._native))

    def _deliver_reply(self, reply: Any) -> None:
        replies = self._queries.get(reply.query)
        if replies is not None:
            replies.put_nowait(None if reply.kind == lib.SELKIE_REPLY_END else Reply.of(reply))

    # ---- Members ----

    @property
    def members(self) -> list[Member]:
        """All members, including those that have left or failed. The local member is first."""
        members = lib.selkie_thread_members(self._running())
        try:
            return [Member.of(members.list[index]) for index in range(members.count)]
        finally:
            lib.selkie_members_free(members)

    def set_tag(self, key: str, value: Optional[str]) -> None:
        """Sets a tag of this member, or removes the tag if `value` is None."""
        check(lib.selkie_thread_set_tag(self._running(), c_text(key), c_text(value)))

    # ---- Events and queries ----

    def send_event(self, name: str, payload: Content = b"") -> None:
        """Broadcasts an event with a payload of up to 1,024 bytes to all members, including this one."""
        content = c_bytes(payload)
        check(lib.selkie_thread_send_event(self._running(), c_text(name), content, len(content)))

    async def query(
        self,
        name: str,
        payload: Content = b"",
        *,
        names: Iterable[str] = (),
        tags: Iterable[str] = (),
        timeout: float = 5,
    ) -> AsyncIterator[Reply]:
        """Sends a query, and yields one reply per queried member. `names` and `tags` filter the members: a member must
        have one of the names and all of the tags ("role=web", or "role" for any value)."""
        content, number = c_bytes(payload), ffi.new("uint64_t *")
        timeout_us = max(1, int(timeout * 1e6))
        native = self._running()
        check(
            lib.send_query(
                native, c_text(name), content, len(content), c_texts(names), c_texts(tags), timeout_us, number
            )
        )
        replies: asyncio.Queue[Optional[Reply]] = asyncio.Queue()
        self._queries[number[0]] = replies
        self._watch()
        try:
            while True:
                reply = await replies.get()
                if reply is None:
                    return
                yield reply
        finally:
            del self._queries[number[0]]

    def answer(self, query: int, answer: Content) -> None:
        """Answers a query. Pass the `query` field of the selkie.Question."""
        content = c_bytes(answer)
        check(lib.selkie_thread_answer(self._running(), query, content, len(content)))

    # ---- Messages ----

    def send(self, to: Address, name: str, payload: Content = b"", number: int = 0) -> None:
        """Sends a message of up to 64 KiB to a member. Messages are delivered in order and at most once. A message that
        is not acknowledged is reported as selkie.Lost. `name` and `number` are application-defined."""
        content = c_bytes(payload)
        if not isinstance(to, Address):
            raise TypeError("`to` must be a selkie.Address, such as Member.address")
        check(lib.send_to(self._running(), bytes(to), c_text(name), content, len(content), number))

    def send_to_owner(
        self, key: Content, name: str, payload: Content = b"", number: int = 0, *, among: Optional[str] = None
    ) -> None:
        """Sends a message to the owner of a key, which may be this member. If the owner fails before handling the
        message, it is redelivered to the next owner, up to `max_deliveries` owners in total. Messages with the same key
        stay in order."""
        owned, content = c_bytes(key), c_bytes(payload)
        check(
            lib.send_to_owner(
                self._running(), owned, len(owned), c_text(among), c_text(name), content, len(content), number
            )
        )

    def send_to_all(self, name: str, payload: Content = b"", number: int = 0) -> None:
        """Sends a message to all other members that accept messages."""
        content = c_bytes(payload)
        check(lib.send_to_all(self._running(), c_text(name), content, len(content), number))

    # ---- Owners ----

    def owners(self, key: Content, most: int = 1, *, among: Optional[str] = None) -> list[Address]:
        """Returns up to `most` members: the key's owner, followed by its successors in failover order. `among` selects
        the eligible members: "service=web", a tag such as "role=cache", or None for all. Use the same value on every
        member."""
        owned = c_bytes(key)
        most = max(0, min(most, lib.SELKIE_NODE_OWNERS_MAX))
        owners = ffi.new("struct selkie_inet[]", most)
        count = lib.selkie_thread_owners(self._running(), owned, len(owned), c_text(among), owners, most)
        return [Address.of(owners[index]) for index in range(count)]

    def owns(self, key: Content, *, among: Optional[str] = None) -> bool:
        """Returns whether this member owns the key."""
        owned = c_bytes(key)
        return bool(lib.selkie_thread_owns(self._running(), owned, len(owned), c_text(among)))

    # ---- Leader election ----

    def set_can_lead(self, can_lead: bool = True, quorum: int = 0) -> None:
        """Sets whether this member is a candidate and voter in leader elections. With a quorum, the member leads only
        while it has that many votes. Pass a majority of the voters, and the same number on every voter."""
        check(lib.selkie_thread_set_can_lead(self._running(), can_lead, quorum))

    def raise_term(self, term: int) -> None:
        """Makes all future terms higher than `term`. A leader whose term is not higher steps down."""
        check(lib.selkie_thread_raise_term(self._running(), term))

    @property
    def leader(self) -> Optional[Leader]:
        """The current leader, or None."""
        leader = ffi.new("struct selkie_node_leader *")
        has_leader = lib.selkie_thread_leader_(self._running(), leader, ffi.sizeof("struct selkie_node_leader"))
        return Leader.of(leader) if has_leader else None
