"""What the Python package of version 0.14 has gained: `forget_after`. Run it with the package installed."""

import asyncio
import faulthandler
import unittest

import selkie

SECONDS = 300  # that all may take


class Disposable(unittest.IsolatedAsyncioTestCase):
    async def test_both_classes_take_the_option(self):
        async with selkie.Cluster(bind="127.0.0.1:0", name="first", forget_after=10) as first:
            second = selkie.BlockingCluster(str(first.members[0].address), bind="127.0.0.1:0", forget_after=0.5)
            await asyncio.to_thread(second.start)
            while [peer.name for peer in second.peers] != ["first"]:
                await asyncio.sleep(0.05)
            await asyncio.to_thread(second.stop)

    def test_more_than_a_day_is_refused(self):
        with self.assertRaises(ValueError):
            selkie.BlockingCluster(bind="127.0.0.1:0", forget_after=86401).start()


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    unittest.main()
