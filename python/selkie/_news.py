"""Notifications and the other values that the cluster returns. All are copies of the C library's data."""

from __future__ import annotations

import dataclasses
from typing import Any, Optional

from selkie._native import ffi, lib


def text_of(pointer: Any) -> str:
    return str(ffi.string(pointer).decode(errors="replace"))


def bytes_of(pointer: Any, size: int) -> bytes:
    return bytes(ffi.buffer(pointer, size)) if size > 0 else b""


class Error(Exception):
    """A failed call. `name` is a machine-readable error code from selkie/node.h, such as "BUSY". It is "" if the member
    could not start."""

    def __init__(self, text: str, name: str = "") -> None:
        super().__init__(text)
        self.name = name

    @classmethod
    def of(cls, error: int) -> Error:
        return cls(text_of(lib.selkie_node_strerror(error)), text_of(lib.selkie_node_error_name(error)))


class Address(bytes):
    """A member's address, including a generation that changes when the member restarts. str() returns the form
    "10.0.0.5:7946"."""

    def __new__(cls, content: Any) -> Address:
        address = super().__new__(cls, content)
        if len(address) != ffi.sizeof("struct selkie_inet"):
            raise ValueError("an Address cannot be parsed from text: use one from the cluster, such as Member.address")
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
    name: str  # "" if the member has no name, or its name is not known yet
    tags: dict[str, str]
    address: Address
    status: str  # "alive", "suspect", "left" or "failed"
    is_self: bool
    round_trip: float  # the RTT of probes in seconds, or 0 if not measured yet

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
    """The base class of notifications. Later versions may add subclasses, so ignore those that you do not know."""

    text: str  # a one-line description, for logs


@dataclasses.dataclass(frozen=True)
class Log(News):
    """A log line."""

    level: str  # "error", "warning" or "info"


@dataclasses.dataclass(frozen=True)
class Change(News):
    """A membership change that concerns another member."""

    change: str  # "joined", "left", "failed" and others; see selkie/node.h
    member: Member


@dataclasses.dataclass(frozen=True)
class Event(News):
    """An incoming event. A member also receives its own events."""

    name: str
    payload: bytes
    sender: Address
    time: int  # the Lamport timestamp


@dataclasses.dataclass(frozen=True)
class Question(News):
    """An incoming query. Call Cluster.answer before requesting the next notification."""

    name: str
    payload: bytes
    sender: Address
    query: int


@dataclasses.dataclass(frozen=True)
class Message(News):
    """An incoming message. It is acknowledged when the program requests the next notification."""

    name: str
    payload: bytes
    number: int
    sender: Address
    is_for_all: bool
    redeliveries: int = 0  # earlier owners that may have received the message, and may have crashed on it


@dataclasses.dataclass(frozen=True)
class Lost(News):
    """An outgoing message was not acknowledged and will not be retransmitted. The receiver may still have handled it.
    `error.name` is the reason, such as "MEMBER_DOWN", "TIMEOUT" or "DELIVERY_LIMIT"; see selkie/node.h."""

    name: str
    payload: bytes
    number: int
    receiver: Address
    error: Error


@dataclasses.dataclass(frozen=True)
class Leader:
    """The cluster's leader."""

    address: Address
    is_self: bool
    term: int  # with a quorum, a fencing token: higher than the term of every earlier leader

    @classmethod
    def of(cls, leader: Any) -> Leader:
        return cls(Address.of(leader.address), leader.is_self, leader.term)


@dataclasses.dataclass(frozen=True)
class LeaderChange(News):
    """The leader changed. `leader` is None if there is no leader."""

    leader: Optional[Leader]


@dataclasses.dataclass(frozen=True)
class Missed(News):
    """The program fell behind, and `count` notifications were dropped at this point. Read Cluster.members again."""

    count: int


@dataclasses.dataclass(frozen=True)
class Reply:
    """One member's result for a query."""

    member: Address
    answer: Optional[bytes]  # None if the member gave no answer
    is_silent: bool  # the member did not respond before the timeout
    is_cut: bool  # the answer was truncated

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
    """Converts a C notification of any kind except a reply."""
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
