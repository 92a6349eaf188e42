"""The packages for Debian: what lintian says, and their life in a Debian that systemd booted."""

import functools
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import _debian
import _selkie
from _command import call

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "upgrade"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "systemd"))
import _earlier  # noqa: E402
import _leaders  # noqa: E402
import _upgrades  # noqa: E402

CONF = "/etc/selkie/agent.conf"
SNAPSHOT = "/var/lib/selkie/snapshot"

EARLIER = "86b5a87"  # had version 0.1.0

# The settings that its package brought, and what their user made of them.
OLD_CONF = """# Settings of the agent that systemd runs: `selkie help agent` lists them.
#key /var/lib/selkie/cluster.key
#join host1
#tag role=web
"""
CHANGED_CONF = OLD_CONF.replace("#key", "key").replace("#tag role=web", "tag role=db") + "bind 127.0.0.1:7950\n"


def make_earlier(package, work, commit, version, conffile=None):
    """The same package with the program, unit and settings of an earlier version. Returns the name of its file.

    Up to version 0.6 the settings were a conffile, with the given text. Since 0.7, its own postinst copies them."""
    tree = _earlier.source(work, commit)
    _earlier.build(work / "build", tree, "selkie_program", "-DCMAKE_INSTALL_PREFIX=/usr")
    folder = work / "package"
    call("dpkg-deb", "--raw-extract", package, folder)
    shutil.copy(work / "build/selkie", folder / "usr/bin")
    unit = next(tree.glob("**/selkie.service.in")).read_text()
    next(folder.glob("**/selkie.service")).write_text(re.sub(r"@\w+@", "/usr/bin", unit))
    if conffile:
        (folder / CONF.lstrip("/")).write_text(conffile)
        (folder / "DEBIAN/conffiles").write_text(f"{CONF}\n")
    else:
        shutil.copyfile(tree / "packaging/systemd/agent.conf", folder / "usr/share/selkie/agent.conf")
        postinst = folder / "DEBIAN/postinst"
        before, after = (_selkie.SOURCE / "debian/selkie.postinst").read_text().split("#DEBHELPER#")
        generated = postinst.read_text().removeprefix(before).removesuffix(after)
        postinst.write_text((tree / "debian/selkie.postinst").read_text().replace("#DEBHELPER#", generated))
    control = folder / "DEBIAN/control"
    control.write_text(re.sub(r"^Version: .*", f"Version: {version}", control.read_text(), flags=re.M))
    call("dpkg-deb", "--build", folder, package.parent / f"earlier-{version}.deb")
    return f"earlier-{version}.deb"


@functools.cache
def make_previous(package):
    with tempfile.TemporaryDirectory() as work:
        return make_earlier(package, pathlib.Path(work), _earlier.PREVIOUS, "0.0.previous")


def remove_selkie(debian):
    """What the fixture has installed. The libraries that the package needs take its place."""
    debian.succeed("systemctl disable --now selkie; userdel selkie; rm -r /etc/selkie /var/lib/selkie")
    manifest = (_selkie.BUILD / "install_manifest_program.txt").read_text()
    debian.succeed(f"rm {' '.join(manifest.split())}; systemctl daemon-reload")
    needed = [path.name for path in Packages.folder.glob("lib*.deb") if "selkie" not in path.name]
    if needed:
        debian.succeed(f"cd /mnt && dpkg -i {' '.join(needed)}")


def download_needed(package):
    """The packages that this one needs, and that the Debian lacks."""
    for needed in call("dpkg-deb", "--field", package, "Depends").split(","):
        name = needed.split()[0]
        if not list((_debian.ROOT / "var/lib/dpkg/info").glob(f"{name}*.list")):
            call("apt-get", "-o", "APT::Sandbox::User=root", "download", name, cwd=package.parent)


def setUpModule():
    if not shutil.which("dh"):
        raise unittest.SkipTest("there is no debhelper: scripts/setup packages installs it")
    work = pathlib.Path(tempfile.mkdtemp())
    unittest.addModuleCleanup(shutil.rmtree, work)
    call(_selkie.SOURCE / "scripts/packages")
    Packages.folder = shutil.copytree(_selkie.SOURCE / "build/packages", work / "packages")


class Packages(unittest.TestCase):
    folder: pathlib.Path

    def test_lintian_has_nothing_to_say(self):
        if not shutil.which("lintian"):
            self.skipTest("there is no lintian")
        command = ["lintian", "--allow-root", "--display-info", *self.folder.glob("*.changes")]
        self.assertEqual(call(*command, stdin=subprocess.DEVNULL), "")


class Life(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _debian.prepare()
        package = next(Packages.folder.glob("selkie_*.deb"))
        cls.new = package.name
        with tempfile.TemporaryDirectory() as work:
            cls.old = make_earlier(package, pathlib.Path(work), EARLIER, "0.1.0", OLD_CONF)
        download_needed(package)

    def setUp(self):
        """A Debian without selkie."""
        self.debian = self.enterContext(_debian.Debian("", Packages.folder))
        self.assertTrue(self.debian.is_up(), self.debian.console())
        remove_selkie(self.debian)

    def succeed(self, script):
        code, output = self.debian.run(script)
        self.assertEqual(code, 0, f"{script}: {output}{self.debian.run('journalctl -u selkie')[1]}")
        return output

    def fail_to(self, script):
        code, output = self.debian.run(script)
        self.assertNotEqual(code, 0, f"{script}: {output}")

    def test_a_new_installation_waits_for_a_key(self):
        self.assertIn(CONF, self.succeed(f"dpkg -i /mnt/{self.new}").splitlines()[-1])
        self.succeed("test -d /etc/selkie/conf.d")
        self.assertEqual(self.succeed(f"cat {CONF}"), (_selkie.SOURCE / "packaging/systemd/agent.conf").read_text())
        self.fail_to("systemctl is-active selkie")
        self.fail_to("systemctl is-enabled selkie")
        self.fail_to("systemctl start selkie")
        self.debian.until("journalctl -u selkie", f"selkie keygen >{_debian.KEY}")
        self.succeed(f"selkie keygen >{_debian.KEY}")
        self.debian.until("selkie members", "self")  # systemd had gone on trying
        self.succeed(f"echo 'tag zone=a' >>{CONF} && dpkg -r selkie && dpkg -i /mnt/{self.new} && grep ^tag {CONF}")
        self.succeed("dpkg -P selkie && test ! -e /etc/selkie")
        self.succeed(f"mkdir /etc/selkie && ln -s /mounted/later {CONF} && dpkg -i /mnt/{self.new} && test -L {CONF}")

    def test_an_upgrade_keeps_settings_key_and_snapshot(self):
        self.succeed(f"dpkg -i /mnt/{self.old}")
        (self.debian.path(CONF)).write_text(CHANGED_CONF)
        self.succeed(f"selkie keygen >{_debian.KEY} && systemctl enable --now selkie")
        self.succeed(f"echo 'tag zone=a' >>{CONF} && systemctl reload selkie")
        self.assertIn("role=db zone=a", self.succeed("selkie members"))
        self.debian.until(f"test -s {SNAPSHOT} && echo there", "there")
        kept = f"sha256sum {_debian.KEY} {CONF}; stat -c '%U %a' {_debian.KEY}"
        before, process = self.succeed(kept), self.succeed("systemctl show -p MainPID selkie")

        self.succeed(f"dpkg -i /mnt/{self.new} </dev/null")
        self.assertEqual(self.succeed(kept), before)
        self.assertNotEqual(self.succeed("systemctl show -p MainPID selkie"), process)
        self.assertIn("role=db zone=a", self.succeed("selkie members"))

        self.succeed("dpkg -r selkie")
        self.fail_to("systemctl is-active selkie")
        self.assertEqual(self.succeed(kept), before)
        self.succeed(f"test -s {SNAPSHOT}")
        self.succeed(f"dpkg -i /mnt/{self.new}")
        self.assertIn("role=db zone=a", self.succeed("selkie members"))

        self.succeed("dpkg -P selkie")
        self.fail_to("systemctl is-active selkie")
        self.assertEqual(self.succeed("find /etc /var/lib -name '*selkie*' ! -path '/var/lib/dpkg/*'"), "")


class Upgrades(_upgrades.Upgrades, unittest.TestCase):
    go_on = "dpkg --configure selkie"
    setUp = Life.setUp

    @classmethod
    def setUpClass(cls):
        _debian.prepare()
        package = next(Packages.folder.glob("selkie_*.deb"))
        cls.install_new = f"dpkg -i /mnt/{package.name}"
        cls.install_previous = f"dpkg -i /mnt/{make_previous(package)}"
        download_needed(package)


class Cluster(unittest.TestCase):
    """dpkg has no input here, so it fails if it asks a question."""

    @classmethod
    def setUpClass(cls):
        _debian.prepare()
        package = next(Packages.folder.glob("selkie_*.deb"))
        cls.upgrade = f"dpkg -i /mnt/{package.name} </dev/null"
        cls.previous = make_previous(package)
        download_needed(package)

    def boot(self):
        self.network = self.enterContext(_debian.Network())
        machines, key = self.network.boot(3, Packages.folder), _selkie.run("keygen")[1]
        for machine in machines:
            remove_selkie(machine)
            machine.succeed(f"dpkg -i /mnt/{self.previous}")
            machine.write(_debian.KEY, key, 0o600)
        _leaders.start_cluster(machines)
        return machines

    def test_an_unattended_upgrade_from_the_previous_release_keeps_the_store(self):
        machines = self.boot()
        machines[2].succeed(f"echo 'tag edited=yes' >>{CONF}")  # as the manual of 0.4 said, and upgrades kept
        for machine in machines:
            machine.succeed("for n in $(seq 20); do selkie kv set --wait $(hostname)/$n $n; done")
        keys = "selkie kv list | grep -oE 'host[123]/[0-9]+' | sort -u | wc -l"
        for machine in machines:
            process = machine.succeed("systemctl show -p MainPID selkie")
            self.assertNotIn("Configuration file", machine.succeed(self.upgrade))
            self.assertNotEqual(machine.succeed("systemctl show -p MainPID selkie"), process)
            machine.succeed("selkie wait --members 3 --synced")
        for machine in machines:
            self.assertEqual(machine.succeed(keys), "60\n")
            self.assertEqual(machine.succeed("selkie kv get host3/20").strip(), "20")
        rollback = machines[2].succeed(f"dpkg -i /mnt/{self.previous} </dev/null && grep ^tag {CONF}")
        self.assertNotIn("Configuration file", rollback)

    def upgrade_leaders(self, use_recipe):
        machines = self.boot()
        voters = _leaders.Voters(self, self.network, machines, use_recipe)
        voters.disturb_the_leader(lambda leader: leader.succeed(self.upgrade))

    def test_an_upgrade_of_a_leader_with_a_supervisor(self):
        self.upgrade_leaders(_leaders.use_supervisor)

    def test_an_upgrade_of_a_leader_with_a_handler(self):
        self.upgrade_leaders(_leaders.use_handler)


if __name__ == "__main__":
    unittest.main()
