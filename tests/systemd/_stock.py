"""Containers that are closer to a new Debian than those of _debian.py: they have no resolver and no firewall yet. apt
has such packages in its cache, so a recipe can install them without a network."""

import _debian
import _leaders
import _selkie
from _command import call

ROOT = _selkie.SOURCE / "build/debian-stock"
PACKAGES = "systemd-sysv,dbus,iproute2,procps,sudo,bind9-dnsutils,dnsmasq-base,ifupdown,isc-dhcp-client"
AVAILABLE = ("dnsmasq", "resolvconf", "systemd-resolved", "network-manager", "firewalld")  # after a change, delete ROOT
APT_SETTINGS = 'APT::Get::Assume-Yes "true";\nAPT::Install-Recommends "false";\nDpkg::Use-Pty "false";\n'


def download_packages(root):
    (root / "etc/apt/apt.conf.d/unattended").write_text(APT_SETTINGS)
    call("chroot", root, "debconf-set-selections", input="debconf debconf/frontend select Noninteractive\n")
    call("chroot", root, "apt-get", "update")
    for package in AVAILABLE:  # one at a time, because some of them conflict
        call("chroot", root, "apt-get", "install", "--download-only", package)


def prepare():
    _debian.prepare(ROOT, PACKAGES, download_packages)


def boot_cluster(case):
    """host1 and host2, which run until the end of the test."""
    machines = case.enterContext(_debian.Network()).boot(2, root=ROOT)
    for machine in machines:
        machine.deadline_s = 300  # for apt, beside other tests
    _leaders.start_cluster(machines)
    return machines
