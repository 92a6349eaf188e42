"""A service of a site loses its last instance: Prometheus, the web UI and `selkie services` all name it."""

import signal

import _network
import _site
from _agents import _selkie, until


class LastInstance(_site.Case):
    def until_passing(self, service):
        series = f'selkie_service_passing_instances{{service="{service}"}} == 1'
        until(lambda: len(self.prometheus.query(series)) == len(self.site))

    def add_service(self, machine, service, settings):
        machine.settings.write_text(machine.settings.read_text() + settings)
        machine.run("selkie reload")
        self.until_passing(service)

    def assert_named(self, service, state):
        self.prometheus.until_firing(f"critical SelkieServiceDown: the service {service} has no passing instance")
        self.browser.wait_for_text(f"{service} has no ")
        self.assertRegex(self.app.run("selkie services"), rf"(?m)^{service} +{state} ")

    def assert_forgotten(self, service):
        self.prometheus.until_quiet()
        self.browser.wait_for_text("Healthy")
        self.assertNotIn(service, self.app.run("selkie services"))

    def crash_command(self, machine):
        file = self.folder / "api.pid"
        server = "sh", "-c", f"echo $$ >{file}; exec sleep 3600"
        self.spawn(machine, _selkie.SELKIE, "register", "--socket", machine.agent.socket, "api:7000", "--", *server)
        self.until_passing("api")
        machine.run(f"kill -{signal.SIGKILL:d} $(cat {file})")
        self.assert_named("api", "lost")
        self.app.run("selkie deregister --lost api")
        self.assert_forgotten("api")

    def fail_check(self, machine):
        self.servers.start(machine.host, machine.address, 9000)
        machine.run("selkie register cache:9000 --check tcp --check-every 1s")
        self.until_passing("cache")
        self.servers.stop(machine.address, 9000)
        self.assert_named("cache", "failing")
        machine.run("selkie deregister cache")
        self.assert_forgotten("cache")

    def deregister_healthy_service(self, machine):
        machine.run("selkie register mail:25")
        self.until_passing("mail")
        machine.run("selkie deregister mail")
        until(lambda: not self.prometheus.query('selkie_service_passing_instances{service="mail"}'))
        self.assert_forgotten("mail")

    def crash_machine(self, machine):
        self.add_service(machine, "search", "service search:9200\n")
        machine.crash()
        self.assert_named("search", "lost")
        self.app.run("selkie deregister --lost search")
        self.prometheus.until_alerts("no alert for search", lambda alerts: "search" not in str(alerts))
        self.app.run(f"selkie force-leave {machine.name}")
        self.site.remove(machine)
        self.prometheus.set_targets(self.targets())
        self.assert_forgotten("search")

    def test_an_outage_is_named_everywhere_until_the_service_is_deregistered(self):
        self.browser = self.open_web_ui()
        with self.cron():
            self.deregister_healthy_service(self.webs[0])
            self.assertEqual(self.prometheus.fired("critical"), set())
            self.crash_command(self.webs[0])
            self.fail_check(self.webs[1])
        self.crash_machine(self.webs[2])
        self.assertEqual(self.prometheus.fired("critical"), {"SelkieServiceDown"})


if __name__ == "__main__":
    _network.main()
