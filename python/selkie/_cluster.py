"""A member of a cluster in an asyncio program. The C library runs it in a thread of its own (selkie/thread.h)."""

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
    """A text or a path for the C library, where it ends at the first zero."""
    if text is None:
        return ffi.NULL
    if "\0" in text:
        raise ValueError(f"{text!r} has a zero byte")
    return text.encode(errors="surrogateescape")


def c_path(path: Path) -> Any:
    return c_text(None if path is None else os.fspath(path))


def c_tags(tags: Mapping[str, str]) -> Any:
    for key in tags:
        if "=" in key or not key:
            raise ValueError(f"{key!r} is no key of a tag: it is empty or has a =")
    return c_texts(f"{key}={value}" for key, value in tags.items())


def c_texts(texts: Iterable[str]) -> Any:
    """Texts, each ended by a zero, and then an empty one."""
    found = [c_text(text) for text in texts]
    if b"" in found:
        raise ValueError("an empty text is no name and no tag")
    return b"".join(text + b"\0" for text in found) + b"\0" if found else ffi.NULL


def c_bytes(content: Content) -> bytes:
    return content.encode() if isinstance(content, str) else bytes(content)


def check(error: int) -> None:
    if error != 0:
        raise Error.of(error)


class Cluster:
    """A member of a cluster, which lives as long as `async with`. `async for` gives what happens there: let one task
    do that. Call all methods in the thread of the loop. They raise selkie.Error if they fail.

    seeds            hosts where other members run, "host1,host2:7946". The first member needs none
    key_file         of `selkie keygen`. Without a key, the member stays on this machine
    bind, advertise  the address to listen at, and the one that others reach it at
    snapshot         a file that helps after restarts
    name, tags       what other members see of it
    cluster          clusters with different names ignore each other
    trusted_network  allow members on other machines without a key
    leave_timeout    at most how many seconds leaving takes
    message_timeout  after how many seconds without an ack messages are lost, at least 5. None: 60
    max_deliveries   how many owners in a row may get one message, 1 to 16"""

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
        self._native: Any = None  # while it is a member
        self._news: collections.deque[Any] = collections.deque()  # of the C library, not asked for yet
        self._current: Any = None  # what the program got last, and may still be at
        self._has_news: asyncio.Event
        self._queries: dict[int, asyncio.Queue[Optional[Reply]]] = {}

    # ---- Life ----

    async def __aenter__(self) -> Cluster:
        if self._native is not None:
            raise RuntimeError("this member runs already")
        complaint = ffi.new("char[]", lib.SELKIE_THREAD_COMPLAINT_SIZE)
        native = lib.start(*self._options, complaint)
        if native == ffi.NULL:
            raise Error(text_of(complaint))
        self._native = native
        self._has_news = asyncio.Event()
        self._watch()
        return self

    async def __aexit__(self, *_: object) -> None:
        """Leaves. It does not free messages that the program has not handled, because that would confirm them. So the
        next owner gets them."""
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
            raise RuntimeError("this member does not run: use `async with`")
        return self._native

    # ---- News ----

    def __aiter__(self) -> Cluster:
        return self

    async def __anext__(self) -> News:
        """The next news. It ends when the member leaves."""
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
        asyncio.get_running_loop().add_reader(lib.selkie_thread_fd(self._native), self._take)

    def _take(self) -> None:
        """Takes what the program waits for. The C library keeps the rest, and limits how much that can be."""
        while self._queries or not self._news:
            news = lib.selkie_thread_next(self._native)
            if news == ffi.NULL:
                return
            if news.kind == lib.SELKIE_NEWS_REPLY:
                self._take_reply(news.reply)
                lib.selkie_news_free(news)
            else:
                self._news.append(news)
                self._has_news.set()
        asyncio.get_running_loop().remove_reader(lib.selkie_thread_fd(self._native))

    def _take_reply(self, reply: Any) -> None:
        replies = self._queries.get(reply.query)
        if replies is not None:
            replies.put_nowait(None if reply.kind == lib.SELKIE_REPLY_END else Reply.of(reply))

    # ---- Members ----

    @property
    def members(self) -> list[Member]:
        """All members, also those that left or failed. This one is the first."""
        members = lib.selkie_thread_members(self._running())
        try:
            return [Member.of(members.list[index]) for index in range(members.count)]
        finally:
            lib.selkie_members_free(members)

    def set_tag(self, key: str, value: Optional[str]) -> None:
        """Changes a tag of this member. None removes it."""
        check(lib.selkie_thread_set_tag(self._running(), c_text(key), c_text(value)))

    # ---- Events and queries ----

    def send_event(self, name: str, payload: Content = b"") -> None:
        """Sends up to 1,024 bytes to all members, this one included."""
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
        """Asks all members, or those with one of the names and all the tags: "role=web", or "role" for any value.
        There is one reply for each."""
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
        """Answers a query: selkie.Question has its number."""
        content = c_bytes(answer)
        check(lib.selkie_thread_answer(self._running(), query, content, len(content)))

    # ---- Messages ----

    def send(self, to: Address, name: str, payload: Content = b"", number: int = 0) -> None:
        """Sends a message of up to 64 KiB to a member. It arrives at most once, and in the order of sending. If it is
        not confirmed, selkie.Lost tells. `name` and `number` are yours."""
        content = c_bytes(payload)
        if not isinstance(to, Address):
            raise TypeError("messages go to the address of a member")
        check(lib.send_to(self._running(), bytes(to), c_text(name), content, len(content), number))

    def send_to_owner(
        self, key: Content, name: str, payload: Content = b"", number: int = 0, *, among: Optional[str] = None
    ) -> None:
        """Sends one to the member that a key belongs to, which can be this one. If it fails before it handled that,
        the next owner gets it, up to `max_deliveries` owners in all. The messages for one key keep their order."""
        owned, content = c_bytes(key), c_bytes(payload)
        check(
            lib.send_to_owner(
                self._running(), owned, len(owned), c_text(among), c_text(name), content, len(content), number
            )
        )

    def send_to_all(self, name: str, payload: Content = b"", number: int = 0) -> None:
        """Sends one to all other members that take messages."""
        content = c_bytes(payload)
        check(lib.send_to_all(self._running(), c_text(name), content, len(content), number))

    # ---- Owners ----

    def owners(self, key: Content, most: int = 1, *, among: Optional[str] = None) -> list[Address]:
        """The member that a key belongs to, and those that would take over from it, in this order. `among` says who can
        own keys: "service=web", "role=cache" (a tag), or None for all. Pass the same everywhere."""
        owned = c_bytes(key)
        most = max(0, min(most, lib.SELKIE_NODE_OWNERS_MAX))
        owners = ffi.new("struct selkie_inet[]", most)
        count = lib.selkie_thread_owners(self._running(), owned, len(owned), c_text(among), owners, most)
        return [Address.of(owners[index]) for index in range(count)]

    def owns(self, key: Content, *, among: Optional[str] = None) -> bool:
        """Whether a key belongs to this member."""
        owned = c_bytes(key)
        return bool(lib.selkie_thread_owns(self._running(), owned, len(owned), c_text(among)))

    # ---- The leader ----

    def set_can_lead(self, can_lead: bool = True, quorum: int = 0) -> None:
        """Lets this member lead and vote, or no longer. With a quorum, it leads only while that many voters vote for
        it. Pass more than half of the voters, and the same number everywhere."""
        check(lib.selkie_thread_set_can_lead(self._running(), can_lead, quorum))

    def raise_term(self, term: int) -> None:
        """Makes all future terms higher than `term`. A leader whose term is not higher steps down."""
        check(lib.selkie_thread_raise_term(self._running(), term))

    @property
    def leader(self) -> Optional[Leader]:
        """The member that leads now. None: there is none."""
        leader = ffi.new("struct selkie_node_leader *")
        is_there = lib.selkie_thread_leader_(self._running(), leader, ffi.sizeof("struct selkie_node_leader"))
        return Leader.of(leader) if is_there else None
