"""With the recipes of docs/failover.md, the primary's name resolves neither to a replica nor to a former primary."""

import signal

import _network

import _manual
import _postgres_site
from _status import until_finding, until_healthy


class Recipes(_postgres_site.Site):
    def check_status(self):
        with self.subTest("with both roles"):
            until_healthy(*(machine.agent for machine in self.machines))
        self.primary.server.stop(signal.SIGINT)
        (self.primary.server.data / "standby.signal").touch()
        self.primary.server.start()
        for machine in *self.databases, self.clients[0]:
            until_finding(machine.agent, "SelkieServiceFails", "db is failing", "db-1", "db-2", "db-3")
        self.until_absent(self.primary)
        self.primary.server.promote()
        self.until_whole()

    def test_with_the_settings_of_selkie(self):
        definitions = _manual.file("docs/failover.md", "/etc/selkie/conf.d/postgres.conf")
        self.start_site(definitions, defaults="", storeless="kv off\n")
        self.check_status()
        self.check_faults()

    def test_with_the_definitions_of_consul(self):
        directory = self.network.agents.folder / "consul.d"
        directory.mkdir()
        (directory / "postgres.json").write_text(_manual.file("docs/failover.md", "/etc/consul.d/postgres.json"))
        recipe = _manual.block("docs/failover.md", "dns-keep-failed")
        self.start_site(f"consul-files {directory}\n", defaults="", storeless="kv off\n", recipe=recipe)
        self.check_status()
        self.check_faults()
        self.check_cut_without_failover()


if __name__ == "__main__":
    _network.main()
