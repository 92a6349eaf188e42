"""The recipe of contrib/redis elects a primary after a frozen agent, restarts and a long outage."""

import os
import signal
import time

import _network
import _redis
from _agents import until

# The recipe has no time limit that a longer outage could exceed, but it can be tried.
OUTAGE = int(os.environ.get("SELKIE_REDIS_OUTAGE", 15))  # seconds


class Failover(_redis.Case):
    def test_a_primary_with_a_frozen_agent_stops_accepting_writes(self):
        frozen = self.until_healthy()
        began = time.monotonic()
        frozen.agent.signal(signal.SIGSTOP)
        self.assertLess(self.next_write(began, other_than=frozen)[0], 15)
        until(lambda: "NOREPLICAS" in frozen.ask("set", "stale", "1"))
        frozen.agent.signal(signal.SIGCONT)
        self.until_healthy()

    def test_the_handler_does_not_fail_if_redis_starts_after_its_agent(self):
        replica, _ = self.replicas_of(self.until_healthy())
        replica.stop_agent()
        replica.kill_redis()
        replica.start_agent()
        replica.agent.until_prints("db-", "leader", "db")
        self.write_for(2)
        replica.start_redis()
        self.until_healthy()
        self.assertIn("\nselkie_handlers_failed_total 0\n", replica.agent.run("stats", "--prometheus")[1])

    def test_after_a_restart_of_all_the_latest_data_wins(self):
        primary = self.until_healthy()
        stale, replica = self.replicas_of(primary)
        stale.cut_replication()
        self.write_for(3)
        crashed_at = time.monotonic()
        for machine in (primary, replica, stale):
            machine.crash()
        for machine in (stale, replica, primary):
            machine.boot()
        self.assertIsNot(self.until_healthy(), stale)
        self.assert_kept(crashed_at)

    def test_a_primary_is_elected_after_a_long_time_without_a_leader(self):
        primary = self.until_healthy()
        stopped = [self.replicas_of(primary)[0], primary]
        for machine in stopped:
            machine.stop_agent()
        stopped_at = time.monotonic()
        time.sleep(OUTAGE)
        self.assertFalse(any(machine.is_primary() for machine in self.machines))
        for machine in stopped:
            machine.start_agent()
        self.until_healthy()
        self.assert_kept(stopped_at)


if __name__ == "__main__":
    _network.main()
