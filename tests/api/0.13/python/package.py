"""What the Python package of version 0.13 has gained: `peers` and `set_tags`. Run it with the package installed."""

import asyncio
import faulthandler
import unittest

import selkie

SECONDS = 300  # that all may take


async def until_peers(member, expected):
    while {peer.name: peer.tags for peer in member.peers} != expected:
        await asyncio.sleep(0.05)


class Peers(unittest.IsolatedAsyncioTestCase):
    async def test_both_classes_list_their_peers_and_set_several_tags(self):
        tags = {"role": "web", "draining": "yes"}
        async with selkie.Cluster(bind="127.0.0.1:0", name="first", tags=tags) as first:
            self.assertEqual(first.peers, [])
            second = selkie.BlockingCluster(str(first.members[0].address), bind="127.0.0.1:0", name="second", tags=tags)
            await asyncio.to_thread(second.start)
            for member, name, observer in (first, "first", second), (second, "second", first):
                member.set_tags({"host": "a", "port": 80, "draining": None})
                await until_peers(observer, {name: {"role": "web", "host": "a", "port": "80"}})
            await asyncio.to_thread(second.stop)
            await until_peers(first, {})


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    unittest.main()
