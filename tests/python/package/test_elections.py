"""Named elections, and the task that runs while a member leads."""

import asyncio
import contextlib
import math
import time
from unittest import mock

import selkie
from _cases import OPTIONS, SECONDS, Case, address_of, main, next_of, until


class Elections(Case):
    def lead(self, cluster, name, **options):
        @cluster.while_leading("jobs", stop_timeout=SECONDS, **options)
        async def work(term):
            self.history.append(("start", name, term))
            try:
                await asyncio.Event().wait()
            finally:
                await asyncio.sleep(0.3)
                self.history.append(("stop" if cluster.election("jobs").must_stop else "too late", name, term))

    def setUp(self):
        self.history = []

    async def test_a_wrong_lease_is_refused(self):
        cluster = await self.start()
        for join in cluster.join_election, cluster.while_leading, selkie.BlockingCluster(**OPTIONS).while_leading:
            for lease in -1, 0, 2.9, 60.1, math.inf, math.nan:
                self.assertRaisesRegex(ValueError, "3 to 60", join, "jobs", quorum=2, lease=lease)
            self.assertRaisesRegex(TypeError, "lease", join, "jobs", quorum=2, lease="15s")
            self.assertRaisesRegex(ValueError, "quorum is 0", join, "jobs", quorum=0)

    async def test_a_leader_gets_a_longer_lease(self):
        cluster = await self.start()
        cluster.join_election("jobs", quorum=1)
        await until(lambda: cluster.election("jobs").leader)
        self.assertLessEqual(cluster.election("jobs").lease, 3)
        cluster.join_election("jobs", quorum=1, lease=60)
        await until(lambda: cluster.election("jobs").lease > 55)

    async def test_the_old_task_ends_before_the_next_begins(self):
        first, second = await self.start_two(leave_timeout=SECONDS)
        witness = await self.start(first, name="witness")
        witness.join_election("jobs", quorum=2)
        witness.set_candidate("jobs", False)
        self.lead(first, "first", quorum=2, priority=9)
        self.lead(second, "second", quorum=2)
        await until(lambda: self.history and first.election("jobs").candidates == 2)
        first.transfer_leader("jobs", address_of(second))
        await until(lambda: len(self.history) == 3)
        self.assertEqual([election.name for election in second.elections], ["jobs"])
        self.assertEqual(second.election("jobs").leader, selkie.Leader(address_of(second), True, self.history[2][2]))
        await second.stop()
        await until(lambda: len(self.history) == 5)
        steps = " ".join(f"{step} {name}" for step, name, _ in self.history)
        self.assertEqual(steps, "start first stop first start second stop second start first")
        self.assertTrue(self.history[0][2] < self.history[2][2] < self.history[4][2])

    async def test_the_task_is_cancelled_before_the_lease_ends(self):
        first, second = await self.start_two()
        seen = []

        @first.while_leading("jobs", quorum=2, priority=9)
        async def work(term):
            try:
                seen.append("start")
                await asyncio.Event().wait()
            finally:
                seen.append((first.election("jobs").lease, time.monotonic() - self.turn))

        second.join_election("jobs", quorum=2)
        second.set_candidate("jobs", False)
        await until(lambda: seen)
        second.leave_election("jobs")
        while len(seen) < 2:
            self.turn = time.monotonic()
            await asyncio.sleep(0.01)
        lease, delay = seen[1]
        self.assertTrue(lease > 0 or delay > 0.2, seen)  # a busy machine can pause this process

    @mock.patch("selkie._leadership.CLEANUP_SECONDS_MIN", 0.5)
    async def test_a_task_that_misses_cancellations_is_cancelled_again_even_after_the_stop(self):
        async def work(term):
            self.history.append(term)
            for _ in range(2):
                with contextlib.suppress(asyncio.CancelledError):  # as asyncio.wait_for can, before Python 3.12
                    await asyncio.sleep(SECONDS)
            try:
                await asyncio.sleep(SECONDS)
            finally:
                self.history.clear()

        async def step_down(cluster):
            cluster.set_candidate("jobs", False)

        for end_term in (step_down, selkie.Cluster.stop):
            cluster = await self.start(leave_timeout=0.1)
            cluster.while_leading("jobs", quorum=1, stop_timeout=0.1)(work)
            await until(lambda: self.history)
            with self.assertLogs("selkie", "ERROR") as logs:
                await end_term(cluster)
                await until(lambda: not self.history)
            self.assertEqual(["still runs" in line for line in logs.output], [True, True])

    @mock.patch("selkie._leadership.CLEANUP_SECONDS_MIN", 0.2)
    async def test_the_second_cancellation_is_not_lost_if_it_is_due_together_with_a_result(self):
        cluster, loop = await self.start(leave_timeout=0.1), asyncio.get_running_loop()

        @cluster.while_leading("jobs", quorum=1, stop_timeout=0.1)
        async def work(term):
            self.history.append(asyncio.current_task())
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(SECONDS)
            result = loop.create_future()
            loop.call_later(0.01, result.set_result, None)
            time.sleep(0.25)  # a pause of the process, after which both timers are due
            await asyncio.wait_for(result, SECONDS)
            await asyncio.sleep(SECONDS)

        await until(lambda: self.history)
        with self.assertLogs("selkie", "ERROR") as logs:
            await cluster.stop()
            await asyncio.wait(self.history)
        self.assertEqual(len(logs.output), 1)

    async def test_a_clean_up_may_take_the_longer_of_stop_timeout_and_the_minimum(self):
        for stop_timeout, minimum in ((0.01, SECONDS), (SECONDS, 0.01)):
            cluster, steps = await self.start(leave_timeout=SECONDS), []

            @cluster.while_leading("jobs", quorum=1, stop_timeout=stop_timeout)
            async def work(term):
                try:
                    steps.append("start")
                    await asyncio.Event().wait()
                finally:
                    await asyncio.sleep(0.2)
                    steps.append("cleaned up")

            await until(lambda: steps)
            with mock.patch("selkie._leadership.CLEANUP_SECONDS_MIN", minimum):
                await cluster.stop()
            self.assertEqual(steps, ["start", "cleaned up"])

    async def test_a_task_that_fails_makes_its_member_step_down(self):
        cluster = await self.start()

        async def work(term):
            raise OSError("the database is down")

        with self.assertLogs("selkie", "ERROR"):
            cluster.while_leading("jobs", quorum=1)(work)
            await next_of(cluster, selkie.ElectionChange, lambda change: change.election.leader is not None)
            notification = await next_of(cluster, selkie.ElectionChange, lambda change: change.election.leader is None)
        self.assertIs(notification.election.candidacy, selkie.Candidacy.BACKING_OFF)

    async def test_a_member_is_a_candidate_only_while_its_service_passes(self):
        cluster = await self.start()
        cluster.join_election("db", quorum=1, service="db")
        for is_passing, candidacy in ((False, "failing"), (True, "candidate")):
            cluster.set_instance("db", 5432, is_passing=is_passing)
            self.assertIs(cluster.election("db").candidacy, selkie.Candidacy(candidacy))
        await until(lambda: cluster.leader_instance("db"))
        self.assertEqual((cluster.leader_instance("db").port, cluster.leader_instance("other")), (5432, None))
        self.assertIsNone(cluster.election("other"))
        with self.fails("UNKNOWN_ELECTION"):
            cluster.leave_election("other")

    async def test_a_wrong_name_fails_the_start(self):
        cluster = self.make()
        self.lead(cluster, "first", quorum=1, service="not a label")
        with self.fails("INVALID"):
            await cluster.start()
        self.assertIs(cluster.state, selkie.State.LEFT)


if __name__ == "__main__":
    main()
