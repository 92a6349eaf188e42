"""Members on loopback, with the installed package. test_package.py runs this."""

import asyncio
import contextlib
import faulthandler
import itertools
import unittest

import selkie

SECONDS = 300  # that all may take


class Members(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.stack = contextlib.AsyncExitStack()
        self.addAsyncCleanup(self.stack.aclose)

    async def start(self, other=None, **options):
        seeds = str(other.members[0].address) if other else None
        return await self.stack.enter_async_context(selkie.Cluster(seeds, bind="127.0.0.1:0", **options))

    async def start_two(self):
        """Two members that know each other, and that the other one takes messages."""
        first = await self.start(name="first", tags={"role": "a"})
        second = await self.start(first, name="second")
        for one in (first, second):
            await self.wait_for(one, selkie.Change, lambda news: news.member.name != "")
        for one, other in ((first, second), (second, first)):
            while True:
                try:
                    one.send(other.members[0].address, "hello")
                    break
                except selkie.Error as error:
                    self.assertEqual(error.name, "NO_MESSAGES")
                    await asyncio.sleep(0.05)
        for one in (first, second):
            await self.wait_for(one, selkie.Message)
        return first, second

    async def wait_for(self, cluster, kind, is_wanted=lambda news: True):
        async for news in cluster:
            if isinstance(news, kind) and is_wanted(news):
                return news

    async def test_members_know_names_and_tags(self):
        first, second = await self.start_two()
        self.assertEqual([member.is_self for member in first.members], [True, False])
        second.set_tag("port", "80=x")
        news = await self.wait_for(first, selkie.Change, lambda news: "port" in news.member.tags)
        self.assertEqual((news.change, news.member.name, news.member.tags), ("updated", "second", {"port": "80=x"}))
        second.set_tag("port", None)
        await self.wait_for(first, selkie.Change, lambda news: not news.member.tags)
        self.assertEqual(first.members[1].address, second.members[0].address)
        self.assertEqual(first.members[1].status, "alive")

    async def test_events_reach_all(self):
        first, second = await self.start_two()
        first.send_event("deploy", b"a\0b")
        for cluster in (first, second):
            event = await self.wait_for(cluster, selkie.Event)
            self.assertEqual((event.name, event.payload), ("deploy", b"a\0b"))
            self.assertEqual(event.sender, first.members[0].address)

    async def test_queries_get_answers_while_nobody_asks_for_news(self):
        first, second = await self.start_two()

        async def answer():
            question = await self.wait_for(second, selkie.Question)
            second.answer(question.query, question.payload.upper())

        answering = asyncio.create_task(answer())
        replies = [reply async for reply in first.query("shout", "hey", names=["second"], timeout=100)]
        await answering
        self.assertEqual([(reply.member, reply.answer) for reply in replies], [(second.members[0].address, b"HEY")])

    async def test_a_question_that_is_passed_over_has_no_answer(self):
        first, second = await self.start_two()
        passing = asyncio.create_task(self.wait_for(second, selkie.Event))
        asking = asyncio.create_task(self.replies(first.query("shout", tags=["role=b"], timeout=100)))
        self.assertEqual(await asking, [])
        second.set_tag("role", "b")
        await self.wait_for(first, selkie.Change, lambda news: news.member.tags.get("role") == "b")
        (reply,) = await self.replies(first.query("shout", tags=["role=b"], timeout=100))
        self.assertEqual((reply.answer, reply.is_silent), (None, False))
        first.send_event("end")
        await passing

    async def replies(self, query):
        return [reply async for reply in query]

    async def test_messages_arrive_once_and_in_order(self):
        first, second = await self.start_two()
        for number in range(500):
            first.send(second.members[0].address, "count", b"\0" * number, number)
        first.send_to_all("end")
        for number in range(500):
            message = await self.wait_for(second, selkie.Message)
            self.assertEqual((message.name, message.number, message.payload), ("count", number, b"\0" * number))
        message = await self.wait_for(second, selkie.Message)
        self.assertEqual((message.name, message.is_for_all), ("end", True))

    async def test_the_next_owner_gets_a_message_that_was_not_handled(self):
        first = await self.start()
        async with selkie.Cluster(str(first.members[0].address), bind="127.0.0.1:0") as second:
            ours, theirs = first.members[0].address, second.members[0].address
            await self.wait_for(first, selkie.Change)
            for key in map(str, itertools.count()):  # first, it may not know yet that the other one takes messages
                if first.owners(key, 2) == [theirs, ours]:
                    break
                await asyncio.sleep(0.01)
            self.assertFalse(first.owns(key))
            first.send_to_owner(key, "work")
            self.assertEqual((await self.wait_for(second, selkie.Message)).name, "work")
            second.send(ours, "begun")  # with which a confirmation would travel
            self.assertEqual((await self.wait_for(first, selkie.Message)).name, "begun")
        message = await self.wait_for(first, selkie.Message)
        self.assertEqual((message.name, message.redeliveries), ("work", 1))

    async def test_a_message_is_given_up_after_max_deliveries(self):
        first = await self.start(max_deliveries=1, message_timeout=float("inf"))
        async with selkie.Cluster(str(first.members[0].address), bind="127.0.0.1:0", tags={"role": "w"}) as second:
            await self.wait_for(first, selkie.Change, lambda news: news.member.tags)
            first.send_to_owner("job", "poison", among="role=w")
            self.assertEqual((await self.wait_for(second, selkie.Message)).redeliveries, 0)
        lost = await self.wait_for(first, selkie.Lost)
        self.assertEqual((lost.name, lost.error.name), ("poison", "DELIVERY_LIMIT"))

    async def test_one_member_leads(self):
        first, second = await self.start_two()
        self.assertIsNone(first.leader)
        second.set_can_lead()
        news = await self.wait_for(first, selkie.LeaderChange)
        self.assertEqual((news.leader.address, news.leader.is_self), (second.members[0].address, False))
        self.assertGreater(news.leader.term, 0)
        self.assertEqual(first.leader, news.leader)
        self.assertTrue(second.leader.is_self)
        second.set_can_lead(False)
        self.assertIsNone((await self.wait_for(first, selkie.LeaderChange)).leader)

    async def test_errors_say_what_is_wrong(self):
        with self.assertRaisesRegex(selkie.Error, "/no/such/file"):
            await self.start(key_file="/no/such/file")
        with self.assertRaisesRegex(selkie.Error, "tags"):
            await self.start(tags={"a\n": "x"})
        with self.assertRaises(ValueError):
            selkie.Cluster(tags={"a=b": "c"})
        with self.assertRaises(ValueError):
            selkie.Address(b"127.0.0.1:7000")
        with self.assertRaises(ValueError):
            selkie.Cluster(name="a\0b")
        with self.assertRaisesRegex(ValueError, "max_deliveries"):
            selkie.Cluster(max_deliveries=0)
        with self.assertRaisesRegex(ValueError, "message_timeout"):
            selkie.Cluster(message_timeout=0)
        cluster = selkie.Cluster(bind="127.0.0.1:0")
        with self.assertRaises(RuntimeError):
            cluster.send_event("early")
        async with cluster:
            with self.assertRaises(selkie.Error) as caught:
                cluster.send_event("large", b"x" * 2000)
            self.assertEqual(caught.exception.name, "EVENT_TOO_LARGE")
            with self.assertRaises(TypeError):
                cluster.send(b"short", "hello")
            waiting = asyncio.create_task(self.wait_for(cluster, selkie.Message))
            await asyncio.sleep(0)
        self.assertIsNone(await waiting)
        with self.assertRaises(RuntimeError):
            cluster.members


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    unittest.main()
