"""The previous release opens the checks that this version has stored for Consul's definitions."""

import json

from _machines import NEW, OLD, Case, _agents, _network
from _registration import instances


class Checks(Case):
    def test_checks_with_and_without_redirects_outlast_a_rollback(self):
        machine = self.add_machine()
        machine.version = NEW
        machine.start()
        self.add_machine().start()
        checks = [{"HTTP": "http://localhost/", "Method": "get", "DisableRedirects": no} for no in (False, True)]
        file = machine.state / "web.json"
        file.write_text(json.dumps({"Name": "web", "ID": "web1", "Port": 80, "Checks": checks}))
        machine.run(f"selkie register {file}")
        for version in (OLD, NEW):
            machine.change_to(version)
            _agents.until(lambda: instances(machine.agent) == {"web1": "failing"}, machine.agent)


if __name__ == "__main__":
    _network.main()
