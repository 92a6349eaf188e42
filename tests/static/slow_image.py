"""The container image: members run with its files, as its user and in its environment."""

import json
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import unittest

import _selkie
import _static
from _command import call
from _credentials import Authority

import _grpc
import _network
import _tls_checks

KEY = "var/lib/selkie/cluster.key"
CA_BUNDLE = "etc/ssl/certs/ca-certificates.crt"
POD_NETWORK = """ip link add eth0 type veth peer name eth1; ip address add 10.0.0.1/24 dev eth0
for device in lo eth0 eth1; do ip link set $device up; done"""


def setUpModule():
    global IMAGE, ARM64
    for program in ("skopeo", "umoci"):
        if not shutil.which(program):
            raise unittest.SkipTest(f"there is no {program}")
    _, ARM64 = _static.build("amd64", "arm64")
    IMAGE = _selkie.SOURCE / call(_selkie.SOURCE / "scripts/image").splitlines()[-1]


class Container:
    """What a container runtime makes of the image: a folder with its files, and how its program is called."""

    def __init__(self, folder, architecture):
        image = f"{folder}-image:x"
        call("skopeo", "--override-arch", architecture, "copy", f"oci-archive:{IMAGE}", f"oci:{image}")
        call("umoci", "unpack", "--image", image, folder)
        self.root = folder / "rootfs"
        self.process = json.loads((folder / "config.json").read_text())["process"]
        self.user = self.process["user"]["uid"]

    def start(self, *command, user=None, groups=""):
        user = user or f"{self.user}:{self.process['user']['gid']}"
        enter = ["/usr/sbin/chroot", f"--userspec={user}", f"--groups={groups}", self.root]
        environment = dict(variable.split("=", 1) for variable in self.process["env"])
        return subprocess.Popen([*enter, *command], env=environment)


class Image(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_members_find_each_other(self):
        _network.run("ip", "link", "set", "lo", "up")
        key = _selkie.run("keygen")[1]
        containers = [Container(self.folder / str(number), "amd64") for number in (1, 2, 3)]
        for number, container in enumerate(containers, 1):
            (container.root / KEY).write_text(key)
            (container.root / KEY).chmod(0o600)
            shutil.chown(container.root / KEY, container.user)
            settings = f"--key /{KEY} --bind 127.0.0.{number} --join 127.0.0.1 --name member-{number}"
            agent = container.start(*container.process["args"], *settings.split())
            self.addCleanup(agent.wait)
            self.addCleanup(agent.terminate)
        for container in containers:
            self.assertEqual(container.start("selkie", "wait", "--members", "3", "--timeout", "120s").wait(), 0)

    def test_it_takes_a_credential_and_keeps_revocations_in_its_state_directory(self):
        _network.run("ip", "link", "set", "lo", "up")
        authority, container = Authority(self.folder), Container(self.folder / "1", "amd64")
        shutil.chown(shutil.copy(authority.issue("web-1"), container.root / "credential"), container.user)
        (container.root / "line").write_text(authority.revocation("db-1"))
        agent = container.start(*container.process["args"], "--credential", "/credential", "--bind", "127.0.0.1")
        self.addCleanup(agent.wait)
        self.addCleanup(agent.terminate)
        self.assertEqual(container.start("selkie", "wait", "--members", "1", "--timeout", "120s").wait(), 0)
        self.assertEqual(container.start("selkie", "revoke", "--import", "/line").wait(), 0)
        self.assertIn("db-1", (container.root / "var/lib/selkie/snapshot.revocations").read_text())

    @_grpc.needed
    def test_https_and_grpc_checks_verify_certificates_with_its_bundle(self):
        container, servers = Container(self.folder / "1", "amd64"), _tls_checks.Servers(self, self.folder)
        bundle = container.root / CA_BUNDLE
        self.assertGreater(len(ssl.create_default_context(cafile=bundle).get_ca_certs()), 100)
        checks = [servers.https(), servers.grpc()]
        agent = container.start(*container.process["args"], "--bind", "127.0.0.1", *_tls_checks.FLAGS)
        self.addCleanup(agent.wait)
        self.addCleanup(agent.terminate)
        self.assertEqual(container.start("selkie", "wait", "--members", "1", "--timeout", "120s").wait(), 0)
        for check in checks:  # no public authority has signed their certificates
            self.assertRegex(_tls_checks.result(check), "^critical: .*issuer")
        bundle.write_text(bundle.read_text() + servers.authority.read_text())
        for check in checks:
            self.assertRegex(_tls_checks.result(check), "^passing")

    def test_it_has_the_notices_of_its_libraries(self):
        docs = Container(self.folder / "amd64", "amd64").root / "usr/share/doc"
        notices = (docs / "selkie/NOTICES.txt").read_text()
        for holder in ("Rich Felker", "libuv project contributors", "Frank Denis", "Petri Lehtinen", "Joyent"):
            self.assertIn(holder, notices)
        self.assertRegex(notices, r"(?s)= nghttp2 \d.*Tatsuhiro Tsujikawa.*= OpenSSL \d.*END OF TERMS AND CONDITIONS")
        self.assertIn("Mozilla Public License", (docs / "ca-certificates/copyright").read_text())

    def test_the_only_pod_of_the_stateful_set_starts_and_shares_its_socket(self):
        manifest = (_selkie.SOURCE / "packaging/kubernetes/statefulset.yaml").read_text()
        user, group, shared = (re.findall(rf"{key}: (\d+)", manifest)[-1] for key in ("AsUser", "AsGroup", "fsGroup"))
        flags = re.findall(r"^ +- (--.*)", manifest, re.M)
        probe = re.search(r"\[(selkie, wait.*)\]", manifest)[1].split(", ")
        _network.run("sh", "-ec", POD_NETWORK)
        self.addCleanup(_network.run, "ip", "link", "delete", "eth0")
        pod = Container(self.folder / "pod", "amd64")
        (pod.root / "etc/selkie").mkdir(parents=True)
        (pod.root / "etc/hosts").write_text("10.0.0.1 web\n")
        (pod.root / "etc/selkie/cluster.key").write_text(_selkie.run("keygen")[1])
        (pod.root / "var/lib/selkie-store").mkdir()
        volumes = {"etc/selkie/cluster.key": 0o440, "run/selkie": 0o2777, "var/lib/selkie-store": 0o2775}
        for volume, mode in volumes.items():  # as the kubelet mounts them
            shutil.chown(pod.root / volume, 0, int(shared))
            (pod.root / volume).chmod(mode)

        def start(*command):
            return pod.start(*command, user=f"{user}:{group}", groups=shared)

        agent = start("selkie", "agent", *flags)
        self.addCleanup(agent.wait)
        self.addCleanup(agent.terminate)
        self.assertTrue(any(start(*probe).wait() == 0 for _ in range(30)))
        self.assertEqual(pod.start("selkie", "members", user="1000:1000", groups=shared).wait(), 0)
        self.assertEqual(pod.start("selkie", "members", user="1000:1000").wait(), 1)
        self.assertEqual(start("selkie", "leave").wait(), 0)
        self.assertEqual(agent.wait(), 0)
        self.assertTrue((pod.root / "var/lib/selkie/snapshot").exists())
        self.assertTrue((pod.root / "var/lib/selkie-store/kv.lock").exists())

    def test_the_other_processor_has_its_program(self):
        container = Container(self.folder / "arm64", "arm64")
        self.assertTrue((container.root / "usr/bin/selkie").read_bytes() == ARM64.read_bytes())

    def test_docker_finds_a_tag_for_each_processor(self):
        """Like `docker load`, skopeo's transport docker-archive reads only manifest.json."""
        tag = "localhost/selkie:" + re.search(r"selkie-(.*)-image", IMAGE.name)[1]
        for name, architecture in (tag, "amd64"), (f"{tag}-arm64", "arm64"):
            config = json.loads(call("skopeo", "inspect", "--config", f"docker-archive:{IMAGE}:{name}"))
            self.assertEqual(config["architecture"], architecture)


if __name__ == "__main__":
    _static.main()
