"""The static program where there are no other files, and on another processor."""

import shutil
import unittest

import _static

import _names
import _network
from _network import _agents

SERVICE = "_selkie._udp.example"


def setUpModule():
    global AMD64, ARM64
    AMD64, ARM64 = _static.build("amd64", "arm64")


class Program(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.names = self.enterContext(_names.start(self.network))
        self.folder = self.network.agents.folder

    def wrap(self, command):
        """A program that runs a command with its own arguments."""
        script = self.folder / "run"
        script.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        script.chmod(0o755)
        return script

    def in_empty_root(self):
        """The program, for which the folder of the test is the root."""
        shutil.copy(AMD64, self.folder / "selkie")
        (self.folder / "etc").mkdir()
        shutil.copy("/etc/resolv.conf", self.folder / "etc")
        here = self.folder / str(self.folder).lstrip("/")  # sockets and keys have the same path in there
        here.parent.mkdir(parents=True)
        here.symlink_to("/")
        return self.wrap(f"chroot {self.folder} /selkie")

    def start(self, program, number, *flags):
        self.names.addresses[f"h{number}.example"] = f"10.0.0.{number}"
        return self.network.start_member(self.network.add_host(f"10.0.0.{number}/24"), *flags, program=program)

    def check(self, program):
        """Three members find each other by name, by records that need TCP, and by broadcast."""
        self.names.services[SERVICE] = [(7946, f"h{1 + number % 2}.example") for number in range(200)]
        first = self.start(program, 1, "--join", "lan", "--service", "web:80")
        self.start(program, 2, "--join", "h1.example")
        self.start(program, 3, "--join", f"srv:{SERVICE}")
        self.network.agree("joined through names")
        fourth = self.start(program, 4, "--join", "lan")
        self.network.agree("joined by broadcast")
        _agents.until(lambda: "web" in fourth.run("services")[1], first, fourth)

    def test_it_stays_small(self):
        self.assertLessEqual(AMD64.stat().st_size, 7_200_000)

    def test_it_needs_no_other_files(self):
        self.check(self.in_empty_root())

    @unittest.skipUnless(shutil.which("qemu-aarch64"), "there is no qemu-aarch64 (Debian: qemu-user)")
    def test_it_runs_on_arm64(self):
        self.check(self.wrap(f"qemu-aarch64 {ARM64}"))


if __name__ == "__main__":
    _static.main()
