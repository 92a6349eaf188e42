"""With the recipe of contrib/redis, a primary that restarts without its data does not erase the replicas, and a
backup can be restored."""

import shutil
import subprocess
import time

import _manual
import _network
import _redis
from _agents import until

RESTARTS = 20
SET_ASIDE, INSTALL_BACKUP = _manual.section("contrib/redis/README.md", "Restore a backup")

# Holds the first promotion back for as long as the file `held` exists.
SLOW_CLI = """#!/bin/sh
case $* in
*"replicaof no one") mv {folder}/hold {folder}/held && while [ -e {folder}/held ]; do sleep 0.05; done ;;
esac 2>/dev/null
exec {cli} "$@"
"""


class Restarts(_redis.Case):
    def test_the_data_survives_a_primary_that_restarts_empty_at_once(self):
        faults = []
        for number in range(RESTARTS):
            primary = self.until_healthy()
            self.write_for(1 + number / RESTARTS)  # at different times between two health checks
            faults.append(time.monotonic())
            primary.restart_redis_empty()
            seconds, successor = self.next_write(time.monotonic() + 0.1)
            print(f"restart {number + 1}: {successor.name} takes writes after {seconds:.1f} s", flush=True)
            self.assert_kept(*faults)
            primary.stop_agent()  # ends its back-off, which would grow to minutes
            primary.start_agent()

    def test_a_server_that_restarts_empty_just_before_its_promotion_is_not_promoted(self):
        primary = self.until_healthy()
        successor, _ = self.replicas_of(primary)
        folder = self.network.agents.folder
        (folder / "redis-cli").write_text(SLOW_CLI.format(folder=folder, cli=shutil.which("redis-cli")))
        (folder / "redis-cli").chmod(0o755)
        script = (folder / "redis-role").read_text()
        (folder / "redis-role.new").write_text(script.replace("\nexec ", f"\nPATH={folder}:$PATH exec "))
        (folder / "redis-role.new").chmod(0o755)
        (folder / "redis-role.new").rename(folder / "redis-role")
        (folder / "hold").touch()
        self.write_for(2)
        began = time.monotonic()
        primary.run("leader", "db", "--transfer", successor.name)
        until((folder / "held").exists)
        successor.restart_redis_empty()
        until(lambda: successor.ask("ping") == "PONG\n")
        (folder / "held").unlink()
        self.assertIsNot(self.next_write(time.monotonic())[1], successor)
        self.assert_kept(began)

    def follow(self, machine, recipe, systemctl="true"):
        """The test stops Redis itself, and has no user for it. Returns whether the recipe has succeeded."""
        script = recipe.replace("/var/lib/redis", str(machine.folder)).replace("systemctl", systemctl)
        script = script.replace("-o redis -g redis", "")
        return subprocess.run(script, shell=True, cwd=self.network.agents.folder).returncode == 0

    def test_a_backup_replaces_the_later_data_of_all_servers(self):
        primary = self.until_healthy()
        until(lambda: primary.ask("set", "state", "saved") == "OK\n")
        primary.ask("--rdb", self.network.agents.folder / "backup.rdb")
        for _ in range(2):
            primary.run("leader", "db", "--transfer")  # the backup has an older term than the data
            primary = self.until_healthy()
            self.assertEqual(primary.ask("set", "state", "damaged"), "OK\n")
            self.assertFalse(self.follow(primary, SET_ASIDE, systemctl="false"))
            self.assertTrue((primary.folder / "appendonlydir").exists())
            for machine in self.machines:
                machine.kill_redis()
                self.assertTrue(self.follow(machine, SET_ASIDE) and self.follow(machine, SET_ASIDE))
            restored, _ = self.replicas_of(primary)
            self.assertTrue(self.follow(restored, INSTALL_BACKUP))
            for machine in (*self.replicas_of(restored), restored):  # the empty servers have a head start
                machine.start_redis()
            primary = self.until_healthy()
            self.assertEqual([machine.ask("get", "state") for machine in self.machines], 3 * ["saved\n"])


if __name__ == "__main__":
    _network.main()
