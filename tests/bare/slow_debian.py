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

# The good reasons for a skip, as in tests/allowed_skips.txt, which applies everywhere.
WITHOUT_ROOT = [
    r".*: only root can .*",
    r".*/agent/long_processes: .*: no right to run (setpriv|unshare) like this",
    r".*/agent/long_agent: .*: needs a mount namespace",
]
IN_A_CONTAINER = [
    r".*/(network|serf|stored)/.*: unshare .*Operation not permitted",
    r".*/python/long_package: .*: network namespaces, aiohttp or .* are missing",
    r".*/agent/long_processes: .*: no right to run unshare like this",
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
    def setUp(self):
        self.create(DEBIAN_12)

    def test_demo_and_install(self):
        self.demo(ROOT)
        self.follow(ROOT, INSTALL.removeprefix("sudo "), "selkie version")

    def test_the_tests(self):
        before = _bare_debian.size_bytes(self.root)
        text = self.run_tests(ROOT, [])
        self.assert_cost(text, _bare_debian.size_bytes(self.root) - before)

    def test_packages(self):
        self.follow(ROOT, *_manual.block("docs/getting-started.md", "make packages").commands, "selkie version")

    def test_docs(self):
        self.follow(ROOT, "make docs", "test -s build/docs/html/index.html")

    def test_the_python_package(self):
        tools = _manual.block("python/README.md", "apt install cmake").commands[0]
        without_pypi = _manual.block("python/README.md", "apt install python3-cffi").commands
        commands = [line.replace("apt ", "apt --no-install-recommends ") for line in (tools, *without_pypi)]
        self.follow(ROOT, "apt update", *commands, "cd / && selkie/venv/bin/python -c 'import selkie; selkie.Cluster'")


class Debian13(Case):
    def test_as_a_user_with_sudo(self):
        self.create(DEBIAN_13, with_user=True)
        before = _bare_debian.size_bytes(self.root)
        self.demo(USER)
        text = self.run_tests(USER, WITHOUT_ROOT)
        self.assert_cost(text, _bare_debian.size_bytes(self.root) - before)
        self.follow(USER, INSTALL, "selkie version")
        self.assertEqual(self.follow(USER, "find . ! -user user").text, "")
        self.follow(USER, "make clean", "test ! -e build")

    def test_in_a_container_without_ipv6(self):
        """The first step of `make test` needs the network. The rest is a second run, which must not."""
        self.create(DEBIAN_13)
        self.demo(CONTAINER)
        self.follow_with_progress(CONTAINER, "scripts/setup test")
        text = self.run_tests(CONTAINER, IN_A_CONTAINER, has_network=False)
        self.assertNotRegex(text, r"(?m)^(Get|Hit|Ign|Err):\d|^selkie: (installing|unpacking)")


if __name__ == "__main__":
    unittest.main()
