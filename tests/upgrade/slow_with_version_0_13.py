"""Version 0.14.1 forms a cluster with 0.13 too, so a site can skip 0.14.0 in a rolling upgrade."""

import _earlier
import _leaders
from _machines import NEW, OLD, Case, _agents, _network, request
from _registration import instances


class ThreeVersions(Case):
    def until_one_leader(self):
        def terms():
            return {(request(one.agent, "GET", "leader?election=e")[1]["leader"] or {}).get("term") for one in voters}

        voters = self.running()
        _agents.until(lambda: len(found := terms()) == 1 and None not in found)

    def test_an_upgrade_and_its_rollback_lose_nothing(self):
        first_versions = _earlier.VERSION_0_13, OLD, _earlier.VERSION_0_13
        for version in first_versions:
            machine = self.add_machine("--election", "e quorum=2", "--log-format", "json")
            machine.version = version
            machine.start()
        self.until_synced()
        expected, values = {}, {}
        for port, machine in enumerate(self.machines, 81):
            machine.run(f"selkie register web:{port}", f"selkie register db:{port}", "selkie drain db")
            expected |= {f"web:{port}": "passing", f"db:{port}": "draining"}

        changes = [(machine, NEW) for machine in self.machines] + list(zip(self.machines, first_versions))
        for step, (machine, version) in enumerate(changes):
            self.until_one_leader()
            for writer in self.machines:
                values[f"{writer.name}/{step}"] = "confirmed"
                writer.write(f"{writer.name}/{step}", "confirmed", wait=True)
            machine.change_to(version)
            for reader in self.machines:
                self.until_values(reader, "", values)
                _agents.until(lambda: instances(reader.agent) == expected, reader.agent)
        self.until_one_leader()
        _leaders.assert_no_overlap(self, {machine.name: machine.agent for machine in self.machines}, at_least=2)


if __name__ == "__main__":
    _earlier.previous()  # both may have to be built
    _earlier.release(_earlier.VERSION_0_13)
    _network.main()
