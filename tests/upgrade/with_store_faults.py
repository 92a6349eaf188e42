"""The store of agents beside version 0.3: the old file, and the link between the versions while agents restart, pause
and stall. program/mixed_store.c tries many more such faults in simulated time."""

import itertools
import signal

from _machines import NEW, OLD, Case, _agents, _network

STABLE = {f"stable/{number}": f"{number}" for number in range(50)}
BULK = {f"bulk/{number}": "v" * 10000 for number in range(30)}  # far more than twice SMALL_LIMIT
SMALL_LIMIT = "64KiB"


class File(Case):
    def test_it_loads_whole_and_its_copy_still_works_with_the_previous_release(self):
        machine = self.add_machine()
        machine.start()
        for key in ("kept", "deleted", "replaced", "expired"):
            machine.write(key, "old")
        machine.write("deleted", None)
        machine.write("replaced", "new", ttl_s=3600)
        machine.write("expired", "new", ttl_s=0.1)
        machine.write("ephemeral", "here", ephemeral=True)
        expected = {"kept": "old", "replaced": "new"}
        self.until_values(machine, "", expected)
        machine.stop()
        original = machine.file.read_bytes()

        machine.version = NEW
        for _ in range(2):  # with the old file, and with the converted file
            machine.start()
            self.assertEqual(machine.values(""), expected)
            self.assertTrue(3000 < machine.entries("")["replaced"]["ttl_s"] < 3600)
            machine.stop()
        (copy,) = machine.state.glob("kv.v1*")
        self.assertEqual((copy.name, copy.read_bytes(), copy.stat().st_mode & 0o777), ("kv.v1", original, 0o600))

        machine.version = OLD
        converted = machine.file.read_bytes()
        self.assertRaisesRegex(AssertionError, "a later version", machine.start)
        self.assertEqual(machine.file.read_bytes(), converted)
        copy.replace(machine.file)
        machine.start()
        self.assertEqual(machine.values(""), expected)


class Link(Case):
    """Two members of each version. The oldest upgraded member has the link, to the oldest member of 0.3."""

    def setUp(self):
        super().setUp()
        self.numbers, self.expected = itertools.count(), {}
        for _ in range(4):
            self.add_machine().start()
        self.until_synced()
        for key, value in STABLE.items():
            self.machines[0].write(key, value)
        self.old, self.new = self.machines[:2], self.machines[2:]
        for machine in self.new:
            self.upgrade(machine)
        for key in STABLE:
            self.new[0].write(key, None)
        self.check()

    def write_on(self, machine):
        """Add two entries and delete one."""
        for _ in range(2):
            key = f"old/{next(self.numbers)}"
            machine.write(key, key)
            self.expected[key] = key
        key = next(iter(self.expected))
        machine.write(key, None)
        del self.expected[key]

    def check(self):
        """The writes of 0.3 reach all, and 0.3 keeps what upgraded members have deleted."""
        self.until_synced()
        for writer in self.old:
            self.write_on(writer)
            for machine in self.machines:
                self.until_values(machine, "old/", self.expected)
        for machine in self.new:
            self.until_values(machine, "stable/", {})
        for machine in self.old:
            self.assertEqual(machine.values("stable/"), STABLE)

    def writer_beside(self, machine):
        return next(other for other in self.old if other is not machine)

    def test_it_survives_restarts_and_crashes(self):
        for is_crash, machine in itertools.product((False, True), self.machines):
            if is_crash:
                self.network.kill(machine.agent)
                machine.agent = None
            machine.stop()
            self.write_on(self.writer_beside(machine))
            machine.start()
            self.check()

    def test_it_survives_pauses_until_the_member_is_considered_failed(self):
        for machine in (self.old[0], self.new[0]):
            writer, address = self.writer_beside(machine), machine.agent.address
            machine.agent.signal(signal.SIGSTOP)
            self.write_on(writer)
            _agents.until(lambda: writer.agent.members()[address] == "failed", writer.agent)
            self.write_on(writer)
            self.until_values(self.new[1], "old/", self.expected)  # the others have made a new link
            machine.agent.signal(signal.SIGCONT)
            self.check()

    def test_it_survives_stalls(self):
        for small, other in (self.old, self.new):
            for machine, flags in ((small, ("--kv-size", SMALL_LIMIT)), (other, ())):  # now `small` is the older
                machine.stop()
                machine.start(*flags)
                self.until_synced()
            writer = self.writer_beside(small)
            for key, value in BULK.items():
                writer.write(key, value)
            _agents.until(lambda: small.status()["stalled"], small.agent)
            self.write_on(writer)
            if small.version == NEW:  # a stalled member of 0.3 holds up its own tree, too
                self.until_values(other, "old/", self.expected)
            for key in BULK:
                writer.write(key, None)
            _agents.until(lambda: not small.status()["stalled"], small.agent)
            self.check()
            for machine in self.machines:
                self.until_values(machine, "bulk/", {})
            small.stop()
            small.start()


if __name__ == "__main__":
    _network.main()
