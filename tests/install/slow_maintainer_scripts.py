"""dpkg runs the maintainer scripts of debian/, in a package without the program. tests/packages has the real package,
which takes minutes to build."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import _selkie
from _command import call

CONF = "/etc/selkie/agent.conf"
SHIPPED = _selkie.SOURCE / "packaging/systemd/agent.conf"
CONTROL = "Package: selkie\nVersion: {}\nArchitecture: all\nMaintainer: test <test@example.org>\nDescription: test\n"

# In a mount namespace, these hide all that dpkg and the scripts would change on this machine.
EMPTY_MACHINE = """for directory in /etc /usr/share /var/lib /var/log; do mount -t tmpfs empty $directory; done
mkdir /var/lib/dpkg
PATH=$PATH:/usr/sbin:/sbin
"""


class MaintainerScripts(unittest.TestCase):
    def setUp(self):
        if not shutil.which("dpkg"):
            self.skipTest("there is no dpkg")
        if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
            self.skipTest("dpkg needs root and a mount namespace")
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.build("0.6", {CONF: SHIPPED.read_text(), "/DEBIAN/conffiles": f"{CONF}\n"})
        files = {"/usr/share/selkie/agent.conf": SHIPPED.read_text()}
        for script in "postinst", "postrm":
            files[f"/DEBIAN/{script}"] = (_selkie.SOURCE / f"debian/selkie.{script}").read_text()
        self.build("1", files)

    def build(self, version, files):
        tree = self.work / version
        (tree / "etc/selkie/conf.d").mkdir(parents=True)
        for name, text in {"/DEBIAN/control": CONTROL.format(version), **files}.items():
            file = tree / name.lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
            file.chmod(0o755 if text.startswith("#!") else 0o644)
        (tree / "DEBIAN").chmod(0o755)  # dpkg-deb insists, whatever the umask is
        call("dpkg-deb", "--build", tree)

    def succeed(self, *commands):
        script = EMPTY_MACHINE + "\n".join(commands)
        call("unshare", "--mount", "sh", "-exc", script, cwd=self.work, stdin=subprocess.DEVNULL)

    def test_reinstalling_restores_deleted_settings(self):
        self.succeed(
            "dpkg -i 0.6.deb",
            "dpkg -i 1.deb",
            "dpkg -s selkie | grep 'agent.conf .* obsolete'",  # which invites the operator to delete it
            f"rm {CONF}",
            "dpkg -i 1.deb",
            f"cmp {CONF} 1/usr/share/selkie/agent.conf",
        )

    def test_reinstalling_keeps_changed_settings_and_a_dangling_link(self):
        self.succeed("dpkg -i 1.deb", f"echo 'tag a=b' >{CONF}", "dpkg -i 1.deb", f"grep -x 'tag a=b' {CONF}")
        self.succeed("dpkg -i 1.deb", f"ln -sf /etc/later {CONF}", "dpkg -i 1.deb", f"test -L {CONF}")

    def test_purge_removes_the_state(self):
        self.succeed(
            "dpkg -i 1.deb",
            "install -D /dev/null /var/lib/selkie/cluster.key",
            "dpkg -P selkie",
            "test ! -e /var/lib/selkie",
            "test ! -e /etc/selkie",
        )

    def test_purge_empties_a_mount_point(self):
        for mount_point in "/var/lib/selkie", "/var/lib/selkie/store":
            with self.subTest(mount_point):
                self.succeed(
                    "dpkg -i 1.deb",
                    f"mkdir -p {mount_point}",
                    f"mount -t tmpfs disk {mount_point}",
                    f"touch {mount_point}/kv /var/lib/selkie/cluster.key",
                    "dpkg -P selkie",
                    'test -z "$(find /var/lib/selkie -type f)"',
                )


if __name__ == "__main__":
    unittest.main()
