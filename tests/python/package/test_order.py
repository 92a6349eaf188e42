"""The handlers of one sender's messages run one at a time and in order, with asyncio and in threads."""

import asyncio
import sys
import threading
import time
from unittest import mock

import selkie
from _cases import OPTIONS, SECONDS, Case, address_of, key_of, main, until


class Order:
    """The tests for both kinds of receiver. The senders use asyncio."""

    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.sender, self.begun, self.ended, self.released = await self.start(), [], [], set()
        self.addCleanup(lambda: self.released.add("all"))

    def is_released(self, message):
        return not message.payload or not self.released.isdisjoint({"all", message.payload.decode()})

    def send(self, name, number=0, waits_for="", sender=None):
        """The handler returns once `waits_for` is in `released`."""
        (sender or self.sender).send(address_of(self.receiver), name, waits_for, number)

    def begin(self, message):
        self.begun.append(message.number)
        if message.name == "defer":
            message.defer()
        if message.name == "fail":
            raise selkie.Rejected()

    async def start_receiver(self, **options):
        self.receiver = self.kind(address_of(self.sender), **OPTIONS, **options)
        self.receiver.on_message()(self.handle)
        self.receiver.on_request()(lambda request: None)
        self.addAsyncCleanup(self.call, self.receiver.stop)
        self.addCleanup(lambda: self.released.add("all"))
        await self.call(self.receiver.start)
        await until(lambda: len(self.sender.owners("key", 2)) == 2)
        await self.ask()  # until the sender has the receiver's tags, requests wait and messages do not

    async def ask(self):
        """The messages that were sent before have reached the receiver's package when this returns."""
        await self.sender.request(address_of(self.receiver), "", timeout=SECONDS)

    async def test_a_long_queue_is_handled_one_at_a_time_and_in_order_whatever_the_names(self):
        await self.start_receiver()
        others = []
        self.receiver.on_message("other")(lambda message: (others.append(message.number), self.handle(message))[1])
        self.send("first", 0, waits_for="first")
        for number in range(1, 2000):
            self.send("other" if number % 3 else "any", number)
        await until(lambda: self.begun)
        await self.ask()
        self.assertEqual(self.begun, [0])
        self.released.add("first")
        await until(lambda: len(self.ended) == 2000)
        self.assertEqual((self.begun, self.ended), (list(range(2000)), list(range(2000))))
        self.assertEqual(others, [number for number in range(2000) if number % 3])

    async def test_a_slow_handler_holds_up_neither_another_sender_nor_a_request(self):
        await self.start_receiver()
        other = await self.start(self.sender)
        await until(lambda: len(other.owners("key", 3)) == 3)
        self.send("slow", 1, waits_for="slow")
        self.send("next", 2)
        await self.ask()
        self.send("of another sender", 3, sender=other)
        await until(lambda: 3 in self.ended)
        self.assertEqual(self.ended, [3])

    async def test_a_message_is_acknowledged_without_waiting_for_the_next_handler(self):
        await self.start_receiver()
        self.send("quick", 1)
        self.send("slow", 2, waits_for="slow")
        await until(lambda: self.sender.counters["messages_handled"] == 1)

    async def test_a_failed_handler_lets_the_next_message_start(self):
        await self.start_receiver()
        self.send("fail", 1)
        self.send("next", 2)
        await until(lambda: self.ended == [2])

    async def test_defer_lets_only_the_next_message_start_while_its_handler_goes_on(self):
        await self.start_receiver()
        self.send("defer", 1, waits_for="first")
        self.send("second", 2, waits_for="second")
        self.send("third", 3)
        await until(lambda: len(self.begun) >= 2)
        self.released.add("first")
        await until(lambda: 1 in self.ended)
        await self.ask()
        self.assertEqual(self.begun, [1, 2])
        self.released.add("second")
        await until(lambda: self.ended == [1, 2, 3])

    async def test_a_deferred_message_that_is_dropped_is_rejected_while_the_next_handler_runs(self):
        lost = []
        self.sender.on(selkie.Lost)(lost.append)
        await self.start_receiver()
        self.send("defer", 1)
        for number in range(2, 5):
            self.send("slow", number, waits_for="slow")
        await until(lambda: lost)

    async def test_concurrent_messages_neither_wait_nor_hold_up_others(self):
        await self.start_receiver()
        self.receiver.on_message("job", concurrent=True)(self.handle)
        for number, name in enumerate(("job", "ordered", "job", "job")):
            self.send(name, number, waits_for="the end")
        await until(lambda: len(self.begun) == 4)
        self.assertRaises(TypeError, self.receiver.on_message, "other", concurrent="yes")

    async def test_a_long_wait_is_logged_once_with_the_option(self):
        await self.start_receiver(stall_timeout=0.1)
        watch = self.receiver._session._stall_watch
        with self.assertLogs("selkie", "WARNING") as logs:
            self.send("slow", waits_for="slow")
            self.send("waits")
            await until(lambda: any("concurrent=True" in line for line in logs.output))
            with mock.patch.object(watch, "_schedule", wraps=watch._schedule) as checks:
                await until(lambda: checks.call_count >= 3)
        self.assertEqual(sum("concurrent=True" in line for line in logs.output), 1)

    async def test_a_stop_waits_for_a_handler_that_goes_on_after_defer(self):
        await self.start_receiver(leave_timeout=SECONDS)
        self.send("defer", 1, waits_for="the stop")
        self.send("next", 2)
        await until(lambda: self.ended == [2])
        runner = self.receiver._session.dispatcher.runner
        await self.ask()
        self.assertTrue(runner.is_busy_with((selkie.Message,)))
        self.released.add("the stop")
        await until(lambda: not runner.is_busy_with((selkie.Message,)))

    async def test_a_stop_handles_the_waiting_messages(self):
        await self.start_receiver(leave_timeout=SECONDS)
        for number in range(3):
            self.send("slow", number, waits_for="the stop")
        await self.ask()
        stopping = asyncio.create_task(self.call(self.receiver.stop))
        await until(lambda: self.receiver._session.dispatcher.runner.is_leaving)
        self.released.add("the stop")
        self.assertEqual((await stopping, self.ended), (True, [0, 1, 2]))

    async def test_no_waiting_message_starts_once_a_stop_has_given_up_the_keys(self):
        # The handler of OwnersChange may already have sent the state that the message would change.
        passed_on = []
        self.sender.on_message()(lambda message: passed_on.append(message.number))
        await self.start_receiver(leave_timeout=2)
        self.receiver.on(selkie.OwnersChange)(self.hand_over)
        key = key_of(self.receiver, self.sender)
        for number in range(3):
            self.sender.send_to_owner(key, "slow", "the handover", number)
        await self.ask()
        await until(lambda: self.begun)
        await self.call(self.receiver.stop)
        self.assertEqual(self.begun, [0])
        await until(lambda: passed_on[-2:] == [1, 2])

    def has_handed_over(self, change):
        if "gives up" in change.text:
            self.released.add("the handover")
            return bool(self.ended)
        return True


class Tasks(Order, Case):
    kind = selkie.Cluster

    async def call(self, method):
        return await method()

    async def handle(self, message):
        self.begin(message)
        await until(lambda: self.is_released(message))
        self.ended.append(message.number)

    async def hand_over(self, change):
        await until(lambda: self.has_handed_over(change))

    async def test_a_request_does_not_overtake_handlers_that_never_await(self):
        await self.start_receiver()
        self.receiver.on_request("count")(lambda request: f"{len(self.ended)}")
        for count in range(200, 1001, 200):
            for _ in range(200):
                self.send("add")
            answer = await self.sender.request(address_of(self.receiver), "count", timeout=SECONDS)
            self.assertEqual(int(answer), count)

    async def test_a_message_does_not_overtake_an_earlier_request(self):
        await self.start_receiver()
        self.receiver.on_request("count")(lambda request: f"{len(self.ended)}")
        self.send("add")
        request = asyncio.create_task(self.sender.request(address_of(self.receiver), "count", timeout=SECONDS))
        await asyncio.sleep(0)
        self.send("add")
        self.assertEqual(await request, b"1")

    @mock.patch("selkie._tasks.EXIT_GRACE_SECONDS", 0.01)
    async def test_a_task_that_is_cancelled_while_it_waits_does_not_change_the_order_of_the_others(self):
        await self.start_receiver()
        self.send("slow", 1, waits_for="slow")
        await self.ask()
        earlier = asyncio.all_tasks()
        self.send("cancelled", 2)
        await self.ask()
        (task,) = set(self.receiver._session.dispatcher.runner._tasks.values()) - earlier
        self.send("last", 3)
        await self.ask()
        task.cancel()
        await self.ask()
        self.assertEqual(self.begun, [1])
        self.released.add("slow")
        await until(lambda: self.ended == [1, 3])

    async def test_messages_that_arrived_before_their_handler_come_first(self):
        with mock.patch("selkie._session.Session.watch_for_listener"):
            self.receiver = await self.start(self.sender)
        await until(lambda: len(self.sender.owners("key", 2)) == 2)
        self.send("early", 1)
        await until(lambda: self.receiver._session.dispatcher.listeners.queues[0].messages == 1)
        self.receiver.on_message()(self.handle)
        self.send("late", 2)
        await until(lambda: 2 in self.ended)
        self.assertEqual(self.ended, [1, 2])


class Threads(Order, Case):
    kind = selkie.BlockingCluster

    async def call(self, method):
        return await asyncio.to_thread(method)

    def handle(self, message):
        self.begin(message)
        while not self.is_released(message):
            time.sleep(0.01)
        self.ended.append(message.number)

    def hand_over(self, change):
        while not self.has_handed_over(change):
            time.sleep(0.01)

    @mock.patch("selkie._blocking.HANDLER_THREADS_MAX", 1)
    async def test_senders_take_turns_if_they_lack_threads_and_a_request_does_not_wait_for_them(self):
        await self.start_receiver()
        other = await self.start(self.sender)
        await until(lambda: len(other.owners("key", 3)) == 3)
        for number in range(3):
            self.send("slow", number, waits_for="slow")
            await until(lambda: self.begun)
        await asyncio.wait_for(self.ask(), SECONDS / 2)
        self.send("of another sender", 9, sender=other)
        await other.request(address_of(self.receiver), "", timeout=SECONDS)
        self.released.add("slow")
        await until(lambda: len(self.ended) == 4)
        self.assertEqual(self.ended, [0, 9, 1, 2])

    async def test_a_handler_that_exits_lets_the_next_message_start(self):
        await self.start_receiver()
        self.receiver.on_message("exit")(sys.exit)
        with self.assertLogs("selkie", "ERROR"):
            self.send("exit", 1)
            self.send("next", 2)
            await until(lambda: self.ended == [2] and self.sender.counters["messages_lost"] == 1)

    async def test_a_message_is_rejected_if_no_thread_can_start_and_the_next_is_handled(self):
        lost = []
        self.sender.on(selkie.Lost)(lost.append)
        await self.start_receiver()
        with mock.patch.object(threading.Thread, "start", side_effect=RuntimeError("can't start new thread")):
            with self.assertLogs("selkie", "ERROR"):
                self.send("without a thread", 1)
                await until(lambda: lost)
        self.send("next", 2)
        await until(lambda: self.ended == [2])


if __name__ == "__main__":
    main()
