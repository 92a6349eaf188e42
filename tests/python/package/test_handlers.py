"""Requests, and the handlers that the decorators register."""

import asyncio
import time
from unittest import mock

import selkie
from _cases import SECONDS, Case, address_of, key_of, main, next_of, until


class Requests(Case):
    async def test_handlers_run_concurrently_and_get_the_key(self):
        first, second = await self.start_two()
        arrived, all_arrived = [], asyncio.Event()

        @second.on_request("echo")
        async def echo(request):
            arrived.append(request)
            if len(arrived) == 200:
                all_arrived.set()
            await all_arrived.wait()
            return request.key + request.payload

        second.on_request()(lambda request: f"other {request.name} {request.number} {request.key}")
        requests = [first.request_owner(f"{n}", "echo", b"\0", among="role=b", timeout=SECONDS) for n in range(200)]
        self.assertEqual(await asyncio.gather(*requests), [b"%d\0" % n for n in range(200)])
        self.assertEqual(arrived[0].sender, address_of(first))
        self.assertEqual(await first.request(address_of(second), "x", number=7, timeout=SECONDS), b"other x 7 b''")
        self.assertRaises(ValueError, second.on_request("echo"), echo)

    async def test_exceptions_are_logged_and_reported_to_the_requester(self):
        first, second = await self.start_two()
        second.on_request("divide")(lambda request: 1 / 0)
        second.on_request("number")(lambda request: 5)
        second.on_request("large")(lambda request: b"x" * 70_000)
        for name, text in (("divide", "ZeroDivisionError: division"), ("number", "TypeError"), ("large", "64 KiB")):
            with self.assertLogs("selkie", "ERROR") as logs, self.assertRaisesRegex(selkie.Rejected, text):
                await first.request(address_of(second), name, timeout=SECONDS)
            self.assertIn(f"request {name} from", logs.output[0])

        @second.on_request("refuse")
        def refuse(request):
            raise selkie.Rejected("no such user")

        with self.assertRaisesRegex(selkie.Rejected, "^no such user$"):
            await first.request(address_of(second), "refuse", timeout=SECONDS)

    async def test_what_has_no_handler_is_refused(self):
        first, second = await self.start_two()
        second.on_event()(print)
        first.send(address_of(second), "unknown")
        with self.fails("NO_REQUESTS"):
            await first.request(address_of(second), "unknown", timeout=SECONDS)
        self.assertIs((await next_of(first, selkie.Lost)).error.code, selkie.ErrorCode.REJECTED)

    async def test_a_deadline_or_a_cancellation_cancels_the_handler(self):
        first, second = await self.start_two()
        running = set()

        @second.on_request()
        async def hang(request):
            running.add(request.name)
            try:
                await asyncio.Event().wait()
            finally:
                running.remove(request.name)

        with self.fails("DEADLINE"):
            await first.request(address_of(second), "late", timeout=0.2)
        task = asyncio.create_task(first.request(address_of(second), "cancelled", timeout=10 * SECONDS))
        await until(lambda: running == {"cancelled"})
        task.cancel()
        await until(lambda: not running)

    async def test_no_handler_starts_after_its_deadline(self):
        cluster, begun = await self.start(), []

        @cluster.on_request()
        def block_the_loop(request):
            begun.append(request.name)
            time.sleep(0.1)

        timeouts = {"first": SECONDS, "expires meanwhile": 0.05, "last": SECONDS}
        requests = [cluster.request(address_of(cluster), name, timeout=timeout) for name, timeout in timeouts.items()]
        _, expired, _ = await asyncio.gather(*requests, return_exceptions=True)
        self.assertEqual(begun, ["first", "last"])
        self.assertIs(expired.code, selkie.ErrorCode.DEADLINE)

    async def test_a_listener_still_gets_an_expired_request(self):
        cluster = await self.start()
        with self.fails("DEADLINE"):
            await cluster.request(address_of(cluster), "expired", timeout=0)
        request = await asyncio.wait_for(next_of(cluster, selkie.Request), SECONDS)
        request.respond()
        self.assertEqual(request.name, "expired")

    async def test_a_request_can_be_answered_later_or_dropped(self):
        first, second = await self.start_two()
        kept = []
        second.on_request()(lambda request: (request.defer(), kept.append(request))[0])
        tasks = [asyncio.create_task(first.request(address_of(second), "", timeout=SECONDS)) for _ in range(2)]
        await until(lambda: len(kept) == 2)
        await asyncio.to_thread(kept[0].respond, "later")
        kept[0].respond("only the first response counts")
        kept.clear()
        self.assertEqual(await tasks[0], b"later")
        with self.assertRaisesRegex(selkie.Rejected, "dropped"):
            await tasks[1]

    async def test_a_member_that_leaves_finishes_its_work_and_passes_on_the_rest(self):
        first, second = await self.start_two(leave_timeout=SECONDS)
        begun, handled, may_end = [], [], asyncio.Event()
        key = key_of(second, first)

        async def work(notification):
            begun.append(notification)
            await may_end.wait()
            return "second"

        second.on_request("slow")(work)
        second.on_message("slow")(work)
        first.on_request()(lambda request: "first")
        first.on_message()(lambda message: handled.append(message.name))
        first.send_to_owner(key, "slow")
        slow = asyncio.create_task(first.request_owner(key, "slow", timeout=SECONDS))
        await until(lambda: len(begun) == 2)
        stopping = asyncio.create_task(second.stop())
        first.send_to_owner(key, "too late")
        unhandled = asyncio.create_task(first.request_owner(key, "has no handler there", timeout=SECONDS))
        await until(lambda: second.counters["requests_received"] == 2)
        may_end.set()
        self.assertEqual((await slow, await unhandled, await stopping), (b"second", b"first", True))
        await until(lambda: handled)
        self.assertEqual(handled, ["too late"])

    async def test_with_weight_0_new_requests_do_not_wait_for_the_slow_handlers_of_a_stop(self):
        first, second = await self.start_two(leave_timeout=4 * SECONDS)
        key, begun, may_end = key_of(second, first), asyncio.Event(), asyncio.Event()
        first.on_request()(lambda request: "first")

        @second.on_request()
        async def work(request):
            begun.set()
            await may_end.wait()
            return "second"

        slow = asyncio.create_task(first.request_owner(key, "", timeout=2 * SECONDS))
        await begun.wait()
        second.set_tag("weight", "0")
        stopping = asyncio.create_task(second.stop())
        await asyncio.sleep(0.01)
        self.assertEqual(await first.request_owner(key, "", timeout=SECONDS), b"first")
        may_end.set()
        self.assertEqual((await slow, await stopping), (b"second", True))

    async def test_a_handler_can_send_while_its_member_stops(self):
        first, second = await self.start_two(leave_timeout=SECONDS)
        begun, may_go_on, audits = asyncio.Event(), asyncio.Event(), []
        first.on_message()(audits.append)
        first.on_request()(lambda request: "remote")
        second.on_request("inner")(lambda request: "local")

        @second.on_request("outer")
        async def outer(request):
            begun.set()
            await may_go_on.wait()
            second.send(request.sender, "audit")
            members = request.sender, address_of(second)
            return b" ".join([await second.request(to, "inner", timeout=SECONDS) for to in members])

        request = asyncio.create_task(first.request(address_of(second), "outer", timeout=SECONDS))
        await begun.wait()
        stopping = asyncio.create_task(second.stop())
        await asyncio.sleep(0.01)
        with self.fails("LEAVING"):
            await first.request(address_of(second), "inner", timeout=SECONDS)
        may_go_on.set()
        self.assertEqual((await request, await stopping, len(audits)), (b"remote local", True, 1))

    async def test_the_next_owner_gets_the_request_of_a_handler_that_the_leave_cuts_off(self):
        first, second = await self.start_two(leave_timeout=1)
        begun = asyncio.Event()
        first.on_request()(lambda request: f"{request.redeliveries}")

        @second.on_request()
        async def late(request):
            begun.set()
            await until(lambda: second.state != selkie.State.JOINED)
            await second.request(request.sender, "")

        request = asyncio.create_task(first.request_owner(key_of(second, first), "", timeout=SECONDS))
        await begun.wait()
        self.assertFalse(await second.stop())
        self.assertEqual(await request, b"1")

    @mock.patch("selkie._tasks.EXIT_GRACE_SECONDS", SECONDS)
    async def test_the_next_owner_gets_the_work_of_a_program_that_ends(self):
        first, started, begun, messages = await self.start(), [], [], []
        second = self.make(first, leave_timeout=1)
        first.on_request()(lambda request: f"{request.redeliveries}")
        first.on_message()(messages.append)

        async def hang(notification):
            begun.append(notification)
            await asyncio.Event().wait()

        async def program():
            await second.start()
            started.append(True)
            await until(lambda: len(begun) == 2)

        second.on_request()(hang)
        second.on_message()(hang)
        running = asyncio.create_task(asyncio.to_thread(asyncio.run, program()))
        await until(lambda: started and len(first.owners("key", 2)) == 2)
        key = key_of(second, first)
        first.send_to_owner(key, "")
        request = asyncio.create_task(first.request_owner(key, "", timeout=SECONDS))
        await running
        await second.stop()  # as at the exit of the process
        self.assertEqual(await request, b"1")
        await until(lambda: messages)

    @mock.patch("selkie._tasks.EXIT_GRACE_SECONDS", 0.01)
    async def test_a_handler_that_is_cancelled_in_a_program_that_goes_on_rejects(self):
        cluster = await self.start()

        @cluster.on_request()
        async def cancelled(request):
            raise asyncio.CancelledError()

        with self.assertRaisesRegex(selkie.Rejected, "cancelled"):
            await cluster.request_owner("key", "", timeout=SECONDS)

    async def test_a_lone_member_that_stops_gets_the_response_to_its_own_request(self):
        for _ in range(30):  # it leaves at once, so the end of the leave races with the response
            cluster, begun = await self.start(leave_timeout=SECONDS), asyncio.Event()

            @cluster.on_request()
            async def respond(request):
                begun.set()
                await asyncio.sleep(0.01)
                return "done"

            request = asyncio.create_task(cluster.request(address_of(cluster), "", timeout=SECONDS))
            await begun.wait()
            self.assertEqual((await cluster.stop(), await request), (True, b"done"))

    async def test_stopping_ends_open_requests(self):
        first, second = await self.start_two(leave_timeout=0.4)
        request = asyncio.create_task(second.request(address_of(first), "never read", timeout=SECONDS))
        await until(lambda: first.counters["requests_received"] == 1)
        await second.stop()
        with self.fails("LEAVING"):
            await request
        with self.assertRaises(RuntimeError):
            await second.request(address_of(first), "after the end")


class Messages(Case):
    async def test_a_message_whose_handler_fails_is_reported_as_lost(self):
        first, second = await self.start_two()
        second.on_message("divide")(lambda message: 1 / message.number)
        with self.assertLogs("selkie", "ERROR"):
            first.send(address_of(second), "divide", number=1)
            first.send(address_of(second), "divide", number=0)
            lost = await next_of(first, selkie.Lost)
        self.assertEqual((lost.number, lost.error.code), (0, selkie.ErrorCode.REJECTED))

    async def test_stopping_tells_of_a_message_that_is_rejected_while_handlers_finish(self):
        first, second = await self.start_two(leave_timeout=SECONDS)
        begun, lost = asyncio.Event(), []
        first.on_message()(lambda message: message.reject())
        second.on(selkie.Lost)(lost.append)

        @second.on_message()
        async def forward(message):
            begun.set()
            await until(lambda: stopping)
            second.send(message.sender, "bad")
            await until(lambda: lost)

        stopping = False
        first.send(address_of(second), "")
        await begun.wait()
        stopping = True
        self.assertFalse(await second.stop())

    async def test_a_failing_handler_of_an_event_disturbs_no_other(self):
        cluster, seen = await self.start(), []
        cluster.on_event("deploy")(lambda event: 1 / 0)
        cluster.on(selkie.Event)(seen.append)
        with self.assertLogs("selkie", "ERROR"):
            cluster.send_event("deploy")
            event = await next_of(cluster, selkie.Event)
            await until(lambda: seen == [event])

    @mock.patch("selkie._handlers.RUNNING_MAX", 5)
    async def test_handlers_of_events_that_hang_are_limited_and_cancelled_at_the_end(self):
        cluster, tasks = await self.start(), []

        @cluster.on_event()
        async def hang(event):
            tasks.append(asyncio.current_task())
            await asyncio.Event().wait()

        cluster.on_request()(lambda request: "still served")
        with self.assertLogs("selkie", "WARNING"):
            for number in range(8):
                cluster.send_event(f"{number}")
            await next_of(cluster, selkie.Event, lambda event: event.name == "7")
        self.assertEqual(await cluster.request_owner("key", "", timeout=SECONDS), b"still served")
        await cluster.stop()
        self.assertEqual([task.cancelled() for task in tasks], [True] * 5)


if __name__ == "__main__":
    main()
