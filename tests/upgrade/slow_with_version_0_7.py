"""The files of version 0.7 open in an upgrade that skips a release. tests/stored has no samples of them."""

import json

import _earlier
from _machines import NEW, Case, _agents, _network
from _registration import instances


class Skipping(Case):
    def test_the_store_registrations_drains_and_maintenance_return(self):
        machine, repaired = self.add_machine("--service", "mail:25"), self.add_machine("--service", "db:5432")
        for one in self.machines:
            one.version = _earlier.VERSION_0_7
            one.start()
        self.until_synced()
        for key, value in ("kept", "old"), ("deleted", "old"), ("deleted", None):
            machine.write(key, value, wait=True)
        service = {"name": "api", "id": "api1", "port": 81, "check": {"ttl": "1h"}}
        (machine.state / "api.json").write_text(json.dumps({"service": service}))
        machine.run("selkie register web:80", "selkie register ./api.json", "selkie drain mail")
        repaired.run("selkie drain --all")
        for one in self.machines:
            one.stop()

        for one in self.machines:
            one.version = NEW
            one.start()
        expected = {"web:80": "passing", "api1": "failing", "mail:25": "draining", "db:5432": "draining"}
        for one in self.machines:
            self.until_values(one, "", {"kept": "old"})
            _agents.until(lambda: instances(one.agent) == expected, one.agent)
            self.assertNotIn("is damaged", one.agent.text())


if __name__ == "__main__":
    _network.main()
