"""Instance records and stored registrations work in both versions."""

from _machines import NEW, OLD, Case, _agents, _network
from _registration import instances


class Registrations(Case):
    def setUp(self):
        super().setUp()
        self.machine = self.add_machine()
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

    def test_drains_and_their_ends_outlast_upgrades_and_rollbacks(self):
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


if __name__ == "__main__":
    _network.main()
