"""The recipes of docs/discovery.md. haproxy, nginx and each instance have network namespaces of their own."""

import contextlib
import os
import shutil
import signal
import subprocess
import time
import unittest

import _manual
import _nginx
import _recipes
from _containers import Machine, WebServers, _network
from _network import _agents, _selkie

MACHINES, INSTANCES = 5, 12
PORT = 8080
WARM_UP_S = 4
PER_SECOND = 60  # for each of the two load balancers
HAPROXY, NGINX = "172.17.0.2", "172.17.0.3"
DEPLOY = _manual.block("docs/health-checks.md", "selkie wait --service web ").chain


def for_container(example):
    return example.replace("127.0.0.1", "172.17.0.1")


def instances_of(*machines):
    return {f"{host}:{PORT}" for machine in machines for host in machine.containers}


class Containers(unittest.TestCase):
    def setUp(self):
        for program in ("haproxy", "nginx", "dig"):
            if shutil.which(program) is None:
                self.skipTest(f"there is no {program}")
        self.network = self.enterContext(_network.Network())
        self.servers = self.enterContext(WebServers())
        self.folder = self.network.agents.folder
        self.failures = self.folder / "failures"  # a line for each service-failing on any member
        self.failures.touch()

    def start_cluster(self, machine_count, container_count):
        self.balancer = Machine(self.network, 100, "172.17.0", 2)
        self.machines = [Machine(self.network, n, f"10.1.{n}", container_count) for n in range(1, machine_count + 1)]
        line = _manual.file("docs/docker.md", "/etc/selkie/conf.d/web.conf").splitlines(keepends=True)[0]
        self.assertIn(f"10.1.1.2:{PORT}", line)
        self.balancer.settings = _manual.file("docs/docker.md", "/etc/selkie/conf.d/dns.conf")
        for machine in self.machines:
            machine.settings = "".join(line.replace("10.1.1.2", host) for host in machine.containers)
            for host, namespace in machine.containers.items():
                self.servers.start(namespace, host, PORT)
        for machine in (*self.machines, self.balancer):
            machine.route_to((*self.machines, self.balancer))
            self.start_agent(machine)
        haproxy = self.folder / "haproxy.cfg"
        base = _recipes.HAPROXY_BASE.format(socket=self.folder / "haproxy.sock")
        haproxy.write_text(base + for_container(_manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg")))
        self.start_in_container(HAPROXY, "haproxy", "-db", "-q", "-f", haproxy)
        _agents.until(self.haproxy_answers)
        self.until_haproxy_uses(instances_of(*self.machines))

    def start_agent(self, machine):
        name = f"machine-{machine.address.rpartition('.')[2]}"
        (config := self.folder / f"{name}.conf").write_text(f"name {name}\n{machine.settings}")
        flags = "--config", config, "--snapshot", self.folder / f"{name}.snapshot", "--join", "10.0.0.1,10.0.0.2"
        handler = f"service-failing=sh -c 'echo {name} >>{self.failures}'"
        machine.agent = self.network.start_member(machine.namespace, *flags, "--on", handler, name=name)

    def stop_agent(self, machine, number=signal.SIGTERM):
        machine.agent.signal(number)
        machine.agent.exit_code()

    def start_in_container(self, host, *command):
        process = subprocess.Popen(["nsenter", f"--net=/run/netns/{self.balancer.containers[host]}", *command])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def haproxy_answers(self):
        """Its socket exists before it listens."""
        with contextlib.suppress(OSError):
            return self.haproxy_uses() is not None

    def haproxy_uses(self):
        return _recipes.haproxy_uses(self.folder / "haproxy.sock")

    def until_haproxy_uses(self, instances):
        with contextlib.suppress(AssertionError):
            return _agents.until(lambda: self.haproxy_uses() == instances)
        self.assertEqual(self.haproxy_uses(), instances)

    @contextlib.contextmanager
    def no_request_fails(self):
        namespace = f"/run/netns/{self.balancer.namespace}"
        proxy = _nginx.Nginx(self, self.folder, self.balancer.containers[NGINX], for_container)
        proxy.start(instances_of(*self.machines))
        with _recipes.Load(namespace, HAPROXY, PER_SECOND) as haproxy:
            with _recipes.Load(namespace, f"{NGINX}:81", PER_SECOND, "--reconnect") as nginx:
                yield
        for name, load in (("haproxy", haproxy), ("nginx", nginx)):
            print(f"{self.id()}: {name}: {sum(load.answers.values())} requests, {len(load.answers)} kinds of response")
            self.assertEqual(set(load.answers) - instances_of(*self.machines), set(), name)
            # Of two machines, one may be out of rotation for all the time.
            self.assertGreaterEqual(len(load.answers), len(instances_of(*self.machines)) / 2, name)

    def environment(self, machine):
        path = f"{self.folder}:{_selkie.SELKIE.parent}:{os.environ['PATH']}"
        return {**os.environ, "PATH": path, "SELKIE_SOCKET": str(machine.agent.socket)}

    def follow(self, machine, commands, sudo=None):
        """Run commands of the docs on a machine. The function `sudo` replaces the command that needs root."""
        for command in commands:
            if command == "sudo selkie validate":
                continue  # it checks the unit, which only the machines of tests/systemd have
            if command.startswith("sudo "):
                sudo()
            else:
                subprocess.run(command, shell=True, check=True, env=self.environment(machine), stdout=subprocess.PIPE)

    def restart_servers(self, machine):
        for host, namespace in machine.containers.items():
            self.servers.stop(host, PORT)
            self.servers.start(namespace, host, PORT, WARM_UP_S)

    def test_haproxy_keeps_all_instances_and_a_rolling_deployment_fails_no_request(self):
        self.start_cluster(MACHINES, INSTANCES)
        with self.no_request_fails():
            for _ in range(10):  # it resolves the name every second
                self.assertEqual(self.haproxy_uses(), instances_of(*self.machines))
                time.sleep(0.5)
            for machine in self.machines:
                self.follow(machine, DEPLOY, lambda m=machine: self.restart_servers(m))
            self.until_haproxy_uses(instances_of(*self.machines))

    def test_restarts_of_the_agents_fail_no_request_and_no_service(self):
        self.start_cluster(MACHINES, INSTANCES)
        with self.no_request_fails():
            for machine in self.machines:
                self.stop_agent(machine)
                self.until_haproxy_uses(instances_of(*self.machines) - instances_of(machine))
                self.start_agent(machine)
                self.until_haproxy_uses(instances_of(*self.machines))
            for number, downtime_s in ((signal.SIGTERM, 0), (signal.SIGKILL, 0), (signal.SIGTERM, 3)):
                self.stop_agent(self.balancer, number)
                time.sleep(downtime_s)  # also for longer than haproxy's `hold nx`
                self.start_agent(self.balancer)
                for _ in range(30):
                    self.assertEqual(self.haproxy_uses(), instances_of(*self.machines))
                    time.sleep(0.1)
        self.assertEqual(self.failures.read_text(), "")
        self.servers.stop("10.1.1.2", PORT)  # the handlers do notice a real failure
        _agents.until(lambda: len(set(self.failures.read_text().split())) == MACHINES + 1)

    def test_a_reboot_in_maintenance_fails_no_request(self):
        self.start_cluster(2, 2)
        machine, other = self.machines

        def reboot():
            self.stop_agent(machine)
            self.restart_servers(machine)
            self.start_agent(machine)

        with self.no_request_fails():
            _agents.until(lambda: all(s["stot"] != "0" for s in self.servers_in_use()))
            self.follow(machine, _manual.block("docs/maintenance.md", "selkie wait --members 3 &&\n").chain, reboot)
            machine.agent.until_prints("kernel update", "services")
            other.agent.until_prints("kernel update", "services")
            self.assertEqual(self.haproxy_uses(), instances_of(other))
            self.follow(machine, _manual.block("docs/maintenance.md", "selkie undrain --all").splitlines())
            self.until_haproxy_uses(instances_of(machine, other))

    def servers_in_use(self):
        return [s for s in _recipes.haproxy_servers(self.folder / "haproxy.sock") if s["status"].startswith("UP")]

    def test_haproxy_weighs_the_ports_of_one_machine(self):
        self.start_cluster(1, 0)
        machine = self.machines[0]
        machine.settings = "service web:8080 weight=512\nservice web:8081 weight=256\nservice web:8082,web:8083\n"
        weights = {8080: "2", 8081: "1", 8082: "1", 8083: "1"}
        for port in weights:
            self.servers.start(machine.namespace, machine.address, port)
        self.stop_agent(machine)
        self.start_agent(machine)
        expected = {f"{machine.address}:{port}": weight for port, weight in weights.items()}
        self.until_haproxy_uses(set(expected))
        self.assertEqual({server["addr"]: server["weight"] for server in self.servers_in_use()}, expected)
        self.follow(machine, ["selkie drain web:8081"])
        self.until_haproxy_uses(set(expected) - {f"{machine.address}:8081"})

    def test_haproxy_uses_a_container_as_long_as_its_command_runs(self):
        self.start_cluster(1, 1)
        machine = self.machines[0]
        (docker := self.folder / "docker").write_text("#!/bin/sh\nexec cat\n")  # runs until its input ends
        docker.chmod(0o755)
        self.servers.start(machine.namespace, machine.address, 8081)
        (command,) = _manual.block("docs/docker.md", "selkie register web:8081").commands
        with subprocess.Popen(command, shell=True, env=self.environment(machine), stdin=subprocess.PIPE):
            self.until_haproxy_uses(instances_of(machine) | {f"{machine.address}:8081"})
        self.until_haproxy_uses(instances_of(machine))


if __name__ == "__main__":
    _network.main()
