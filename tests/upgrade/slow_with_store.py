"""Five agents with 3,000 entries are upgraded one by one, and then rolled back, while members of both versions write,
answer DNS and run jobs. No write is lost, no query fails, and each job runs once."""

import contextlib
import itertools
import json
import random
import time

from _clients import DNS, Cron, Resolver, repeating
from _machines import NEW, OLD, Case, _agents, _network
from _kv_load import PAUSE, Load

ENTRIES = 3000
TTL = 3600  # seconds; of every third entry
WRITES = 40  # per machine and round
TTL_TOLERANCE = 60  # seconds: the time in transit extends a TTL

HANDLER = """#!/bin/sh
[ "$SELKIE_KV_FULL" != yes ] || wc -l >>"$0.log"
"""


class Upgrade(Case):
    def setUp(self):
        super().setUp()
        self.draw, self.numbers = random.Random(1), itertools.count()
        self.expected = {}
        self.expiry = {}  # of the values that have a TTL
        self.load, self.writers = Load(seed=1, threads=2), []
        handler, self.full_runs = (self.network.agents.folder / name for name in ("handler", "handler.log"))
        handler.write_text(HANDLER)
        handler.chmod(0o755)
        flags = ("--failed-after", "1m", "--on", f"kv:k/={handler}", "--dns", DNS, "--service", "web:80 id=a")
        for has_file in (True, False, True, True, True):
            self.add_machine(*flags, has_file=has_file)
        self.resolver, self.cron = Resolver(self, self.machines), Cron(self.machines)

    def start(self):
        for machine in self.machines:
            machine.start()
        self.until_synced()
        _agents.until(lambda: len(self.sizes_of_full_runs()) == len(self.machines))
        self.full_runs.unlink()
        self.fill(self.machines[1])
        self.change_and_check()

    # ---- Writes ----

    def note(self, key, value, ttl):
        self.expected.pop(key, None)
        self.expected.update({} if value is None else {key: value})
        if ttl is not None:
            self.expiry[value] = time.monotonic() + ttl

    def new_value(self):
        """A value that no other write has, and perhaps a TTL."""
        number = next(self.numbers)
        return f"value {number} " * 5, TTL if number % 3 == 0 else None

    def fill(self, machine):
        entries = []
        for number in range(ENTRIES):
            value, ttl = self.new_value()
            entries.append({"key": f"k/{number}", "value": value, **({"ttl_s": ttl} if ttl else {})})
            self.note(f"k/{number}", value, ttl)
        (machine.state / "entries.json").write_text(json.dumps(entries))
        machine.run("selkie kv import entries.json")

    def change(self, machine):
        """Add, replace and delete entries, among few keys, so that the versions overwrite each other's writes. One
        entry is replaced by a value that expires at once."""
        keys = [f"k/{number}" for number in self.draw.sample(range(ENTRIES - 200, ENTRIES + 100), WRITES)]
        for key in keys[1:]:
            value, ttl = self.new_value() if self.draw.random() < 0.6 else (None, None)
            machine.write(key, value, **({"ttl_s": ttl} if ttl else {}))
            self.note(key, value, ttl)
        machine.write(keys[0], "brief", ttl_s=1)
        self.note(keys[0], None, None)
        time.sleep(PAUSE)  # the next machine's writes are later

    # ---- What must hold ----

    def sizes_of_full_runs(self):
        return [int(line) for line in self.full_runs.read_text().split()] if self.full_runs.exists() else []

    def check_entries(self):
        for machine in self.running():
            self.until_values(machine, "k/", self.expected)
            before = time.monotonic()
            entries = machine.entries("k/")
            after = time.monotonic()
            for key, entry in entries.items():
                expiry, ttl = self.expiry.get(entry["value"]), entry.get("ttl_s")
                self.assertEqual(ttl is None, expiry is None, f"the TTL of {key} on {machine.name}")
                if ttl is not None:
                    self.assertTrue(expiry - after - 5 < ttl < expiry - before + TTL_TOLERANCE, f"{key}: {ttl}")

    def check_job_records(self, machine):
        def last_runs():
            jobs = json.loads(machine.run("selkie jobs --json"))["jobs"]
            return {job["name"]: job["last"]["member"] for job in jobs if job["state"] == "succeeded"}

        _agents.until(lambda: last_runs() == self.cron.last, machine.agent)

    def change_and_check(self):
        for machine in self.draw.sample(self.running(), len(self.running())):
            self.change(machine)
        self.check_entries()

    # ---- The steps ----

    @contextlib.contextmanager
    def changing_members(self):
        def alive(machine):
            return {member["name"] for member in machine.agent.json("members")["members"] if member["status"] != "left"}

        with self.cron.lock:
            yield
            names = {machine.name for machine in self.running()}
            _agents.until(lambda: all(alive(machine) == names for machine in self.running()))
        self.writers[:] = [machine.agent for machine in self.running()]

    def replace(self, machine, version):
        with self.changing_members():
            self.resolver.spare(machine)
            machine.stop()
        for other in self.running():
            self.change(other)
        self.cron.until_all_ran()
        with self.changing_members():
            machine.change_to(version)
            self.resolver.spare(None)
        self.change_and_check()
        self.cron.until_all_ran()
        for writer in self.machines:
            self.load.until_confirmed(3, via=writer.host)

    def change_under_load(self, machines, version):
        self.writers[:] = [machine.agent for machine in self.machines]
        with self.load.running(self.writers), repeating(self.resolver.ask_all, 0.02):
            with repeating(self.cron.start_next_job, 0.1):
                for machine in machines:
                    self.replace(machine, version)
        print(f"{self.load.confirmed()} confirmed writes, {self.resolver.queries} queries, {self.cron.runs} jobs")
        self.assertEqual(self.resolver.failures + self.cron.failures, [])
        for machine in self.machines:
            self.assertEqual(self.load.violations(machine.run("selkie kv export load/")), [], machine.name)
            self.check_job_records(machine)
        self.assertGreater(min(self.sizes_of_full_runs()), ENTRIES - 200, "a handler got a part of the store")

    def test_a_rolling_upgrade_and_a_rollback(self):
        self.start()
        self.change_under_load(self.machines, NEW)
        self.change_under_load(self.machines, OLD)

    def test_the_same_with_credentials_and_the_oldest_member_last(self):
        self.issue_credentials()
        self.start()
        self.change_under_load(self.machines[::-1], NEW)
        self.change_under_load(self.machines, OLD)


if __name__ == "__main__":
    _network.main()
