"""Loops over the notifications: several at a time, slow ones, and those that hang."""

import asyncio
import itertools
import os
import time
from unittest import mock

import selkie
from _cases import SECONDS, Case, address_of, key_of, main, next_of, until, wait_until


class Listeners(Case):
    async def test_each_loop_gets_every_notification(self):
        cluster = await self.start()

        async def collect(seen):
            async for notification in cluster:
                seen += [notification.name] if isinstance(notification, (selkie.Event, selkie.Message)) else []

        lists = [], [], []
        tasks = [asyncio.create_task(collect(seen)) for seen in lists]
        await asyncio.sleep(0)
        for number in range(10):
            cluster.send_event(f"event {number}")
            cluster.send(address_of(cluster), f"message {number}")
        await until(lambda: all(len(seen) == 20 for seen in lists))
        self.assertTrue(lists[0] == lists[1] == lists[2])
        await cluster.stop()
        await asyncio.gather(*tasks)

    async def test_a_loop_goes_on_after_a_cancelled_read(self):
        cluster = await self.start()

        async def skip_all(source):
            while True:
                await asyncio.wait_for(source.__anext__(), 0.01)

        for make_source in (lambda: cluster, cluster.__aiter__):
            source = make_source()
            with self.assertRaises(asyncio.TimeoutError):
                await skip_all(source)
            cluster.send_event("later")
            while not isinstance(await asyncio.wait_for(source.__anext__(), SECONDS), selkie.Event):
                pass

    async def test_a_query_goes_on_after_a_cancelled_read(self):
        cluster = await self.start()
        replies = cluster.query("slow", timeout=SECONDS)
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(replies.__anext__(), 0.01)
        cluster.answer((await next_of(cluster, selkie.IncomingQuery)).query, "late")
        self.assertEqual([reply.answer async for reply in replies], [b"late"])

    async def test_a_loop_that_ignores_a_request_leaves_it_to_the_other(self):
        first, second = await self.start_two()
        watcher = asyncio.create_task(next_of(second, selkie.Event))
        await asyncio.sleep(0)
        requesting = asyncio.create_task(first.request(address_of(second), "", timeout=SECONDS))
        request = await next_of(second, selkie.Request)
        first.send_event("the watcher is past the request")
        await watcher
        request.respond("answered")
        self.assertEqual(await requesting, b"answered")

    async def test_a_message_is_rejected_if_one_of_two_loops_fails_on_it(self):
        first, second = await self.start_two()

        async def fail():
            async for notification in second:
                assert not isinstance(notification, selkie.Message)

        tasks = [asyncio.create_task(fail()), asyncio.create_task(next_of(second, selkie.Event))]
        await asyncio.sleep(0)
        with self.assertLogs("selkie", "ERROR"):
            first.send(address_of(second), "poison")
            self.assertIs((await next_of(first, selkie.Lost)).error.code, selkie.ErrorCode.REJECTED)
        await second.stop()
        await asyncio.wait(tasks)

    async def test_a_message_can_be_rejected_or_acknowledged_later(self):
        first, second = await self.start_two()
        for name in ("later", "bad"):
            first.send(address_of(second), name)
        later = await next_of(second, selkie.Message)
        later.defer()
        (await next_of(second, selkie.Message)).reject()
        await asyncio.sleep(0.1)
        later.reject()
        lost = {(await next_of(first, selkie.Lost)).name for _ in range(2)}
        self.assertEqual(lost, {"later", "bad"})
        handled = first.counters["messages_handled"]
        first.send(address_of(second), "good")
        (await next_of(second, selkie.Message)).acknowledge()
        await until(lambda: first.counters["messages_handled"] == handled + 1)

    async def test_a_received_message_equals_one_from_the_constructor(self):
        first, second = await self.start_two()
        sender = address_of(first)
        with self.assertLogs("selkie", "DEBUG") as logs:
            first.send(address_of(second), "job", b"payload", 7)
            message = await next_of(second, selkie.Message)
        expected = selkie.Message(f"message job from {sender}", "job", b"payload", 7, sender, False)
        self.assertEqual((message, vars(message), type(message.sender)), (expected, vars(expected), selkie.Address))
        self.assertIn(f"DEBUG:selkie:{expected.text}", logs.output)

    async def test_the_messages_of_a_batch_keep_their_own_fields(self):
        (first, second), received = await self.start_two(), []
        second.on_message()(received.append)
        expected = []
        for number, (sender, name) in enumerate(itertools.product((first, second), "aabab")):
            sender.send(address_of(second), name, b"\0" * number, number)
            expected.append((address_of(sender), name, b"\0" * number, number, False))
        first.send_to_all("b", number=10)
        expected.append((address_of(first), "b", b"", 10, True))
        wait_until(lambda: second.counters["messages_received"] == 11)  # the event loop is blocked, so they pile up
        await until(lambda: len(received) == 11)
        received.sort(key=lambda each: each.number)
        self.assertEqual([(m.sender, m.name, m.payload, m.number, m.is_for_all) for m in received], expected)
        self.assertEqual([each.text for each in received], [f"message {m.name} from {m.sender}" for m in received])

    async def test_after_a_break_everything_waits_for_the_next_loop(self):
        first, second = await self.start_two()
        first.send(address_of(second), "last")
        await next_of(second, selkie.Message)
        requesting = asyncio.create_task(first.request(address_of(second), "", timeout=SECONDS))
        await until(lambda: second.counters["requests_received"] == 1)
        self.assertEqual(first.counters["messages_handled"], 0)
        (await next_of(second, selkie.Request)).respond("late")
        self.assertEqual(await requesting, b"late")
        self.assertIs((await next_of(first, selkie.Lost)).error.code, selkie.ErrorCode.REJECTED)

    @mock.patch("selkie._listeners.QUEUE_BYTES_MAX", 20_000)
    async def test_a_program_that_only_sends_queries_keeps_a_limited_number_of_events(self):
        cluster = await self.start()
        for _ in range(100):
            cluster.send_event("tick", b"x" * 1000)
        await until(lambda: cluster.counters["events_told"] >= 100)
        cluster.send(address_of(cluster), "never dropped")
        self.assertEqual([reply async for reply in cluster.query("load", names="nobody", timeout=SECONDS)], [])
        self.assertGreater((await next_of(cluster, selkie.Missed)).count, 80)
        self.assertEqual((await next_of(cluster, selkie.Message)).name, "never dropped")
        cluster.send_event("again")
        await next_of(cluster, selkie.Event, lambda notification: notification.name == "again")


class Acknowledgements(Case):
    async def listen(self, cluster, on_message=lambda message: None):
        """Starts a loop, which ends with the member. Returns the names of the messages that it has got."""
        names = []

        async def loop():
            async for notification in cluster:
                if isinstance(notification, selkie.Message):
                    names.append(notification.name)
                    if (waiting := on_message(notification)) is not None:
                        await waiting

        self.addCleanup(asyncio.create_task(loop()).cancel)
        await asyncio.sleep(0)
        return names

    async def test_a_loop_that_ignores_messages_rejects_them_with_one_warning(self):
        (first, second), lost = await self.start_two(), []
        first.on(selkie.Lost)(lost.append)
        await self.listen(second)
        with self.assertLogs("selkie", "WARNING") as logs:
            first.send(address_of(second), "to the member")
            first.send_to_owner("key", "to the owner", among="role=b")
            await until(lambda: len(lost) + first.counters["messages_handled"] >= 2)
        await until(lambda: len(lost) == 2)
        self.assertEqual({each.error.code for each in lost}, {selkie.ErrorCode.REJECTED})
        self.assertEqual(sum("acknowledge()" in line for line in logs.output), 1)

    async def test_a_loop_that_ignores_a_message_to_all_acknowledges_it(self):
        first, second = await self.start_two(leave_timeout=SECONDS)
        await self.listen(first)
        second.send_to_all("news")
        self.assertTrue(await second.stop())

    async def test_a_loop_that_ignores_a_message_leaves_it_to_the_other(self):
        first, second = await self.start_two(leave_timeout=SECONDS)
        watched, deferred = await self.listen(first), []

        async def work(message):
            await until(lambda: "end" in watched)
            if message.name == "deferred":
                message.defer()
                deferred.append(message)
            else:
                message.acknowledge()

        worked = await self.listen(first, work)
        for name in ("acknowledged", "deferred", "end"):
            second.send(address_of(first), name)
        await until(lambda: "end" in worked)
        deferred.pop().acknowledge()
        self.assertTrue(await second.stop())

    async def test_at_the_stop_the_next_owner_gets_the_messages_that_only_one_of_two_loops_has_seen(self):
        (first, second), passed_on = await self.start_two(leave_timeout=SECONDS), []
        first.on_message()(lambda message: passed_on.append(message.name))
        await until(lambda: len(first.owners("key", 2)) == 2)
        key, has_passed = key_of(second, first), asyncio.Event()

        async def acknowledge_and_hang(message):
            message.acknowledge()
            await asyncio.Event().wait()

        async def watch(message):
            if message.name == "passed during the stop":
                await until(lambda: second._session.dispatcher.listeners.is_closed)
                has_passed.set()

        async def hold_up_the_stop(request):
            await has_passed.wait()

        await self.listen(second, acknowledge_and_hang)
        watched = await self.listen(second, watch)
        second.on_request()(hold_up_the_stop)
        for name in ("handled", "passed", "passed during the stop"):
            first.send_to_owner(key, name)
        await until(lambda: len(watched) == 3)
        request = asyncio.create_task(first.request(address_of(second), "", timeout=SECONDS))
        await until(lambda: second._session.dispatcher.runner.is_busy_with((selkie.Request,)))
        await second.stop()
        await request
        await until(lambda: len(passed_on) == 2)
        self.assertEqual(passed_on, ["passed", "passed during the stop"])


class Stalls(Case):
    async def test_a_program_that_does_not_read_its_messages_is_logged(self):
        first, second = await self.start_two(stall_timeout=0.2)
        with self.assertLogs("selkie", "WARNING") as logs:
            first.send(address_of(second), "unread")
            await until(lambda: any("has not read" in line for line in logs.output))

    async def test_a_loop_that_hangs_gives_up_its_keys_until_it_goes_on(self):
        first, second = await self.start_two(stall_timeout=0.5, release_when_stalled=True)
        await until(lambda: not all(first.owns(f"{number}") for number in range(50)))
        key, may_go_on = key_of(second, first), asyncio.Event()

        async def hang():
            async for _ in second:
                await may_go_on.wait()

        task = asyncio.create_task(hang())
        await until(lambda: first.owns(key))
        may_go_on.set()
        await until(lambda: not first.owns(key))
        await second.stop()
        await task

    async def test_a_blocked_event_loop_gives_up_its_keys_until_it_goes_on(self):
        first, second = await self.start_two(stall_timeout=0.5, release_when_stalled=True)
        await until(lambda: not all(first.owns(f"{number}") for number in range(50)))
        key, end = key_of(second, first), time.monotonic() + SECONDS
        while not first.owns(key):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.01)
        await until(lambda: not first.owns(key))

    async def test_a_process_that_keeps_pausing_is_impaired_unless_it_opts_out(self):
        first, second = await self.start_two(never_impaired=True)
        change = asyncio.create_task(next_of(second, selkie.Change, lambda each: each.member.is_impaired))
        script = f"for _ in 1 2; do kill -STOP {os.getpid()}; sleep 4.5; kill -CONT {os.getpid()}; sleep 0.5; done"
        await (await asyncio.create_subprocess_exec("sh", "-c", script)).wait()
        self.assertEqual((await asyncio.wait_for(change, SECONDS)).member.name, "first")
        self.assertEqual([member.name for member in second.members if member.is_impaired], ["first"])
        await until(lambda: not any(first.owns(f"{number}") for number in range(50)))


if __name__ == "__main__":
    main()
