"""A program that ends and raises terms by itself, and the values that describe members and replies."""

import asyncio
import time

import selkie
from _cases import SECONDS, Case, address_of, main, until

HIGH_TERM = 8 * 10**15  # far above the terms that follow from the wall clock


class Terms(Case):
    async def lead(self, **options):
        cluster = await self.start()
        cluster.join_election("db", quorum=1, **options)
        await until(lambda: cluster.election("db").leader)
        return cluster

    async def test_a_leader_that_steps_down_leads_until_it_confirms_the_stop(self):
        cluster = await self.lead(stop_timeout=2 * SECONDS)
        term = cluster.election("db").leader.term
        cluster.step_down("db", term)
        await until(lambda: cluster.election("db").must_stop)
        cluster.set_candidate("db", False)
        self.assertEqual(cluster.election("db").leader.term, term)
        cluster.confirm_stop("db", term)
        await until(lambda: cluster.election("db").leader is None)
        self.assertEqual(cluster.election("db").candidacy, selkie.Candidacy.SUSPENDED)

    async def test_the_next_term_exceeds_a_raised_one(self):
        cluster = await self.lead()
        cluster.raise_term(HIGH_TERM, election="db")
        await until(lambda: (leader := cluster.election("db").leader) and leader.term > HIGH_TERM)

    async def test_a_drop_needs_a_voter_and_changes_nothing_while_none_is_missing(self):
        cluster = await self.lead()
        before = cluster.election("db")
        cluster.drop_missing_voters("db")
        self.assertEqual((cluster.election("db").leader, before.missing_voters), (before.leader, 0))
        with self.assertRaises(selkie.Error):
            cluster.drop_missing_voters("other")


class Handovers(Case):
    """Without a stop timeout, the next leader waits until the program has handled the end of the term."""

    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.old, self.new = await self.start_two()
        self.was_succeeded = asyncio.get_running_loop().create_future()
        self.has_led = False

    async def stop_work(self, notification):
        leader = notification.election.leader
        if leader is not None and leader.is_self:
            self.has_led = True
        elif self.has_led and not self.was_succeeded.done():
            await asyncio.sleep(0.5)
            successor = self.new.election("db").leader
            is_lease_valid = time.monotonic() < self.lease_ends  # not on a very busy machine
            self.was_succeeded.set_result(is_lease_valid and successor is not None and successor.is_self)

    async def hand_over(self):
        self.old.join_election("db", quorum=2)
        self.new.join_election("db", quorum=2)
        self.new.set_candidate("db", False)
        await until(lambda: self.has_led)
        self.new.set_candidate("db", True)
        self.lease_ends = time.monotonic() + self.old.election("db").lease
        self.old.set_candidate("db", False)
        self.assertFalse(await self.was_succeeded)
        await until(lambda: (leader := self.new.election("db").leader) and leader.is_self)

    async def test_the_next_leader_waits_for_the_slowest_handler(self):
        self.old.on(selkie.ElectionChange)(lambda _: None)
        self.old.on(selkie.ElectionChange)(self.stop_work)
        await self.hand_over()

    async def test_the_next_leader_waits_for_a_listener(self):
        async def listen():
            async for notification in self.old:
                if isinstance(notification, selkie.ElectionChange):
                    await self.stop_work(notification)

        listener = asyncio.create_task(listen())
        self.addCleanup(listener.cancel)
        await self.hand_over()


class Values(Case):
    async def test_a_member_has_a_generation_and_a_round_trip_time(self):
        first, second = await self.start_two()
        self.assertGreater(address_of(second).generation, 0)
        await until(lambda: 0 < first.find_member(address_of(second)).round_trip < SECONDS)

    async def test_an_answer_that_fits_is_not_truncated(self):
        cluster = await self.start()
        cluster.on_query()(lambda query: "yes")
        replies = [(reply.answer, reply.is_truncated) async for reply in cluster.query("ready", timeout=SECONDS)]
        self.assertEqual(replies, [(b"yes", False)])

    async def test_the_propagation_latency_is_measured_on_request(self):
        first = await self.start(propagation_every=1)
        await self.start(first, propagation_every=1)
        await until(lambda: "selkie_propagation_seconds_count 0\n" not in first.metrics())
        self.assertIn("selkie_propagation_seconds_count ", first.metrics())


if __name__ == "__main__":
    main()
