"""The container image: members run with its files, as its user and in its environment."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import _selkie
import _static
from _command import call

import _network

KEY = "var/lib/selkie/cluster.key"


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

    def start(self, *command):
        enter = ["/usr/sbin/chroot", f"--userspec={self.user}:{self.process['user']['gid']}", self.root]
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

    def test_it_has_the_notices_of_its_libraries(self):
        notices = (Container(self.folder / "amd64", "amd64").root / "usr/share/doc/selkie/NOTICES.txt").read_text()
        for holder in ("Rich Felker", "libuv project contributors", "Frank Denis", "Petri Lehtinen", "Joyent"):
            self.assertIn(holder, notices)

    def test_the_other_processor_has_its_program(self):
        container = Container(self.folder / "arm64", "arm64")
        self.assertTrue((container.root / "usr/bin/selkie").read_bytes() == ARM64.read_bytes())


if __name__ == "__main__":
    _static.main()
