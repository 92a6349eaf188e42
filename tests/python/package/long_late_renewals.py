"""What follows when the task of while_leading was cancelled for a late renewal, and the term goes on."""

import asyncio
from unittest import mock

import selkie
from _cases import Case, main, until


class LateRenewals(Case):
    def lead(self, cluster, name):
        @cluster.while_leading("jobs", quorum=2)
        async def work(term):
            self.history.append(f"start {name}")
            try:
                await asyncio.Event().wait()
            finally:
                self.history.append(f"stop {name}")

    async def cancel_task(self):
        """Makes the lease look too short for a moment, and returns the steps up to the next start."""
        self.history.clear()
        with mock.patch("selkie._leadership.LEASE_MARGIN_SECONDS", 10):
            await until(lambda: self.history)
        await until(lambda: len(self.history) > 1)
        return self.history

    async def test_the_task_starts_again_only_if_no_other_candidate_can_take_over(self):
        self.history = []
        first, second = await self.start_two()
        self.lead(first, "first")
        self.lead(second, "second")
        second.set_candidate("jobs", False)
        await until(lambda: self.history)
        self.assertEqual(await self.cancel_task(), ["stop first", "start first"])

        second.set_candidate("jobs", True)
        await until(lambda: first.election("jobs").candidates == 2)
        with self.assertLogs("selkie", "WARNING") as logs:
            self.assertEqual(await self.cancel_task(), ["stop first", "start second"])
        self.assertIn("election jobs: handing over, because", "".join(logs.output))
        self.assertIs(first.election("jobs").candidacy, selkie.Candidacy.CANDIDATE)


if __name__ == "__main__":
    main()
