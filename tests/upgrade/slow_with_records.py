"""Instance records and stored registrations work in both versions."""

import json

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

    def test_each_version_shows_the_reasons_of_the_other(self):
        def expect_reasons(machine, ports):
            def list_reasons():
                listed = json.loads(machine.run("selkie services --stale --json"))  # with that machine's version
                return {one["id"]: one["reason"] for one in listed["services"]}

            address = self.machine.agent.address.rpartition(":")[0]
            expected = {name: port and f"tcp:{address}:{port}: connection refused" for name, port in ports.items()}
            _agents.until(lambda: list_reasons() == expected, machine.agent)

        _, old, new = self.machines
        for instance in "api:1", "web:2", "web:3", "node_exporter:4":
            self.machine.run(f"selkie register {instance} --check tcp")
        for name, port in ("a", 5), ("b", 6):
            self.machine.run(f"selkie register db:1 --id {name} --check tcp --check-port {port}")
        # The previous release explains only member data, and has one reason for each endpoint.
        of_member_data = {"api:1": 1, "web:2": 2, "web:3": 3, "node_exporter:4": None, "a": 5, "b": 5}
        self.machine.change_to(OLD, has_failing_check=True)
        expect_reasons(new, of_member_data)
        self.machine.change_to(NEW, has_failing_check=True)
        expect_reasons(old, of_member_data)
        expect_reasons(new, of_member_data | {"node_exporter:4": 4, "b": 6})

    def test_an_instance_in_the_format_of_consul_outlasts_a_rollback(self):
        self.machine.change_to(NEW)
        self.machine.run("""echo '{"service": {"name": "web", "port": 80}}' | selkie register -""")
        self.expect(web="passing")
        self.machine.change_to(OLD)
        self.expect(web="passing")


if __name__ == "__main__":
    _network.main()
