"""What the Python package of version 0.3 has gained: options, calls, classes and fields. Run it with the package
installed."""

import asyncio
import dataclasses
import faulthandler
import logging
import pathlib
import queue
import tempfile
import unittest

import selkie

SECONDS = 300  # that all may take
LONG = 100  # for each timeout
COMMON = dict(bind="127.0.0.1:0", keys=selkie.keygen(), failed_after=LONG, join_timeout=LONG, leave_timeout=LONG)
OPTIONS = dict(
    clear="refuse", profile="lan", leave_on_sigterm=False, stall_timeout=LONG, release_when_stalled=False,
    message_timeout=LONG, max_deliveries=2, max_outgoing_bytes=1 << 20, max_incoming_bytes=1 << 20,
    max_datagram_size=1200, max_members=100, seed_port=0, replay_events=True, propagation_every=60, kv=True,
    kv_size=1 << 20,
)  # fmt: skip
FIELDS = {
    selkie.Election: "name leader must_stop lease quorum voters candidates candidacy",
    selkie.Message: "text name payload number sender is_for_all redeliveries",
    selkie.Request: "text name payload number sender key timeout redeliveries",
    selkie.ElectionChange: "text election",
    selkie.StateChange: "text state",
    selkie.OwnersChange: "text",
    selkie.KvEntry: "key value ttl member",
    selkie.KvChange: "key value ttl member",
    selkie.KvStatus: "entries size limit is_synced is_stalled is_file_failing digest",
}
ENUMS = {
    selkie.State: "alone joining joined leaving left",
    selkie.Status: "alive suspect left failed",
    selkie.ChangeKind: "joined restarted updated name-taken suspected recovered left failed forgotten moved services accused",
    selkie.Candidacy: "not-voter suspended no-instance several-instances draining failing backing-off candidate",
    selkie.LogLevel: "error warning info",
    selkie.ErrorCode: """INVALID NO_MEMORY NO_ENTROPY BAD_SEED TOO_MANY NO_LOOKUP LEAVING INSECURE UNKNOWN_KEY KEY_IN_USE
        TOO_LARGE UNKNOWN_MEMBER EVENT_TOO_LARGE BUSY UNKNOWN_QUERY UNKNOWN_SERVICE FORKED MESSAGE_TOO_LARGE NO_MESSAGES
        MEMBER_DOWN NO_OWNER DELIVERY_LIMIT TIMEOUT RESET REJECTED NO_REQUESTS DEADLINE CANCELLED UNKNOWN_REQUEST NO_KEY
        UNDELIVERED ADDRESS_IN_USE BAD_KEY_FILE UNKNOWN_ELECTION NO_LEADER NOT_CANDIDATE SYSTEM NO_KV KV_TOO_LARGE
        KV_FULL KV_NOT_STORED KV_UNCONFIRMED BAD_KV_FILE""",
}


async def until(condition):
    while not (result := condition()):
        await asyncio.sleep(0.02)
    return result


class Classes(unittest.TestCase):
    def test_fields_keep_their_order_and_later_ones_have_defaults(self):
        for kind, names in FIELDS.items():
            names = names.split()
            self.assertEqual([field.name for field in dataclasses.fields(kind)][: len(names)], names)
            kind(*names)

    def test_enums_compare_as_their_values(self):
        for kind, values in ENUMS.items():
            for value in values.split():
                self.assertEqual(kind[value.upper().replace("-", "_")], value)

    def test_errors(self):
        self.assertEqual(selkie.Rejected("why").code, selkie.ErrorCode.REJECTED)
        self.assertIsInstance(selkie.Unconfirmed("late"), selkie.Error)
        self.assertEqual(list(selkie.Unconfirmed("late").missing), [])
        self.assertRaises(RuntimeError, selkie.Cluster(**COMMON).set_tag, "role", "web")


class Pair(unittest.IsolatedAsyncioTestCase):
    async def test_two_members(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        file = pathlib.Path(folder.name, "kv")
        self.server = selkie.Cluster(name="server", tags={"role": "cache"}, kv_file=file, **COMMON, **OPTIONS)
        self.client = selkie.Cluster(kv=True, **COMMON)
        self.news = []
        self.add_handlers()
        await self.client.start()
        async with self.server:
            self.address = self.server.members[0].address
            self.assertEqual(self.client.state, selkie.State.ALONE)
            self.assertEqual(await self.client.join(str(self.address)), selkie.State.JOINED)
            await until(lambda: self.client.owners("key", among="role=cache") and self.client.find_member("server"))
            for check in (self.check_members, self.check_requests, self.check_messages, self.check_elections):
                await check()
            await self.check_store()
            self.assertIs(await self.client.stop(), True)
        self.assertEqual(self.server.state, selkie.State.LEFT)
        self.assertTrue(file.exists())

    def add_handlers(self):
        @self.server.on_request("echo")
        async def echo(request):
            self.assertGreater(request.timeout, 0)
            return b"%s %s %d %d" % (request.key, request.payload, request.number, request.redeliveries)

        @self.server.on_request("later")
        @self.server.on_message("later")
        async def later(incoming):
            incoming.defer()
            self.news.append(incoming)

        @self.server.on_request("bad")
        @self.server.on_message("bad")
        async def bad(_):
            raise selkie.Rejected("why")

        @self.server.on_query("load")
        async def load(_):
            return "low"

        async def keep(news):
            self.news.append(news)

        self.server.on_event("deploy")(keep)
        for kind in (selkie.Lost, selkie.StateChange, selkie.OwnersChange, selkie.ElectionChange):
            self.client.on(kind)(keep)

    async def take(self, kind):
        news = await until(lambda: next((news for news in self.news if isinstance(news, kind)), None))
        self.news.remove(news)
        return news

    async def check_members(self):
        address = self.address
        self.assertEqual(self.client.find_member(address).status, selkie.Status.ALIVE)
        self.assertEqual((selkie.Address(address.to_text()), f"{address.host}:{address.port}"), (address, str(address)))
        self.assertGreater(address.generation, 0)
        self.assertIsInstance((await self.take(selkie.StateChange)).state, selkie.State)
        await self.take(selkie.OwnersChange)
        self.assertGreater(self.client.counters["datagrams_sent"], 0)
        self.assertIn("# TYPE selkie_datagrams_sent_total counter\n", self.client.metrics())

    async def check_requests(self):
        response = await self.client.request_owner("key", "echo", "text", 7, among="role=cache", timeout=LONG)
        self.assertEqual(response, b"key text 7 0")
        later = asyncio.ensure_future(self.client.request(self.address, "later", timeout=LONG))
        (await self.take(selkie.Request)).respond("now")
        self.assertEqual(await later, b"now")
        with self.assertRaisesRegex(selkie.Rejected, "why"):
            await self.client.request(self.address, "bad", timeout=LONG)
        for name, timeout, code in (("unknown", LONG, "NO_REQUESTS"), ("echo", 0, "DEADLINE")):
            with self.assertRaises(selkie.Error) as caught:
                await self.client.request(self.address, name, timeout=timeout)
            self.assertEqual(caught.exception.code, code)

    async def check_messages(self):
        self.client.send_to_all("later", among="role=cache")
        (await self.take(selkie.Message)).acknowledge()
        self.client.send(self.address, "later", number=1)
        (await self.take(selkie.Message)).reject("no")
        self.client.send(self.address, "bad", number=2)
        for number in (1, 2):
            lost = await self.take(selkie.Lost)
            self.assertEqual((lost.number, lost.error.code), (number, selkie.ErrorCode.REJECTED))
        self.client.send_event("deploy", "v2")
        self.assertEqual((await self.take(selkie.Event)).payload, b"v2")
        replies = self.client.query("load", tags={"role": "cache"}, timeout=LONG)
        self.assertEqual([reply.answer async for reply in replies], [b"low"])

    async def check_elections(self):
        """Without a quorum there is no lease, which a busy machine could lose."""
        server, client = self.server, self.client
        server.set_service("db", 5432, is_passing=True)
        server.join_election("db", quorum=0, priority=9, service="db", stop_timeout=LONG)
        term = (await until(lambda: server.election("db").leader)).term
        self.assertEqual((await self.take(selkie.ElectionChange)).election.name, "db")
        self.assertEqual([(election.name, election.voters) for election in server.elections], [("db", 1)])
        self.assertRaises(selkie.Error, server.transfer_leader, "db", to=None)
        server.step_down("db", term)
        await until(lambda: server.election("db").must_stop)
        server.set_candidate("db", False)
        server.confirm_stop("db", term)
        await until(lambda: server.election("db").leader is None)
        self.assertEqual(server.election("db").candidacy, selkie.Candidacy.SUSPENDED)
        server.raise_term(term + 1, election="db")
        server.leave_election("db")
        terms = []

        @client.while_leading("task", quorum=0, priority=1, service=None, stop_timeout=LONG)
        async def work(term):
            terms.append(term)
            await asyncio.sleep(SECONDS)

        self.assertGreater((await until(lambda: terms))[0], 0)

    async def check_store(self):
        ours, theirs = self.server.kv, self.client.kv
        self.assertIsInstance(ours, selkie.Kv)
        await theirs.synced(timeout=LONG)
        ours["flags/a"] = "on"
        ours.set("flags/b", b"here", ttl=3600, ephemeral=True)
        await ours.wait(timeout=LONG)
        await until(lambda: len(theirs.entries("flags/")) == 2)
        self.assertEqual((theirs["flags/a"], dict(theirs)), (b"on", theirs.copy("flags/")))
        self.assertEqual([(one.ttl is None, one.member) for one in theirs.entries()], [(True, None), (False, self.address)])
        self.assertEqual((ours.status.entries, ours.status.limit, theirs.status.is_synced), (2, 1 << 20, True))
        watch = theirs.watch("flags/b")
        self.assertEqual((await watch.__anext__()).value, b"here")
        ours.delete("flags/b", ephemeral=True)
        self.assertIsNone((await watch.__anext__()).value)
        await watch.aclose()
        del ours["flags/a"]
        self.assertNotIn("flags/a", ours)
        with self.assertRaises(selkie.Error) as caught:
            ours["large"] = bytes(1 << 20)
        self.assertEqual(caught.exception.code, selkie.ErrorCode.KV_TOO_LARGE)


class Blocking(unittest.TestCase):
    def test_two_members(self):
        server, client = (selkie.BlockingCluster(name=name, kv=True, **COMMON) for name in ("server", "client"))
        terms = queue.Queue()
        server.on_request()(lambda request: request.name)
        client.on_request()(lambda request: request.name)
        server.on_query()(lambda question: question.payload)

        @server.while_leading("task", quorum=0)
        def work(term, stop):
            terms.put(term)
            stop.wait()

        client.start()
        with server:
            address = server.members[0].address
            self.assertEqual(client.join([str(address)]), selkie.State.JOINED)
            self.assertEqual(client.request(address, "a", timeout=LONG), b"a")
            self.assertEqual(client.request_owner("key", "b", timeout=LONG), b"b")
            self.assertEqual([reply.answer for reply in server.query("echo", "c", names="server", timeout=LONG)], [b"c"])
            self.assertIsInstance(client.kv, selkie.BlockingKv)
            client.kv.synced(timeout=LONG)
            server.kv["key"] = "value"
            server.kv.wait(timeout=LONG)
            self.assertEqual(next(client.kv.watch()).value, b"value")
            self.assertGreater(terms.get(), 0)
            self.assertIs(client.stop(), True)


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    logging.getLogger("selkie").addHandler(logging.NullHandler())
    unittest.main()
