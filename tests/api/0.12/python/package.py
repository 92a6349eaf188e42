"""What the Python package of version 0.12 has gained: the argument `lease`. Run it with the package installed."""

import asyncio
import faulthandler
import unittest

import selkie

SECONDS = 300  # that all may take
DEFAULT_LEASE = 3


class Leases(unittest.IsolatedAsyncioTestCase):
    async def test_each_way_to_join_an_election_takes_a_lease(self):
        cluster = selkie.Cluster(bind="127.0.0.1:0")
        blocking = selkie.BlockingCluster(bind="127.0.0.1:0")

        @cluster.while_leading("task", quorum=1, lease=4)
        async def task(term):
            await asyncio.sleep(SECONDS)

        @blocking.while_leading("thread", quorum=1, lease=4.5)
        def work(term, stop):
            stop.wait()

        await asyncio.to_thread(blocking.start)
        self.addAsyncCleanup(asyncio.to_thread, blocking.stop)
        async with cluster:
            self.assertRaises(ValueError, cluster.join_election, "plain", quorum=1, lease=-1)
            cluster.join_election("plain", quorum=1, lease=4)
            for member, name in (cluster, "task"), (cluster, "plain"), (blocking, "thread"):
                while not (election := member.election(name)) or election.lease <= DEFAULT_LEASE:
                    await asyncio.sleep(0.05)


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    unittest.main()
