"""The open requests and queries of a member, which wait for results from the C library."""

from __future__ import annotations

import asyncio
import collections
import contextlib
from collections.abc import AsyncGenerator, Callable
from typing import Any, Optional, Union

from selkie._convert import bytes_of
from selkie._enums import ErrorCode
from selkie._errors import Error, Rejected, code_of, has_left
from selkie._handle import Handle, NotRunning
from selkie._native import ffi, lib
from selkie._resumable import Pause
from selkie._values import Reply
from selkie._waiter import Waiter

Call = tuple[Callable[..., Any], tuple[Any, ...]]  # a C function, and its arguments between the member and the ID


class Replies:
    """The unread replies to a query. None marks their end."""

    def __init__(self) -> None:
        self.unread: collections.deque[Optional[Reply]] = collections.deque()
        self.arrived = asyncio.Event()

    def put(self, reply: Optional[Reply]) -> None:
        self.unread.append(reply)
        self.arrived.set()


class RequestWaiter(Waiter[bytes]):
    def __init__(self) -> None:
        super().__init__()
        self.id = ffi.new("uint64_t *")  # the C library writes it before the response can arrive


class Pending:
    """Other threads start requests without the event loop, and without a lock: a signal handler may interrupt such a
    thread, and then wait for the event loop to stop the member. A waiter enters `_requests` before it leaves
    `_starting`, so the event loop finds it if it looks at `_starting` first."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._starting: set[RequestWaiter] = set()
        self._requests: dict[int, Union[asyncio.Future[bytes], RequestWaiter]] = {}
        self._queries: dict[int, tuple[Replies, float]] = {}  # with the deadline
        self._is_closed = False

    def _start(self, call: Call) -> int:
        function, arguments = call
        number = ffi.new("uint64_t *")
        self._handle.run(function, *arguments, number)
        return int(number[0])

    async def request(self, call: Call) -> bytes:
        number = self._start(call)
        future: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        self._requests[number] = future
        try:
            return await future
        finally:
            if self._requests.pop(number, None) is not None and self._handle.is_running:
                self._handle.call(lib.selkie_thread_cancel, number)

    def request_and_block(self, call: Call) -> bytes:
        """For any thread but that of the event loop."""
        function, arguments = call
        waiter = RequestWaiter()
        try:
            self._starting.add(waiter)
            self._handle.run(function, *arguments, waiter.id)
            self._requests[waiter.id[0]] = waiter
            self._starting.remove(waiter)
            if self._is_closed:  # perhaps before the waiter was added
                waiter.set_exception(has_left())
            return waiter.result()
        finally:
            self._starting.discard(waiter)
            self._requests.pop(waiter.id[0], None)
            if waiter.id[0] != 0 and not waiter.done():  # after KeyboardInterrupt
                with contextlib.suppress(NotRunning):
                    self._handle.call(lib.selkie_thread_cancel, waiter.id[0])

    async def query(self, call: Call, timeout: float) -> AsyncGenerator[Reply | Pause, None]:
        number = self._start(call)
        replies = Replies()
        self._queries[number] = (replies, asyncio.get_running_loop().time() + timeout)
        try:
            while True:
                while not replies.unread:
                    replies.arrived.clear()
                    yield Pause(replies.arrived.wait)
                if (reply := replies.unread.popleft()) is None:
                    return
                yield reply
        finally:
            del self._queries[number]

    def _take_request(self, number: int) -> Union[asyncio.Future[bytes], RequestWaiter, None]:
        for waiter in self._starting.copy():
            if waiter.id[0] == number:
                return waiter
        return self._requests.pop(number, None)

    def on_response(self, response: Any) -> None:
        future = self._take_request(response.request)
        if future is None or future.done():
            return
        payload = bytes_of(response.payload, response.payload_size)
        if response.error == 0:
            future.set_result(payload)
        elif code_of(response.error) == ErrorCode.REJECTED:
            future.set_exception(Rejected(payload.decode(errors="replace")))
        else:
            future.set_exception(Error._from_native(response.error))

    def on_reply(self, reply: Any) -> None:
        if reply.query in self._queries:
            self._queries[reply.query][0].put(None if reply.kind == lib.SELKIE_REPLY_END else Reply._from_native(reply))

    def on_missed(self) -> None:
        """The end of a query may be among the dropped notifications."""
        for replies, deadline in self._queries.values():
            asyncio.get_running_loop().call_at(deadline, replies.put, None)

    def close(self) -> None:
        self._is_closed = True
        starting = self._starting.copy()
        for future in (*starting, *self._requests.copy().values()):
            if not future.done():
                future.set_exception(has_left())
        for replies, _ in self._queries.values():
            replies.put(None)
