"""The option owns_among, and the tenures with which a handler recognises outdated state."""

import asyncio
import dataclasses
import json
import pickle
import signal
import sys

from _cases import SECONDS, Case, address_of, key_of, main, until

CACHES = {"tags": {"role": "cache"}, "owns_among": "role=cache"}
KEYS = 100  # more than a member reads in one turn of its event loop, and than it has threads
QUEUED_SECONDS = 7

# A cache whose handlers hang until a line arrives on standard input. It also tells whether the write of a key was
# handled after its tenure had ended.
HELD_CACHE = """
import asyncio, concurrent.futures, json, sys, threading, selkie
style = getattr(selkie, sys.argv[1])
cluster = style(sys.argv[2], bind="127.0.0.1:0", name=sys.argv[1], tags={"role": "cache"}, owns_among="role=cache")
entries, late, may_go_on = {}, set(), threading.Event()

@cluster.on_request("put")
def put(request):
    may_go_on.wait()
    entries[request.key, request.tenure] = request.payload.decode()
    if request.tenure != cluster.tenure(request.key):
        late.add(request.key)

@cluster.on_request("get")
def get(request):
    return json.dumps([entries.get((request.key, request.tenure)), request.key in late])

def control():
    while sys.stdin.readline().strip() == "count":
        print(cluster.counters["requests_received"], flush=True)
    may_go_on.set()
    sys.stdin.read()

async def main():
    async with cluster:
        await asyncio.wrap_future(controlling)

controlling = concurrent.futures.ThreadPoolExecutor().submit(control)
if style is selkie.Cluster:
    asyncio.run(main())
else:
    with cluster:
        controlling.result()
"""


class Tenures(Case):
    async def tenure_of_request(self, cluster, key):
        return int(await cluster.request_owner(key, "", among="role=cache", timeout=SECONDS))

    async def test_a_tenure_changes_only_when_its_key_comes_back(self):
        first = await self.start(**CACHES)
        first.on_request()(lambda request: f"{request.tenure}")
        self.assertEqual(await self.tenure_of_request(first, "0"), first.tenure("0"))
        second = await self.start(first, **CACHES)
        await until(lambda: len(first.owners("key", 2, among="role=cache")) == 2)
        moved, kept = key_of(second, first), key_of(first, first)
        before = {key: first.tenure(key) for key in (moved, kept)}
        await second.stop()
        await until(lambda: first.owns(moved, among="role=cache"))
        self.assertNotEqual(await self.tenure_of_request(first, moved), before[moved])
        self.assertEqual(await self.tenure_of_request(first, kept), before[kept])

    async def test_there_is_no_tenure_without_the_option_or_without_a_key(self):
        plain, cache, requests = await self.start(), await self.start(**CACHES), []
        for cluster in plain, cache:
            cluster.on_request()(requests.append)
        await plain.request_owner("key", "", timeout=SECONDS)
        await cache.request(address_of(cache), "", timeout=SECONDS)
        self.assertRaisesRegex(RuntimeError, "owns_among", plain.tenure, "key")
        for request in requests:
            self.assertRaisesRegex(RuntimeError, "owns_among", getattr, request, "tenure")
            self.assertEqual(dataclasses.asdict(request)["key"], request.key)

    async def test_an_empty_filter_means_all_members_and_a_copy_keeps_the_tenure(self):
        cluster, requests = await self.start(owns_among=""), []
        cluster.on_request()(requests.append)
        for key in ("key", b""):
            await cluster.request_owner(key, "", timeout=SECONDS)
            self.assertEqual(pickle.loads(pickle.dumps(requests.pop())).tenure, cluster.tenure(key))

    async def start_held_cache(self, style, seed):
        command = sys.executable, "-c", HELD_CACHE, style, str(address_of(seed))
        pipes = {"stdin": asyncio.subprocess.PIPE, "stdout": asyncio.subprocess.PIPE}
        process = await asyncio.create_subprocess_exec(*command, **pipes)
        self.stack.push_async_callback(process.communicate)
        self.stack.callback(process.kill)
        await until(lambda: len(seed.owners("key", 2, among="role=cache")) == 2 and seed.find_member(style))
        return process

    async def check_queued_requests(self, style):
        def ask_all(name, payload=""):
            calls = (other.request_owner(key, name, payload, among="role=cache", timeout=SECONDS) for key in keys)
            return asyncio.gather(*calls)

        async def count_received():
            process.stdin.write(b"count\n")
            return int(await process.stdout.readline())

        def are_at(address):
            return all(other.owners(key, among="role=cache") == [address] for key in keys)

        other = await self.start(**CACHES)
        other.on_request("put")(lambda request: None)
        other.on_request("get")(lambda request: json.dumps(["new", False]))
        process = await self.start_held_cache(style, other)
        held = other.find_member(style).address
        keys = [key for key in map(str, range(10 * KEYS)) if other.owners(key, among="role=cache") == [held]][:KEYS]

        await ask_all("get")  # the member admits requests
        expected, old_writes = await count_received() + KEYS, ask_all("put", "old")
        while await count_received() < expected:
            await asyncio.sleep(0.01)
        process.send_signal(signal.SIGSTOP)
        await asyncio.gather(asyncio.sleep(QUEUED_SECONDS), old_writes)  # they go to the next owner after the failure
        await ask_all("put", "new")

        process.send_signal(signal.SIGCONT)
        await until(lambda: are_at(other.find_member(style).address))
        process.stdin.write(b"go on\n")
        values, were_late = zip(*map(json.loads, await ask_all("get")))
        self.assertNotIn("old", values)
        self.assertIn(True, were_late)

    async def test_writes_that_waited_while_their_member_was_failed_leave_no_old_value(self):
        await asyncio.gather(*map(self.check_queued_requests, ("Cluster", "BlockingCluster")))


if __name__ == "__main__":
    main()
