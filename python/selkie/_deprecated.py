"""The older forms that docs/older-forms.md lists. They keep working, without warnings."""

from __future__ import annotations

import dataclasses
import functools
import inspect
import sys
from collections.abc import Callable
from typing import Any, Optional, TypeVar, cast

from selkie._convert import c_flag, c_number, c_required_text, text_of
from selkie._handle import Handle
from selkie._native import ffi, lib
from selkie._notifications import IncomingQuery, Notification
from selkie._values import Address, Leader

Function = TypeVar("Function", bound=Callable[..., Any])

# The reference omits these names. A member of both Cluster and BlockingCluster is listed under Cluster.
NAMES = (
    "News",
    "Question",
    "LeaderChange",
    "Cluster.set_service",
    "Cluster.set_can_lead",
    "Cluster.leader",
    "Error.name",
    "Reply.is_cut",
)

News = Notification
Question = IncomingQuery

sys.modules["selkie._news"] = sys.modules["selkie"]  # pickled notifications of version 0.3 name this module


def accepts_older_keyword(older: str, current: str) -> Callable[[Function], Function]:
    """The function declares `older` only for type checkers: it gets the value as `current`, and help() omits it."""

    def decorate(function: Function) -> Function:
        @functools.wraps(function)
        def call(*arguments: Any, **keywords: Any) -> Any:
            if older in keywords:
                if current in keywords:
                    raise TypeError(f"{older} is an older name of {current}: pass only {current}")
                keywords[current] = keywords.pop(older)
            return function(*arguments, **keywords)

        signature = inspect.signature(function)
        shown = [parameter for parameter in signature.parameters.values() if parameter.name != older]
        setattr(call, "__signature__", signature.replace(parameters=shown))
        return cast(Function, call)

    return decorate


def leader_of(native: Any) -> Leader:
    return Leader(Address._from_native(native.address), native.is_self, native.term)


@dataclasses.dataclass(frozen=True)
class LeaderChange(Notification):
    """Deprecated: use ElectionChange. The leader of the unnamed election changed."""

    leader: Optional[Leader]


def unnamed_election_change_of(native: Any) -> LeaderChange:
    return LeaderChange(text_of(native.text), leader_of(native.leader) if native.leader != ffi.NULL else None)


class DeprecatedCalls:
    @property
    def _handle(self) -> Handle:
        raise NotImplementedError

    def set_service(self, name: str, port: int, is_passing: bool = True) -> None:
        """Deprecated: use set_instance. Replaces all instances of a service by one."""
        arguments = c_number("port", port, maximum=65535), c_flag("is_passing", is_passing)
        self._handle.run(lib.selkie_thread_set_service, c_required_text("the name", name), *arguments)

    def set_can_lead(self, can_lead: bool = True, quorum: int = 0) -> None:
        """Deprecated: use while_leading or join_election. Joins or leaves the unnamed election."""
        self._handle.run(lib.selkie_thread_set_can_lead, c_flag("can_lead", can_lead), c_number("quorum", quorum))

    @property
    def leader(self) -> Optional[Leader]:
        """Deprecated: use election. The leader of the unnamed election, or None."""
        leader = ffi.new("struct selkie_node_leader *")
        has_leader = self._handle.call(lib.selkie_thread_leader_, leader, ffi.sizeof(leader[0]))
        return leader_of(leader) if has_leader else None
