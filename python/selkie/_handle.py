"""A running member of the C library (selkie/thread.h). Any thread may use it, also while another stops it."""

from __future__ import annotations

import gc
import itertools
import os
import threading
import time
import weakref
from collections.abc import Callable
from typing import Any, Optional

from selkie._convert import c_duration, c_text, text_of
from selkie._enums import ErrorCode, State
from selkie._errors import Error, code_of
from selkie._native import ffi, lib
from selkie._options import Options, Struct, with_absolute_paths
from selkie._values import Election

CALL_GRACE_SECONDS = 5  # how long stop waits for other threads to return from the C library


class NotRunning(RuntimeError):
    def __init__(self) -> None:
        super().__init__("this member is not running: start it, or use it as a context manager")


class Handle:
    """The member may be freed when no thread is in the C library. A lock or a counter cannot tell that: a signal
    handler may stop the member in the middle of a call, and KeyboardInterrupt can skip any line. So only the arguments
    of running C functions share the pointer in `_native`, and stop waits until its last reference is gone."""

    def __init__(self, options: Options, accepts_messages: bool) -> None:
        fields = {**with_absolute_paths(options.thread), "accepts_no_messages": not accepts_messages}
        thread = Struct("selkie_thread_options", fields)
        node = Struct("selkie_node_options", options.node)
        started, message = ffi.new("selkie_thread **"), ffi.new("char[]", lib.SELKIE_ERRMSG_SIZE)
        error = lib.start(started, thread.pointer, node.pointer, options.profile, message)
        if error != 0:
            # The package does not install the program that the library recommends.
            raise Error(text_of(message).replace("`selkie keygen`", "`print(selkie.keygen())`"), code=code_of(error))
        self._started = started
        self._native: list[Any] = [started[0]]  # empty once it is stopped. Never put the pointer into a variable
        self.has_tenures = options.node["owns_among"] != ffi.NULL
        self._process = os.getpid()
        self._thread = threading.get_ident()

    @property
    def is_forked(self) -> bool:
        return self._process != os.getpid()

    @property
    def is_running(self) -> bool:
        return bool(self._native) and not self.is_forked

    def _check_process(self) -> None:
        if self.is_forked:
            raise Error("another process started this member: after fork, start another in the child", ErrorCode.FORKED)

    def invoke(self, function: Callable[..., Any], arguments: tuple[Any, ...]) -> Any:
        """Calls a C function whose first parameter is the member, also in the child of a fork."""
        try:
            # One instruction reads the list and calls the function, so no signal handler runs in between.
            return function(*itertools.chain(self._native, arguments))
        except TypeError:
            if not self._native:  # the first argument was missing
                raise NotRunning() from None
            raise

    def call(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Like invoke, but fails in the child of a fork."""
        self._check_process()
        return self.invoke(function, arguments)

    def run(self, function: Callable[..., Any], *arguments: Any) -> None:
        """Like call, for a function that returns an error code. The library then fails by itself in the child of a
        fork, which saves a system call."""
        error = self.invoke(function, arguments)
        if error != 0:
            self._check_process()
            raise Error._from_native(error)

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
        try:
            in_use = weakref.ref(self._native.pop())
        except IndexError:
            return False
        if not self._wait_for_calls(in_use):  # better a leak than to free the member under a call that hangs
            return bool(lib.has_delivered_all(self._started[0]))
        error = lib.selkie_thread_stop(self._started[0], c_duration("the timeout", max(0, timeout)))
        return bool(error == 0)

    def _wait_for_calls(self, in_use: Callable[[], Any]) -> bool:
        if in_use() is not None and threading.get_ident() != self._thread:
            gc.collect()  # free-threaded Python leaves an object to the thread that created it, which may be blocked
        deadline = time.monotonic() + CALL_GRACE_SECONDS
        while in_use() is not None and time.monotonic() < deadline:
            time.sleep(0.001)
        return in_use() is None
