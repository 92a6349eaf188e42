"""What the tests of the installed package share. long_package.py runs them."""

import asyncio
import contextlib
import faulthandler
import itertools
import logging
import os
import pathlib
import re
import sys
import time
import unittest
import warnings

import selkie

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "common"))  # for _credentials and _failures

import _failures  # noqa: E402

SECONDS = 60  # far more than anything here takes
OPTIONS = {"bind": "127.0.0.1:0", "join_timeout": SECONDS}


def restart_watchdog():
    faulthandler.dump_traceback_later(5 * SECONDS, exit=True)


class Result(_failures.Result):
    def startTest(self, test):
        restart_watchdog()  # on a busy machine, all tests together can take longer without a hang
        super().startTest(test)


class Runner(_failures.Runner):
    resultclass = Result


def main():
    restart_watchdog()
    logging.getLogger("asyncio").setLevel(logging.ERROR)  # slow callbacks, on a busy machine
    unittest.main(testRunner=Runner)


def without_pauses(log):
    """A busy machine causes this warning in any member."""
    return re.sub(r"this process did not run for a while.*\n", "", log)


def address_of(cluster):
    return cluster.members[0].address


def key_of(owner, sender):
    return next(key for key in map(str, itertools.count()) if sender.owners(key) == [address_of(owner)])


def fork():
    """Since Python 3.12, os.fork warns in a process with threads, and every running member has one."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        return os.fork()


def wait_until(condition):
    end = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < end, "the condition did not become true"
        time.sleep(0.01)


async def until(condition):
    end = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < end, "the condition did not become true"
        await asyncio.sleep(0.01)


async def next_of(cluster, kind, is_wanted=lambda notification: True):
    async for notification in cluster:
        if isinstance(notification, kind) and is_wanted(notification):
            return notification
    return None


class Case(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)  # it takes most of the time
        self.stack = contextlib.AsyncExitStack()
        self.addAsyncCleanup(self.stack.aclose)

    def make(self, seed=None, **options):
        return selkie.Cluster(address_of(seed) if seed else None, **{**OPTIONS, **options})

    async def start(self, seed=None, **options):
        """Returns when the seed knows the new member's tags, too."""
        cluster = await self.stack.enter_async_context(self.make(seed, **options))
        cluster._session.accept_messages()  # on a busy machine, a test begins its first loop too late
        if seed is not None:
            await until(lambda: seed.find_member(address_of(cluster)) and seed.state == selkie.State.JOINED)
        return cluster

    async def start_two(self, **options):
        first = await self.start(name="first", tags={"role": "a"})
        second = await self.start(first, name="second", tags={"role": "b"}, **options)
        await until(lambda: first.owners("key", among="role=b"))
        return first, second

    async def assert_renderer_outlasts_a_burst(self, client):
        """For the servers of "Overload" in docs/requests.md."""

        def render(timeout):
            return client.request_owner("", "render", among="role=renderer", timeout=timeout)

        for timeout in (3, 10):  # on a busy machine, sending the burst can take all of the shorter time
            burst = [render(timeout) for _ in range(500)]  # four threads would need half a minute for it
            outcomes = await asyncio.gather(*burst, return_exceptions=True)
            if b"done" in outcomes:
                break
        self.assertIn(b"done", outcomes)
        self.assertEqual(await render(timeout=15), b"done")

    @contextlib.contextmanager
    def fails(self, code):
        with self.assertRaises(selkie.Error) as caught:
            yield caught
        self.assertIs(caught.exception.code, selkie.ErrorCode[code])
