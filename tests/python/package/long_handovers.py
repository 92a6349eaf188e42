"""The caches of examples/ hand over more than fits into their send buffers. The test's own member is the successor."""

import asyncio
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import selkie
from _cases import SECONDS, Case, address_of, main, until

CACHE_PY = pathlib.Path(__file__).resolve().parents[3] / "examples" / "python" / "cache.py"
CACHES = "role=cache"
KEYS = [b"page%d" % number for number in range(330)]
PAGE = b"x" * 60_000  # together 20 MB, and max_outgoing_bytes is 16 MiB
LINE = b"x" * 100  # for stops: cache.c has 5 s, also on a busy machine
MANY = 100  # open moves
GET = 2

# A scan of these entries takes minutes, but little CPU time, and moves nothing.
SLOW_SCAN = """
def owns_slowly(self, key, among):
    if key == b"0":
        print("scanning", file=sys.stderr)
    time.sleep(0.001)
    return True

selkie.Cluster.owns = owns_slowly
entries.update((b"%d" % number, MISSING) for number in range(100_000))
"""

# Ten more changes arrive while the first scan runs. Each scan asks once for the owner of each key.
COUNT_SCANS = """
from unittest import mock

async def main():
    global cluster
    cluster = mock.Mock()
    entries.update((b"%d" % number, MISSING) for number in range(200))
    await asyncio.gather(*(move_entries(None) for _ in range(11)))
    print(cluster.owns.call_count / len(entries))
"""


class Handovers:
    async def start_cache(self, command):
        key_file = self.key_file = self.stack.enter_context(tempfile.NamedTemporaryFile("w"))
        print(selkie.keygen(), file=key_file, flush=True)
        self.cluster = await self.start(key_file=key_file.name, leave_timeout=0.1)
        self.moved, self.may_respond = {}, asyncio.Event()
        self.rejected = []
        self.cluster.on_request()(self.receive_move)

        arguments = (key_file.name, "127.0.0.1:0", str(address_of(self.cluster)))
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), asyncio.subprocess.PIPE)
        self.cache = await asyncio.create_subprocess_exec(*command, *arguments, **pipes)
        self.stack.push_async_callback(self.kill_cache)
        await until(lambda: self.cluster.owners("", among=CACHES))

    async def start_full_cache(self, leave_timeout=SECONDS, keys=KEYS, value=LINE):
        self.value = value
        await self.start_cache(self.command(leave_timeout))
        for key in keys:
            await self.cluster.request_owner(key, "", value, among=CACHES, timeout=SECONDS)

    async def kill_cache(self):
        with contextlib.suppress(ProcessLookupError):
            self.cache.kill()
        await self.stop_cache()

    async def stop_cache(self):
        """Returns its log."""
        self.cache.stdin.close()
        _, log = await asyncio.wait_for(self.cache.communicate(), SECONDS)
        return log.decode()

    async def receive_move(self, request):
        self.moved[request.key] = request.payload == self.value
        await self.may_respond.wait()
        if request.key in self.rejected:
            raise selkie.Rejected("overloaded")

    async def assert_stop_reports(self, lost, status):
        self.assertRegex(await self.stop_cache(), rf"\b{lost} entries were not handed over")
        self.assertEqual(self.cache.returncode, status)

    async def become_owner(self, weight):
        """Returns when the cache has many moves open, and has had the time to fill its buffer."""
        self.cluster.set_tag("weight", str(weight))
        self.cluster.set_tag("role", "cache")
        await until(lambda: len(self.moved) >= MANY)
        await asyncio.sleep(0.5)

    async def test_a_new_member_gets_all_of_its_entries(self):
        await self.start_full_cache(value=PAGE)
        await self.become_owner(weight=100)  # of nearly all keys
        self.may_respond.set()
        expected = {key: True for key in KEYS if self.cluster.owns(key, among=CACHES)}
        await until(lambda: self.moved == expected)

    async def test_a_stop_ends_and_reports_the_loss_if_the_successor_hangs(self):
        await self.start_full_cache(leave_timeout=1)
        await self.become_owner(weight=1)
        await self.assert_stop_reports(len(KEYS), self.STATUS_AFTER_LOSS)

    async def test_a_stop_reports_moves_that_were_all_sent_but_not_answered(self):
        await self.start_full_cache(leave_timeout=1, keys=KEYS[:30])
        self.cluster.set_tag("role", "cache")
        await until(lambda: self.moved)
        await self.assert_stop_reports(30, self.STATUS_AFTER_LOSS)

    async def test_a_stop_reports_rejected_moves(self):
        await self.start_full_cache(keys=KEYS[:30])
        self.rejected = KEYS[:20]
        self.may_respond.set()
        self.cluster.set_tag("role", "cache")
        await until(lambda: self.moved)
        await self.assert_stop_reports(20, self.STATUS_AFTER_LOSS)

    async def assert_signal_hands_over(self, number):
        await self.start_full_cache(keys=KEYS[:30])
        self.may_respond.set()
        self.cluster.set_tag("role", "cache")
        await until(lambda: self.moved)
        self.cache.send_signal(number)
        await asyncio.wait_for(self.cache.wait(), SECONDS)
        self.assertEqual(sum(self.moved.values()), 30)

    async def test_sigterm_hands_all_entries_over(self):
        await self.assert_signal_hands_over(signal.SIGTERM)

    async def test_sigint_hands_all_entries_over(self):
        await self.assert_signal_hands_over(signal.SIGINT)

    async def test_the_last_cache_reports_its_entries_and_stops_normally(self):
        await self.start_full_cache(keys=KEYS[:30])
        await self.assert_stop_reports(30, status=0)

    async def test_moves_leave_capacity_for_the_writes_of_the_user(self):
        await self.start_full_cache(value=PAGE)
        await self.become_owner(weight=100)
        keys = [b"typed%d" % number for number in range(100)]
        self.cache.stdin.writelines(b"%s=%s\n" % (key, b"y" * 900) for key in keys)  # together more than a page
        await asyncio.sleep(1)  # the cache reads them while its moves are open
        self.may_respond.set()
        await until(lambda: all(key in self.moved for key in keys if self.cluster.owns(key, among=CACHES)))

    async def test_each_piped_read_prints_one_line_in_order_although_an_owner_is_slow(self):
        await self.start_full_cache(keys=KEYS[:30])
        self.cluster.set_tag("role", "cache")
        await until(lambda: self.moved)
        slow = next(key for key in KEYS[30:] if self.cluster.owns(key, among=CACHES))
        local = next(key for key in KEYS[30:] if not self.cluster.owns(key, among=CACHES))
        too_long = b"k" * 70_000
        self.cache.stdin.write(b"\n".join([local + b"=here", slow, local, too_long, local, b""]))
        await until(lambda: slow in self.moved)
        await self.cluster.request_owner(local, "", b"", GET, among=CACHES, timeout=10)  # it serves while it waits
        self.may_respond.set()
        answers = [await asyncio.wait_for(self.cache.stdout.readline(), SECONDS) for _ in range(4)]
        self.assertEqual(answers, [b"\n", b"here\n", b"\n", b"here\n"])


class InPython(Handovers, Case):
    STATUS_AFTER_LOSS = 0

    def command(self, leave_timeout):
        program = CACHE_PY.read_text().replace("leave_timeout=5", f"leave_timeout={leave_timeout}")
        return [sys.executable, "-c", program]

    async def test_a_stop_hands_all_entries_over_although_another_member_steps_back(self):
        await self.start_full_cache()
        (cache,) = self.cluster.owners("", among=CACHES)
        other = await self.start(self.cluster, key_file=self.key_file.name)
        other.on_request()(self.receive_move)
        other.set_tag("role", "cache")
        await self.become_owner(weight=1)

        self.cache.stdin.close()
        await until(lambda: all(self.cluster.owners(key, among=CACHES) != [cache] for key in KEYS))
        other.set_tag("weight", "0")
        await asyncio.sleep(0.5)  # the cache hears of that while its last entries still wait
        self.may_respond.set()
        self.assertNotIn("not handed over", await self.stop_cache())
        self.assertEqual((self.cache.returncode, sum(self.moved.values())), (0, len(KEYS)))

    async def test_it_responds_during_a_scan_that_moves_nothing(self):
        program = CACHE_PY.read_text().replace("asyncio.run(", f"{SLOW_SCAN}\nasyncio.run(")
        await self.start_cache([sys.executable, "-c", program])
        self.cluster.set_tag("role", "cache")
        await asyncio.wait_for(self.cache.stderr.readuntil(b"scanning"), SECONDS)
        key = next(key for key in KEYS if not self.cluster.owns(key, among=CACHES))
        self.assertEqual(await self.cluster.request_owner(key, "", b"", GET, among=CACHES, timeout=SECONDS / 2), b"")

    def test_all_changes_during_a_scan_cause_one_more_scan(self):
        program = CACHE_PY.read_text().replace("asyncio.run(", f"{COUNT_SCANS}\nasyncio.run(")
        scans = subprocess.check_output([sys.executable, "-c", program, "unused.key", "127.0.0.1:0"], timeout=SECONDS)
        self.assertEqual(float(scans), 2)

    async def test_a_signal_stops_it_and_reports_the_loss_too(self):
        await self.start_full_cache(leave_timeout=1)
        await self.become_owner(weight=1)
        self.cache.send_signal(signal.SIGINT)
        self.assertIn(b"entries were not handed over", await asyncio.wait_for(self.cache.stderr.read(), SECONDS))


class InC(Handovers, Case):
    STATUS_AFTER_LOSS = 1

    def command(self, _):
        return [pathlib.Path(os.environ["SELKIE_BUILD_DIR"], "examples", "cache")]

    async def test_a_successor_that_hangs_does_not_hold_up_the_entries_of_another_at_a_stop(self):
        keys = [b"page%d" % number for number in range(800)]  # the share of one successor is more than MOVES_MAX
        await self.start_full_cache(keys=keys)
        healthy, received = await self.start(self.cluster, key_file=self.key_file.name), set()
        healthy.on_request()(lambda request: received.add(request.key))
        healthy.set_tag("role", "cache")
        await until(lambda: received)
        await self.become_owner(weight=2)
        await self.stop_cache()
        await until(lambda: received >= {key for key in keys if healthy.owns(key, among=CACHES)})


if __name__ == "__main__":
    main()
