"""The notifications. All are copies of the C library's data."""

from __future__ import annotations

import dataclasses
import weakref
from typing import Any, Optional

from selkie._convert import Content, bytes_of, c_bytes, text_of
from selkie._enums import ChangeKind, LogLevel, State
from selkie._errors import Error, check
from selkie._native import ffi, lib
from selkie._receipt import Receipt
from selkie._values import Address, Election, Leader, Member


@dataclasses.dataclass(frozen=True)
class News:
    """The base class of notifications. Later versions may add subclasses, so ignore those that you do not know."""

    text: str  # a one-line description, for logs


@dataclasses.dataclass(frozen=True)
class Log(News):
    """A log line."""

    level: LogLevel


@dataclasses.dataclass(frozen=True)
class Change(News):
    """A membership change that concerns another member."""

    change: ChangeKind
    member: Member


@dataclasses.dataclass(frozen=True)
class Event(News):
    """An incoming event. A member also receives its own events."""

    name: str
    payload: bytes
    sender: Address
    time: int  # the Lamport timestamp


class Incoming(News):
    """A notification whose sender waits for the outcome. Only the first outcome counts."""

    __slots__ = ("_receipt",)  # no field, so that dataclasses.asdict and pickle see only the data

    def __getstate__(self) -> dict[str, Any]:
        return self.__dict__

    def defer(self) -> None:
        """Keeps this open after its handler has returned or the loop has gone on. Settle it later, from any thread. It
        is rejected if the program drops it first."""
        receipt = receipt_of(self)
        if receipt is not None and not receipt.is_deferred:
            receipt.is_deferred = True
            weakref.finalize(self, receipt.reject, "the program dropped it without an answer").atexit = False

    def reject(self, reason: str = "") -> None:
        """A requester gets selkie.Rejected with the reason, the sender of a message gets selkie.Lost, and the sender of
        a query gets no answer. It does not go to the next owner."""
        receipt = receipt_of(self)
        if receipt is not None:
            receipt.reject(f"{reason}")


def receipt_of(news: News) -> Optional[Receipt]:
    return getattr(news, "_receipt", None)


def attach_receipt(news: Incoming, receipt: Receipt) -> None:
    object.__setattr__(news, "_receipt", receipt)


@dataclasses.dataclass(frozen=True)
class Question(Incoming):
    """An incoming query. Return the answer from a handler, or call Cluster.answer before the loop goes on."""

    name: str
    payload: bytes
    sender: Address
    query: int


@dataclasses.dataclass(frozen=True)
class Message(Incoming):
    """An incoming message. It is acknowledged when its handler returns, or the loop asks for the next notification."""

    name: str
    payload: bytes
    number: int
    sender: Address
    is_for_all: bool
    redeliveries: int = 0  # earlier owners that may have received the message, and may have crashed on it

    def acknowledge(self) -> None:
        """Tells the sender that the message was handled."""
        receipt = receipt_of(self)
        if receipt is not None:
            receipt.free()


@dataclasses.dataclass(frozen=True)
class Request(Incoming):
    """An incoming request. Return the response from a handler, or call respond before the loop goes on."""

    name: str
    payload: bytes
    number: int
    sender: Address
    key: bytes  # b"" if it was sent to an address
    timeout: float  # how many seconds the requester waits at most
    redeliveries: int = 0  # as in Message

    def respond(self, payload: Content = b"") -> None:
        """Sends the response, of up to 64 KiB."""
        content, receipt = c_bytes("a response", payload), receipt_of(self)
        if receipt is not None:
            check(receipt.respond(content))


@dataclasses.dataclass(frozen=True)
class Lost(News):
    """An outgoing message was not acknowledged and will not be retransmitted. The receiver may still have handled it.
    `error.code` is the reason, such as REJECTED, MEMBER_DOWN, TIMEOUT or DELIVERY_LIMIT."""

    name: str
    payload: bytes
    number: int
    receiver: Address
    error: Error


@dataclasses.dataclass(frozen=True)
class LeaderChange(News):
    """The leader of the unnamed election changed. `leader` is None if there is no leader."""

    leader: Optional[Leader]


@dataclasses.dataclass(frozen=True)
class Missed(News):
    """The program fell behind, and `count` notifications were dropped at this point. Read Cluster.members again."""

    count: int


@dataclasses.dataclass(frozen=True)
class ElectionChange(News):
    """The leader of an election, its term or `must_stop` changed."""

    election: Election


@dataclasses.dataclass(frozen=True)
class StateChange(News):
    """The state of the local member changed."""

    state: State


@dataclasses.dataclass(frozen=True)
class OwnersChange(News):
    """Keys may have moved to other owners."""


LEVELS = {lib.SELKIE_LOG_ERROR: LogLevel.ERROR, lib.SELKIE_LOG_WARNING: LogLevel.WARNING}


def incoming_message_of(news: Any) -> Message:
    """Fills in the fields directly, because the constructor of a frozen dataclass takes three times as long."""
    message, result = news.message, object.__new__(Message)
    result.__dict__.update(
        text=text_of(news.text),
        name=text_of(message.name),
        payload=bytes_of(message.payload, message.payload_size),
        number=message.number,
        sender=Address.of(message.sender),
        is_for_all=message.is_for_all,
        redeliveries=message.redeliveries,
    )
    return result


def message_of(text: str, news: Any) -> News:
    message = news.message
    content = (text, text_of(message.name), bytes_of(message.payload, message.payload_size), message.number)
    if news.kind == lib.SELKIE_THREAD_NOTIFY_LOST:
        return Lost(*content, Address.of(news.receiver[0]), Error.of(news.error))
    sender = Address.of(message.sender)
    key = bytes_of(message.key, message.key_size)
    return Request(*content, sender, key, message.timeout_us / 1e6, message.redeliveries)


def news_of(news: Any) -> News:
    """Converts a C notification other than an incoming message."""
    text, kind = text_of(news.text), news.kind
    if kind in (lib.SELKIE_THREAD_NOTIFY_REQUEST, lib.SELKIE_THREAD_NOTIFY_LOST):
        return message_of(text, news)
    if kind == lib.SELKIE_THREAD_NOTIFY_LOG:
        return Log(text, LEVELS.get(news.level, LogLevel.INFO))
    if kind == lib.SELKIE_THREAD_NOTIFY_MEMBER:
        return Change(text, ChangeKind(text_of(lib.selkie_node_change_name(news.change))), Member.of(news.member))
    if kind == lib.SELKIE_THREAD_NOTIFY_MISSED:
        return Missed(text, news.missed)
    if kind == lib.SELKIE_THREAD_NOTIFY_DEPRECATED_LEADER:
        return LeaderChange(text, Leader.of(news.leader) if news.leader != ffi.NULL else None)
    if kind == lib.SELKIE_THREAD_NOTIFY_ELECTION:
        return ElectionChange(text, Election.of(news.election))
    if kind == lib.SELKIE_THREAD_NOTIFY_STATE:
        return StateChange(text, State(text_of(lib.selkie_node_state_name(news.state))))
    if kind == lib.SELKIE_THREAD_NOTIFY_OWNERS:
        return OwnersChange(text)
    if kind == lib.SELKIE_THREAD_NOTIFY_EVENT:
        event = news.event
        payload = bytes_of(event.payload, event.payload_size)
        return Event(text, text_of(event.name), payload, Address.of(event.sender), event.time)
    if kind == lib.SELKIE_THREAD_NOTIFY_QUERY:
        question = news.query
        payload = bytes_of(question.payload, question.payload_size)
        return Question(text, text_of(question.name), payload, Address.of(question.sender), question.query)
    return News(text)
