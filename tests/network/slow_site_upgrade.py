"""The upgrade and the rollback of docs/upgrading.md cause no outage in a site under load."""

import time

import _network
import _site
from _site import _machines

import _earlier  # noqa: I100  _site adds its directory to the path

VOTER_PAUSE_S = 4


class Upgrade(_site.Case):
    VERSION = _machines.OLD

    def setUp(self):
        _earlier.previous()  # may have to be built
        super().setUp()

    def upgrade(self):
        (commands,) = _machines.documented_commands("The order of the upgrade")
        for machine in self.site:
            machine.stop()
            machine.version = _machines.NEW
            machine.start()
            machine.run(f"selkie wait --members {len(self.site)}", *commands)
            if machine in self.machines:
                time.sleep(VOTER_PAUSE_S)

    def roll_back(self):
        export, _, downgrade_first, downgrade_other = _machines.documented_commands("Rolling back to 0.3")
        self.site[0].run(*export)
        for machine in self.site:
            machine.version = _machines.OLD
            machine.run(*(downgrade_first if machine is self.site[0] else downgrade_other))
            if machine in self.machines:
                time.sleep(VOTER_PAUSE_S)

    def test_an_upgrade_and_a_rollback_cause_no_outage(self):
        self.app.run("selkie kv set --wait flag on")
        with self.cron(), self.no_outage("upgrade"):
            self.upgrade()
        with self.no_outage("rollback"):  # without jobs, as the manual says
            self.roll_back()
        with self.cron():
            self.assertEqual([machine.values("flag") for machine in self.site], [{"flag": "on"}] * len(self.site))


if __name__ == "__main__":
    _network.main()
