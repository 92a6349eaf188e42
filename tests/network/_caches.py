"""The three caches of examples/, and the checker of what they return."""

import collections
import contextlib
import random
import select
import subprocess
import time

import _faults
from _agents import DEADLINE, until

BUSY_KEYS = [f"busy{number}" for number in range(60)]  # clients write them during a fault
QUIET_KEYS = [f"quiet{number}" for number in range(60)]  # only before it, so they show what it loses
MISS = ""

Write = collections.namedtuple("Write", "began ended")


class Cache(_faults.Application):
    """A value is old if another write of its key began after the value had been confirmed, and was confirmed too."""

    interval = 0.15
    overtime = 0  # later writes would hide the old values that a fault has left behind

    def __init__(self, site):
        super().__init__(site)
        self.confirmed = collections.defaultdict(dict)  # the writes of each key, by value

    def command(self, machine):
        raise NotImplementedError

    def launch(self, machine, seeds):
        arguments = (self.key, self.address(machine), self.address(*seeds))
        process = machine.spawn(*self.command(machine), *arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.test.addCleanup(self.close, process)
        return process

    def close(self, process):
        with contextlib.suppress(BrokenPipeError):
            process.stdin.close()
        process.stdout.close()

    def stop(self, machine):
        self.processes[machine].stdin.close()

    def is_ready(self, machine):
        return self.ask(machine, "ready") == MISS

    def ask(self, machine, lines):
        """Returns the next line of output, or None after a crash."""
        process = self.processes[machine]
        with contextlib.suppress(BrokenPipeError):
            print(lines, file=process.stdin, flush=True)
        self.test.assertTrue(select.select([process.stdout], [], [], DEADLINE)[0], f"no answer to {lines!r}")
        line = process.stdout.readline()
        return line.rstrip("\n") if line else None

    def write(self, machine, key):
        """Returns whether the write is confirmed: the programs print nothing for a write, so this reads it back."""
        value, began = f"{key}:{next(self.numbers)}", time.monotonic()
        if self.ask(machine, f"{key}={value}\n{key}") != value:
            return False
        self.confirmed[key][value] = Write(began, time.monotonic())
        return True

    def prepare(self):
        for key in BUSY_KEYS + QUIET_KEYS:
            until(lambda: self.write(random.choice(self.machines), key))

    def use(self, machine):
        self.write(machine, random.choice(BUSY_KEYS))

    def is_old(self, key, value):
        writes = self.confirmed[key]
        return value in writes and any(other.began > writes[value].ended for other in writes.values())

    def check(self, fault):
        values = {key: self.ask(random.choice(self.machines), key) for key in BUSY_KEYS + QUIET_KEYS}
        hits = {key: value for key, value in values.items() if value != MISS}
        self.test.assertEqual([value for key, value in hits.items() if not value.startswith(f"{key}:")], [])
        self.test.assertEqual([value for key, value in hits.items() if self.is_old(key, value)], [], "old values")
        kept = sum(key in hits for key in QUIET_KEYS) / len(QUIET_KEYS)
        self.test.assertGreaterEqual(kept, self.must_keep(fault))
        return f"no old value, {len(hits)} of {len(values)} hits, {kept:.0%} of the earlier entries"

    def must_keep(self, fault):
        """The part of the entries that outlasts a fault."""
        if not all(earlier.is_orderly for earlier in self.site.history[:-1]):
            return 0  # a member that is still impaired loses entries when it recovers
        if fault.is_orderly:
            return 1
        return 0.5 if fault.replaced == 1 else 0  # a quarter is lost, give or take the luck of hashing


class CacheInC(Cache):
    def command(self, machine):
        return [_faults.EXAMPLES / "cache"]


class CacheInPython(Cache):
    def command(self, machine):
        return _faults.python_example("cache.py")


class MixedCache(Cache):
    def command(self, machine):
        is_in_c = self.machines.index(machine) % 2 == 0
        return (CacheInC if is_in_c else CacheInPython).command(self, machine)


class ReadThroughCache(Cache):
    def command(self, machine):
        return ["env", "--chdir", self.folder, *_faults.python_example("read_through.py")]

    def must_keep(self, fault):
        return 1
