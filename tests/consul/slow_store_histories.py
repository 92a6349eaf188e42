"""Gives the stores of Consul and of selkie the same random writes and restarts, under blocking readers.

After each round, every reader of selkie has what Consul has. During a round, no reader sees a key in a state
that the key did not have in that round."""

import base64
import collections
import itertools
import signal
import time

import _lab
from _tolerated import tolerated
from _twin_clusters import BOTH, SELKIE, TwinClusters

KEYS = "app", "app/", "app/a", "app/ab", "app/db/host", "app/db/port", "apple", "flags/a", "flags/b", "other"
PREFIXES = "app", "app/", "app/a", "app/db/", "flags/", "none/", ""
WATCHED_KEYS = "app", "app/a", "app/db/host"
WATCHED_PREFIXES = "", "app/", "app/db/", "flags"
LISTS = "kv/?keys", "kv/app/?keys&separator=/"
SLOW_S, SHORT_PERIOD_S = 0.2, 5  # a write that takes so long may be unconfirmed, like those in the period after it

Put = collections.namedtuple("Put", "machine key value")
Delete = collections.namedtuple("Delete", "machine key")
DeletePrefix = collections.namedtuple("DeletePrefix", "machine prefix")
Halt = collections.namedtuple("Halt", "machine signal loses_files")
Boot = collections.namedtuple("Boot", "machine")


def values_of(entries):
    return {entry["Key"]: base64.b64decode(entry["Value"] or "").decode() for entry in entries or []}


def apply(step, values):
    match step:
        case Put(_, key, value):
            return values | {key: value}
        case Delete(_, deleted):
            return {key: value for key, value in values.items() if key != deleted}
        case DeletePrefix(_, prefix):
            return {key: value for key, value in values.items() if not key.startswith(prefix)}
    return values


@_lab.needs("consul")
class StoreHistories(TwinClusters):
    # ---- The history ----

    def draw_put(self, machine):
        """Some values recur, since selkie's index has a hash of the answer. Some need several packets."""
        fresh = str(self.random.randrange(10**6))
        return Put(machine, self.random.choice(KEYS), self.random.choice(["", "on", "off", fresh, fresh, fresh * 500]))

    def draw_writes(self, machines):
        steps = []
        for machine in self.random.choices(machines, k=self.random.randint(3, 12)):
            deletes = Delete(machine, self.random.choice(KEYS)), DeletePrefix(machine, self.random.choice(PREFIXES))
            steps += self.random.choices([self.draw_put(machine), *deletes], weights=(7, 2, 1))
        return steps

    def draw_restart(self, signal_number, loses_files):
        """A client writes just before it stops and just after it starts. The others write while it is off."""
        machine = self.random.choice(self.machines[1:])
        steps = self.draw_writes([machine]) + [self.draw_put(machine), Halt(machine, signal_number, loses_files)]
        steps += self.draw_writes([other for other in self.machines if other is not machine])
        return steps + [Boot(machine)] + self.draw_writes([machine])

    def draw_short_life(self):
        """As in a CI job: an agent starts without files, takes one write, and is stopped and discarded."""
        machine = self.random.choice(self.machines[1:])
        replace = [Halt(machine, signal.SIGTERM, loses_files=True), Boot(machine)]
        return [*replace, Put(machine, "other", str(self.random.random())), *replace]

    def draw_restart_of_all(self, signal_number):
        steps = self.draw_writes(self.machines)
        steps += [Halt(machine, signal_number, loses_files=False) for machine in reversed(self.machines)]
        return steps + [Boot(machine) for machine in self.machines]

    def draw_rounds(self):
        signals = signal.SIGTERM, signal.SIGKILL
        rounds = [self.draw_writes(self.machines) for _ in range(15)]
        rounds += [self.draw_restart(*kind) for kind in itertools.product(signals, (False, True))]
        rounds += [self.draw_short_life(), *map(self.draw_restart_of_all, signals)]
        self.random.shuffle(rounds)
        return rounds

    # ---- Running it ----

    def await_replication(self, machine, values):
        (reader,) = (ours for _, ours in self.pairs if ours.machine is machine and ours.path == "kv/?recurse")
        self.expect(values, reader.read_once)

    def await_confirmations(self):
        """A confirmed write also confirms the earlier writes of its agent."""
        while self.unconfirmed:
            agent = self.unconfirmed.pop().agent
            self.expect(0, lambda: agent.run("kv", "delete", "--wait", "never-written")[0])

    def send_write(self, api, machine, method, path, value=""):
        began = time.monotonic()
        machine.change(api, f"kv/{path}", value, method)
        if api != SELKIE:
            return
        if time.monotonic() - began >= SLOW_S:
            self.excused_until[machine] = time.monotonic() + SHORT_PERIOD_S
        if began < self.excused_until.get(machine, 0) and tolerated("unconfirmed write"):
            self.unconfirmed.add(machine)
        else:
            self.confirmed_count += 1

    def perform(self, api, step, values):
        """`values` are those that all earlier steps have left."""
        match step:
            case Put(machine, key, value):
                self.send_write(api, machine, "PUT", key, value)
            case Delete(machine, key):
                self.send_write(api, machine, "DELETE", key)
            case DeletePrefix(machine, prefix):
                if api == SELKIE and tolerated("recursive delete after a start"):
                    self.expect(True, lambda: machine.get("kv/?keys") is not None)
                if api == SELKIE and self.unconfirmed:
                    self.await_replication(machine, values)
                self.send_write(api, machine, "DELETE", f"{prefix}?recurse")
            case Halt(machine, signal_number, loses_files):
                if api == SELKIE and signal_number == signal.SIGKILL:
                    self.await_confirmations()
                machine.halt(api, signal_number)
                if loses_files:
                    machine.lose_files(api)
            case Boot(machine):
                machine.boot(api)

    # ---- Comparing ----

    def compare(self):
        """Consul's blocking readers can miss a recursive delete of a shorter prefix, so its server is asked anew."""
        for reference in (theirs for theirs, _ in self.pairs if theirs.machine is self.machines[0]):
            wanted = reference.read_once()
            readers = {str(ours): ours for _, ours in self.pairs if ours.path == reference.path}
            self.expect(dict.fromkeys(readers, wanted), lambda: {name: ours.latest for name, ours in readers.items()})

    def check_answers(self, reader, answers, states):
        name, _, recurse = reader.path.removeprefix("kv/").partition("?")
        keys = [key for key in KEYS if key.startswith(name)] if recurse else [name]
        for answer, key in itertools.product(answers, keys):
            self.assertIn(answer.get(key), {state.get(key) for state in states}, f"{key} in {reader}")

    def run_round(self, steps, values):
        states = list(itertools.accumulate(steps, lambda state, step: apply(step, state), initial=values))
        counts = {ours: len(ours.answers) for _, ours in self.pairs if ours.path not in LISTS}
        self.log(*(f"{type(step).__name__}({', '.join(str(field)[:12] for field in step)})" for step in steps))
        for api in BOTH:
            for step, state in zip(steps, states):
                self.perform(api, step, state)
        for machine in self.machines:
            self.await_replication(machine, states[-1])
        self.compare()
        for reader, count in counts.items():
            self.check_answers(reader, reader.answers[count:], states)
        self.await_confirmations()
        return states[-1]

    def test_blocking_readers_end_each_round_with_the_same_values(self):
        for path in (*WATCHED_KEYS, *(f"{prefix}?recurse" for prefix in WATCHED_PREFIXES)):
            self.add_readers(f"kv/{path}", values_of)
        for path in LISTS:
            self.add_readers(path, lambda keys: keys)
        self.unconfirmed, values = set(), {}
        self.excused_until, self.confirmed_count = {}, 0
        for steps in self.draw_rounds():
            values = self.run_round(steps, values)
        self.check_that_no_reader_spins()
        self.log(f"{self.confirmed_count} writes needed no excuse")
        self.assertGreater(self.confirmed_count, 20)


if __name__ == "__main__":
    _lab.main()
