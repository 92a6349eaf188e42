"""Debian 13 under QEMU, with its own kernel, udev, DHCP, systemd-resolved and Docker. It is host3 at 10.0.0.3, on the
switch of a `_network.Network`, which has no way out. The processor is emulated, so it runs anywhere, but slowly.

The Debian stays in build/machine/root for the next run, and the console's output in build/machine/console."""

import contextlib
import shlex
import subprocess
import time

import _debian
import _images
from _command import call

PROGRAMS = ("qemu-system-x86_64", "dnsmasq", "mkfs.ext4", "ssh")
ROOT = _images.DIRECTORY / "root"
CONSOLE = _images.DIRECTORY / "console"
LOGIN_KEY = ROOT / "root/.ssh/login"
ADDRESS, MAC = "10.0.0.3", "52:54:00:00:00:03"
PACKAGES = (
    "linux-image-cloud-amd64,tiny-initramfs,systemd-sysv,systemd-resolved,udev,dbus,iproute2,procps,openssh-server,"
    "sudo,nginx,curl,bind9-dnsutils,ca-certificates,docker.io,docker-cli,docker-compose,busybox-static,apparmor,ufw,"
    "dnsmasq-base,"
    "libuv1t64,libsodium23,libjansson4,libhttp-parser2.9,libllhttp9.2"  # for a package from Debian 12 or 13
)
FILES = {
    "etc/hostname": "host3\n",
    "etc/hosts": "127.0.0.1 localhost\n127.0.1.1 host3\n",
    "etc/apt/sources.list": "",
    "etc/ssh/sshd_config.d/quick.conf": "UsePAM no\n",
    "etc/systemd/network/lan.network": "[Match]\nName=en* eth*\n[Network]\nDHCP=ipv4\n[DHCPv4]\nUseDomains=yes\n",
    "etc/systemd/resolved.conf": "[Resolve]\nFallbackDNS=\n",
}
UNUSED_UNITS = ("apt-daily.timer", "apt-daily-upgrade.timer", "getty.target", "systemd-logind", "e2scrub_reap")
SLOW_UNITS = ("docker.service", "docker.socket", "containerd", "apparmor")  # a test enables those that it needs
KERNEL_OPTIONS = (
    "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet",
    "norandmaps",  # with random addresses, QEMU translates the libraries anew for each process
    "mitigations=off lsm=capability,apparmor cryptomgr.notests init_on_alloc=0",  # these save time, like the next
    "systemd.condition_needs_update=0 systemd.ssh_auto=0",
    "tsc=reliable nowatchdog no_timer_check systemd.default_timeout_start_sec=600",  # a busy host causes no timeouts
)
DHCP_AND_DNS = (
    "dnsmasq --keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --domain=test "
    f"--leasefile-ro --dhcp-authoritative --dhcp-range=10.0.0.0,static --dhcp-host={MAC},{ADDRESS},host3,infinite "
    "--host-record=host1.test,10.0.0.1 --host-record=host2.test,10.0.0.2"
)
SSH_OPTIONS = (
    "IdentitiesOnly=yes IdentityAgent=none BatchMode=yes LogLevel=error StrictHostKeyChecking=no "
    "UserKnownHostsFile=/dev/null KexAlgorithms=curve25519-sha256 ConnectTimeout=60 "
    "ControlMaster=auto ControlPersist=yes ControlPath=/run/machine.ssh"  # a login costs the emulator a second
)


def configure(root):
    for path, text in FILES.items():
        (root / path).write_text(text)
    key = root / LOGIN_KEY.relative_to(ROOT)
    key.parent.mkdir(exist_ok=True)
    call("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    key.with_suffix(".pub").rename(key.with_name("authorized_keys"))
    call("ln", "-sf", "../run/systemd/resolve/stub-resolv.conf", root / "etc/resolv.conf")
    call("chroot", root, "systemctl", "enable", "systemd-networkd")
    call("chroot", root, "systemctl", "mask", *UNUSED_UNITS)
    call("chroot", root, "systemctl", "disable", *SLOW_UNITS)


def build():
    """It downloads packages, so call it before the test enters its own network."""
    _images.DIRECTORY.mkdir(exist_ok=True)
    _debian.make_tree(ROOT, _images.DEBIAN_13, PACKAGES, configure)


class VirtualMachine(_debian.Machine, contextlib.ExitStack):
    """It starts with a new disk, which has the files of ROOT."""

    name = "host3"
    deadline_s = 600
    poll_s = 2

    def start(self, network):
        self.disk = _images.DIRECTORY / "disk"
        self.disk.unlink(missing_ok=True)
        call("mkfs.ext4", "-q", "-d", ROOT, self.disk, "4G")
        self.callback(self.disk.unlink)
        # Without a MAC address of its own, the bridge would change it whenever it gains a port.
        call("ip", "link", "set", network.prefix, "address", "52:54:00:00:00:fe")
        call("ip", "address", "add", "10.0.0.254/24", "dev", network.prefix)
        call("ip", "link", "set", "lo", "up")
        call("ip", "tuntap", "add", "tap0", "mode", "tap")
        call("ip", "link", "set", "tap0", "up", "master", network.prefix)
        self.callback(self.enter_context(subprocess.Popen(DHCP_AND_DNS.split())).kill)
        self.callback(self.cut_power)
        self.power_on()

    def power_on(self):
        command = "qemu-system-x86_64 -accel tcg -smp 1 -m 1536 -nodefaults -display none -no-reboot".split()
        command += ["-kernel", ROOT / "vmlinuz", "-append", " ".join(KERNEL_OPTIONS)]
        command += ["-drive", f"file={self.disk},format=raw,if=none,id=disk,cache=unsafe"]
        command += ["-device", "nvme,drive=disk,serial=1"]  # the kernel needs no initramfs for this driver
        command += ["-netdev", "tap,id=lan,ifname=tap0,script=no,downscript=no"]
        command += ["-device", f"virtio-net,netdev=lan,mac={MAC},romfile="]
        command += ["-device", "virtio-rng", "-serial", f"file:{CONSOLE}"]
        self.qemu = subprocess.Popen(command, stdin=subprocess.DEVNULL)
        deadline = time.monotonic() + self.deadline_s
        while self.run("true")[0] != 0:
            if self.qemu.poll() is not None or time.monotonic() > deadline:
                raise AssertionError(f"the machine has not booted: {CONSOLE.read_text(errors='replace')[-2000:]}")
            time.sleep(self.poll_s)

    def cut_power(self):
        """The machine loses its page cache, but no write that has reached its disk."""
        self.qemu.kill()
        self.qemu.wait()
        self.ssh("-O", "exit")

    def shut_down(self):
        self.succeed("systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
        self.qemu.wait(self.deadline_s)
        self.cut_power()

    def ssh(self, *arguments):
        options = [f"-o{option}" for option in SSH_OPTIONS.split()]
        command = ["ssh", "-F", "/dev/null", "-i", LOGIN_KEY, *options, f"root@{ADDRESS}", *arguments]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(command, text=True, timeout=self.deadline_s, **streams)
        return done.returncode, done.stdout

    def run(self, script):
        """Exit status and output of commands in /root. The first command that fails ends them."""
        return self.ssh(f"set -e\n{script}")

    def write(self, path, text, mode=0o644):
        self.succeed(f"printf %s {shlex.quote(text)} | install -D -m {mode:o} /dev/stdin {path}")
