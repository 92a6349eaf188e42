"""The first commands of the manual work in a minimal Debian that has only make. Each test gets a fresh one."""

import os
import pathlib
import re
import shutil
import tempfile
import unittest

import _bare_debian
import _manual
import _selkie
from _bare_debian import CONTAINER, DEBIAN_12, DEBIAN_13, ROOT, USER

DEMO, INSTALL, TEST = _manual.block("README.md", "make demo").commands
LONGEST_SILENCE_S = 30
APT_SOURCES = "grep -r . /etc/apt/sources.list* /etc/apt/preferences*; ! ls /var/lib/apt/lists | grep backports"

# The good reasons for a skip, as in tests/allowed_skips.txt, which applies everywhere.
WITHOUT_ROOT = [
    r".*: only root can .*",
    r".*/agent/long_processes: .*: no right to run (setpriv|unshare) like this",
    r".*/agent/long_agent: .*: needs a mount namespace",
]
IN_A_CONTAINER = [
    r".*/(network|serf|stored)/.*: unshare .*Operation not permitted",
    r".*/python/long_package: .*: network namespaces, aiohttp or .* are missing",
    r".*/agent/long_(processes|leader_descendants|other_users): .*: no right to run unshare like this",
    r".*/agent/long_agent: .*: needs a mount namespace",
    r".*: (no IPv6 here|this machine has no address of that family)",
]


def setUpModule():
    if os.geteuid() != 0 or not shutil.which("mmdebstrap"):
        raise unittest.SkipTest("a fresh Debian needs root and mmdebstrap")


class Case(unittest.TestCase):
    def create(self, codename, **options):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=_selkie.BUILD)), "root")
        _bare_debian.create(self.root, codename, **options)

    def follow(self, account, *commands, **options):
        return _bare_debian.run(self.root, account, "\n".join(commands), **options)

    def follow_with_progress(self, account, command, **options):
        output = self.follow(account, command, **options)
        self.assertLessEqual(output.longest_silence_s, LONGEST_SILENCE_S, output.text)
        return output.text

    def demo(self, account):
        self.assertNotIn("selkie: skipping", self.follow_with_progress(account, DEMO))

    def run_tests(self, account, good_skips, **options):
        text = self.follow_with_progress(account, TEST, **options)
        everywhere = re.findall(r"^[^#\n].*", (_selkie.SOURCE / "tests/allowed_skips.txt").read_text(), re.M)
        allowed = re.compile("|".join([*everywhere, *good_skips]))
        skips = re.findall(r"^skipped: (.*)", text, re.M)
        self.assertEqual([skip for skip in skips if not allowed.fullmatch(skip)], [])
        return text

    def assert_cost(self, text, used_bytes):
        """The output of `make test` begins with the cost, which the README repeats."""
        cost = re.match(r"selkie: `make test` needs (about \d+ minutes on two fast cores, and up to ([\d.]+) GB)", text)
        self.assertIn(cost.group(1), " ".join((_selkie.SOURCE / "README.md").read_text().split()))
        self.assertLessEqual(used_bytes, float(cost.group(2)) * 1e9)


class Debian12(Case):
    """It has neither CMake 4.4 nor a backport of it."""

    def setUp(self):
        self.create(DEBIAN_12)

    def test_without_a_source_of_new_tools_both_commands_stop_with_one_message(self):
        self.follow(ROOT, "apt-get update", "apt-get install --no-install-recommends gcc cmake")
        packages = self.follow(ROOT, "dpkg --list").text
        for command in DEMO, TEST:
            text = self.follow(ROOT, f"if {command}\nthen exit 1; fi").text
            (message,) = [line for line in text.splitlines() if not line.startswith("make: ***")]
            self.assertRegex(message, r"\(cc is version 12\) and CMake 4.4 \(cmake is version 3.25.*micromamba")
        self.assertEqual(self.follow(ROOT, "dpkg --list").text, packages)
        self.assertEqual(list(self.root.glob("selkie/build/*")), [])

    @unittest.skipUnless(shutil.which("micromamba"), "there is no micromamba")
    def test_with_micromamba_and_without_clang_22(self):
        """As on Ubuntu 24.04, both tools come from conda-forge. The installed program needs neither of them."""
        _bare_debian.add_micromamba(self.root)
        (self.root / "etc/apt/preferences.d/clang").write_text("Package: clang-22\nPin: version *\nPin-Priority: -1\n")
        self.assertNotIn("selkie: skipping", self.follow(ROOT, DEMO).text)
        self.follow(ROOT, INSTALL.removeprefix("sudo "), "make clean", "cd / && selkie demo")
        self.assertNotRegex(self.follow(ROOT, "readelf -d /usr/local/bin/selkie").text, "RPATH|RUNPATH")


class Debian13(Case):
    def create(self, **options):
        super().create(DEBIAN_13, **options)

    def test_packages(self):
        self.create()
        commands = _manual.block("docs/getting-started.md", "make packages").commands
        self.follow(ROOT, *commands, "make clean", "cd / && selkie demo")

    def test_docs(self):
        self.create()
        self.follow(ROOT, "make docs", "test -s build/docs/html/index.html")

    def test_the_python_package(self):
        self.create()
        tools = _manual.block("python/README.md", "scripts/setup build").commands[:2]
        without_pypi = _manual.block("python/README.md", "apt install python3-cffi").commands
        commands = [line.replace("apt ", "apt --no-install-recommends ") for line in (*tools, *without_pypi)]
        self.follow(ROOT, *commands, "cd / && selkie/venv/bin/python -c 'import selkie; selkie.Cluster'")

    def test_as_a_user_with_sudo(self):
        self.create(with_user=True)
        before = _bare_debian.size_bytes(self.root)
        sources = self.follow(USER, APT_SOURCES).text
        self.demo(USER)
        self.assertEqual(self.follow(USER, APT_SOURCES).text, sources)
        text = self.run_tests(USER, WITHOUT_ROOT)
        self.assert_cost(text, _bare_debian.size_bytes(self.root) - before)
        self.follow(USER, INSTALL, "selkie version")
        self.assertEqual(self.follow(USER, "find . ! -user user").text, "")
        self.follow(USER, "make clean", "test ! -e build")

    def test_in_a_container_without_ipv6(self):
        """The first step of `make test` needs the network. The rest is a second run, which must not."""
        self.create()
        self.demo(CONTAINER)
        self.follow_with_progress(CONTAINER, "scripts/setup test")
        text = self.run_tests(CONTAINER, IN_A_CONTAINER, has_network=False)
        self.assertNotRegex(text, r"(?m)^(Get|Hit|Ign|Err):\d|^selkie: (installing|unpacking)")


if __name__ == "__main__":
    unittest.main()
