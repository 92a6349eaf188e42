"""Three voters with credentials, HTTPS and TTL checks, and two roles at one port are upgraded and rolled back as
upgrading.md says, while clients write with confirmation, watch the catalog, and send requests through haproxy. Each mix
of versions registers and drains instances, and moves the primary. No confirmed write, drain, registration or request is
lost, and no two leaders overlap."""

import contextlib
import os
import shutil
import subprocess
import sys
import unittest
import unittest.mock

import _earlier
import _leaders
from _clients import CONSUL_API, DNS, Watcher, ask_consul_api, repeating
from _machines import NEW, OLD, Case, _agents, _network, request

sys.path.append(str(_earlier.ROOT / "tests/discovery"))
import _dns  # noqa: E402
import _manual  # noqa: E402
import _namespaces  # noqa: E402
import _recipes  # noqa: E402
import _tls  # noqa: E402
from _containers import WebServers  # noqa: E402
from _kv_load import Load  # noqa: E402

ROLES = "primary", "replica"
SETTINGS = """
election e quorum=2
dns {dns}
consul-api {consul_api}
consul-anonymous catalog,register
service db:5432 id=db-primary tag=primary strict
service db:5432 id=db-replica tag=replica strict
check db=every=1s failures=1 sh -c 'grep -qx $SELKIE_SERVICE_TAGS {role_file}'
"""
HTTPS = "--check-path /health --check-https --check-every 3s"
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
WRITES = 5  # confirmed by each machine, in each step


@unittest.skipUnless(shutil.which("openssl") and shutil.which("haproxy"), "needs openssl and haproxy")
class RolesAndTls(Case):
    def setUp(self):
        super().setUp()
        self.authority = _tls.certify(self.network.agents.folder / "ca", _tls.AUTHORITY)
        self.enterContext(unittest.mock.patch.dict(os.environ, CURL_CA_BUNDLE=str(self.authority)))
        self.load = Load(seed=1, threads=1)
        self.expected = {}  # the state of each instance, by member and ID
        self.step = 0
        for _ in range(3):
            machine = self.add_machine()
            settings = machine.state / "agent.conf"
            settings.write_text(SETTINGS.format(dns=DNS, consul_api=CONSUL_API, role_file=machine.state / "role"))
            machine.flags += ("--config", settings)
        self.issue_credentials()
        self.watchers = [Watcher(machine, "web") for machine in self.machines]

    # ---- What the operator does ----

    def register_https(self, machine, service, signer):
        """Starts a server on the machine. Without a signer, its certificate is self-signed."""
        address = machine.agent.address.partition(":")[0]
        certificate = _tls.certify(machine.state / service, f"subjectAltName=IP:{address}", signer)
        server = _namespaces.call(machine.host, lambda: _tls.Server(_tls.context_for(certificate), OK, host=address))
        self.addCleanup(server.close)
        machine.run(f"selkie register {service}:{server.port} --id {service} {HTTPS}")
        self.expected[machine.name, service] = "passing" if signer else "failing"

    def register_ttl(self, machine, service, report):
        """It gets one report, whose status has to outlast all restarts."""
        definition = {"Name": service, "Port": 8080, "Check": {"TTL": "1h"}}
        self.assertEqual(ask_consul_api(machine, "agent/service/register", "PUT", definition).status, 200)
        self.assertEqual(ask_consul_api(machine, f"agent/check/{report}/service:{service}", "PUT").status, 200)
        self.expected[machine.name, service] = "passing" if report == "pass" else "failing"

    def start_web_servers(self):
        """Returns their addresses."""
        servers = self.enterContext(WebServers())
        for machine in self.machines:
            servers.start(machine.host, machine.agent.address.partition(":")[0], 8080)
            self.register_ttl(machine, "web", "pass")
        return {f"{host}:{port}" for host, port in servers.running}

    def start_haproxy(self, machine, webs):
        admin_socket, config = machine.state / "haproxy.sock", machine.state / "haproxy.cfg"
        recipe = _manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg")
        config.write_text(_recipes.HAPROXY_BASE.format(socket=admin_socket) + recipe)
        command = ["nsenter", f"--net=/run/netns/{machine.host}", "haproxy", "-db", "-q", "-f", config]
        self.addCleanup(self.enterContext(subprocess.Popen(command)).kill)

        def uses_all():
            with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):  # it is still starting
                return _recipes.haproxy_uses(admin_socket) == webs

        _agents.until(uses_all)

    def promote(self, primary):
        for machine in self.machines:
            actual = "primary" if machine is primary else "replica"
            (machine.state / "role").write_text(f"{actual}\n")
            for role in ROLES:
                self.expected[machine.name, f"db-{role}"] = "passing" if role == actual else "failing"

    def change_instances(self, machine):
        """The machine's version stores them, and the other version has to restore them."""
        self.step += 1
        self.register_https(machine, f"pay-{self.step}", self.authority)
        self.register_https(machine, f"untrusted-{self.step}", None)
        self.register_ttl(machine, f"worker-{self.step}", "pass")
        self.register_ttl(machine, f"stuck-{self.step}", "fail")
        drained = f"drained-{self.step}"
        self.register_https(machine, drained, self.authority)
        machine.run(f"selkie drain {drained}")
        self.expected[machine.name, drained] = "draining"
        self.promote(machine)

    def install(self, machine, version):
        print(f"{machine.name} gets {version}", flush=True)
        self.change_instances(machine)
        with self.load.running([one.agent for one in self.machines]):  # a restart keeps the socket
            self.until_all_confirm_writes()
            machine.change_to(version, has_failing_check=True)
            self.until_all_confirm_writes()
        self.assert_site_works()

    # ---- What must hold ----

    def until_all_confirm_writes(self):
        for machine in self.machines:
            self.load.until_confirmed(WRITES, via=machine.host)

    def until_equal(self, read, expected, machine):
        try:
            _agents.until(lambda: read(machine) == expected, machine.agent)
        except AssertionError:
            self.assertEqual(read(machine), expected, f"{machine.name} with {machine.version}")

    def states(self, machine):
        listed = request(machine.agent, "GET", "services?stale=true")[1]["services"]
        return {(instance["member"], instance["id"]): instance["state"] for instance in listed}

    def lost_writes(self, machine):
        return self.load.violations(machine.run("selkie kv export load/"))

    def role_counts(self, machine):
        return [_namespaces.call(machine.host, _dns.ask, DNS, f"{role}.db.service.selkie")[1] for role in ROLES]

    def has_one_leader(self):
        answers = [request(machine.agent, "GET", "leader?election=e")[1] for machine in self.machines]
        names = {(answer.get("leader") or {}).get("name") for answer in answers}
        return len(names) == 1 and None not in names

    def assert_site_works(self):
        for machine in self.machines:
            self.until_equal(self.states, self.expected, machine)
            self.until_equal(self.lost_writes, [], machine)
            self.until_equal(self.role_counts, [1, 2], machine)
        for watcher in self.watchers:
            _agents.until(lambda watcher=watcher: watcher.counts[-1:] == [len(self.machines)])
        _agents.until(self.has_one_leader)

    def test_a_rolling_upgrade_and_its_rollback(self):
        self.maxDiff = None
        self.promote(self.machines[-1])
        for machine in self.machines:
            machine.start()
        self.until_synced()
        webs = self.start_web_servers()
        for watcher in self.watchers:
            self.enterContext(repeating(watcher.read, 0.1))
        self.assert_site_works()
        balancer = self.machines[0]
        self.start_haproxy(balancer, webs)
        with _recipes.Load(f"/run/netns/{balancer.host}", "127.0.0.1", per_second=10) as requests:
            for version in NEW, OLD:
                for machine in self.machines:
                    self.install(machine, version)
        self.assertEqual(set(requests.answers), webs, requests.answers)
        for watcher in self.watchers:
            since_complete = watcher.counts[watcher.counts.index(len(webs)) :]
            self.assertGreaterEqual(min(since_complete), len(webs) - 1, "only the restarting machine may be missing")
        voters = {machine.name: machine.agent for machine in self.machines}
        _leaders.assert_no_overlap(self, voters, at_least=3)  # a handover in each direction
        print(f"{self.load.confirmed()} confirmed writes, {len(self.expected)} instances", flush=True)


if __name__ == "__main__":
    _earlier.previous()  # may have to be built
    _network.main()
