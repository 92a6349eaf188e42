"""The upgrade and the rollback of docs/upgrading.md cause no outage in a site under load."""

import _network
import _site
from _site import _machines

import _earlier  # noqa: I100  _site adds its directory to the path


class Upgrade(_site.Case):
    VERSION = _machines.OLD

    def setUp(self):
        _earlier.previous()  # may have to be built
        super().setUp()

    def change_all_to(self, version):
        for machine in self.site:
            machine.change_to(version)

    def test_an_upgrade_and_a_rollback_cause_no_outage(self):
        self.app.run("selkie kv set --wait flag on")
        with self.cron(), self.no_outage("upgrade"):
            self.change_all_to(_machines.NEW)
        with self.cron(), self.no_outage("rollback"):
            self.change_all_to(_machines.OLD)
        self.assertEqual([machine.values("flag") for machine in self.site], [{"flag": "on"}] * len(self.site))


if __name__ == "__main__":
    _network.main()
