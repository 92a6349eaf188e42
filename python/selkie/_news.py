"""What a program gets from the cluster: copies of what the C library tells."""

from __future__ import annotations

import dataclasses
from typing import Any, Optional

from selkie._native import ffi, lib


def text_of(pointer: Any) -> str:
    return str(ffi.string(pointer).decode(errors="replace"))


def bytes_of(pointer: Any, size: int) -> bytes:
    return bytes(ffi.buffer(pointer, size)) if size > 0 else b""


class Error(Exception):
    """A call that failed. `name` is for programs: "BUSY", or "" if the member could not start. selkie/node.h lists the
    names."""

    def __init__(self, text: str, name: str = "") -> None:
        super().__init__(text)
        self.name = name

    @classmethod
    def of(cls, error: int) -> Error:
        return cls(text_of(lib.selkie_node_strerror(error)), text_of(lib.selkie_node_error_name(error)))


class Address(bytes):
    """The address of a member in one of its lives: after a restart it has another one. str() is "10.0.0.5:7946"."""

    def __new__(cls, content: Any) -> Address:
        address = super().__new__(cls, content)
        if len(address) != ffi.sizeof("struct selkie_inet"):
            raise ValueError("addresses come from the cluster, and are not made of text")
        return address

    def __str__(self) -> str:
        text = ffi.new("char[]", lib.SELKIE_INET_TEXT_SIZE)
        return text_of(lib.selkie_inet_format(ffi.from_buffer("struct selkie_inet[]", self), text))

    def __repr__(self) -> str:
        return f"<selkie.Address {self}>"

    @classmethod
    def of(cls, inet: Any) -> Address:
        return cls(ffi.buffer(ffi.addressof(inet)))


@dataclasses.dataclass(frozen=True)
class Member:
    name: str  # "": it has none, or its name has not arrived yet
    tags: dict[str, str]
    address: Address
    status: str  # "alive", "suspect", "left" or "failed"
    is_self: bool
    round_trip: float  # of probes, in seconds; 0: not known yet

    @classmethod
    def of(cls, member: Any) -> Member:
        tags = {}
        rest = member.tags
        while rest != ffi.NULL and rest[0] != b"\0":
            tag = ffi.string(rest)
            key, _, value = tag.decode(errors="replace").partition("=")
            tags[key] = value
            rest += len(tag) + 1
        return cls(
            name=text_of(member.name),
            tags=tags,
            address=Address.of(member.address),
            status=text_of(lib.selkie_member_status_name(member.status)),
            is_self=member.is_self,
            round_trip=member.round_trip_us / 1e6,
        )


@dataclasses.dataclass(frozen=True)
class News:
    """Something happened. Later versions may have kinds that your program does not know."""

    text: str  # one line that says it all, for logs


@dataclasses.dataclass(frozen=True)
class Log(News):
    """A line for the log."""

    level: str  # "error", "warning" or "info"


@dataclasses.dataclass(frozen=True)
class Change(News):
    """Something happened to another member."""

    change: str  # "joined", "left", "failed" and more: selkie/node.h explains them
    member: Member


@dataclasses.dataclass(frozen=True)
class Event(News):
    """An event came, which can be one of this member."""

    name: str
    payload: bytes
    sender: Address
    time: int  # of the cluster's Lamport clock


@dataclasses.dataclass(frozen=True)
class Question(News):
    """A query came. Cluster.answer answers it, until the program asks for the next news."""

    name: str
    payload: bytes
    sender: Address
    query: int


@dataclasses.dataclass(frozen=True)
class Message(News):
    """A message came. It counts as handled when the program asks for the next news."""

    name: str
    payload: bytes
    number: int
    sender: Address
    is_for_all: bool
    redeliveries: int = 0  # earlier owners of its key that may have received it, and may have crashed on it


@dataclasses.dataclass(frozen=True)
class Lost(News):
    """A message of this member was not confirmed, and is not sent again. `error.name` says why: "MEMBER_DOWN",
    "TIMEOUT", "DELIVERY_LIMIT" and more, which selkie/node.h explains. It may have been handled all the same."""

    name: str
    payload: bytes
    number: int
    receiver: Address
    error: Error


@dataclasses.dataclass(frozen=True)
class Leader:
    """The member that leads the cluster."""

    address: Address
    is_self: bool
    term: int  # with a quorum, higher than that of every earlier leader

    @classmethod
    def of(cls, leader: Any) -> Leader:
        return cls(Address.of(leader.address), leader.is_self, leader.term)


@dataclasses.dataclass(frozen=True)
class LeaderChange(News):
    """Another member leads, or none does."""

    leader: Optional[Leader]


@dataclasses.dataclass(frozen=True)
class Missed(News):
    """The program did not ask for a long time, so notifications were dropped here. Look at the members again."""

    count: int


@dataclasses.dataclass(frozen=True)
class Reply:
    """What became of a query at one member."""

    member: Address
    answer: Optional[bytes]  # None: it has none
    is_silent: bool  # it did not answer in time
    is_cut: bool  # the answer was longer, and this is its beginning

    @classmethod
    def of(cls, reply: Any) -> Reply:
        has_answer = reply.kind == lib.SELKIE_REPLY_ANSWER
        return cls(
            member=Address.of(reply.member),
            answer=bytes_of(reply.answer, reply.answer_size) if has_answer else None,
            is_silent=reply.kind == lib.SELKIE_REPLY_SILENT,
            is_cut=reply.is_cut,
        )


LEVELS = {lib.SELKIE_LOG_ERROR: "error", lib.SELKIE_LOG_WARNING: "warning"}


def news_of(news: Any) -> News:
    """Copies news of the C library, all but replies."""
    text = text_of(news.text)
    if news.kind == lib.SELKIE_NEWS_LOG:
        return Log(text, LEVELS.get(news.level, "info"))
    if news.kind == lib.SELKIE_NEWS_MEMBER:
        return Change(text, text_of(lib.selkie_node_change_name(news.change)), Member.of(news.member))
    if news.kind == lib.SELKIE_NEWS_MISSED:
        return Missed(text, news.missed)
    if news.kind == lib.SELKIE_NEWS_LEADER:
        return LeaderChange(text, Leader.of(news.leader) if news.leader != ffi.NULL else None)
    if news.kind == lib.SELKIE_NEWS_EVENT:
        event = news.event
        payload = bytes_of(event.payload, event.payload_size)
        return Event(text, text_of(event.name), payload, Address.of(event.sender), event.time)
    if news.kind == lib.SELKIE_NEWS_QUESTION:
        question = news.question
        payload = bytes_of(question.payload, question.payload_size)
        return Question(text, text_of(question.name), payload, Address.of(question.sender), question.query)
    if news.kind in (lib.SELKIE_NEWS_MESSAGE, lib.SELKIE_NEWS_LOST):
        message = news.message
        name, payload = text_of(message.name), bytes_of(message.payload, message.payload_size)
        if news.kind == lib.SELKIE_NEWS_MESSAGE:
            sender = Address.of(message.sender)
            return Message(text, name, payload, message.number, sender, message.is_for_all, message.redeliveries)
        return Lost(text, name, payload, message.number, Address.of(news.receiver[0]), Error.of(news.error))
    return News(text)
