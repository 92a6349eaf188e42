"""The caches of examples/, with late requests and a slow database. tests/network/slow_faults_caches.py has faults."""

import asyncio
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
from unittest import mock

import selkie
from _cases import Case, address_of, main, until

EXAMPLES = pathlib.Path(__file__).resolve().parents[3] / "examples" / "python"


class HandoverInPython(Case):
    """The test is the member that hands entries over."""

    PUT, MOVE, GET = range(3)
    command = (sys.executable, EXAMPLES / "cache.py")

    async def asyncSetUp(self):
        await super().asyncSetUp()
        key = self.stack.enter_context(tempfile.NamedTemporaryFile("w"))
        print(selkie.keygen(), file=key, flush=True)
        self.cluster = await self.start(key_file=key.name)
        command = [*self.command, key.name, "127.0.0.1:0", str(address_of(self.cluster))]
        self.stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE))  # it ends with its input
        await until(lambda: self.cluster.owners("k", among="role=cache"))

    async def ask(self, number, value="", name=""):
        return await self.cluster.request_owner("k", name, value, number, among="role=cache", timeout=60)

    async def move(self, value, age_seconds):
        """Returns what the cache has afterwards."""
        await self.ask(self.MOVE, value, name=str(int((time.time() - age_seconds) * 1e6)))
        return await self.ask(self.GET)

    async def test_the_latest_version_wins_until_it_expires(self):
        self.assertEqual(await self.move("expired", age_seconds=3700), b"")
        self.assertEqual(await self.move("valid", age_seconds=3000), b"valid")
        self.assertEqual(await self.move("older", age_seconds=3300), b"valid")
        self.assertEqual(await self.move("", age_seconds=60), b"")  # its value was outdated
        self.assertEqual(await self.move("from a clock that is ahead", age_seconds=-600), b"from a clock that is ahead")
        await self.ask(self.PUT, "written")
        self.assertEqual(await self.ask(self.GET), b"written")


class HandoverInC(HandoverInPython):
    command = (pathlib.Path(os.environ["SELKIE_BUILD_DIR"], "examples", "cache"),)


class ReadThrough(Case):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        directory = self.stack.enter_context(tempfile.TemporaryDirectory())
        self.stack.callback(os.chdir, os.getcwd())
        os.chdir(directory)
        pathlib.Path("key").write_text(f"{selkie.keygen()}\n")
        self.program = {}
        with mock.patch("sys.argv", ["", "key", "127.0.0.1:0"]), mock.patch("asyncio.run", lambda run: run.close()):
            exec((EXAMPLES / "read_through.py").read_text(), self.program)
        self.execute = self.program["execute"]
        self.execute(self.program["CREATE"])
        self.cluster = await self.stack.enter_async_context(self.program["cluster"])
        await self.put("old", version=1)

    async def get(self):
        return await self.cluster.request_owner("k", "get", among="role=cache", timeout=60)

    async def put(self, value, version):
        await self.cluster.request_owner("k", "put", f"{version} {value}", among="role=cache", timeout=60)

    async def start_slowly(self, request, statement):
        """Returns the request's task once it waits for the database, and the event that lets the database go on. A load
        has then read its value, and a write has not yet happened."""
        is_waiting, may_go_on = threading.Event(), threading.Event()
        self.stack.callback(may_go_on.set)

        def execute(text, *parameters):
            if text != self.program[statement]:
                return self.execute(text, *parameters)
            row = self.execute(text, *parameters) if statement == "LOAD" else None
            is_waiting.set()
            may_go_on.wait()
            return row or self.execute(text, *parameters)

        self.program["execute"] = execute
        task = asyncio.create_task(request)
        await asyncio.to_thread(is_waiting.wait)
        return task, may_go_on

    async def test_a_change_in_the_database_is_seen_only_after_the_expiry(self):
        self.assertEqual(await self.get(), b"old")
        self.execute(self.program["STORE"], b"k", b"bypassed", 2)
        self.assertEqual(await self.get(), b"old")

        self.program["EXPIRY_SECONDS"] = 0.1
        await self.put("new", version=3)
        self.assertEqual(await self.get(), b"new")
        self.execute(self.program["STORE"], b"k", b"bypassed", 4)
        await asyncio.sleep(0.2)
        self.assertEqual(await self.get(), b"bypassed")

    async def test_a_repeated_write_succeeds_and_an_older_write_fails(self):
        await self.put("new", version=3)
        await self.put("new", version=3)
        with self.assertRaisesRegex(selkie.Rejected, "clock"):
            await self.put("late", version=2)
        self.assertEqual(await self.get(), b"new")

    async def test_a_slow_load_does_not_bring_back_an_overwritten_value(self):
        load, database = await self.start_slowly(self.get(), "LOAD")
        write = asyncio.create_task(self.put("new", version=2))
        await asyncio.wait([write], timeout=0.5)  # without the lock, it ends now
        database.set()
        await asyncio.gather(load, write)
        self.assertEqual(await self.get(), b"new")

    async def test_a_cancelled_write_does_not_leave_the_old_value_in_the_cache(self):
        write, database = await self.start_slowly(self.put("new", version=2), "STORE")
        write.cancel()
        load = asyncio.create_task(self.get())
        await asyncio.wait([load], timeout=0.5)  # without the shield, it ends now
        database.set()
        self.assertEqual(await load, b"new")


if __name__ == "__main__":
    main()
