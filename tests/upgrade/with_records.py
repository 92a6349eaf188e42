"""Instance records and stored registrations work in both versions."""

from _machines import NEW, OLD, Case, _agents, _network
from _registration import instances


class Registrations(Case):
    def setUp(self):
        super().setUp()
        self.machine = self.add_machine()
        self.copy = self.machine.state / "snapshot.registrations-0.4"
        self.add_machine().version = OLD
        self.add_machine().version = NEW
        for machine in self.machines:
            machine.start()
        self.until_synced()

    def expect(self, **states):
        for machine in self.machines:
            _agents.until(lambda: instances(machine.agent) == states, machine.agent)

    def test_changes_under_each_version_outlast_upgrades_and_rollbacks(self):
        self.machine.run("selkie register --id id0 worker:none")
        for number, version in enumerate((NEW, OLD, NEW), 1):
            before, name = f"id{number - 1}", f"id{number}"
            self.machine.run(f"selkie drain {before}")
            self.machine.change_to(version)
            self.expect(**{before: "draining"})
            self.machine.run(f"selkie deregister {before}", f"selkie register --id {name} web:{number}")
            self.expect(**{name: "passing"})
            self.assertEqual(self.copy.exists(), version == OLD)

    def test_the_drains_that_version_0_4_has_only_in_its_snapshot_outlast_upgrades_and_rollbacks(self):
        self.machine.run("selkie register web:1", "selkie register web:2")
        for version, drained in (NEW, 1), (OLD, 2), (NEW, 1), (OLD, None), (NEW, 2):
            self.machine.run("selkie undrain web")
            if drained:
                self.machine.run(f"selkie drain web:{drained}")
            self.machine.change_to(version)
            self.expect(**{f"web:{port}": "draining" if port == drained else "passing" for port in (1, 2)})

    def test_an_instance_in_the_format_of_consul_outlasts_a_rollback(self):
        self.machine.change_to(NEW)
        self.machine.run("""echo '{"service": {"name": "web", "port": 80}}' | selkie register -""")
        self.expect(web="passing")
        self.machine.change_to(OLD)
        self.expect(web="passing")

    def test_a_copy_that_a_crash_has_left_revives_nothing_in_either_version(self):
        self.machine.run("selkie register --id gone web:80")
        stale = self.copy.read_bytes()
        self.machine.change_to(NEW)
        self.machine.run("selkie deregister gone")
        self.machine.stop()
        self.copy.write_bytes(stale)
        for version in (OLD, NEW):
            self.machine.change_to(version)
            self.expect()


if __name__ == "__main__":
    _network.main()
