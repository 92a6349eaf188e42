"""Converts incoming messages in batches."""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Callable, Iterator
from typing import Any, Optional

from selkie._convert import optional_text_of, text_of
from selkie._handle import Handle
from selkie._native import ffi
from selkie._notifications import Message, attach_receipt
from selkie._receipt import Receipt
from selkie._values import Address

Function = Callable[[Any], Any]
Turn = tuple[Function, Message]  # a message that is handled in order, and its handler


@dataclasses.dataclass
class Series:
    """Consecutive messages of one sender, which are handled in order."""

    sender: Address
    turns: Iterator[Turn]
    count: int  # how many turns the iterator has left


def shared_fields_of(native: Any) -> dict[str, Any]:
    """Returns the fields that `is_like` in calls.c compares, and the text that follows from them."""
    message = native.message
    return {
        "text": text_of(native.text),
        "name": text_of(message.name),
        "sender": Address._from_native(message.sender),
        "is_for_all": message.is_for_all,
        "redeliveries": message.redeliveries,
        "certified_name": optional_text_of(message.certified_name),
    }


def create_message(shared_fields: dict[str, Any], payload: bytes, number: int, receipt: Receipt) -> Message:
    """Fills in the fields directly, because the constructor of a frozen dataclass takes three times as long."""
    message = object.__new__(Message)
    fields = message.__dict__
    fields.update(shared_fields)
    fields["payload"], fields["number"] = payload, number
    attach_receipt(message, receipt)
    return message


def single_message_of(batch: Any, handle: Handle, incomplete: dict[Receipt, Any]) -> Message:
    """Converts the first message of a struct batch."""
    native, payload = batch.notifications[0], ffi.unpack(batch.payloads[0], batch.sizes[0])
    return create_message(shared_fields_of(native), payload, batch.numbers[0], Receipt(handle, native, incomplete))


class Batch:
    """A copy of the messages at the beginning of a struct batch. It creates each Message only when it is needed: a
    backlog of finished objects would double the cost of a message, in garbage collections and cache misses."""

    def __init__(self, batch: Any, count: int, handle: Handle, incomplete: dict[Receipt, Any]) -> None:
        """`handle` and `incomplete` are for the receipts."""
        self._handle, self._incomplete = handle, incomplete
        self._natives = ffi.unpack(batch.notifications, count)
        self._payloads = list(map(ffi.unpack, ffi.unpack(batch.payloads, count), ffi.unpack(batch.sizes, count)))
        self._numbers = ffi.unpack(batch.numbers, count)
        self._models = ffi.unpack(batch.models, count)
        self._fields = {model: shared_fields_of(self._natives[model]) for model in set(self._models)}

    def split(self, find_function: Callable[[str], Optional[Function]]) -> Iterator[Series | Message]:
        """`find_function` returns the handler for a name if it is ordered. The other messages are yielded singly."""
        functions: dict[int, Function] = {}
        senders: dict[int, Address] = {}
        for model, fields in self._fields.items():
            if (function := find_function(fields["name"])) is not None:
                functions[model], senders[model] = function, fields["sender"]
        start = 0
        for sender, group in itertools.groupby(self._models, senders.get):
            indexes = range(start, start + len(list(group)))
            start = indexes.stop
            if sender is None:
                yield from map(self._create_message, indexes)
            else:
                turns = ((functions[self._models[index]], self._create_message(index)) for index in indexes)
                yield Series(sender, turns, len(indexes))

    def _create_message(self, index: int) -> Message:
        receipt = Receipt(self._handle, self._natives[index], self._incomplete)
        return create_message(self._fields[self._models[index]], self._payloads[index], self._numbers[index], receipt)
