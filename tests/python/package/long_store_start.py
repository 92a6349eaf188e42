"""A start waits a moment for the store, but not for a store that cannot arrive."""

import asyncio
import time
from unittest import mock

import selkie
from _cases import OPTIONS, SECONDS, Case, address_of, main, until


def patient(*limits):
    """With these limits raised, the speed of the machine does not decide a test."""
    return mock.patch.multiple(selkie._session, **dict.fromkeys(limits, 2 * SECONDS))


class Start(Case):
    async def test_a_default_does_not_replace_the_value_of_the_cluster(self):
        first = await self.start(kv=True, kv_standalone=True)
        first.kv["password"] = "real"

        def start_blocking():
            with selkie.BlockingCluster(address_of(first), kv=True, **OPTIONS) as cluster:
                return cluster.kv.setdefault("password", "generated")

        with patient("LINK_SECONDS", "SYNC_SECONDS"):
            async with self.make(first, kv=True) as second:
                self.assertEqual(second.kv.setdefault("password", "generated"), b"real")
            self.assertEqual(await asyncio.to_thread(start_blocking), b"real")
            late = await self.start(kv=True)
            await late.join(address_of(first))
            self.assertEqual(late.kv.setdefault("password", "generated"), b"real")

    async def test_a_member_that_is_alone_does_not_wait(self):
        async with self.make() as gone:
            silent_seed = address_of(gone)
        for seeds in None, silent_seed:
            with patient("LINK_SECONDS", "SYNC_SECONDS"):
                began = time.monotonic()
                async with selkie.Cluster(seeds, kv=True, **{**OPTIONS, "join_timeout": 0.2}) as cluster:
                    self.assertLess(time.monotonic() - began, 10)  # its store is synced after 15 s at the earliest
                    if seeds:  # the cluster may have a value
                        with self.fails("BUSY"):
                            cluster.kv.setdefault("key", "default")
                        self.assertTrue(cluster.kv.status.waits_for_seeds)
                        cluster.kv.init()
                        await cluster.kv.synced(timeout=SECONDS)
                    self.assertEqual(cluster.kv.setdefault("key", "default"), b"default")

    async def test_a_member_does_not_wait_for_a_store_that_nobody_has(self):
        without_store = await self.start()
        with patient("SYNC_SECONDS"):
            async with self.make(without_store, kv=True) as cluster:
                self.assertFalse(cluster.kv.status.is_synced)

    async def test_with_a_link_the_second_limit_applies(self):
        """The stores of a new cluster are synced only after 1.6 s."""
        first = await self.start(kv=True)
        with patient("LINK_SECONDS"), mock.patch.object(selkie._session, "SYNC_SECONDS", 0):
            async with self.make(first, kv=True) as second:
                self.assertFalse(second.kv.status.is_synced)

    async def begin_to_start(self, worker, seed):
        """Returns the task of the start, while that waits for the store."""
        self.stack.enter_context(patient("LINK_SECONDS"))
        self.stack.push_async_callback(worker.stop)
        starting = asyncio.create_task(worker.start())
        await until(lambda: seed.find_member("worker") and worker.state == selkie.State.JOINED)
        return starting

    async def test_a_member_answers_requests_and_can_stop_while_it_waits(self):
        producer = await self.start()
        worker = self.make(producer, name="worker", kv=True)

        @worker.on_request("work")
        async def work(request):
            return "started" if starting.done() else "starting"

        starting = await self.begin_to_start(worker, producer)
        self.assertEqual(await producer.request("worker", "work", timeout=SECONDS), b"starting")
        await worker.stop()
        await asyncio.wait_for(starting, SECONDS)

    async def test_the_wait_can_be_cancelled(self):
        seed = await self.start()
        worker = self.make(seed, name="worker", kv=True)
        starting = await self.begin_to_start(worker, seed)
        starting.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await starting
        self.assertRaises(RuntimeError, worker.kv.get, "key")


if __name__ == "__main__":
    main()
