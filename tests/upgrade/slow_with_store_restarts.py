"""All agents of a mixed cluster stop, and start again. program/mixed_store.c tries more orders in simulated time."""

import itertools

from _machines import NEW, OLD, Case, _agents, _network
from _registration import instances


class WithKey(Case):
    def setUp(self):
        super().setUp()
        self.rounds, self.expected = itertools.count(), {}
        for number in range(4):
            self.add_machine("--failed-after", "1m", "--service", f"worker:none id=w{number}")

    def run_cluster(self, versions, without_file=()):
        """The first machine is the oldest. Each gets all entries and instance records, and confirms new writes."""
        for number in without_file:
            self.machines[number].file.unlink()
        for machine, version in zip(self.machines, itertools.cycle(versions)):
            machine.version = version
            machine.start()
        self.until_synced()
        number = next(self.rounds)
        for machine in self.machines:
            self.until_values(machine, "k/", self.expected)
            _agents.until(lambda: len(instances(machine.agent)) == len(self.machines), machine.agent)
            machine.write(f"k/{number}/{machine.name}", machine.version, wait=True)
            self.expected[f"k/{number}/{machine.name}"] = machine.version
        deleted = next(iter(self.expected))
        self.machines[0].write(deleted, None, wait=True)
        del self.expected[deleted]
        for machine in self.machines:
            self.assertEqual(machine.values("k/"), self.expected)
        for machine in self.machines:
            machine.stop()

    def test_the_store_returns_whichever_version_is_the_oldest_and_has_the_files(self):
        self.run_cluster([OLD])
        for without_file, versions in itertools.product(((), (0, 2), (1, 3)), ((NEW, OLD), (OLD, NEW))):
            self.run_cluster(versions, without_file)
        self.run_cluster([OLD])

    def test_a_series_of_confirmed_writes_is_on_all_members_whichever_version_writes(self):
        """A lone writer skips pauses, and gets a second answer."""
        for machine, version in zip(self.machines, (NEW, OLD, NEW, OLD)):
            machine.version = version
            machine.start()
        self.until_synced()
        for writer, number in itertools.product(self.machines, range(20)):
            writer.write("k/series", f"{writer.name} {number}", wait=True)
            for reader in self.machines:
                self.assertEqual(reader.values("k/"), {"k/series": f"{writer.name} {number}"}, reader.name)

    def test_without_any_file_all_start_an_empty_store(self):
        for machine in self.machines:
            machine.file = None
        for versions in ((NEW, OLD), (OLD, NEW)):
            self.expected.clear()
            self.run_cluster(versions)


class WithCredentials(WithKey):
    def setUp(self):
        super().setUp()
        self.issue_credentials()


if __name__ == "__main__":
    _network.main()
