"""The container image under podman, with the commands of docs/platforms.md."""

import re
import unittest

import _debian
import _manual
import _selkie
import _static
from _command import call

# What podman needs inside another container.
STORAGE = '[storage]\ndriver="vfs"\nrunroot="/run/containers/storage"\ngraphroot="/var/lib/containers/storage"\n'
CONTAINERS = '[containers]\ndefault_ulimits=[]\ndefault_sysctls=[]\npids_limit=0\ncgroups="disabled"\nkeyring=false\n'


def setUpModule():
    global IMAGE
    _static.build("amd64", "arm64")
    IMAGE = _selkie.SOURCE / call(_selkie.SOURCE / "scripts/image").splitlines()[-1]
    _debian.prepare()


class Podman(unittest.TestCase):
    def test_containers_on_two_machines_form_a_cluster(self):
        version = re.search(r"selkie-(.*)-image", IMAGE.name)[1]
        load = _manual.block("docs/platforms.md", "skopeo copy").commands[1].replace("selkie-", "/mnt/selkie-")
        *start, members = _manual.block("docs/platforms.md", "chown 65532").commands
        machines = self.enterContext(_debian.Network()).boot(2, IMAGE.parent)
        for machine in machines:
            machine.write("/etc/containers/storage.conf", STORAGE)
            machine.write("/etc/containers/containers.conf", CONTAINERS)
            machine.succeed(f"systemctl disable --now selkie && cp {_debian.KEY} .")
            script = " && ".join([load, *start]).replace("VERSION", version)
            self.assertIn(f"Loaded image: localhost/selkie:{version}\n", machine.succeed(script))
        for machine in machines:
            for other in machines:
                machine.until(members, f"{other.address}:7946")


if __name__ == "__main__":
    unittest.main()
