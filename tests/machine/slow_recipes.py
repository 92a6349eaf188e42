"""The recipes of the manual in a virtual machine, which joins the agents host1 and host2 outside.

A boot takes a minute, so the tests share one machine. They run in the order of their numbers, and build on each other.
An emulated machine is slow, so they check orders of events, and not times."""

import ipaddress
import itertools
import json
import os
import re
import shlex
import shutil
import unittest

import _debian
import _images
import _manual
import _network
import _selkie
import _virtual_machine
from _command import call
from _virtual_machine import ADDRESS

# A client of the service `db`. Its slow stop delays that of the agent, so an unordered nginx would stop first.
APP_UNIT = """[Service]
User=nobody
RemainAfterExit=yes
ExecStart=sh -c 'getent hosts db.service.selkie >>/var/tmp/app || echo unresolved >>/var/tmp/app'
ExecStop=sleep 15
[Install]
WantedBy=multi-user.target
"""
RECORD_DNS = "[Service]\nExecStopPost=sh -c 'dig @10.0.0.1 -p 8600 +short web.service.selkie >/var/tmp/web'\n"

# Stand-ins for the user's images. The web server listens only after the test has created /go.
WEB_SERVER = "#!/bin/sh\nuntil [ -e /go ]; do sleep 1; done\nexec httpd -f\n"
SCHEDULER = '#!/bin/sh\necho "the scheduler runs"\nexec sleep 9999\n'
MAKE_IMAGES = """install -D /bin/busybox image/bin/sh
for name in httpd nslookup sleep touch; do ln -s sh image/bin/$name; done
touch image/health
tar -C image -c . | docker import --change 'CMD ["/serve"]' - my-web-server
tar -C image -c . | docker import --change 'USER 1000' - my-scheduler
printf 'FROM selkie\\nENTRYPOINT []\\n' | docker build -t debian:13-slim -
"""
ADD_USER = """useradd --create-home --groups docker alice
chmod 755 ~alice
cp -r packaging ~alice
chown -R alice ~alice
"""
CLUSTER = "~alice/selkie-cluster"
COMPOSE = f"cd {CLUSTER} && docker compose"


def build():
    """The machine, with the package and the images in root's home directory."""
    _images.skip_without(*_virtual_machine.PROGRAMS)
    _virtual_machine.build()
    home = _virtual_machine.ROOT / "root"
    call("sh", "-c", "rm -rf build packaging *.tar && mkdir -p build/packages packaging", cwd=home)
    call(_selkie.SOURCE / "scripts/packages")
    (package,) = _selkie.SOURCE.glob("build/packages/selkie_*.deb")
    shutil.copy(package, home / "build/packages")
    shutil.copy(_selkie.SOURCE / "packaging/compose.yaml", home / "packaging")
    _images.save_release_image(home / f"selkie-{_images.VERSION}-image.tar")
    _images.save_dockerfile_image(home / "dockerfile.tar")


def follow(*commands):
    return machine.succeed("\n".join(commands).replace("VERSION", _images.VERSION))


def as_user(script):
    """The user may use Docker, but not sudo. As in a terminal, a line that fails does not stop the next."""
    return f"runuser --login alice --command {shlex.quote(script)}"


def on_host1(*arguments):
    code, out, err = network.members[0].run(*arguments)
    if code != 0:
        raise AssertionError(f"selkie {arguments}: {out}{err}")
    return out


def fingerprints():
    return {key for member in json.loads(on_host1("keys", "--json")) for key in member["keys"]}


def start_agent_outside(number):
    key = network.agents.folder / f"host{number}.key"  # each agent rewrites its file in a key rotation
    key.touch(0o600)
    key.write_text(follow(f"cat {_debian.KEY}"))
    flags = f"--name host{number} --cluster prod --join 10.0.0.1,10.0.0.2 --dns 0.0.0.0:8600 --service web:80".split()
    flags += ["--key", key, "--election", "scheduler quorum=2 supervised"]
    host = network.add_host(f"10.0.0.{number}/24")
    network.members.append(network.agents.start(*flags, name=f"host{number}", namespace=host))


def setUpModule():
    global network, machine
    network = unittest.enterModuleContext(_network.Network())
    machine = unittest.enterModuleContext(_virtual_machine.VirtualMachine())
    machine.start(network)


class Recipes(unittest.TestCase):
    def test_01_getting_started(self):
        _, install = _manual.block("docs/getting-started.md", "make packages").commands
        keygen, _, start, _ = _manual.section("docs/getting-started.md", "Start a cluster")
        follow(install, keygen, start)
        for number in 1, 2:
            start_agent_outside(number)
        shown = _manual.block("docs/getting-started.md", "selkie members").commands
        for command in (line for line in shown if line.startswith(("selkie ", "dig "))):
            for address in "10.0.0.1", "10.0.0.2", ADDRESS:
                machine.until(command, address)

    def test_02_systemd_resolved_resolves_names_and_caches_no_failure(self):
        unit, enable, _ = _manual.section("docs/dns.md", "systemd-resolved")
        machine.install(unit)
        follow(enable, "udevadm settle")
        self.assertIn(ADDRESS, follow("getent hosts host3.node.selkie"))
        self.assertIn("10.0.0.1", follow("getent hosts host1.test"))
        follow("selkie register late:1 --strict --check-ttl 1h")
        answers = follow("dig late.service.selkie", "selkie report late passing", "dig late.service.selkie")
        self.assertRegex(answers, f"(?s)SERVFAIL.*NOERROR.*{ADDRESS}")
        follow("selkie deregister late")

    def test_03_a_server_leaves_dns_before_it_stops_and_a_client_waits_for_its_service(self):
        machine.write("/etc/systemd/system/app.service", APP_UNIT)
        machine.write("/etc/systemd/system/nginx.service.d/record.conf", RECORD_DNS)
        machine.install(
            _manual.file("docs/getting-started.md", "/etc/systemd/system/selkie.service.d/nginx.conf"),
            _manual.file("docs/getting-started.md", "/etc/systemd/system/app.service.d/selkie.conf"),
        )
        on_host1("register", "db:5432")
        follow("systemctl enable --now app")
        machine.until("cat /var/tmp/app", "10.0.0.1")
        follow("rm /var/tmp/app")
        on_host1("deregister", "db")
        machine.until("dig @10.0.0.1 -p 8600 +short web.service.selkie", ADDRESS)
        machine.shut_down()
        machine.power_on()
        self.assertCountEqual(follow("cat /var/tmp/web").split(), ["10.0.0.1", "10.0.0.2"])
        # The database returns only after the client's first wait has failed.
        follow("until [ $(systemctl show -P NRestarts app) != 0 ]; do sleep 10; done")
        on_host1("register", "db:5432")
        self.assertNotIn("unresolved", machine.until("cat /var/tmp/app", "10.0.0.1"))
        self.assertNotIn("ordering cycle", follow("journalctl -b _PID=1"))

    def test_04_docker_loads_both_images_and_runs_the_demo(self):
        _, demo = _manual.block("docs/docker.md", "docker build -t selkie . ").split(" && ")
        follow("systemctl enable --now docker")
        for load in _manual.block("docs/docker.md", "docker load"), "docker load -i dockerfile.tar":
            self.assertIn("dan restarts", follow(load, demo))
        self.assertEqual(follow("docker run --rm --entrypoint sh selkie -c 'id -gn'"), "selkie\n")
        machine.write("image/serve", WEB_SERVER, 0o755)
        machine.write("image/usr/local/bin/scheduler", SCHEDULER, 0o755)
        follow(MAKE_IMAGES)

    def assert_compose_is_healthy(self):
        """The catalog waits for the members of the snapshot, and only then can the status report them as failed."""
        follow("docker exec selkie-ui-1 selkie wait --members 3 --synced --timeout 5m")
        targets = f"curl -sSi -u anybody:$(cat {CLUSTER}/view.token) http://127.0.0.1:9746/v1/targets"
        machine.until(targets, "HTTP/1.1 200")
        self.assertNotIn("failed", follow("docker exec selkie-ui-1 selkie members"))
        machine.until("docker exec selkie-ui-1 selkie status", "Healthy")
        self.assertNotRegex(follow(as_user(f"{COMPOSE} logs")), "(?i)(warn|error).*/run/secrets")

    def test_05_compose_starts_a_cluster_without_sudo_and_again_after_down(self):
        start, use = _manual.section("docs/docker.md", "A cluster with Compose")
        follow(ADD_USER, as_user("echo of the quick start >cluster.key"), as_user(start))
        self.assert_compose_is_healthy()
        self.assertIn("denied", machine.run(f"runuser -u nobody -g alice cat {CLUSTER}/cluster.key")[1])

        read_secrets = f"cat ~alice/cluster.key {CLUSTER}/cluster.key {CLUSTER}/view.token"
        secrets = follow(read_secrets)
        for directory in "~alice", CLUSTER:
            machine.run(as_user(f"cd {directory}\n{start}"))
            self.assertEqual(follow(read_secrets), secrets, "pasting the recipe again has replaced a secret")

        # In any other order, it would be a matter of luck whether `ui` sees the others leave.
        steps = re.findall(r"selkie-(\w+)-\d+ +Stop", follow(as_user(f"{COMPOSE} down")))
        self.assertEqual([service for service, _ in itertools.groupby(steps)], ["agent", "ui"])
        follow(as_user(f"{COMPOSE} up -d"))
        self.assert_compose_is_healthy()

        follow(as_user(f"set -e; cd {CLUSTER}\n{use}"), "docker exec selkie-ui-1 selkie wait --members 5")
        page = "curl -sS -o /dev/null -w %{http_code} http://127.0.0.1:9746/"
        self.assertEqual(follow(page), "401")
        self.assertEqual(follow(as_user(f"{page} -u anybody:$(cat {CLUSTER}/view.token)")), "200")
        self.assertEqual(follow("docker port selkie-ui-1 9746"), "127.0.0.1:9746\n")

    def assert_compose_has_its_store(self):
        script = "selkie wait --members 3 --synced --timeout 5m && selkie kv get greeting"
        self.assertIn("hello", follow(f"docker exec selkie-agent-1 sh -c '{script}'"))

    def test_06_compose_keeps_its_state_when_a_flag_or_the_key_changes(self):
        self.addCleanup(follow, f"{COMPOSE} down --volumes")
        follow(f"{COMPOSE} up -d", "docker exec selkie-agent-1 selkie register kept:80")
        follow(rf"sed -i 's/^\( *- \)--cluster.*/&\n\1--tag=zone=a/' {CLUSTER}/compose.yaml", f"{COMPOSE} up -d")
        self.assert_compose_has_its_store()
        follow("docker exec selkie-ui-1 selkie wait --tag zone=a --service kept")
        machine.until("docker exec selkie-ui-1 selkie status", "Healthy")
        old, new = follow(f"cat {CLUSTER}/cluster.key", "selkie keygen").split()
        for keys in f"{old} {new}", f"{new} {old}", new:
            follow(f"printf '%s\\n' {keys} >{CLUSTER}/cluster.key", f"{COMPOSE} restart")
            self.assert_compose_has_its_store()
        follow(f"{COMPOSE} down", "docker compose up -d")
        self.assert_compose_has_its_store()

    def test_07_a_registered_container_passes_only_while_its_server_listens(self):
        (register,) = _manual.block("docs/docker.md", "selkie register").commands
        container = "docker ps --filter ancestor=my-web-server"
        follow(f"systemd-run --unit=web -p KillMode=mixed {register}")
        machine.until(container, "Up ")
        self.assertNotIn("passing", follow("selkie services | grep :8081"))
        follow(f"docker exec $({container} -q) touch /go", "selkie wait --service web:8081")
        follow("systemctl stop web")
        self.assertEqual(follow(f"{container} -q"), "")

    def test_08_containers_resolve_names_also_behind_ufw(self):
        create, on_network = _manual.block("docs/docker.md", "docker network create").commands
        listener, commands = _manual.section("docs/docker.md", "The default bridge")
        restart, on_bridge = commands.commands
        at_agent = "docker run --rm my-web-server nslookup -type=a web.service.selkie 172.17.0.1:8600"
        machine.install(listener, *_manual.section("docs/docker.md", "A load balancer in a container"))
        follow(create, restart, "systemctl restart selkie", "selkie wait --members 3 --service web")
        follow("ufw allow from 10.0.0.0/24", "ufw --force enable")
        self.addCleanup(follow, "ufw disable")
        self.assertIn("10.0.0.1", follow(on_network))
        for query in on_bridge, at_agent:
            self.assertNotIn("10.0.0.1", machine.run(query)[1])
        follow(_manual.block("docs/docker.md", "sudo ufw"))
        for query in on_bridge, at_agent:
            self.assertIn("10.0.0.1", follow(query))

    def test_09_a_supervisor_in_a_container_starts_its_command(self):
        """tests/static/slow_podman.py cuts such a leader off, at a speed at which leases mean something."""
        election, dockerfile, start = _manual.section("docs/docker.md", "A leader in a container")
        machine.install(election)
        machine.write("scheduler/Dockerfile", dockerfile.replace("VERSION", _images.VERSION))
        follow("systemctl reload selkie", "cd scheduler", start)
        machine.until("docker logs scheduler", "the scheduler runs")

    def test_10_a_confirmed_write_and_the_recipes_survive_a_power_cut(self):
        follow("sync", "selkie kv set --wait --timeout 1m before cut")
        machine.cut_power()
        network.filter("drop")  # the value must come from the disk, and not from the other agents
        self.addCleanup(network.filter)
        machine.power_on()
        follow("systemctl start selkie")  # waits for the start that the boot has queued
        self.assertEqual(follow("selkie kv get --stale before 2>/dev/null").strip(), "cut")
        self.assertEqual(follow("systemctl show -P NRestarts selkie"), "0\n")  # Docker's bridge was there in time
        network.filter()
        follow("selkie wait --members 3 --service web --timeout 5m")
        machine.until("docker top scheduler", "sleep 9999")
        _, on_bridge = _manual.block("docs/docker.md", "sudo systemctl restart").commands
        self.assertIn("10.0.0.1", follow(on_bridge))

    def test_11_an_agent_in_a_container_keeps_a_rotated_key_and_its_store(self):
        start, wait = _manual.section("docs/docker.md", "An agent on a Docker host")
        follow("systemctl disable --now selkie", f"cp {_debian.KEY} .", _manual.block("docs/docker.md", "docker load"))
        follow(start, wait, "docker exec selkie selkie kv set --wait --timeout 1m before rotation")
        on_host1("wait", "--members", "3")
        (old,) = fingerprints()
        on_host1("keys", "install", network.key)  # a key that nobody has used yet
        (new,) = fingerprints() - {old}
        on_host1("keys", "use", new)
        on_host1("keys", "remove", old)
        self.assertEqual(follow("cat /etc/selkie-keys/cluster.key"), network.key.read_text())
        self.assertNotIn("in place", follow("docker logs selkie"))
        network.filter("drop")
        follow("docker stop selkie", "docker rm selkie", start)  # cluster.key still has the removed key
        self.assertEqual(follow("cat /etc/selkie-keys/cluster.key"), network.key.read_text())
        machine.until("docker exec selkie selkie kv get --stale before", "rotation")
        network.filter()
        follow(wait)
        machine.until("getent hosts db.service.selkie", "10.0.0.1")

    def test_12_with_dnsmasq_only_the_default_bridge_loses_the_hosts_names(self):
        """tests/systemd/slow_resolvers.py has the recipes that leave a host in this state."""
        machine.install(
            _manual.file("docs/dns.md", "/etc/dnsmasq.d/local.conf"),
            _manual.file("docs/dns.md", "/etc/dnsmasq.d/selkie.conf"),
        )
        machine.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        follow("dnsmasq --conf-dir=/etc/dnsmasq.d --no-resolv --server=10.0.0.254", "systemctl restart docker")
        _, on_network = _manual.block("docs/docker.md", "docker network create").commands
        machine.until(on_network, "10.0.0.1")
        self.assertIn("10.0.0.2", follow("docker run --rm --network apps debian:13-slim getent hosts host2.test"))
        servers = follow("docker run --rm debian:13-slim sed -n 's/^nameserver//p' /etc/resolv.conf").split()
        self.assertEqual({ipaddress.ip_address(server).is_global for server in servers}, {True})


if __name__ == "__main__":
    if "SELKIE_TEST_NETWORK" not in os.environ:
        build()
    _network.main()
