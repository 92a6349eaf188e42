"""The RPM in a Debian that systemd booted: a cluster with its unit, an upgrade, and its removal. The
tar archive has the same files."""

import pathlib
import re
import shutil
import sys
import tempfile
import unittest

import _debian
import _manual
import _selkie
import _static
from _command import call

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "upgrade"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "systemd"))
import _earlier  # noqa: E402
import _upgrades  # noqa: E402

FOLDER = _selkie.SOURCE / "build/static"
CONF = "/etc/selkie/agent.conf"
SETTINGS = f"key {_debian.KEY}\nbind 127.0.0.1\ntag role=web\n"
OTHER = f"""systemd-run --unit other --property User=selkie --property RuntimeDirectory=other selkie agent \
--key {_debian.KEY} --bind 127.0.0.2 --join 127.0.0.1 --name other --socket /run/other/agent.sock"""


def setUpModule():
    global RPM
    _static.build("amd64")
    _debian.prepare()
    written = call(_selkie.SOURCE / "scripts/pack")
    RPM = "/mnt/" + re.search(r"\S+\.rpm", written).group()


def make_previous(work, folder):
    """An RPM with the program and the scripts of the previous release. Returns its path."""
    tree = _earlier.source(work, _earlier.PREVIOUS)
    content = work / "content"
    content.mkdir()
    call("tar", "-C", content, "--strip-components=1", "-xf", FOLDER / f"selkie-{RPM.split('-')[1]}-linux-amd64.tar.gz")
    shutil.copy(_earlier.previous() / "bin/selkie", content / "usr/bin")
    macros = ("version 0.0.previous", f"content {content}", f"_topdir {work}", f"_rpmdir {folder}")
    call("rpmbuild", "-bb", *(f"--define={macro}" for macro in macros), tree / "packaging/rpm/selkie.spec")
    return next(folder.glob("*/*.rpm"))


class Rpm(unittest.TestCase):
    def setUp(self):
        """A Debian without selkie."""
        self.debian = self.enterContext(_debian.Debian("", FOLDER))
        self.assertTrue(self.debian.is_up(), self.debian.console())
        self.succeed("systemctl disable --now selkie; userdel selkie; rm -r /etc/selkie /var/lib/selkie")
        manifest = (_selkie.BUILD / "install_manifest_program.txt").read_text()
        self.succeed(f"rm {' '.join(manifest.split())}; systemctl daemon-reload")

    def succeed(self, script):
        code, output = self.debian.run(script)
        self.assertEqual(code, 0, f"{script}: {output}{self.debian.run('journalctl -u selkie -u other')[1]}")
        return output

    def test_the_archive_replaces_the_program_and_keeps_the_settings_and_the_key(self):
        version = RPM.split("-")[1]
        recipe = "cd /mnt\n" + _manual.block("docs/platforms.md", "archive=").replace("VERSION", version)
        self.succeed(recipe)
        self.succeed(f"test -s {CONF} && selkie keygen >{_debian.KEY} && echo older >/usr/bin/selkie")
        self.debian.path(CONF).write_text(SETTINGS)
        self.succeed(recipe)
        self.assertEqual(self.debian.path(CONF).read_text(), SETTINGS)
        self.succeed("systemctl enable --now selkie && selkie members")

    def test_its_life(self):
        self.succeed(f"rpm --force-debian --nodeps --install {RPM}")
        self.assertIn("systemd", self.succeed("rpm --query --requires selkie"))
        self.succeed("grep -q libsodium /usr/share/doc/selkie/NOTICES.txt")
        self.assertNotEqual(self.debian.run("systemctl is-enabled selkie")[0], 0)
        self.debian.path(CONF).write_text(SETTINGS)
        self.succeed(f"selkie keygen >{_debian.KEY}")
        self.succeed("systemctl enable --now selkie")
        self.succeed(OTHER)
        self.succeed("selkie wait --members 2")

        process = self.succeed("systemctl show -p MainPID selkie")
        self.succeed(f"rpm --force-debian --nodeps --upgrade --force {RPM}")
        self.debian.until("selkie members", "role=web")  # with the settings from before
        self.assertNotEqual(self.succeed("systemctl show -p MainPID selkie"), process)

        self.succeed("rpm --erase selkie")
        self.assertNotEqual(self.debian.run("systemctl is-active selkie")[0], 0)
        self.succeed(f"test -s {_debian.KEY}")


class Upgrades(_upgrades.Upgrades, unittest.TestCase):
    go_on = "selkie validate && systemctl restart selkie"
    setUp, succeed = Rpm.setUp, Rpm.succeed

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir=FOLDER)))
        with tempfile.TemporaryDirectory() as work:
            previous = make_previous(pathlib.Path(work), folder).relative_to(FOLDER)
        upgrade = "rpm --force-debian --nodeps --upgrade --force"
        cls.install_new, cls.install_previous = f"{upgrade} {RPM}", f"{upgrade} /mnt/{previous}"


if __name__ == "__main__":
    unittest.main()
