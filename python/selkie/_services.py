"""The service instances of members."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Iterable
from typing import Any, Optional, Union

from selkie._convert import address_text_of, c_number, c_text, text_of
from selkie._enums import ErrorCode, ServiceState
from selkie._errors import Error
from selkie._native import ffi, lib

# The node checks the same rules, but its error code cannot say which argument broke them.
DNS_LABEL = re.compile(r"(?!-)[A-Za-z0-9-]{1,63}(?<!-)")
NOT_TEXT = re.compile(r"[\x00-\x1f\x7f-\x9f\ud800-\udfff]")  # control characters, and what UTF-8 cannot encode


@dataclasses.dataclass(frozen=True)
class Instance:
    """An instance of a service that a member offers."""

    service: str  #: the service's name, a DNS label
    host: str  #: an IP address: that of the member, unless the instance has its own
    port: int  #: the port on which it listens
    state: ServiceState  #: clients should use only passing instances
    tags: tuple[str, ...]  #: DNS labels, such as "canary"
    weight: int  #: its share of the requests, as in SRV records
    is_strict: bool  #: if all instances of the service fail, clients should use none of them

    @classmethod
    def _from_native(cls, instance: Any) -> Instance:
        address = ffi.addressof(instance.address)
        text = address_text_of(address)
        tags = text_of(instance.tags)
        return cls(
            service=text_of(instance.service),
            host=text.rpartition(":")[0].strip("[]"),
            port=lib.selkie_inet_port(address),
            state=ServiceState(text_of(lib.selkie_service_state_name(instance.state))),
            tags=tuple(tags.split(",")) if tags else (),
            weight=instance.weight,
            is_strict=instance.is_strict,
        )


def instances_of(member: Any) -> tuple[Instance, ...]:
    cursor, instance = ffi.new("struct selkie_cursor *"), ffi.new("struct selkie_node_instance *")
    found = []
    while lib.selkie_node_next_instance_(member, cursor, instance, ffi.sizeof(instance[0])):
        found.append(Instance._from_native(instance))
    return tuple(found)


def c_instance_address(host: Optional[str], port: int) -> Any:
    """Without a host, the IP address is all zeros, which stands for that of the member."""
    c_text("host", host)
    c_number("port", port, maximum=65535)
    address = ffi.new("struct selkie_inet *")
    if host is not None:
        text = f"[{host}]:1" if ":" in host else f"{host}:1"
        if not lib.selkie_inet_parse(address, c_text("host", text)):
            raise ValueError(f"host is {host!r}: expected an IP address, such as 10.0.0.5 or 2001:db8::5")
    lib.selkie_inet_set_port(address, port)
    return address


def c_instance_filter(host: Optional[str], port: Optional[int]) -> Any:
    """NULL selects all instances of a service."""
    if port is None and host is not None:
        raise ValueError("host needs a port")
    return ffi.NULL if port is None else c_instance_address(host, port)


def c_instance_tags(tags: Union[str, Iterable[str]]) -> Any:
    text = tags if isinstance(tags, str) else ",".join(tags)
    if text:
        for tag in text.split(","):
            c_label("a tag", tag)
    return c_text("tags", text)


def c_label(what: str, label: str) -> Any:
    encoded = c_text(what, label)
    if label is None or not DNS_LABEL.fullmatch(label):
        expected = "a DNS label: 1 to 63 letters, digits and hyphens, with no hyphen at either end"
        raise Error(f"{what} is {label!r}: expected {expected}", code=ErrorCode.INVALID)
    return encoded


def c_reason(reason: Optional[str]) -> Any:
    encoded = c_text("the reason", reason)
    if reason is None:
        return encoded
    if len(encoded) > lib.SELKIE_NODE_REASON_MAX:
        message = f"the reason has {len(encoded)} bytes: expected at most {lib.SELKIE_NODE_REASON_MAX}"
        raise Error(message, code=ErrorCode.INVALID)
    if NOT_TEXT.search(reason):
        raise Error(f"the reason is {reason!r}: expected text without control characters", code=ErrorCode.INVALID)
    return encoded
