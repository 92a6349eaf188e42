"""Pods of the Kubernetes manifests become ready, and keep the key-value store through rollouts and restarts.

The test plays Kubernetes. It takes the seed, the volumes and the startup probe from the manifest, and its name server
is the headless service."""

import itertools
import json
import re
import shlex
import shutil
import signal
import unittest

import _names
import _network
from _network import _agents, _selkie

import _kv
from _credentials import Authority, write_secret

IMAGE_FILES = {"--kv-file": "/var/lib/selkie/kv", "--snapshot": "/var/lib/selkie/snapshot"}  # see scripts/image
ENTRIES = {f"key/{number:03}": 8000 * "v" for number in range(200)}


class Pods:
    """The tests that hold for both manifests."""

    def setUp(self):
        self.manifest = (_selkie.SOURCE / "packaging/kubernetes" / self.MANIFEST).read_text()
        self.flags = dict(re.findall(r"^ +- (--[\w-]+)=(.*)", self.manifest, re.M))
        self.network = self.enterContext(_network.Network())
        self.names = self.enterContext(_names.start(self.network))
        self.pods, self.addresses, self.nodes = {}, {}, {}
        self.numbers = itertools.count(1)

    def publish(self):
        self.assertIn("publishNotReadyAddresses: true", self.manifest)
        self.names.addresses[self.flags["--join"]] = " ".join(self.addresses.values())

    def add_host(self):
        address = f"10.0.0.{next(self.numbers)}"
        return self.network.add_host(f"{address}/24"), address

    def volumes(self, ordinal):
        return self.network.agents.folder / f"volumes-{ordinal}"

    def mount(self, ordinal, path):
        """Returns where a file of the container is. An emptyDir begins empty in each pod."""
        directory, name = path.rsplit("/", 1)
        volume = re.search(rf"- name: (\w+)\n +mountPath: {directory}\n", self.manifest)[1]
        source = self.volumes(ordinal) / volume
        if re.search(rf"- name: {volume}\b.*\n +emptyDir", self.manifest):
            shutil.rmtree(source, ignore_errors=True)
        source.mkdir(parents=True, exist_ok=True)
        return source / name

    def create(self, *ordinals):
        for ordinal in ordinals:
            if ordinal not in self.nodes or "hostNetwork: true" not in self.manifest:
                self.nodes[ordinal] = self.add_host()
            host, self.addresses[ordinal] = self.nodes[ordinal]
            self.publish()
            files = [f"{flag}={self.mount(ordinal, self.flags.get(flag, path))}" for flag, path in IMAGE_FILES.items()]
            flags = ("--join", self.flags["--join"], *files)
            self.pods[ordinal] = self.network.start_member(host, *flags, name=f"web-{ordinal}")

    def delete(self, *ordinals, stop_signal=signal.SIGTERM):
        for ordinal in ordinals:
            self.pods[ordinal].signal(stop_signal)
        for ordinal in ordinals:
            self.pods.pop(ordinal).exit_code()
            del self.addresses[ordinal]
        self.publish()

    def until_ready(self, *ordinals):
        probe = re.search(r"startupProbe:.*\n +exec:\n +command: \[selkie, (.*)\]", self.manifest)[1].split(", ")
        for pod in map(self.pods.get, ordinals):
            _agents.until(lambda: pod.run(*probe)[0] == 0, pod)

    def start_with_entries(self, *ordinals):
        self.create(*ordinals)
        self.until_ready(*ordinals)
        entries = [{"key": key, "value": value} for key, value in ENTRIES.items()]
        code, _, err = _kv.run(self.pods[0], "import", "--wait", "-", data=json.dumps(entries).encode())
        self.assertEqual(code, 0, err)

    def check_ready_with_entries(self, ordinal):
        self.until_ready(ordinal)
        values = _kv.values(self.pods[ordinal])
        self.assertTrue(values == ENTRIES, f"web-{ordinal} is ready with {len(values)} of {len(ENTRIES)} entries")

    def test_a_rollout_waits_for_the_store_even_with_new_volumes_and_a_slow_network(self):
        self.start_with_entries(0, 1, 2)
        self.network.filter("udp length > 600 limit rate over 300 kbytes/second drop")
        for ordinal in (2, 1, 0):
            self.delete(ordinal)
            shutil.rmtree(self.volumes(ordinal))
            self.create(ordinal)
            self.check_ready_with_entries(ordinal)

    def test_all_pods_are_killed(self):
        self.start_with_entries(0, 1, 2)
        self.delete(0, 1, 2, stop_signal=signal.SIGKILL)
        self.create(2, 1, 0)
        self.until_ready(0, 1, 2)
        _agents.until(lambda: len({len(_kv.values(pod)) for pod in self.pods.values()}) == 1)
        self.check_ready_with_entries(0)

    def test_a_rollout_of_the_only_pod(self):
        self.start_with_entries(0)
        self.delete(0)
        self.create(0)
        self.check_ready_with_entries(0)

    def test_a_pod_with_the_group_credential_is_ready_and_keeps_revocations(self):
        authority, directory = Authority(self.network.agents.folder), self.network.agents.folder
        issue, secret = re.search(r"selkie (credential new .*) >(\w+)", self.manifest).groups()
        flags = dict(flag.split("=") for flag in re.search(r"flag --key with: (.*)", self.manifest)[1].split())
        self.assertIn(f"--from-file={secret}\n", self.manifest)
        self.assertEqual(flags.pop("--credential"), self.flags["--key"].replace("cluster.key", secret))
        text = _selkie.run(*shlex.split(issue), *authority.offline)[1]
        options = ["--credential", write_secret(directory / secret, text)]
        options += [f"--service={self.flags['--service']}"] if "--service" in self.flags else []
        paths = {flag: self.flags.get(flag, path) for flag, path in IMAGE_FILES.items()} | flags

        def create():
            files = [f"{flag}={self.mount(0, path)}" for flag, path in paths.items()]
            self.pods[0] = self.network.agents.start(*options, *files, namespace=self.add_host()[0])
            return self.pods[0]

        pod = create()
        self.until_ready(0)
        code, _, err = authority.revoke(pod, "--force", "lost-laptop")
        self.assertEqual(code, 0, err)
        pod.signal(signal.SIGKILL)
        pod.exit_code()
        self.assertIn("lost-laptop", create().run("credentials")[1])

    def kill_all_with_an_empty_store(self):
        """The snapshot of the first pod then names the second, and its file says that it was synced."""
        self.create(0, 1)
        self.until_ready(0, 1)
        _agents.until(lambda: _kv.run(self.pods[0], "delete", "--wait", "absent")[0] == 0)
        peer = bytes(map(int, self.addresses[1].split(".")))
        _agents.until(lambda: any(peer in path.read_bytes() for path in self.volumes(0).glob("*/snapshot")))
        self.delete(0, 1, stop_signal=signal.SIGKILL)


class StatefulSet(Pods, unittest.TestCase):
    MANIFEST = "statefulset.yaml"

    def test_pods_that_start_in_order_do_not_wait_for_each_other(self):
        self.kill_all_with_an_empty_store()
        for ordinal in (0, 1):
            self.create(ordinal)
            self.until_ready(ordinal)


class DaemonSet(Pods, unittest.TestCase):
    MANIFEST = "daemonset.yaml"

    def test_the_last_node_becomes_ready_with_an_empty_store(self):
        self.kill_all_with_an_empty_store()
        self.create(0)
        self.until_ready(0)


if __name__ == "__main__":
    _network.main()
