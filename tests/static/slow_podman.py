"""The container image under podman, with the commands of docs/docker.md."""

import itertools
import re
import time
import unittest

import _debian
import _manual
import _selkie
import _static
from _command import call

# What podman needs inside another container.
STORAGE = '[storage]\ndriver="vfs"\nrunroot="/run/containers/storage"\ngraphroot="/var/lib/containers/storage"\n'
CONTAINERS = """[containers]
default_ulimits=[]
default_sysctls=[]
pids_limit=0
cgroups="disabled"
keyring=false
netns="host"
volumes=["/srv:/srv"] # all machines share it
"""

# It ignores SIGTERM, and keeps recording where it runs.
SCHEDULER = """#!/bin/sh
trap '' TERM
while :; do echo {} >>/srv/runs; sleep 0.05; done
"""
MAKE_IMAGE = "tar -C image -c . | docker import --change USER=1000 --change ENV=PATH=/usr/bin:/bin - my-scheduler"


def setUpModule():
    global IMAGE
    _static.build("amd64", "arm64")
    IMAGE = _selkie.SOURCE / call(_selkie.SOURCE / "scripts/image").splitlines()[-1]
    _debian.prepare()


def with_version(text):
    return text.replace("VERSION", re.search(r"selkie-(.*)-image", IMAGE.name)[1])


class Podman(unittest.TestCase):
    def boot(self, count):
        self.network = self.enterContext(_debian.Network())
        machines = self.network.boot(count, IMAGE.parent)
        load = with_version(_manual.block("docs/docker.md", "docker load"))
        for machine in machines:
            machine.write("/etc/containers/storage.conf", STORAGE)
            machine.write("/etc/containers/containers.conf", CONTAINERS)
            machine.succeed("ln -s podman /usr/bin/docker")
            output = machine.succeed(f"cd /mnt && {load}")
            self.assertIn(with_version("Loaded image: localhost/selkie:VERSION\n"), output)
        return machines

    def test_containers_on_two_machines_form_a_cluster(self):
        start, wait = _manual.section("docs/docker.md", "An agent on a Docker host")
        machines = self.boot(2)
        for machine in machines:
            machine.succeed(f"systemctl disable --now selkie && cp {_debian.KEY} . && {start}")
        for machine in machines:
            machine.succeed(wait)
            for other in machines:
                machine.until("docker exec selkie selkie members", f"{other.address}:7946")

    def start_scheduler(self, machine):
        election, dockerfile, start = _manual.section("docs/docker.md", "A leader in a container")
        machine.write("/image/usr/local/bin/scheduler", SCHEDULER.format(machine.name), 0o755)
        machine.succeed(f"install -D /bin/busybox image/bin/sh && ln -s sh image/bin/sleep && {MAKE_IMAGE}")
        machine.install(election)
        machine.write("/scheduler/Dockerfile", with_version(dockerfile))
        machine.succeed(f"systemctl reload selkie && cd scheduler && {start}")
        self.addCleanup(machine.run, "docker stop --time 0 scheduler")  # it would delay the shutdown

    def test_a_leader_that_ignores_sigterm_never_runs_beside_its_successor(self):
        machines = {machine.name: machine for machine in self.boot(3)}
        runs = self.network.shared / "runs"
        runs.touch()
        runs.chmod(0o666)
        for machine in machines.values():
            self.start_scheduler(machine)
        for _ in range(3):
            for machine in machines.values():
                machine.succeed("selkie wait --members 3")
            runs.write_text("")
            leader = machines[machine.until("tail -n 1 /srv/runs", "host").strip()]
            leader.succeed("ip link set host0 down")
            leader.until(f"grep -v {leader.name} /srv/runs", "host")
            time.sleep(2)  # a surviving scheduler would write many more lines
            order = [name for name, _ in itertools.groupby(runs.read_text().split())]
            self.assertEqual(len(order), len(set(order)), order)
            leader.succeed("ip link set host0 up")


if __name__ == "__main__":
    unittest.main()
