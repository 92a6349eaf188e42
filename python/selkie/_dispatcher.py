"""Reads the notifications of the C library on an event loop, and passes each to whatever waits for it."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from typing import Any

from selkie._enums import LogLevel
from selkie._handle import Handle
from selkie._handlers import Invoke, Registry, Runner
from selkie._kv_events import KV_NEWS, KvEvents
from selkie._listeners import Listeners
from selkie._native import ffi, lib
from selkie._news import (
    Change,
    ElectionChange,
    Incoming,
    Log,
    Lost,
    Message,
    Missed,
    News,
    Request,
    StateChange,
    attach_receipt,
    incoming_message_of,
    news_of,
    receipt_of,
)
from selkie._pending import Pending
from selkie._receipt import Receipt
from selkie._values import Address

log = logging.getLogger("selkie")

BATCH_MAX = 64  # notifications per turn of the event loop, so that other tasks are not starved
LEVELS = {LogLevel.ERROR: logging.ERROR, LogLevel.WARNING: logging.WARNING, LogLevel.INFO: logging.INFO}


def level_of(news: News) -> int:
    if isinstance(news, Log):
        return LEVELS[news.level]
    if isinstance(news, Missed):
        return logging.WARNING
    return logging.INFO if isinstance(news, (Change, ElectionChange, StateChange)) else logging.DEBUG


class Dispatcher:
    def __init__(self, handle: Handle, registry: Registry, invoke: Invoke, on_change: Callable[[], None]) -> None:
        """`on_change` is called when the state or an election may have changed."""
        self._handle, self._registry, self._on_change = handle, registry, on_change
        self.listeners, self.runner, self.pending = Listeners(), Runner(invoke), Pending(handle)
        self.kv = KvEvents(handle)
        self.expects_listener = True  # false: a program with handlers has had the time to start a loop
        self.has_lost_while_leaving = False
        self._unsettled: dict[Receipt, Any] = {}
        self._loop = asyncio.get_running_loop()
        self._descriptor = handle.call(lib.selkie_thread_fd)
        self._loop.add_reader(self._descriptor, self.read)

    def read(self) -> None:
        if self._handle.is_forked:  # the child has gone on with its parent's event loop
            return
        for _ in range(BATCH_MAX):
            native = self._handle.call(lib.selkie_thread_next)
            if native == ffi.NULL:
                return
            self._receive(native)

    def stop_expecting_listener(self) -> None:
        self.expects_listener = False
        if not self.listeners.was_iterated:
            for item in self.listeners.queues[0].take_all():
                if isinstance(item.news, Incoming):  # its handler may have been registered after the start
                    self._dispatch(item.news, 0)

    def close_listeners(self) -> None:
        for news in self.listeners.close():
            self._pass_on(news)

    def close(self) -> None:
        """Call it before the member stops, which frees the messages and requests."""
        if not self._loop.is_closed():
            self._loop.remove_reader(self._descriptor)
            self.close_listeners()
            self.pending.close()
            self.kv.close()
        for receipt in list(self._unsettled):
            receipt.pass_on()

    def _receive(self, native: Any) -> None:
        kind = native.kind
        if kind == lib.SELKIE_THREAD_NOTIFY_MESSAGE:
            self._receive_message(native)
            return
        if kind == lib.SELKIE_THREAD_NOTIFY_RESPONSE:
            self.pending.on_response(native.response)
        elif kind == lib.SELKIE_THREAD_NOTIFY_REPLY:
            self.pending.on_reply(native.reply)
        elif kind == lib.SELKIE_THREAD_NOTIFY_CANCELLED:
            self.runner.cancel_request(native.cancelled)
        elif kind in KV_NEWS:
            self.kv.on_news(native)
        elif kind != lib.SELKIE_THREAD_NOTIFY_HEARTBEAT:
            news = news_of(native)
            log.log(level_of(news), "%s", news.text)
            if isinstance(news, Incoming):
                attach_receipt(news, Receipt(self._handle, native, self._unsettled))
                self._dispatch(news, native.message.id if isinstance(news, Request) else 0)
                return
            self.has_lost_while_leaving |= isinstance(news, Lost) and self.runner.is_leaving
            if isinstance(news, Missed):
                self.pending.on_missed()
                self.kv.notify()
            if isinstance(news, (Missed, StateChange, ElectionChange)):
                self._on_change()
            self._dispatch(news, 0)
        lib.selkie_thread_notification_free(native)

    def _receive_message(self, native: Any) -> None:
        """Messages come in streams, so they skip the checks for other kinds."""
        news = incoming_message_of(native)
        if log.isEnabledFor(logging.DEBUG):
            log.debug("%s", news.text)
        attach_receipt(news, Receipt(self._handle, native, self._unsettled))
        self._dispatch(news, 0)

    def _dispatch(self, news: News, request_id: int) -> None:
        if self.runner.is_leaving and self._is_new_work(news):
            self._pass_on(news)
            return
        handlers = self._registry.find(news)
        for handler in handlers:
            self.runner.start(handler, news, request_id)
        if handlers and isinstance(news, Incoming):
            return
        if self.listeners.is_closed:
            self._pass_on(news)
        elif self.listeners.was_iterated or self.expects_listener:
            self.listeners.put(news)
        elif not handlers:
            self._refuse(news)

    def _is_new_work(self, news: News) -> bool:
        """A request from this member itself may be part of the work of a running handler."""
        if not isinstance(news, Request):
            return isinstance(news, Message)
        members = self._handle.call(lib.selkie_thread_members)
        try:
            return news.sender != Address.of(members.list[0].address)
        finally:
            lib.selkie_members_free(members)

    @staticmethod
    def _pass_on(news: News) -> None:
        receipt = receipt_of(news)
        if receipt is not None:
            receipt.pass_on()

    @staticmethod
    def _refuse(news: News) -> None:
        receipt = receipt_of(news)
        if isinstance(news, Message):
            news.reject()
        elif receipt is not None:
            receipt.free()
        elif isinstance(news, Lost):
            log.warning("%s", news.text)
