"""Requests, and the handlers that the decorators register."""

import asyncio
from unittest import mock

import selkie
from _cases import SECONDS, Case, address_of, key_of, main, next_news, until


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
        self.assertIs((await next_news(first, selkie.Lost)).error.code, selkie.ErrorCode.REJECTED)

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

        async def work(news):
            begun.append(news)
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
            lost = await next_news(first, selkie.Lost)
        self.assertEqual((lost.number, lost.error.code), (0, selkie.ErrorCode.REJECTED))

    async def test_a_failing_handler_of_an_event_disturbs_no_other(self):
        cluster, seen = await self.start(), []
        cluster.on_event("deploy")(lambda event: 1 / 0)
        cluster.on(selkie.Event)(seen.append)
        with self.assertLogs("selkie", "ERROR"):
            cluster.send_event("deploy")
            event = await next_news(cluster, selkie.Event)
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
            await next_news(cluster, selkie.Event, lambda event: event.name == "7")
        self.assertEqual(await cluster.request_owner("key", "", timeout=SECONDS), b"still served")
        await cluster.stop()
        self.assertEqual([task.cancelled() for task in tasks], [True] * 5)


if __name__ == "__main__":
    main()
