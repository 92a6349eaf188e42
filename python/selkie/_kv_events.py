"""Wakes the tasks that wait for the key-value store. It runs on the member's event loop."""

from __future__ import annotations

import asyncio
from typing import Any, Optional

from selkie._enums import ErrorCode
from selkie._errors import Error, Timeout, code_of, has_left
from selkie._handle import Handle
from selkie._kv_values import KvStatus, Unconfirmed
from selkie._native import ffi, lib
from selkie._values import Address

KV_KINDS = (lib.SELKIE_THREAD_NOTIFY_KV_CHANGED, lib.SELKIE_THREAD_NOTIFY_KV_SYNCED, lib.SELKIE_THREAD_NOTIFY_KV_WAITED)
MISSING_SHOWN = 5


def read_native_status(handle: Handle) -> Any:
    status = ffi.new("struct selkie_kv_status *")
    handle.run(lib.selkie_thread_kv_get_status_, status, ffi.sizeof("struct selkie_kv_status"))
    return status


def read_status(handle: Handle) -> KvStatus:
    return KvStatus._from_native(read_native_status(handle))


def error_of(result: Any) -> Error:
    if code_of(result.error) != ErrorCode.KV_UNCONFIRMED:
        return Error._from_native(result.error)
    missing = [Address._from_native(result.missing[index]) for index in range(result.missing_count)]
    if not missing:
        reason = "this member is joining or catching up, may be cut off, is revoked, or lacks the right store-read"
        return Unconfirmed(f"the writes are not confirmed, because {reason}")
    names = ", ".join(map(str, missing[:MISSING_SHOWN]))
    rest = f" and {result.missing_total - MISSING_SHOWN} more" if result.missing_total > MISSING_SHOWN else ""
    return Unconfirmed(f"{names}{rest} did not confirm the writes in time", missing)


class KvEvents:
    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._waits: dict[int, asyncio.Future[None]] = {}
        self._changed = asyncio.Event()
        self.changes = 0  # a reader notes this before it reads the store, so that it misses no later change
        self.is_closed = False

    def on_notification(self, native: Any) -> None:
        if native.kind != lib.SELKIE_THREAD_NOTIFY_KV_WAITED:
            self.notify()
            return
        future = self._waits.pop(native.kv_wait.wait, None)
        if future is None or future.done():
            return
        if native.kv_wait.error == 0:
            future.set_result(None)
        else:
            future.set_exception(error_of(native.kv_wait))

    def notify(self) -> None:
        """The store may have changed."""
        self.changes += 1
        self._changed.set()
        self._changed.clear()

    def close(self) -> None:
        self.is_closed = True
        self.notify()
        for future in self._waits.values():
            if not future.done():
                future.set_exception(has_left())

    async def changed_since(self, changes: int) -> None:
        if self.changes == changes and not self.is_closed:
            await self._changed.wait()

    async def _until_synced(self) -> None:
        while not self.is_closed:
            if read_status(self._handle).is_synced:
                return
            await self._changed.wait()
        raise has_left()

    async def synced(self, timeout: Optional[float]) -> None:
        if read_status(self._handle).is_synced:  # also with a timeout of 0
            return
        try:
            await asyncio.wait_for(self._until_synced(), timeout)
        except asyncio.TimeoutError:
            text = f"the key-value store is not synced after {timeout:g} s"
            if read_status(self._handle).waits_for_seeds:
                text += ": it waits for its seeds, as too few have answered. If the cluster is new, call kv.init()"
            raise Timeout(text, ErrorCode.TIMEOUT) from None

    async def wait(self, timeout_us: int, disks: int) -> None:
        number = ffi.new("uint64_t *")
        self._handle.run(lib.selkie_thread_kv_start_wait_disks, disks, timeout_us, number)
        future = self._waits[number[0]] = asyncio.get_running_loop().create_future()
        try:
            await future
        finally:
            self._waits.pop(number[0], None)
