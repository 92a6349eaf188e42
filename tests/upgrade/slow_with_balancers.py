"""haproxy, nginx and glibc follow the manual's recipes. None of their requests fails through restarts of the agents, a
reload and a deployment: with the previous release, during the upgrade, with this version, and during the rollback."""

import contextlib
import shutil
import subprocess
import sys
import time

import _earlier
import _machines
import _manual
import _network
from _machines import NEW, OLD
from _network import _agents

sys.path.append(str(_earlier.ROOT / "tests/discovery"))
import _nginx  # noqa: E402
import _recipes  # noqa: E402
from _containers import WebServers  # noqa: E402

PORT = 8080
PER_SECOND = 40
FOLLOW_S = 2  # the manual's time in which balancers follow a change. It also lets requests in progress end


class Balancers(_machines.Case):
    def setUp(self):
        for program in ("haproxy", "nginx", "dig", "dnsmasq"):
            if shutil.which(program) is None:
                self.skipTest(f"there is no {program}")
        super().setUp()
        self.folder = self.network.agents.folder
        self.servers = self.enterContext(WebServers())
        self.balancer = self.add_machine("--dns", "127.0.0.1:8600")
        self.webs = {f"10.0.0.{number}": self.add_web(f"10.0.0.{number}") for number in (2, 3, 4)}
        self.instances = {f"{address}:{PORT}" for address in self.webs}
        for machine in self.machines:
            machine.start()
        self.until_synced()

        self.admin_socket = self.folder / "haproxy.sock"
        haproxy = _manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg")
        haproxy = _recipes.HAPROXY_BASE.format(socket=self.admin_socket) + haproxy
        self.run_server("haproxy", "-db", "-q", "-f", self.write("haproxy.cfg", haproxy))
        dnsmasq = self.write("dnsmasq.conf", _manual.file("docs/dns.md", "/etc/dnsmasq.d/selkie.conf"))
        self.run_server("dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", f"--conf-file={dnsmasq}")
        self.nginx = _nginx.Nginx(self, self.folder, self.balancer.host)
        self.nginx.start(self.instances)
        self.until_balancers_use(self.instances)

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def add_web(self, address):
        settings = self.write(f"{address}.conf", f"service web:{PORT} check-path=/\n")
        machine = self.add_machine("--config", settings)
        self.servers.start(machine.host, address, PORT)
        return machine

    def run_server(self, *command):
        process = subprocess.Popen(["nsenter", f"--net=/run/netns/{self.balancer.host}", *command])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def until_balancers_use(self, instances):
        def does_haproxy_use_them():
            with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):  # it is starting
                return _recipes.haproxy_uses(self.admin_socket) == instances

        _agents.until(does_haproxy_use_them)
        self.nginx.until_upstream_has(instances)

    @contextlib.contextmanager
    def no_request_fails(self, step, with_glibc=True):
        namespace = f"/run/netns/{self.balancer.host}"
        loads = {
            "haproxy": _recipes.Load(namespace, "127.0.0.1", PER_SECOND),
            "nginx": _recipes.Load(namespace, "127.0.0.1:81", PER_SECOND, "--reconnect"),
        }
        if with_glibc:
            loads["glibc"] = _recipes.Load(namespace, f"web.service.selkie:{PORT}", PER_SECOND)
            resolver = self.write("resolv.conf", "nameserver 127.0.0.1\n")
            mount = f'mount --bind {resolver} /etc/resolv.conf && exec "$@"'
            loads["glibc"].command[:0] = ["unshare", "--mount", "sh", "-c", mount, "sh"]
        with contextlib.ExitStack() as stack:
            for load in loads.values():
                stack.enter_context(load)
            time.sleep(1)  # so that requests are in progress
            yield
            self.until_balancers_use(self.instances)
            time.sleep(FOLLOW_S)
        for name, load in loads.items():
            with self.subTest(step=step, version=self.balancer.version, client=name):
                self.assertEqual(set(load.answers) - self.instances, set())
                self.assertGreaterEqual(sum(load.answers.values()), PER_SECOND)

    def restart_all_with(self, version):
        with self.no_request_fails("the agents of the web servers restart"):
            for machine in self.webs.values():
                machine.change_to(version)
                self.until_balancers_use(self.instances)
        # dns.md says that lookups fail while the agent on the client's own machine is down.
        with self.no_request_fails("the agent of the balancers restarts", with_glibc=False):
            self.balancer.change_to(version)

    def reload_and_deploy(self):
        with self.no_request_fails("a reload"):
            for machine in self.machines:
                machine.run("selkie reload")
        with self.no_request_fails("a deployment"):
            for address, machine in self.webs.items():
                machine.run("selkie drain web")
                self.until_balancers_use(self.instances - {f"{address}:{PORT}"})
                time.sleep(FOLLOW_S)
                self.servers.stop(address, PORT)
                self.servers.start(machine.host, address, PORT)
                machine.run("selkie undrain web")
                self.until_balancers_use(self.instances)

    def test_no_request_fails_with_either_version_or_between_them(self):
        self.restart_all_with(OLD)
        self.reload_and_deploy()
        self.restart_all_with(NEW)
        self.restart_all_with(NEW)
        self.reload_and_deploy()
        self.restart_all_with(OLD)


if __name__ == "__main__":
    _network.main()
