"""A running member of the C library (selkie/thread.h). Any thread may use it, also while another stops it."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from typing import Any, Optional

from selkie._convert import c_duration, c_text, text_of
from selkie._enums import State
from selkie._errors import Error, check, code_of
from selkie._native import ffi, lib
from selkie._options import Options, Struct, with_absolute_paths
from selkie._values import Election

CALL_GRACE_SECONDS = 1  # how long stop waits for the calls of other threads


class NotRunning(RuntimeError):
    def __init__(self) -> None:
        super().__init__("this member is not running: start it, or use it as a context manager")


class Handle:
    def __init__(self, options: Options) -> None:
        thread = Struct("selkie_thread_options", with_absolute_paths(options.thread))
        node = Struct("selkie_node_options", options.node)
        started, message = ffi.new("selkie_thread **"), ffi.new("char[]", lib.SELKIE_ERRMSG_SIZE)
        error = lib.start(started, thread.pointer, node.pointer, options.profile, message)
        if error != 0:
            raise Error(text_of(message), code=code_of(error))
        self._native: Any = started[0]  # None once it is stopped
        self.has_tenures = options.node["owns_among"] != ffi.NULL
        self._process = os.getpid()
        # One entry for each call in progress. A lock would deadlock when a signal handler interrupts a call and then
        # waits for another thread to stop the member.
        self._calls: list[None] = []

    @property
    def is_forked(self) -> bool:
        return self._process != os.getpid()

    @property
    def is_running(self) -> bool:
        return self._native is not None and not self.is_forked

    def call(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Calls a C function whose first parameter is the member."""
        if self.is_forked:
            raise Error("another process started this member: after fork, start another in the child", "FORKED")
        self._calls.append(None)
        try:
            native = self._native
            if native is None:
                raise NotRunning()
            return function(native, *arguments)
        finally:
            self._calls.pop()

    def run(self, function: Callable[..., Any], *arguments: Any) -> None:
        """Like call, for a function that returns an error code."""
        check(self.call(function, *arguments))

    def state(self) -> State:
        return State(text_of(lib.selkie_node_state_name(self.call(lib.selkie_thread_get_state))))

    def election(self, name: str) -> Optional[Election]:
        election = ffi.new("struct selkie_node_election *")
        size = ffi.sizeof("struct selkie_node_election")
        is_known = self.call(lib.selkie_thread_election_, c_text("the election", name), election, size)
        return Election._from_native(election) if is_known else None

    def join_election(self, fields: dict[str, Any]) -> None:
        options = Struct("selkie_node_election_options", fields)
        self.run(lib.selkie_thread_join_election, options.pointer)

    def stop(self, timeout: float) -> bool:
        """Leaves unless the member has left, and frees it. Returns whether everything was delivered."""
        native, self._native = self._native, None
        deadline = time.monotonic() + CALL_GRACE_SECONDS
        while self._calls and time.monotonic() < deadline:
            time.sleep(0.001)
        if native is None:
            return False
        if self._calls:  # a signal handler has interrupted a call: better a leak than to free the member under it
            return bool(lib.has_delivered_all(native))
        error = lib.selkie_thread_stop(native, c_duration("the timeout", max(0, timeout)))
        return bool(error == 0)
