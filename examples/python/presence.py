"""Shows who is in a room. Start several: `presence.py alice cluster.key 127.0.0.1:7000`, and
`presence.py bob cluster.key 127.0.0.1:7001 127.0.0.1:7000`."""
import asyncio
import sys
import selkie


async def main(name: str, key_file: str, bind: str, *seeds: str) -> None:
    async with selkie.Cluster(seeds, key_file=key_file, bind=bind, kv=True) as cluster:
        cluster.kv.set(f"lobby/{name}", "here", ephemeral=True)
        present: set[str] = set()
        async for change in cluster.kv.watch("lobby/"):
            is_here = cluster.kv.exists(change.key)  # a user can be on several members
            if is_here != (change.key in present):
                present ^= {change.key}
                print(change.key, "is here" if is_here else "has gone", flush=True)


asyncio.run(main(*sys.argv[1:]))
