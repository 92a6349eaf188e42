"""The first commands of the manual work in a minimal Debian that has only make. Each gets a fresh one, with this
machine's network for Debian's package archive."""

import os
import pathlib
import shutil
import tempfile
import unittest

import _debian
import _manual
import _selkie
from _command import call

# Nothing outlives the commands, and no package starts its daemon.
ENTER = """mount --bind "$1" "$1"; cd "$1"
printf '#!/bin/sh\\nexit 101\\n' >usr/sbin/policy-rc.d; chmod +x usr/sbin/policy-rc.d
mount -t proc proc proc; mount -o bind,ro proc/sys proc/sys; mount -t sysfs -o ro sysfs sys
mount -t tmpfs shm dev/shm; mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
mkdir old; pivot_root . old; umount -l /old; cd /selkie
env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive \
    JOBS="${JOBS:-$(nproc)}" sh -ec "$2"
"""


def setUpModule():
    global BARE
    if os.geteuid() != 0 or not shutil.which("mmdebstrap"):
        raise unittest.SkipTest("a fresh Debian needs root and mmdebstrap")
    BARE = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(dir=_selkie.BUILD)), "bare")
    options = ("--variant=minbase", "--dpkgopt=force-unsafe-io", '--aptopt=APT::Get::Assume-Yes "true"')
    call("mmdebstrap", *options, "--include=make", _debian.codename(), BARE)
    shutil.copy("/etc/hosts", BARE / "etc")
    (BARE / "selkie").mkdir()
    call("sh", "-c", 'git ls-files -z | tar -c --null -T - | tar -x -C "$0"', BARE / "selkie", cwd=_selkie.SOURCE)


class FirstCommands(unittest.TestCase):
    def follow(self, *commands):
        root = BARE.with_name("used")
        call("cp", "-a", BARE, root)
        self.addCleanup(shutil.rmtree, root)
        namespaces = ("--mount", "--pid", "--ipc", "--uts", "--fork", "--kill-child")
        return call("unshare", *namespaces, "sh", "-ec", ENTER, "sh", root, "\n".join(commands), input="")

    def test_demo_and_install(self):
        demo, install, _ = _manual.block("README.md", "make demo").commands
        self.follow(demo, install.removeprefix("sudo "), "selkie version")

    def test_the_tests(self):
        self.follow(_manual.block("README.md", "make demo").commands[-1])

    def test_packages(self):
        self.follow(*_manual.block("docs/getting-started.md", "make packages").commands, "selkie version")

    def test_docs(self):
        self.follow("make docs", "test -s build/docs/html/index.html")

    def test_the_python_package(self):
        tools = _manual.block("python/README.md", "apt install cmake").commands[0]
        without_pypi = _manual.block("python/README.md", "apt install python3-cffi").commands
        commands = [line.replace("apt ", "apt --no-install-recommends ") for line in (tools, *without_pypi)]
        self.follow("apt update", *commands, "cd / && selkie/venv/bin/python -c 'import selkie; selkie.Cluster'")


if __name__ == "__main__":
    unittest.main()
