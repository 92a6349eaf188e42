"""With the recipe of contrib/redis, a replica that lacks data does not become the primary."""

import re
import shutil
import time

import _network
import _redis
from _agents import until

NO_LINK = ("--masterauth", "wrong")  # stands for a synchronization that takes long


class Replicas(_redis.Case):
    def assert_no_primary(self, machines):
        """For longer than an election takes."""
        end = time.monotonic() + 6
        while time.monotonic() < end:
            self.assertEqual([machine.name for machine in machines if machine.is_primary()], [])
            time.sleep(0.5)

    def test_a_replica_restarts_empty_just_before_a_handover_to_it(self):
        primary = self.until_healthy()
        empty, _ = self.replicas_of(primary)
        self.write_for(2)
        empty.restart_redis_empty(*NO_LINK)
        began = time.monotonic()
        primary.agent.run("leader", "db", "--transfer", empty.name)  # refused, if a health check was faster
        self.assertIsNot(self.next_write(time.monotonic())[1], empty)
        self.assert_kept(began)

    def test_a_replica_restarts_empty_just_before_a_drain(self):
        primary = self.until_healthy()
        faults = []
        for index in (0, 1):  # either of them may be the first to campaign
            empty = self.replicas_of(primary)[index]
            self.write_for(2)
            empty.restart_redis_empty(*NO_LINK)
            faults.append(time.monotonic())
            primary.run("drain", "--all")
            self.assertIsNot(self.next_write(time.monotonic())[1], empty)
            self.assert_kept(*faults)
            empty.restore_replication()
            primary.run("undrain", "--all")
            if self.until_healthy() is not primary:
                faults.append(time.monotonic())
                primary.run("leader", "db", "--transfer", primary.name)
                self.until_healthy()

    def test_a_handover_to_a_replica_without_a_link_is_refused(self):
        primary = self.until_healthy()
        stale, _ = self.replicas_of(primary)
        stale.cut_replication()
        stale.agent.until_prints("lacks the latest data", "services")
        self.until_candidates(2)
        self.assertEqual(primary.agent.run("leader", "db", "--transfer", stale.name)[0], 1)
        self.assertTrue(primary.is_primary())
        self.assert_kept()

    def test_a_rolling_reboot_waits_for_each_replica(self):
        self.until_healthy()
        faults = []
        for machine in self.machines:
            faults.append(time.monotonic())
            machine.run("drain", "--all")
            machine.stop_agent()
            machine.kill_redis()
            self.write_for(2)
            machine.start_redis(*NO_LINK)
            machine.start_agent()
            self.assertEqual(machine.agent.run("undrain", "--all", "--timeout", "3s")[0], 1)
            machine.restore_replication()
            machine.run("undrain", "--all")
        self.until_healthy()
        self.assert_kept(*faults)

    def test_a_stale_and_an_empty_replica_wait_for_the_server_with_the_data(self):
        primary = self.until_healthy()
        stale, empty = self.replicas_of(primary)
        self.write_for(2)
        stale.cut_replication()
        self.write_for(3)
        empty.restart_redis_empty(*NO_LINK)
        began = time.monotonic()
        self.assertEqual(primary.agent.run("drain", "--all")[0], 1)
        primary.stop_agent()
        primary.kill_redis()
        stale.restore_replication()
        empty.restore_replication()
        self.assert_no_primary([stale, empty])
        primary.boot()
        primary.run("undrain", "--all")
        self.assertIs(self.next_write(time.monotonic())[1], primary)
        self.assert_kept(began)

    def test_an_empty_server_replaces_a_machine_that_is_gone_for_good(self):
        primary = self.until_healthy()
        survivor, empty = self.replicas_of(primary)
        self.write_for(2)
        began = time.monotonic()
        primary.crash()
        empty.restart_redis_empty()
        survivor.agent.until_prints("expected all, or a majority with data", "services")
        primary.restart_redis_empty()
        self.assertIs(self.next_write(time.monotonic())[1], survivor)
        self.assert_kept(began)

    def test_data_without_a_position_wins_over_empty_servers(self):
        """As when a single Redis gets two replicas."""
        primary = self.until_healthy()
        for machine in (*self.replicas_of(primary), primary):
            self.network.kill(machine.agent)
        until(lambda: primary.ask("del", "selkie:position") == "0\n")
        began = time.monotonic()
        for machine in self.replicas_of(primary):
            machine.restart_redis_empty()
        for machine in self.machines:
            machine.kill_redis()
        for machine in self.machines:
            machine.boot()
        self.assertIs(self.until_healthy(), primary)
        self.assert_kept(began)

    def test_a_redis_without_an_append_only_file_keeps_its_data_through_the_setup(self):
        for machine in self.machines:
            machine.crash()
            shutil.rmtree(machine.folder / "appendonlydir", ignore_errors=True)
            (machine.folder / "dump.rdb").unlink(missing_ok=True)
        single = self.machines[0]
        single.start_redis("--appendonly", "no", "--replicaof", "no", "one", "--min-replicas-to-write", "0")
        until(lambda: single.ask("set", "old", "data") == "OK\n")
        single.ask("save")
        setup = (_redis.ROOT / "contrib/redis/README.md").read_text()
        for command in re.findall(r"first run `redis-cli ([^`]*)`", setup):
            single.ask(*command.split())
        until(lambda: single.redis.terminate() or single.redis.poll() is not None)  # as the drop-in repeats SIGTERM
        for machine in self.machines:
            machine.boot()
        self.assertEqual(self.until_healthy().ask("get", "old"), "data\n")


if __name__ == "__main__":
    _network.main()
