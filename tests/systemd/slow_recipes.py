"""The units and recipes of the manual on several machines: each works, and does so again after a stop and a reboot."""

import json
import re
import time
import unittest

import _debian
import _leaders
import _manual
import _resolved
import _selkie

SUDO = 'sudo() { "$@"; }\n'  # the machines have only root
WEB_SERVER = "server { listen 8080; return 200 $hostname; }\n"
API_SERVER = """#!/bin/sh
trap 'selkie services | grep "api.*$(hostname)" >>/srv/api; exit 0' TERM
nginx -c /etc/api.conf & wait
"""
API_SETTINGS = "daemon off; pid /run/api.pid; events {} http { server { listen 7000; } }\n"
PROXY_SETTINGS = "frontend proxy\n  mode http\n  timeout client 5s\n  bind :81\n"


def setUpModule():
    _debian.prepare()


class Recipes(unittest.TestCase):
    def boot(self, count=2):
        self.network = self.enterContext(_debian.Network())
        self.machines = self.network.boot(count)
        _leaders.start_cluster(self.machines)
        return self.machines

    def exercise(self, units, check):
        """On each machine: enable the units, stop and start them with the agent, and reboot."""
        for machine in self.machines:
            machine.succeed(f"systemctl enable selkie {units} && systemctl restart selkie {units}")
        for machine in self.machines:
            check(machine)
            machine.succeed(f"for unit in {units} selkie; do systemctl stop $unit; done")
            machine.succeed(f"! systemctl is-failed selkie {units}")
            machine.succeed(f"systemctl start selkie {units}")
            check(machine)
            machine.reboot()
            check(machine)

    def resolve(self, machine):
        for other in self.machines:
            machine.until("getent ahostsv4 web.service.selkie", other.address)

    def forward_dns(self, unit, *blocks):
        """On machines that already use their own resolver. slow_resolvers.py has the other machines."""
        for machine in self.boot():
            machine.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
            machine.install(*blocks)
        self.exercise(unit, self.resolve)

    def test_dnsmasq(self):
        self.forward_dns("dnsmasq", _manual.file("docs/dns.md", "/etc/dnsmasq.d/selkie.conf"))

    def test_unbound(self):
        self.forward_dns("unbound", _manual.file("docs/dns.md", "/etc/unbound/unbound.conf.d/selkie.conf"))

    def test_systemd_resolved_with_and_without_a_server_of_its_own(self):
        first, second = self.boot()
        first.write("/etc/systemd/resolved.conf", "[Resolve]\nDNS=10.0.0.2:5300\n")
        second.write("/etc/dnsmasq.d/own.conf", "port=5300\nno-resolv\naddress=/example.com/10.9.9.9\naddress=/#/\n")
        second.succeed("systemctl enable --now dnsmasq")
        for machine in self.machines:
            machine.install(_resolved.unit())
            machine.write("/etc/resolv.conf", "nameserver 127.0.0.53\n")
        first.write("/etc/network-delay", "3\n")  # the agent must not advertise the address of selkie0 meanwhile
        self.exercise("selkie-resolved", self.resolve)
        self.assertNotIn("advertising 192.0.0.8", first.succeed("journalctl -u selkie"))
        first.succeed("systemctl restart systemd-resolved")
        self.resolve(first)
        first.until("getent hosts example.com", "10.9.9.9")

    def test_systemd_resolved_that_requires_dnssec_or_tls(self):
        settings = dict(zip(self.boot(), ("DNSSEC", "DNSOverTLS")))
        _, *commands = _manual.section("docs/dns.md", "systemd-resolved")
        for machine, setting in settings.items():
            with self.subTest(setting):
                machine.write("/etc/systemd/resolved.conf", f"[Resolve]\nFallbackDNS=\n{setting}=yes\n")
                machine.install(_resolved.unit())
                machine.succeed(SUDO + "".join(commands))
                self.resolve(machine)
                machine.succeed("systemctl restart systemd-resolved")
                self.resolve(machine)
                machine.reboot()
                self.resolve(machine)
                values = machine.succeed(f"resolvectl {setting.lower()}")
                self.assertIn("Global: yes", values)
                self.assertIn("(host0): yes", values)

    def test_a_cluster_starts_after_an_installation_from_source(self):
        """The fixture has installed the program, as the first two commands do. tests/bare runs those."""
        _, _, *install = _manual.block("docs/getting-started.md", "scripts/setup build").commands
        keygen, _, start, _ = _manual.section("docs/getting-started.md", "Start a cluster")
        (machine,) = self.enterContext(_debian.Network()).boot(1, _selkie.SOURCE)
        machine.succeed("systemctl disable --now selkie && rm -r /etc/selkie /var/lib/selkie && userdel selkie")
        recipe = "\n".join([SUDO, "cd /mnt", *install, keygen, start])
        machine.succeed(recipe)
        machine.until("selkie members", "web:80")

        machine.succeed("echo tag zone=a >>/etc/selkie/agent.conf")
        read_files = f"cat {_debian.KEY} /etc/selkie/agent.conf"
        before = machine.succeed(read_files)
        machine.succeed(recipe)
        self.assertEqual(machine.succeed(read_files), before, "pasting the recipe again has changed a file")

    def serve_web(self):
        for machine in self.boot():
            machine.write("/etc/selkie/conf.d/web.conf", "service web:8080 check=tcp\n")
            machine.succeed("rm /etc/nginx/sites-enabled/default && systemctl reload selkie")
            machine.write("/etc/nginx/conf.d/web.conf", WEB_SERVER)
            machine.succeed("systemctl enable --now nginx")

    def balance(self, machine, port):
        for other in self.machines:
            machine.until(f"curl -sS 127.0.0.1:{port}", other.name)

    def test_haproxy_and_a_reboot_in_maintenance(self):
        self.serve_web()
        for machine in self.machines:
            recipe = _manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg")
            machine.write(recipe.path, machine.path(recipe.path).read_text() + recipe)
        self.exercise("haproxy", lambda machine: self.balance(machine, 80))

        first, second = self.machines
        reboot = _manual.block("docs/maintenance.md", "selkie wait --members 3 &&\n")
        second.reboot(SUDO + reboot.replace("--members 3", "--members 2"))
        second.succeed("selkie wait --members 2")
        self.assertEqual(set(first.succeed("for i in 1 2 3 4; do curl -sS 127.0.0.1; echo; done").split()), {"host1"})
        second.succeed(_manual.block("docs/maintenance.md", "selkie undrain --all"))
        self.balance(first, 80)

    def test_nginx(self):
        self.serve_web()
        for machine in self.machines:
            machine.install(
                _manual.file("contrib/nginx/README.md", "/usr/local/bin/selkie-upstream"),
                _manual.file("contrib/nginx/README.md", "/etc/systemd/system/selkie-upstream.service"),
            )
            machine.succeed("systemctl enable --now selkie-upstream")
            machine.until("cat /etc/nginx/conf.d/selkie-upstream.conf", "upstream web")
            machine.install(_manual.file("docs/discovery.md", "/etc/nginx/conf.d/selkie.conf"))
            machine.succeed("systemctl reload nginx")
        self.exercise("selkie-upstream", lambda machine: self.balance(machine, 81))

    def test_a_registered_command_is_drained_before_it_stops(self):
        for machine in self.boot():
            machine.write("/usr/local/bin/api-server", API_SERVER, 0o755)
            machine.write("/etc/api.conf", API_SETTINGS)
            machine.install(_manual.file("docs/registration.md", "/etc/systemd/system/api.service"))
        self.exercise("api", lambda machine: machine.succeed("selkie wait --service api --instances 2"))
        states = [line.split()[1] for line in (self.network.shared / "api").read_text().splitlines()]
        self.assertEqual(states, 4 * ["draining"])

    def stop_gracefully(self, machine, unit, port):
        """The port stays open for the drain's 2 seconds, and nothing is killed. A busy machine only adds time."""
        began = time.monotonic()
        machine.succeed(f"systemctl stop --no-block {unit}")
        machine.succeed(f"while ss -Hltn sport = :{port} | grep -q .; do sleep 0.05; done")
        open_s = time.monotonic() - began
        machine.run(f"systemctl stop {unit}")  # waits for the end of that stop
        self.assertEqual(machine.succeed(f"systemctl show -P Result {unit}"), "success\n")
        self.assertGreaterEqual(open_s, 2, f"{unit} has stopped before its drain")

    def test_packaged_units_under_a_wrapper_are_drained_before_they_stop(self):
        """nginx has a PIDFile and an ExecStop, and haproxy tells systemd that it is the main process."""
        first, _, last = self.boot(3)
        voters = _leaders.Voters(self, self.network, self.machines, _leaders.use_supervisor)
        nginx = _manual.file("docs/processes.md", "/etc/systemd/system/nginx.service.d/selkie.conf")
        haproxy = re.sub(r"shop:80 (.*) -- .*", r"proxy:81 \1 -- haproxy -Ws -f $CONFIG", nginx)
        for machine in self.machines:
            machine.write("/etc/haproxy/haproxy.cfg", PROXY_SETTINGS)
            machine.write(nginx.path.replace("nginx", "haproxy"), haproxy.replace("SIGQUIT", "SIGTERM"))
            machine.install(nginx)
            machine.succeed("systemctl enable --now nginx haproxy")
        first.succeed("selkie kv set --wait flag on")

        def check(machine):
            for service in "shop", "proxy":
                for other in self.machines:
                    machine.until(f"dig @127.0.0.1 -p 8600 +short {service}.service.selkie", other.address)
            machine.until(f"dig @127.0.0.1 -p 8600 +short {voters.election}.leader.selkie", voters.leader().address)
            self.assertEqual(machine.succeed("selkie kv get flag"), "on")

        for unit, port in ("nginx", 80), ("haproxy", 81):
            check(first)
            last.succeed(f"systemctl reload {unit}")  # after which systemd reads a PIDFile again
            self.stop_gracefully(last, unit, port)
            self.assertEqual(json.loads(first.succeed("selkie services --json"))["lost"], [])
            last.succeed(f"systemctl start {unit}")

        # A machine that is cut off drains for longer than the packaged unit's TimeoutStopSec.
        check(last)
        last.succeed("ip route add blackhole 10.0.0.0/31 && ip route add blackhole 10.0.0.2")
        self.stop_gracefully(last, "nginx", 80)
        last.succeed("ip route flush type blackhole && systemctl start nginx")

        for machine in self.machines:
            check(machine)
            machine.reboot()
        for machine in self.machines:
            check(machine)
            self.assertEqual(json.loads(machine.succeed("selkie services --json"))["lost"], [])
        voters.check()

    def test_a_client_socket(self):
        for machine in self.boot():
            machine.succeed("groupadd -f web && useradd --gid web web")
            machine.install(
                _manual.file("docs/registration.md", "/etc/selkie/conf.d/web.conf"),
                _manual.file("docs/registration.md", "/etc/systemd/system/selkie.service.d/web.conf"),
            )
        commands = _manual.block("docs/registration.md", "export SELKIE_SOCKET")

        def check(machine):
            machine.succeed(f"selkie wait --members 2 && runuser -u web -- sh -ec '{commands}'")
            lines = machine.succeed("selkie validate").splitlines()  # the container forbids its units to lock memory
            self.assertEqual([line for line in lines if "cannot be locked" not in line], ["the settings are valid"])

        self.exercise("", check)

    def test_the_overrides_of_the_sandbox(self):
        first, _ = self.boot()
        handlers = "on query:ping=ping -c 1 127.0.0.1\non query:tmp=touch /tmp/seen\n"
        first.write("/etc/selkie/conf.d/handlers.conf", handlers)
        first.succeed("systemctl reload selkie")
        self.assertNotIn("1 received", first.run("selkie query ping; selkie query tmp")[1])
        self.assertFalse(first.path("/tmp/seen").exists())
        for machine in self.machines:
            machine.write("/etc/selkie/conf.d/handlers.conf", handlers + "dns 127.0.0.1:53\n")
            self.assertIn("--dns 127.0.0.1:53", machine.run("selkie validate")[1])
            machine.install(_manual.file("docs/handlers.md", "/etc/systemd/system/selkie.service.d/sandbox.conf"))
            machine.succeed("selkie validate")

        def check(machine):
            machine.until(f"selkie query --name {machine.name} ping", "1 received")
            machine.succeed("rm -f /tmp/seen && selkie query tmp && test -e /tmp/seen")
            machine.until("dig @127.0.0.1 +short web.service.selkie", machine.address)

        self.exercise("", check)

    def test_a_cron_job(self):
        path, backup, _ = _manual.block("docs/jobs.md", "PATH=").commands
        for machine in self.boot():
            machine.write("/usr/local/bin/backup", "#!/bin/sh\nhostname >>/srv/backups\n", 0o755)
            machine.write("/var/tmp/crontab", f"{path}\n" + re.sub(r"^\S+ \S+", "* *", backup) + "\n")
            machine.succeed("crontab /var/tmp/crontab")
        self.exercise("cron", lambda machine: machine.succeed("selkie wait --members 2 --synced"))
        machine.succeed(": >/srv/backups; sleep 5")  # a minute and the job's own time exceed the deadline
        machine.until("cat /srv/backups", "host")
        self.assertEqual(len(machine.succeed("sleep 2; cat /srv/backups").split()), 1)

    def test_redis(self):
        script = (_manual.SOURCE / "contrib/redis/redis-failover").read_text()
        for machine in self.boot(3):
            redis = _manual.file("contrib/redis/README.md", "/etc/redis/redis.conf")
            machine.write(redis.path, machine.path(redis.path).read_text() + redis)
            machine.write("/usr/local/bin/redis-failover", script)
            machine.install(
                _manual.file("contrib/redis/README.md", "/etc/selkie/conf.d/db.conf"),
                _manual.file("contrib/redis/README.md", "/etc/selkie/redis-role"),
            )
            stop = _manual.file("contrib/redis/README.md", "/etc/systemd/system/redis-server.service.d/stop.conf")
            machine.write(stop.path, stop)
            machine.succeed(_manual.block("contrib/redis/README.md", "chmod 755"))
        client = "REDISCLI_AUTH=change-me redis-cli -h $(dig @127.0.0.1 -p 8600 +short db.leader.selkie)"
        counts = []

        def check(machine):
            machine.succeed("selkie wait --service db --instances 3")
            write = f"printf 'incr count\\nwait 2 5000\\n' | {client} | paste -sd , | grep -xE '[0-9]+,2'"
            counts.append(int(machine.until(write, ",2\n").split(",")[0]))

        check(machine)  # before anything has restarted the agents
        self.exercise("redis-server", check)
        for setting in "appendonly no", "rdb-key-save-delay 2000000", "appendonly yes":  # as after a synchronization
            machine.succeed(f"REDISCLI_AUTH=change-me redis-cli -e config set {setting}")
        machine.reboot()
        check(machine)
        self.assertEqual(counts, sorted(set(counts)))


if __name__ == "__main__":
    unittest.main()
