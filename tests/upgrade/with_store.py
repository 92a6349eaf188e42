"""A cluster with 3,000 entries, TTLs and jobs is upgraded from version 0.3 while members of both versions write, and is
then rolled back. Both use the commands of docs/upgrading.md. Nothing is lost, and nothing returns."""

import itertools
import json
import random
import time

from _machines import NEW, OLD, Case, _agents, _network, documented_commands
from _kv_load import PAUSE, Load

ENTRIES = 3000
TTL = 3600  # seconds; of every third entry
WRITES = 40  # per machine and round
TTL_TOLERANCE = 60  # seconds: the time in transit, and between export and import, extends a TTL

HANDLER = """#!/bin/sh
[ "$SELKIE_KV_FULL" != yes ] || wc -l >>"$0.log"
"""


class Upgrade(Case):
    def setUp(self):
        super().setUp()
        self.draw, self.numbers = random.Random(1), itertools.count()
        self.expected = {OLD: {}, NEW: {}}  # the values on the members of each version
        self.expiry = {}  # of the values that have a TTL
        self.jobs = {}  # the exit status of each job's last run
        self.load, self.writers = Load(seed=1, threads=2), []
        handler, self.full_runs = (self.network.agents.folder / name for name in ("handler", "handler.log"))
        handler.write_text(HANDLER)
        handler.chmod(0o755)
        for has_file in (False, True, True, True):  # in the order of the upgrade
            self.add_machine("--failed-after", "1m", "--on", f"kv:k/={handler}", has_file=has_file).start()
        self.until_synced()
        _agents.until(lambda: len(self.sizes_of_full_runs()) == len(self.machines))
        self.full_runs.unlink()
        self.fill(self.machines[1])
        for machine in self.machines:
            self.run_job(machine)
        self.change_and_check()

    # ---- Writes ----

    def note(self, machine, key, value, ttl):
        for version in {machine.version, NEW}:
            self.expected[version].pop(key, None)
            self.expected[version].update({} if value is None else {key: value})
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
            self.note(machine, f"k/{number}", value, ttl)
        (machine.state / "entries.json").write_text(json.dumps(entries))
        machine.run("selkie kv import entries.json")

    def change(self, machine):
        """Add, replace and delete entries, among few keys, so that the versions overwrite each other's writes. One
        entry is replaced by a value that expires at once."""
        keys = [f"k/{number}" for number in self.draw.sample(range(ENTRIES - 200, ENTRIES + 100), WRITES)]
        for key in keys[1:]:
            value, ttl = self.new_value() if self.draw.random() < 0.6 else (None, None)
            machine.write(key, value, **({"ttl_s": ttl} if ttl else {}))
            self.note(machine, key, value, ttl)
        machine.write(keys[0], "brief", ttl_s=1)
        self.note(machine, keys[0], None, None)
        time.sleep(PAUSE)  # the next machine's writes are later

    def run_job(self, machine, *flags):
        name, status = f"job-{len(self.jobs)}", len(self.jobs) % 3
        words = ("selkie run --one", name, f"--tag host={machine.name} --expect-every 1d", *flags)
        done = machine.shell(f"{' '.join(words)} sh -c 'touch {name}; exit {status}'")
        self.assertEqual((done.returncode, (machine.state / name).exists()), (status, True), done.stderr)
        self.jobs[name] = status
        return done.stderr

    # ---- What must hold ----

    def sizes_of_full_runs(self):
        return [int(line) for line in self.full_runs.read_text().split()] if self.full_runs.exists() else []

    def check_entries(self):
        for machine in self.running():
            self.until_values(machine, "k/", self.expected[machine.version])
            before = time.monotonic()
            entries = machine.entries("k/")
            after = time.monotonic()
            for key, entry in entries.items():
                expiry, ttl = self.expiry.get(entry["value"]), entry.get("ttl_s")
                self.assertEqual(ttl is None, expiry is None, f"the TTL of {key} on {machine.name}")
                if ttl is not None:
                    self.assertTrue(expiry - after - 5 < ttl < expiry - before + TTL_TOLERANCE, f"{key}: {ttl}")

    def check_jobs(self, machines):
        def runs(machine):
            jobs = json.loads(machine.run("selkie jobs --json"))["jobs"]
            return {job["name"]: (job["last"] or {}).get("exit_status") for job in jobs if job["interval_s"] == 86400}

        for machine in machines:
            _agents.until(lambda: runs(machine) == self.jobs, machine.agent)

    def check_confirmed_writes(self):
        for machine in self.running(NEW) or self.running():
            _agents.until(lambda: self.load.violations(machine.run("selkie kv export load/")) == [], machine.agent)

    def change_and_check(self):
        for machine in self.draw.sample(self.running(), len(self.running())):
            self.change(machine)
        self.check_entries()
        self.check_jobs(self.running(NEW) or self.running())

    def check_restrictions(self):
        """Those that upgrading.md lists for the time when both versions run."""
        new, names = self.running(NEW)[0], [machine.name for machine in self.running(OLD)]
        for flag, status in (("", 0), ("--wait", 1)):
            done = new.shell(f"selkie kv set {flag} other/key value")
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertEqual([name for name in names if name not in done.stderr], [], done.stderr)
        self.assertNotEqual(self.run_job(new, "--no-overlap"), "")
        old, name = self.running(OLD)[0], list(self.jobs)[-1]
        old.run(f"selkie run --one {name} --tag host={new.name} --expect-every 1d false")
        states = {job["name"]: job["state"] for job in json.loads(old.run("selkie jobs --json"))["jobs"]}
        self.assertEqual(states[name], "unrecorded")
        self.assertEqual([machine.values("other/") for machine in self.running(OLD)], [{}] * len(names))

    # ---- The steps ----

    def upgrade_under_load(self, machines):
        """Confirmed writes go on all the time: on members of 0.3, for as long as there are any."""
        self.writers[:] = [machine.agent for machine in self.running()]
        with self.load.running(self.writers):
            for machine in machines:
                self.load.until_confirmed(20)
                machine.stop()
                for other in self.running():
                    self.change(other)
                self.upgrade(machine)
                self.writers[:] = [one.agent for one in self.running(OLD) or self.running()]
                self.until_synced()
                self.run_job(machine)
                self.run_job(self.machines[-1])
                self.change_and_check()
            self.load.until_confirmed(20)
        self.check_confirmed_writes()

    def roll_back(self):
        export, stop_outdated, downgrade_first, downgrade_other = documented_commands("Rolling back to 0.3")
        first = self.running(NEW)[-1]
        first.run(*export)
        self.expected[OLD] = dict(self.expected[NEW])
        for machine in self.running(OLD):
            machine.run(*stop_outdated)
        for machine in (first, *(machine for machine in self.machines if machine is not first)):
            machine.version = OLD
            machine.run(*(downgrade_first if machine is first else downgrade_other))
            self.assertTrue(machine.values("k/") == self.expected[OLD], f"{machine.name} lacks the store")
        self.until_synced()
        self.check_entries()
        self.check_confirmed_writes()
        self.change_and_check()
        self.assertGreater(min(self.sizes_of_full_runs()), ENTRIES - 200, "a handler got a part of the store")

    def test_a_rolling_upgrade_and_a_rollback(self):
        self.upgrade_under_load(self.machines)
        self.machines[0].run("selkie kv set --wait other/key value")
        self.change_and_check()
        self.roll_back()

    def test_a_rollback_half_way_and_a_second_upgrade(self):
        self.upgrade_under_load(self.machines[:2])
        self.check_restrictions()
        self.roll_back()
        self.upgrade_under_load(self.machines)


if __name__ == "__main__":
    _network.main()
