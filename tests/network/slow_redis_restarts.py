"""With the recipe of contrib/redis, a primary that restarts without its data does not erase the replicas."""

import shutil
import time

import _network
import _redis
from _agents import until

RESTARTS = 20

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


if __name__ == "__main__":
    _network.main()
