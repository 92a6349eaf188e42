"""The notifications. All are copies of the C library's data."""

from __future__ import annotations

import dataclasses
import weakref
from typing import Any, Optional

from selkie._convert import Content, bytes_of, c_bytes, optional_text_of, text_of
from selkie._enums import ChangeKind, LogLevel, State
from selkie._errors import Error, check
from selkie._native import lib
from selkie._receipt import Receipt
from selkie._values import Address, Election, Member


@dataclasses.dataclass(frozen=True)
class Notification:
    """The base class of notifications. Later versions may add subclasses, so ignore those that you do not know."""

    text: str  #: a one-line description, for logs


@dataclasses.dataclass(frozen=True)
class Log(Notification):
    """A log line."""

    level: LogLevel  #: the severity


@dataclasses.dataclass(frozen=True)
class Change(Notification):
    """A membership change that concerns another member."""

    change: ChangeKind  #: what happened
    member: Member  #: the member after the change


@dataclasses.dataclass(frozen=True)
class Event(Notification):
    """An incoming event. A member also receives its own events."""

    name: str  #: the event's name
    payload: bytes  #: up to 1,024 bytes together with the name
    sender: Address  #: the address of the member that sent it
    time: int  #: the Lamport timestamp: higher than that of every event that the sender had seen
    certified_name: Optional[str] = None  #: the sender's name or its group ("*.web"), or None if it is not signed


class Incoming(Notification):
    """A notification whose sender waits for the outcome. Only the first outcome counts."""

    __slots__ = ("_receipt",)  # no field, so that dataclasses.asdict and pickle see only the data

    def __getstate__(self) -> dict[str, Any]:
        return self.__dict__

    def defer(self) -> None:
        """Keeps this open after its handler has returned or the loop has gone on. Complete it later, from any thread.
        It is rejected if the program drops it first. After a message is deferred, its sender's next one can start."""
        receipt = receipt_of(self)
        if receipt is not None and not receipt.is_deferred:
            receipt.is_deferred = True
            weakref.finalize(self, receipt.reject, "the program dropped it without an answer").atexit = False
            if receipt.on_deferred is not None:
                receipt.on_deferred(self)

    def reject(self, reason: str = "") -> None:
        """A requester gets selkie.Rejected with the reason, the sender of a message gets selkie.Lost, and the sender of
        a query gets no answer. It does not go to the next owner."""
        receipt = receipt_of(self)
        if receipt is not None:
            receipt.reject(f"{reason}")


def receipt_of(notification: Notification) -> Optional[Receipt]:
    return getattr(notification, "_receipt", None)


def attach_receipt(notification: Incoming, receipt: Receipt) -> None:
    object.__setattr__(notification, "_receipt", receipt)


@dataclasses.dataclass(frozen=True)
class IncomingQuery(Incoming):
    """An incoming query. Return the answer from a handler, or call Cluster.answer before the loop goes on."""

    name: str  #: the query's name
    payload: bytes  #: the query's content
    sender: Address  #: the address of the member that sent it
    query: int  #: the query's ID, for Cluster.answer
    certified_name: Optional[str] = None  #: as in an Event


@dataclasses.dataclass(frozen=True)
class Message(Incoming):
    """An incoming message. It is acknowledged when its handler returns. A loop has to call acknowledge or defer before
    it goes on, or the message is rejected. Only a message to all needs no such call."""

    name: str  #: the message's name
    payload: bytes  #: the message's content
    number: int  #: application-defined, like the name
    sender: Address  #: the address of the member that sent it
    is_for_all: bool  #: it was sent with send_to_all
    redeliveries: int = 0  #: earlier owners that may have received the message, and may have crashed on it
    certified_name: Optional[str] = None  #: the name that the sender's certificate covers, or None with a shared key

    def acknowledge(self) -> None:
        """Tells the sender that the message was handled."""
        receipt = receipt_of(self)
        if receipt is not None:
            receipt.free()


@dataclasses.dataclass(frozen=True)
class Request(Incoming):
    """An incoming request. Return the response from a handler, or call respond before the loop goes on."""

    name: str  #: the request's name
    payload: bytes  #: the request's content
    number: int  #: application-defined, like the name
    sender: Address  #: the address of the member that sent it
    key: bytes  #: the key of request_owner, or b"" if it was sent to a member
    timeout: float  #: how many seconds the requester waits at most
    redeliveries: int = 0  #: earlier owners that may have received the request, and may have crashed on it
    certified_name: Optional[str] = None  #: the name that the sender's certificate covers, or None with a shared key

    @property
    def tenure(self) -> int:
        """This member's tenure of the key when the request arrived. Store it with the key's state, and discard state of
        another tenure: the key may have had another owner meanwhile. A tenure is a local number, and not a lease.
        Raises RuntimeError without the option owns_among, or if the request was sent to a member."""
        if "_tenure" not in self.__dict__:  # no field, because dataclasses.asdict must not raise
            raise RuntimeError("a tenure needs the option owns_among, and a request that was sent with request_owner")
        return int(self.__dict__["_tenure"])

    def respond(self, payload: Content = b"") -> None:
        """Sends the response, of up to 64 KiB."""
        content, receipt = c_bytes("a response", payload), receipt_of(self)
        if receipt is not None:
            check(receipt.respond(content))


def attach_tenure(request: Notification, tenure: int) -> None:
    request.__dict__["_tenure"] = tenure


@dataclasses.dataclass(frozen=True)
class Lost(Notification):
    """An outgoing message was not acknowledged and will not be retransmitted. The receiver may still have handled it.
    `error.code` is the reason, such as REJECTED, MEMBER_DOWN, TIMEOUT or DELIVERY_LIMIT."""

    name: str  #: the message's name
    payload: bytes  #: the message's content
    number: int  #: the message's number
    receiver: Address  #: the member to which it was sent last
    error: Error  #: why it was lost


@dataclasses.dataclass(frozen=True)
class Missed(Notification):
    """The program fell behind, and `count` notifications were dropped at this point. Read Cluster.members again."""

    count: int  #: how many notifications were dropped


@dataclasses.dataclass(frozen=True)
class ElectionChange(Notification):
    """The leader of an election, its term or `must_stop` changed."""

    election: Election  #: the election after the change


@dataclasses.dataclass(frozen=True)
class StateChange(Notification):
    """The state of the local member changed, or it is JOINED again after the others had declared it failed. At each
    JOINED, it may have missed messages to all and events."""

    state: State  #: the new state


@dataclasses.dataclass(frozen=True)
class OwnersChange(Notification):
    """Keys may have moved to other owners."""


@dataclasses.dataclass(frozen=True)
class Revocation(Notification):
    """A new revocation, which may cover the local member. Unless a file keeps it, keep `line` for the next start."""

    name: str  #: the certified name, such as "db-1" or "*.web"
    before: int  #: it covers lower serials
    authority: str  #: the fingerprint of the issuer
    line: str  #: for the option `revocations`, with its newline


LEVELS = {lib.SELKIE_LOG_ERROR: LogLevel.ERROR, lib.SELKIE_LOG_WARNING: LogLevel.WARNING}


def message_of(text: str, native: Any) -> Notification:
    message = native.message
    content = (text, text_of(message.name), bytes_of(message.payload, message.payload_size), message.number)
    if native.kind == lib.SELKIE_THREAD_NOTIFY_LOST:
        return Lost(*content, Address._from_native(native.receiver[0]), Error._from_native(native.error))
    sender = Address._from_native(message.sender)
    key = bytes_of(message.key, message.key_size)
    certified_name = optional_text_of(message.certified_name)
    return Request(*content, sender, key, message.timeout_us / 1e6, message.redeliveries, certified_name)


def notification_of(native: Any) -> Notification:
    """Converts a C notification other than an incoming message."""
    text, kind = text_of(native.text), native.kind
    if kind in (lib.SELKIE_THREAD_NOTIFY_REQUEST, lib.SELKIE_THREAD_NOTIFY_LOST):
        return message_of(text, native)
    if kind == lib.SELKIE_THREAD_NOTIFY_LOG:
        return Log(text, LEVELS.get(native.level, LogLevel.INFO))
    if kind == lib.SELKIE_THREAD_NOTIFY_MEMBER:
        change = ChangeKind(text_of(lib.selkie_node_change_name(native.change)))
        return Change(text, change, Member._from_native(native.member))
    if kind == lib.SELKIE_THREAD_NOTIFY_MISSED:
        return Missed(text, native.missed)
    if kind == lib.SELKIE_THREAD_NOTIFY_ELECTION:
        return ElectionChange(text, Election._from_native(native.election))
    if kind == lib.SELKIE_THREAD_NOTIFY_STATE:
        return StateChange(text, State(text_of(lib.selkie_node_state_name(native.state))))
    if kind == lib.SELKIE_THREAD_NOTIFY_OWNERS:
        return OwnersChange(text)
    if kind == lib.SELKIE_THREAD_NOTIFY_EVENT:
        event = native.event
        payload = bytes_of(event.payload, event.payload_size)
        sender, certified_name = Address._from_native(event.sender), optional_text_of(event.certified_name)
        return Event(text, text_of(event.name), payload, sender, event.time, certified_name)
    if kind == lib.SELKIE_THREAD_NOTIFY_QUERY:
        query = native.query
        payload = bytes_of(query.payload, query.payload_size)
        sender, certified_name = Address._from_native(query.sender), optional_text_of(query.certified_name)
        return IncomingQuery(text, text_of(query.name), payload, sender, query.query, certified_name)
    if kind == lib.SELKIE_THREAD_NOTIFY_REVOKED:
        found = native.revocation
        return Revocation(text, text_of(found.name), found.before, text_of(found.authority), text_of(found.line))
    return Notification(text)
