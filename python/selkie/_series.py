"""Converts incoming messages in batches."""

from __future__ import annotations

import dataclasses
import functools
import itertools
import operator
from collections.abc import Iterator
from typing import Any

from selkie._convert import optional_text_of, text_of
from selkie._handle import Handle
from selkie._native import ffi
from selkie._notifications import Message, attach_receipt
from selkie._receipt import Receipt
from selkie._values import Address


@dataclasses.dataclass
class Series:
    """Consecutive messages that differ only in their payloads and numbers.

    The iterator creates each Message when it is needed, from copies of the C library's data. A backlog of finished
    objects would double the cost of a message, in garbage collections and cache misses."""

    sender: Address
    name: str
    text: str
    messages: Iterator[Message]
    count: int  # how many messages the iterator has left

    @classmethod
    def of(cls, message: Message) -> Series:
        return cls(message.sender, message.name, message.text, iter([message]), 1)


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


def create_message(
    handle: Handle, incomplete: dict[Receipt, Any], fields: dict[str, Any], native: Any, payload: bytes, number: int
) -> Message:
    """Fills in the fields directly, because the constructor of a frozen dataclass takes three times as long."""
    message = object.__new__(Message)
    own_fields = message.__dict__
    own_fields.update(fields)
    own_fields["payload"], own_fields["number"] = payload, number
    attach_receipt(message, Receipt(handle, native, incomplete))
    return message


def series_of(batch: Any, handle: Handle, incomplete: dict[Receipt, Any]) -> Iterator[Series]:
    """`batch` is an array of struct taken with only messages. `handle` and `incomplete` are for their receipts."""
    fields_by_model: dict[int, dict[str, Any]] = {}
    for model, group in itertools.groupby(batch, operator.attrgetter("model")):
        contents = [(each.notification, ffi.unpack(each.payload, each.payload_size), each.number) for each in group]
        if model not in fields_by_model:
            fields_by_model[model] = shared_fields_of(contents[0][0])
        fields = fields_by_model[model]
        messages = itertools.starmap(functools.partial(create_message, handle, incomplete, fields), contents)
        yield Series(fields["sender"], fields["name"], fields["text"], messages, len(contents))
