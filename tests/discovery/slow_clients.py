"""Programs find the members of a cluster through the DNS of an agent, lose those that die and get them back."""

import shutil
import time
import unittest

import _debian
import _machine
import _manual
import _resolved

FIRST, DYING, LAST = 2, 3, 4  # members: their addresses end so
MANY = 60

PROMETHEUS = """[Service]
ExecStart=prometheus --config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/run/prometheus
"""
PROMETHEUS_SETTINGS = """global: {scrape_interval: 1s}
scrape_configs: [{job_name: web, dns_sd_configs: [{names: [_web._tcp.service.selkie], refresh_interval: 5s}]}]
"""


def setUpModule():
    _debian.prepare()


class Clients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machine = cls.enterClassContext(_machine.Machine())
        if not cls.machine.is_up():
            raise AssertionError(cls.machine.console())
        cls.machine.connect(MANY + 1)
        cls.machine.succeed("systemctl start web@0.0.0.0")
        cls.machine.members("start", FIRST, DYING, LAST)

    def until(self, script, *numbers):
        """Wait until the output of commands has the addresses of exactly these members."""
        wanted = {f"10.0.0.{number}" for number in numbers}
        deadline = time.monotonic() + _debian.DEADLINE
        while (found := set(self.machine.run(script)[1].split())) != wanted:
            if time.monotonic() > deadline:
                raise AssertionError(f"{script}: {found}, and not {wanted}\n{self.machine.run('selkie members')[1]}")
            time.sleep(0.1)

    def use(self, example, service):
        """Start a service with the settings of the docs, for one test."""
        self.machine.use(example, service)
        self.addCleanup(self.machine.succeed, f"systemctl stop {service}")

    def check(self, script):
        """The output of commands has the addresses of the members that live."""
        self.machine.members("start", FIRST, DYING, LAST)  # also after a test that failed
        self.until(script, FIRST, DYING, LAST)
        self.machine.members("kill --kill-who main --signal KILL", DYING)
        self.until(script, FIRST, LAST)
        self.machine.members("start", DYING)
        self.until(script, FIRST, DYING, LAST)

    def check_names(self):
        """All programs of the machine find members by name."""
        self.check("getent ahostsv4 web.service.selkie | cut -d' ' -f1")
        self.assertIn("10.0.0.2", self.machine.succeed("getent hosts web-2.node.selkie"))
        self.assertEqual(self.machine.run("getent hosts nobody.node.selkie")[0], 2)
        self.assertIn("10.0.0.", self.machine.succeed("curl -sS http://web.service.selkie:8080"))
        self.assertIn("8080 web-2.node.selkie.", self.machine.succeed("dig +short _web._tcp.service.selkie SRV"))

    def resolve_with(self, address):
        self.machine.succeed(f"rm -f /etc/resolv.conf && echo nameserver {address} >/etc/resolv.conf")

    def test_dnsmasq(self):
        self.use(_manual.file("docs/dns.md", "/etc/dnsmasq.d/selkie.conf"), "dnsmasq")
        self.resolve_with("127.0.0.1")
        self.check_names()

    def test_unbound(self):
        self.use(_manual.file("docs/dns.md", "/etc/unbound/unbound.conf.d/selkie.conf"), "unbound")
        self.resolve_with("127.0.0.1")
        self.check_names()

    def test_systemd_resolved(self):
        self.machine.install(_resolved.unit())
        self.machine.succeed("systemctl start selkie-resolved")
        self.addCleanup(self.machine.succeed, "systemctl stop systemd-resolved")
        self.resolve_with("127.0.0.53")
        self.check_names()

    def test_nginx(self):
        script = _manual.file("contrib/nginx/README.md", "/usr/local/bin/selkie-upstream")
        self.machine.write(script.path, script)
        self.machine.succeed(f"chmod +x {script.path}")
        unit = _manual.file("contrib/nginx/README.md", "/etc/systemd/system/selkie-upstream.service")
        self.use(unit, "selkie-upstream")
        self.machine.until("cat /etc/nginx/conf.d/selkie-upstream.conf", "upstream web")
        self.use(_manual.file("docs/discovery.md", "/etc/nginx/conf.d/selkie.conf"), "nginx")
        self.check("for i in 1 2 3 4 5 6 7 8 9; do curl -sS 127.0.0.1:81; done")

    def test_haproxy(self):
        self.use(_manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg"), "haproxy")
        self.check("for i in 1 2 3 4 5 6 7 8 9; do curl -sS 127.0.0.1; done")

        others = set(range(2, MANY + 2)) - {FIRST, DYING, LAST}
        self.machine.members("start", *others)
        self.addCleanup(self.machine.members, "stop", *others)
        self.machine.until_haproxy_uses(range(2, MANY + 2))

        # What the docs say for even more members.
        self.machine.succeed("sed -i 's/agent 127/agent tcp@127/; s/size 8192/size 65535/' /etc/haproxy/haproxy.cfg")
        self.machine.succeed("systemctl restart haproxy && grep 'tcp@.*8600' /etc/haproxy/haproxy.cfg")
        self.machine.until_haproxy_uses(range(2, MANY + 2))

    def test_prometheus(self):
        program = shutil.which("prometheus")
        if program is None:
            self.skipTest("there is no prometheus")
        shutil.copy(program, self.machine.path("/usr/bin"))
        self.machine.write("/run/systemd/system/prometheus.service", PROMETHEUS)
        self.use(_manual.file("docs/dns.md", "/etc/dnsmasq.d/selkie.conf"), "dnsmasq")
        self.resolve_with("127.0.0.1")
        self.machine.write("/etc/prometheus/prometheus.yml", PROMETHEUS_SETTINGS)
        self.machine.succeed("systemctl daemon-reload && systemctl start prometheus")
        self.addCleanup(self.machine.succeed, "systemctl stop prometheus")
        self.check("curl -sS '127.0.0.1:9090/api/v1/query?query=is_here' | grep -o 'web-[0-9]*' | sed s/web-/10.0.0./")


if __name__ == "__main__":
    unittest.main()
