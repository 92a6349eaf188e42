"""Both kinds of member are interrupted in each callback, and start again at their address with the same handlers."""

import asyncio
import contextlib
import logging
import threading
import unittest
from unittest import mock

import selkie
from _cases import SECONDS, address_of, main, until, wait_until
from _loopback import free_address

CALLBACKS = ("request", "message", "query", "event", "lost", "leader")


class Program:
    """What both programs share. A life calls each handler once, and then one callback that meets the interruption."""

    def __init__(self, kind):
        self.cluster = kind(bind=free_address(), leave_timeout=0.1)
        self.calls, self.terms = [], []
        self.interrupted = None  # the callback that is to be interrupted
        self.is_leader_due = False

    def register(self, handler_of, lead):
        self.cluster.on_request("request")(handler_of("request"))
        self.cluster.on_message("message")(handler_of("message"))
        self.cluster.on_query("query")(handler_of("query"))
        self.cluster.on_event("event")(handler_of("event"))
        self.cluster.on(selkie.Lost)(handler_of("lost"))
        self.cluster.while_leading("jobs", quorum=1)(lead)

    def begin_life(self):
        self.calls.clear()
        self.interrupted = None

    def takes_turn(self, term):
        """The election may end at any time, so the leader's callback waits until it is caused."""
        if not self.is_leader_due:
            return False
        self.is_leader_due = False
        self.terms.append(term)
        return True

    def send(self, name):
        """Causes a callback that needs no call that waits."""
        if name == "message":
            self.cluster.send(address_of(self.cluster), "message")
        elif name == "lost":
            self.cluster.send(address_of(self.cluster), "without a handler")
        elif name == "event":
            self.cluster.send_event("event")
        else:
            self.is_leader_due = True


class AsyncProgram(Program):
    def __init__(self, interruption):
        super().__init__(selkie.Cluster)
        self.interruption = interruption
        self.register(lambda name: lambda _: self.callback(name), self.lead)

    async def callback(self, name):
        self.calls.append(name)
        if name != self.interrupted:
            return
        if self.interruption is not None:
            raise self.interruption
        await asyncio.Event().wait()

    async def lead(self, term):
        await until(lambda: self.takes_turn(term))
        await self.callback("leader")
        await asyncio.Event().wait()

    async def cause(self, name):
        with contextlib.suppress(selkie.Error):
            if name == "request":
                await self.cluster.request_owner("key", "request", timeout=SECONDS)
            elif name == "query":
                async for _ in self.cluster.query("query", timeout=SECONDS):
                    pass
            else:
                self.send(name)

    def report(self, loop, context):
        """asyncio also reports the exception that has ended the program."""
        if not isinstance(context.get("exception"), self.interruption or ()):
            loop.default_exception_handler(context)

    async def main(self, names, interrupted):
        asyncio.get_running_loop().set_debug(False)  # it takes most of the time
        asyncio.get_running_loop().set_exception_handler(self.report)
        async with self.cluster:
            self.begin_life()
            for count, name in enumerate(names, 1):
                self.interrupted = interrupted if count == len(names) else None
                caller = asyncio.create_task(self.cause(name))
                await until(lambda: len(self.calls) >= count)
        await caller

    def live(self, names, interrupted):
        """Each life has an event loop of its own."""
        with contextlib.suppress(self.interruption or ()):
            asyncio.run(self.main(names, interrupted))


class BlockingProgram(Program):
    def __init__(self, interruption):
        super().__init__(selkie.BlockingCluster)
        self.interruption, self.has_stopped = interruption, threading.Event()
        self.register(lambda name: lambda _: self.callback(name), self.lead)

    def callback(self, name):
        is_interrupted, has_stopped = name == self.interrupted, self.has_stopped
        self.calls.append(name)
        if not is_interrupted:
            return
        if self.interruption is not None:
            raise self.interruption
        if name != "leader":  # its function has to return when it is told to
            has_stopped.wait(SECONDS)

    def lead(self, term, stop):
        while not self.takes_turn(term):
            if stop.wait(0.01):
                return
        self.callback("leader")
        stop.wait(SECONDS)

    def cause(self, name):
        with contextlib.suppress(selkie.Error, RuntimeError):
            if name == "request":
                self.cluster.request_owner("key", "request", timeout=SECONDS)
            elif name == "query":
                self.cluster.query("query", timeout=SECONDS)
            else:
                self.send(name)

    def live(self, names, interrupted):
        threads, self.has_stopped = set(threading.enumerate()), threading.Event()
        with self.cluster:
            self.begin_life()
            for count, name in enumerate(names, 1):
                self.interrupted = interrupted if count == len(names) else None
                threading.Thread(target=self.cause, args=(name,)).start()
                wait_until(lambda: len(self.calls) >= count)
        self.has_stopped.set()
        wait_until(lambda: set(threading.enumerate()) <= threads)


class Restarts(unittest.TestCase):
    @mock.patch.object(logging.getLogger("selkie"), "disabled", True)  # it reports the interruptions
    def check(self, program):
        for interrupted in CALLBACKS:
            with self.subTest(interrupted=interrupted):
                self.check_life(program, [*CALLBACKS[:-1], interrupted], interrupted)
        self.check_life(program, list(CALLBACKS), None)
        self.assertLess(*program.terms)

    def check_life(self, program, names, interrupted):
        program.live(names, interrupted)
        self.assertIs(program.cluster.state, selkie.State.LEFT)
        self.assertEqual(program.calls[: len(names)], names)
        self.assertLessEqual(set(program.calls[len(names):]), {"lost"})  # the message of an interrupted handler

    def test_a_cluster_that_is_stopped_in_a_callback(self):
        self.check(AsyncProgram(None))

    def test_a_cluster_whose_callback_gets_ctrl_c(self):
        self.check(AsyncProgram(KeyboardInterrupt))

    def test_a_blocking_cluster_that_is_stopped_in_a_callback(self):
        self.check(BlockingProgram(None))

    def test_a_blocking_cluster_whose_callback_exits(self):
        self.check(BlockingProgram(SystemExit))


if __name__ == "__main__":
    main()
