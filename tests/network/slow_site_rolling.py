"""The manual's rolling deployment, rolling reboot and key rotation cause no outage in a site under load."""

import re

import _manual
import _network
import _site


class PlannedWork(_site.Case):
    def deploy(self):
        for web in self.webs:
            web.run(*_manual.block("docs/health-checks.md", "selkie wait --service web ").chain)

    def reboot(self):
        """All machines but those of haproxy and the application, which the site has only once."""
        recipe = _manual.block("docs/maintenance.md", "selkie wait --members 3 &&\n").chain
        for machine in (*self.webs, *self.machines):
            machine.run(*(line.replace("--members 3", f"--members {len(self.site)}") for line in recipe))
            machine.run(*_manual.block("docs/maintenance.md", "selkie undrain --all").commands)

    def fingerprints(self, machine):
        return set(re.findall(r"\b[0-9a-f]{8,}\b", machine.run("selkie keys")))

    def rotate_key(self):
        generate, install, *rest = _manual.block("docs/key-rotation.md", "selkie keygen >new.key").commands
        (old,) = self.fingerprints(self.app)
        self.app.run(generate, install)
        (new,) = self.fingerprints(self.app) - {old}
        for line in rest:
            self.write_for(3)
            self.app.run(line.replace("5d1f", new).replace("9c44", old))
        self.assertEqual(self.fingerprints(self.app), {new})
        self.write_for(10)  # a member with the wrong key would fail in this time

    def test_planned_work_causes_no_outage(self):
        """The reboot comes last, so the agents have to start with the rotated key."""
        with self.cron():
            with self.no_outage("rolling deployment"):
                self.deploy()
            with self.no_outage("key rotation"):
                self.rotate_key()
            with self.no_outage("rolling reboot"):
                self.reboot()
        self.assertNotIn("SelkieHandlersFail", self.prometheus.fired("warning"))


if __name__ == "__main__":
    _network.main()
