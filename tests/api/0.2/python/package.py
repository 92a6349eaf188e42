"""The Python package of version 0.2: every option, call, class and field. Run it with the package installed."""

import asyncio
import contextlib
import dataclasses
import faulthandler
import pathlib
import tempfile
import unittest

import selkie

SECONDS = 300  # that all may take
KEY_FILE = pathlib.Path(__file__).resolve().parents[1] / "snapshots" / "cluster.key"
FIELDS = {
    selkie.Member: "name tags address status is_self round_trip",
    selkie.Leader: "address is_self term",
    selkie.Reply: "member answer is_silent is_cut",
    selkie.News: "text",
    selkie.Log: "text level",
    selkie.Change: "text change member",
    selkie.Event: "text name payload sender time",
    selkie.Question: "text name payload sender query",
    selkie.Message: "text name payload number sender is_for_all",
    selkie.Lost: "text name payload number receiver error",
    selkie.LeaderChange: "text leader",
    selkie.Missed: "text count",
}


async def next_news(cluster, kind, is_wanted=lambda news: True):
    async for news in cluster:
        if isinstance(news, kind) and is_wanted(news):
            return news
    raise AssertionError(f"the member left before {kind} came")


class Classes(unittest.TestCase):
    def test_fields_keep_their_order_and_later_ones_have_defaults(self):
        """Programs match these classes by position, and their tests construct them."""
        for kind, names in FIELDS.items():
            names = names.split()
            self.assertEqual([field.name for field in dataclasses.fields(kind)][: len(names)], names)
            self.assertEqual(isinstance(kind(*names), selkie.News), "text" in names)


class Members(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        options = {"bind": "127.0.0.1:0", "key_file": KEY_FILE, "cluster": "api", "leave_timeout": 2}
        self.first_life, self.second_life = contextlib.AsyncExitStack(), contextlib.AsyncExitStack()
        self.addAsyncCleanup(self.first_life.aclose)
        self.addAsyncCleanup(self.second_life.aclose)
        first = selkie.Cluster(name="first", tags={"role": "a"}, snapshot=f"{folder.name}/snapshot", **options)
        self.first = await self.first_life.enter_async_context(first)
        self.ours = first.members[0].address
        second = selkie.Cluster(
            str(self.ours), name="second", tags={"role": "b"}, advertise="127.0.0.1", trusted_network=False, **options
        )
        self.second = await self.second_life.enter_async_context(second)
        self.theirs = second.members[0].address
        for cluster in (first, second):
            await next_news(cluster, selkie.Change, lambda news: "role" in news.member.tags)

    async def test_members_tags_and_errors(self):
        own, other = self.first.members
        self.assertEqual((own.is_self, own.status, other.name, other.tags), (True, "alive", "second", {"role": "b"}))
        self.assertIsInstance(other.round_trip, float)
        self.assertRegex(str(other.address), r"^127\.0\.0\.1:\d+$")
        self.assertEqual({selkie.Address(bytes(other.address))}, {self.theirs})
        self.second.set_tag("role", None)
        news = await next_news(self.first, selkie.Change, lambda news: not news.member.tags)
        self.assertEqual((news.change, news.member.address), ("updated", self.theirs))
        self.assertTrue(news.text)
        with self.assertRaises(selkie.Error) as caught:
            self.first.send_event("large", b"x" * 2000)
        self.assertEqual(caught.exception.name, "EVENT_TOO_LARGE")
        with self.assertRaises(selkie.Error) as caught:
            async with selkie.Cluster(bind="127.0.0.1:0", key_file="/missing/cluster.key"):
                pass
        self.assertEqual(caught.exception.name, "")

    async def test_events_and_queries(self):
        async def answer():
            question = await next_news(self.second, selkie.Question)
            self.assertEqual((question.name, question.sender), ("shout", self.ours))
            self.second.answer(question.query, question.payload.upper())

        self.first.send_event("deploy", "v2")
        for cluster in (self.first, self.second):
            event = await next_news(cluster, selkie.Event)
            self.assertEqual((event.name, event.payload, event.sender), ("deploy", b"v2", self.ours))
            self.assertGreater(event.time, 0)
        answering = asyncio.create_task(answer())
        query = self.first.query("shout", b"hey", names=["second"], tags=["role=b"], timeout=100)
        (reply,) = [reply async for reply in query]
        await answering
        self.assertEqual((reply.member, reply.answer), (self.theirs, b"HEY"))
        self.assertFalse(reply.is_silent or reply.is_cut)

    async def test_messages_and_owners(self):
        self.assertEqual(self.first.owners("key", 2), self.second.owners(b"key", most=2))
        self.assertEqual(self.first.owners("key", among="role=b"), [self.theirs])
        self.assertEqual([cluster.owns("key", among="role=b") for cluster in (self.first, self.second)], [False, True])
        self.first.send(self.theirs, "work", b"a\0b", 1)
        self.first.send_to_owner("key", "work", payload="a\0b", number=2, among="role=b")
        self.first.send_to_all("work", b"a\0b", 3)
        self.first.send(to=self.theirs, name="unhandled", number=4)
        for number in (1, 2, 3):
            message = await next_news(self.second, selkie.Message)
            self.assertEqual((message.name, message.payload, message.number), ("work", b"a\0b", number))
            self.assertEqual((message.sender, message.is_for_all), (self.ours, number == 3))
        await self.second_life.aclose()
        lost = await next_news(self.first, selkie.Lost, lambda news: news.number == 4)
        self.assertEqual((lost.name, lost.payload, lost.receiver), ("unhandled", b"", self.theirs))
        self.assertEqual(lost.error.name, "MEMBER_DOWN")

    async def test_the_leader(self):
        self.assertIsNone(self.first.leader)
        self.second.set_can_lead(quorum=0)
        leader = (await next_news(self.first, selkie.LeaderChange)).leader
        self.assertEqual((leader.address, leader.is_self, leader), (self.theirs, False, self.first.leader))
        self.assertEqual((self.second.leader.is_self, self.second.leader.term), (True, leader.term))
        self.second.set_can_lead(False)
        self.assertIsNone((await next_news(self.first, selkie.LeaderChange)).leader)


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    unittest.main()
