"""The key-value store, with asyncio and without."""

import asyncio
import concurrent.futures
import os
import pathlib
import pickle
import resource
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
from unittest import mock

import selkie
from _cases import OPTIONS, SECONDS, Case, address_of, fork, main, until, wait_until

Code = selkie.ErrorCode

SILENT_MEMBER = """
import selkie, sys
with selkie.BlockingCluster(sys.argv[1], bind="127.0.0.1:0", kv=True, join_timeout=60, failed_after=60) as cluster:
    cluster.kv.set("child", "here", ephemeral=True)
    sys.stdin.read()
"""


async def next_change(watch):
    change = await asyncio.wait_for(watch.__anext__(), SECONDS)
    return change.key, change.value


class Store(Case):
    def make(self, seed=None, **options):
        return super().make(seed, **{"kv": True, **options})

    def temporary_path(self):
        return pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()), "kv")

    async def test_a_key_exists_while_any_member_has_an_entry(self):
        first = await self.start()
        second = await self.start(first)
        first.kv["user/al"] = first.kv["user/alice2"] = "shared"
        self.assertEqual([first.kv.exists(key) for key in ("user/al", "user/alice", "", "a\0")], [True] + 3 * [False])
        for cluster in (first, second):
            cluster.kv.set("user/alice", "here", ephemeral=True)
        await until(lambda: len(first.kv.entries("user/alice")) == 3)
        first.kv.delete("user/alice", ephemeral=True)
        self.assertTrue(first.kv.exists("user/alice"))
        await second.stop()
        await until(lambda: not first.kv.exists("user/alice"))
        with self.fails("NO_KV"):
            (await self.start(kv=False)).kv.exists("user/alice")

    async def test_the_length_and_the_first_key_take_no_copy(self):
        kv = (await self.start()).kv
        kv.set("a", "mine", ephemeral=True)
        kv.update(b="1", c="2", d="3")
        del kv["d"]
        with mock.patch.object(type(kv), "entries", side_effect=AssertionError("a copy")):
            self.assertEqual((len(kv), next(iter(kv))), (2, "b"))
            self.assertEqual([kv.popitem(), kv.popitem()], [("b", b"1"), ("c", b"2")])
            self.assertEqual((bool(kv), list(kv)), (False, []))

    async def test_a_loop_does_not_meet_the_keys_that_it_adds(self):
        cluster = await self.start()
        cluster.kv.update(a="1", b="2")
        for key in cluster.kv:
            cluster.kv[f"new/{key}"] = cluster.kv[key]
        self.assertEqual(list(cluster.kv), ["a", "b", "new/a", "new/b"])

    async def test_a_write_of_another_thread_does_not_restart_a_loop(self):
        kv = (await self.start()).kv
        kv.update(a="1", b="2", c="3")
        keys, copy = iter(kv), kv.copy()
        writer = threading.Thread(target=kv.set, args=("a", "4"))
        is_copying, may_end = threading.Event(), threading.Event()

        def copy_slowly():
            if threading.current_thread() is writer:
                is_copying.set()
                may_end.wait(0.2)
            return copy

        with mock.patch.object(type(kv), "copy", side_effect=copy_slowly):
            writer.start()
            is_copying.wait()
            first = [next(keys), next(keys)]
            may_end.set()
            writer.join()
        self.assertEqual(first + list(keys), ["a", "b", "c"])

    async def test_it_is_a_mapping_of_the_shared_entries(self):
        cluster = await self.start()
        kv = cluster.kv
        kv.update({"b": "\N{SNOWMAN}", "a": b"\0\xff", "c": bytearray()})
        kv.set("b", "mine", ephemeral=True)
        kv.set("d", "mine", ephemeral=True, ttl=1000)
        self.assertEqual(kv, {"a": b"\0\xff", "b": "\N{SNOWMAN}".encode(), "c": b""})
        self.assertEqual((list(kv), len(kv), "d" in kv, kv.get("\0"), kv.get("")), (list("abc"), 3, False, None, None))
        self.assertEqual([entry.member for entry in kv.entries("b")], [None, address_of(cluster)])
        self.assertEqual((kv.entries("a")[0].ttl, 900 < kv.entries("d")[0].ttl <= 1000), (None, True))
        self.assertNotIn("mine", f"{kv!r} {kv.entries()}")
        self.assertEqual(kv.pop("a"), b"\0\xff")
        self.assertRaises(KeyError, kv.__delitem__, "a")
        kv.delete("a")
        kv.delete("b", ephemeral=True)
        self.assertEqual([entry.key for entry in kv.entries()], ["b", "c", "d"])
        for key, _ in kv.items():
            kv.clear()
        self.assertEqual((kv.copy(), kv.status.entries, kv.status.limit), ({}, 1, 32 << 20))

    async def test_errors_name_the_limit(self):
        kv = (await self.start(kv_size=2000)).kv
        for key, value, code, text in (
            ("k" * 256, "", "KV_TOO_LARGE", "255"),
            ("key", bytes(16385), "KV_TOO_LARGE", "16"),
            ("key", bytes(2000), "KV_FULL", "2000"),
            ("", "", "INVALID", "key"),
            ("a\nb", "", "INVALID", "control"),
            ("\udcff", "", "INVALID", "UTF-8"),
            ("selkie/key", "", "INVALID", "reserved"),
        ):
            with self.subTest(key=key), self.fails(code) as caught:
                kv[key] = value
            self.assertIn(text, str(caught.exception))
            if not value:
                with self.subTest(deleted=key), self.fails(code) as refused:
                    kv.delete(key)
                self.assertEqual(str(refused.exception), str(caught.exception))
        with self.fails("INVALID"):
            kv.set("key", "", ttl=float("inf"))
        for key, value in ((b"key", ""), (None, ""), ("key", 1), ("key", None)):
            self.assertRaises(TypeError, kv.set, key, value)
        with self.assertRaisesRegex(ValueError, "3600"):
            await kv.wait(timeout=3601)
        self.assertRaisesRegex(ValueError, "1024", self.make, kv_size=1)
        self.assertRaisesRegex(ValueError, "kv=True", self.make, kv=False, kv_file="kv")
        self.assertEqual(kv.entries(), [])

    async def test_a_ttl_is_positive_and_a_timeout_is_not_negative(self):
        kv = (await self.start()).kv
        for ttl in (-1, 0, 0.0):
            self.assertRaisesRegex(ValueError, "ttl", kv.set, "key", "", ttl=ttl)
        for call in (kv.wait, kv.synced):
            with self.assertRaisesRegex(ValueError, "timeout is -1"):
                await call(timeout=-1)
        with self.assertRaisesRegex(selkie.Error, "after 0 s"):
            await kv.synced(timeout=0)

    async def test_setdefault_returns_bytes(self):
        kv = (await self.start()).kv
        self.assertEqual([kv.setdefault("key", "first"), kv.setdefault("key", "second")], [b"first", b"first"])
        self.assertIs(type(kv.setdefault("other", bytearray(b"x"))), bytes)

    async def test_a_watch_goes_on_after_a_cancelled_read(self):
        kv = (await self.start()).kv
        watch = kv.watch()
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(watch.__anext__(), 0.01)
        expected, seen = [f"{number:03}" for number in range(200)], []
        kv.update(dict.fromkeys(expected, ""))
        for _ in range(2 * len(expected)):  # cancels each read that does not end at once
            reading = asyncio.ensure_future(watch.__anext__())
            await asyncio.sleep(0)
            if not reading.cancel():
                seen.append(reading.result().key)
        self.assertEqual(sorted(seen), expected)
        await watch.aclose()
        self.assertEqual([change async for change in watch], [])

    async def test_calls_fail_without_a_running_store(self):
        self.assertRaises(RuntimeError, self.make().kv.get, "key")
        without = await self.start(kv=False)
        kv = without.kv
        for call in (lambda: kv.get("key"), lambda: len(kv), lambda: kv.set("key", ""), lambda: kv.merge("kv.aside")):
            with self.fails("NO_KV") as caught:
                call()
            self.assertIn("kv=True", str(caught.exception))
        with self.fails("NO_KV") as caught:
            await kv.synced()
        self.assertIn("kv=True", str(caught.exception))

    async def test_stopping_ends_watches_and_waits(self):
        cluster = await self.start()
        with self.fails("TIMEOUT"):
            await cluster.kv.synced(timeout=0.01)
        watching = asyncio.ensure_future(cluster.kv.watch().__anext__())
        syncing = asyncio.create_task(cluster.kv.synced())
        await asyncio.sleep(0)
        await cluster.stop()
        with self.assertRaises(StopAsyncIteration):
            await watching
        with self.fails("LEAVING"):
            await syncing
        self.assertRaises(RuntimeError, cluster.kv.get, "key")

    async def test_a_standalone_member_is_synced_without_a_cluster_and_can_be_joined(self):
        first = await self.start(kv_standalone=True)
        await first.kv.synced(timeout=5)  # without the option, it waits 15 s for a cluster
        first.kv["flag"] = "on"
        second = await self.start(first)
        await second.kv.synced(timeout=SECONDS)
        self.assertEqual(second.kv["flag"], b"on")
        self.assertRaisesRegex(ValueError, "seeds", self.make, first, kv_standalone=True)
        async with selkie.Cluster([], kv=True, kv_standalone=True, **OPTIONS) as cluster:  # an empty list is no seed
            await cluster.kv.synced(timeout=5)

    async def test_members_share_entries_from_before_they_met(self):
        first, cluster = await self.start(), await self.start()
        first.kv["ban/old"] = "ssh"
        await cluster.join(address_of(first))
        await cluster.kv.synced()
        self.assertEqual(cluster.kv["ban/old"], b"ssh")
        await first.kv.synced()
        digest = first.kv.status.digest
        cluster.kv["flags/checkout"] = "on"
        cluster.kv.set("room/lobby/alice", "here", ephemeral=True)
        await cluster.kv.wait(timeout=SECONDS)
        self.assertEqual(first.kv["flags/checkout"], b"on")
        self.assertEqual([entry.member for entry in first.kv.entries("room/")], [address_of(cluster)])
        self.assertEqual(first.kv.status.digest, cluster.kv.status.digest)
        self.assertNotEqual(first.kv.status.digest, digest)
        bans, rooms = cluster.kv.watch("ban/"), first.kv.watch("room/")
        self.assertEqual(await next_change(bans), ("ban/old", b"ssh"))
        first.kv.set("ban/old", "ssh", ttl=0.01)
        while await next_change(bans) != ("ban/old", None):
            pass
        self.assertEqual(await next_change(rooms), ("room/lobby/alice", b"here"))
        await cluster.stop()
        self.assertEqual(await next_change(rooms), ("room/lobby/alice", None))

    async def test_a_slow_watch_skips_values_and_does_not_hold_up_a_fast_one(self):
        kv = (await self.start()).kv
        kv["key"] = "start"
        slow, fast = kv.watch(), kv.watch()
        self.assertEqual(await next_change(slow), ("key", b"start"))
        for number in range(100):
            kv["key"] = kv[f"brief/{number}"] = f"{number}"
            del kv[f"brief/{number}"]
            self.assertEqual(await next_change(fast), ("key", b"%d" % number))
        kv["last"] = ""
        self.assertEqual([await next_change(slow), await next_change(slow)], [("key", b"99"), ("last", b"")])

    async def test_a_wait_names_the_member_that_does_not_confirm(self):
        cluster = await self.start(failed_after=60)
        command = [sys.executable, "-c", SILENT_MEMBER, str(address_of(cluster))]
        child = self.stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE))
        self.stack.callback(child.kill)
        await until(cluster.kv.entries)
        silent = cluster.kv.entries()[0].member
        child.send_signal(signal.SIGSTOP)
        os.waitpid(child.pid, os.WUNTRACED)
        cluster.kv["key"] = "value"
        with self.assertRaisesRegex(selkie.Unconfirmed, str(silent)) as caught:
            await cluster.kv.wait(timeout=0.2)
        copy = pickle.loads(pickle.dumps(caught.exception))
        self.assertEqual((copy.code, copy.missing), (Code.KV_UNCONFIRMED, [silent]))
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(cluster.kv.wait(timeout=SECONDS), 0.01)
        child.send_signal(signal.SIGCONT)
        await cluster.kv.wait(timeout=SECONDS)

    async def test_a_wait_requires_as_many_files_as_it_names(self):
        first = await self.start(kv_file=self.temporary_path())
        second = await self.start(first)
        await second.kv.synced()
        second.kv["key"] = "value"
        await second.kv.wait(timeout=SECONDS, disks=1)
        with self.fails("KV_TOO_FEW_DISKS"):
            await second.kv.wait(timeout=SECONDS, disks=2)
        with self.assertRaisesRegex(ValueError, "disks is 17: expected 0 to 16"):
            await second.kv.wait(disks=17)

    async def test_the_file_keeps_the_shared_entries_and_has_one_user(self):
        path = self.temporary_path()
        cluster = await self.start(kv_file=path)
        cluster.kv["shared"] = "value"
        cluster.kv.set("ephemeral", "value", ephemeral=True)
        with self.fails("BAD_KV_FILE") as caught:
            await self.start(kv_file=path)
        self.assertIn(str(path), str(caught.exception))
        await cluster.stop()
        await cluster.start()
        self.assertEqual([entry.key for entry in cluster.kv.entries()], ["shared"])

    async def test_a_file_with_another_key_is_aside_until_it_is_merged(self):
        path = self.temporary_path()
        old = await self.start(kv_file=path, keys=b"o" * 32)
        old.kv.update(kept="old", replaced="old")
        await old.stop()
        with self.assertLogs("selkie", "ERROR") as logs:
            cluster = await self.start(kv_file=path, keys=b"n" * 32)
            await until(lambda: f"{path}.aside" in str(logs.output))
        kv, other = cluster.kv, await self.start(cluster, keys=b"n" * 32, kv_size=1 << 20)
        await until(lambda: other.kv.status.file_aside_members == other.kv.status.other_limit_links == 1)
        await until(lambda: kv.status.has_met_member)
        self.assertEqual((kv.copy(), kv.status.is_file_aside), ({}, True))
        self.assertIs(kv.status.waits_for_orphans, False)
        self.assertEqual(kv.status.reserved_size, 0)
        kv["replaced"] = "new"
        with self.fails("BAD_KV_FILE") as caught:
            kv.merge(f"{path}.missing")
        self.assertIn(f"{path}.missing", str(caught.exception))
        for wrong in (None, 3):
            self.assertRaises(TypeError, kv.merge, wrong)
        kv.merge(path.with_suffix(".aside"))
        self.assertFalse(kv.status.is_file_aside)
        await until(lambda: other.kv.copy() == {"kept": b"old", "replaced": b"new"})

    async def test_a_wait_fails_if_the_file_cannot_grow(self):
        cluster = await self.start(kv_file=self.temporary_path())
        limits = resource.getrlimit(resource.RLIMIT_FSIZE)
        self.stack.callback(resource.setrlimit, resource.RLIMIT_FSIZE, limits)
        resource.setrlimit(resource.RLIMIT_FSIZE, (1000, limits[1]))
        with self.assertLogs("selkie", "ERROR") as logs:
            cluster.kv["key"] = "secret" * 1000
            with self.fails("KV_NOT_STORED"):
                await cluster.kv.wait(timeout=SECONDS)
            await until(lambda: logs.output)
        self.assertNotIn("secret", str(logs.output))
        self.assertTrue(cluster.kv.status.is_file_failing)


class BlockingStore(unittest.TestCase):
    def start(self):
        cluster = selkie.BlockingCluster(kv=True, **OPTIONS)
        self.addCleanup(cluster.stop)
        cluster.start()
        return cluster

    def test_a_thread_watches_until_the_member_stops(self):
        first, seen = self.start(), []
        first.kv["key"] = "old"
        second = selkie.BlockingCluster(address_of(first), kv=True, **OPTIONS)
        with concurrent.futures.ThreadPoolExecutor() as pool, second:
            second.kv.synced(timeout=SECONDS)
            watching = pool.submit(lambda: [seen.append(change.value) for change in second.kv.watch()])
            wait_until(lambda: seen == [b"old"])
            first.kv["key"] = "new"
            first.kv.wait(timeout=SECONDS)
            self.assertEqual(second.kv["key"], b"new")
            wait_until(lambda: seen == [b"old", b"new"])
        watching.result()
        for call in (second.kv.synced, second.kv.wait, second.kv.copy, second.kv.watch().__next__):
            self.assertRaises(RuntimeError, call)

    def test_a_child_gets_errors(self):
        kv = self.start().kv
        kv["key"] = "value"
        watch = kv.watch()
        next(watch)
        child = fork()
        if child == 0:
            try:
                for call in (kv.synced, kv.wait, kv.copy, watch.__next__, lambda: kv.set("key", "")):
                    with self.assertRaises(selkie.Error) as caught:
                        call()
                    self.assertIs(caught.exception.code, Code.FORKED)
                os._exit(0)
            finally:
                os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)


if __name__ == "__main__":
    main()
