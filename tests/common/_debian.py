"""A small Debian that systemd boots in a container, with selkie installed and no network. What a test changes there is
forgotten when it ends. The Debian itself stays in build/debian for the next time."""

import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import unittest

import _selkie
from _command import call

ROOT = _selkie.SOURCE / "build/debian"
PACKAGES = (
    "systemd-sysv,dbus,iproute2,procps,nodejs,python3-minimal,rpm,"
    "bind9-dnsutils,curl,dns-root-data,dnsmasq,haproxy,libnginx-mod-http-echo,nginx,systemd-resolved,unbound"
)
SERVICES = ("dnsmasq", "haproxy", "nginx", "systemd-resolved", "unbound")  # a test starts those that it needs
LOCK = pathlib.Path(tempfile.gettempdir(), "selkie-debian.lock")  # two at a time would share their control groups
DEADLINE = 60
KEY = "/var/lib/selkie/cluster.key"


def codename():
    """Of the Debian here, so that it has the libraries of selkie."""
    release = pathlib.Path("/etc/os-release").read_text()
    return re.search(r"^VERSION_CODENAME=(\w+)", release, re.M).group(1)


def make():
    new = ROOT.with_suffix(".new")
    shutil.rmtree(new, ignore_errors=True)
    call("mmdebstrap", "--variant=minbase", "--dpkgopt=force-unsafe-io", f"--include={PACKAGES}", codename(), new)
    call("systemctl", f"--root={new}", "disable", *SERVICES)
    (new / "etc/systemd/system/systemd-sysctl.service").symlink_to("/dev/null")  # those of the machine are not ours
    (new / "etc/resolv.conf").unlink(missing_ok=True)
    (new / "packages").write_text(PACKAGES)
    shutil.rmtree(ROOT, ignore_errors=True)
    new.rename(ROOT)


def is_current():
    """Is there a Debian, and with all packages?"""
    packages = ROOT / "packages"
    return packages.exists() and packages.read_text() == PACKAGES


def install():
    """Selkie and the libraries that it needs, with a key, as docs/getting-started.md says."""
    into = {**os.environ, "DESTDIR": str(ROOT)}
    call("cmake", "--install", _selkie.BUILD, "--component", "program", "--prefix", "/usr", env=into)
    for library in re.findall(r"=> (/\S+)", call("ldd", _selkie.SELKIE)):
        if not list(ROOT.glob(f"usr/lib/**/{pathlib.Path(library).name}")):
            shutil.copy(library, ROOT / "usr/lib")
    call("ldconfig", "-r", ROOT)
    call("systemd-sysusers", f"--root={ROOT}")
    key = ROOT / "new.key"
    key.write_text(call(_selkie.SELKIE, "keygen"))
    call("chroot", ROOT, "install", "-D", "-o", "selkie", "-g", "selkie", "-m", "600", "/new.key", KEY)
    key.unlink()
    call("systemctl", f"--root={ROOT}", "enable", "selkie")


def prepare():
    """Skip the tests where no container can run. With root and the tools, a Debian that cannot be made is an error."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    missing = [program for program in ("mmdebstrap", "systemd-nspawn") if not shutil.which(program)]
    if missing or os.geteuid() != 0:
        raise unittest.SkipTest(f"there is no {missing[0]}" if missing else "only root can boot a Debian")
    with open(LOCK, "a") as lock:  # no container may run while its files change
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not is_current():
            make()
        install()
    with Debian("") as debian:
        if not debian.is_up():
            raise unittest.SkipTest(f"systemd-nspawn boots nothing here: {debian.console()}")


class Debian:
    """It runs until the end of its `with` block. A folder from here can be its /mnt."""

    def __init__(self, settings, mounted=None):
        self.settings = settings
        self.mounted = mounted

    def __enter__(self):
        self.lock = open(LOCK, "a")
        fcntl.flock(self.lock, fcntl.LOCK_EX)
        (ROOT / "etc/selkie").mkdir(exist_ok=True)
        (ROOT / "etc/selkie/agent.conf").write_text(self.settings)
        self.log = ROOT.with_suffix(".log")
        command = ["systemd-nspawn", f"--directory={ROOT}", "--boot", "--volatile=overlay", "--private-network"]
        command += ["--register=no", "--keep-unit", "--resolv-conf=off", f"--machine=selkie-{os.getpid()}"]
        if self.mounted:
            command.append(f"--bind-ro={self.mounted}:/mnt")
        with open(self.log, "wb") as log:
            self.container = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env={**os.environ, "SYSTEMD_NSPAWN_API_VFS_WRITABLE": "no"},
            )
        return self

    def __exit__(self, *_):
        self.container.terminate()  # nspawn lets systemd end all
        try:
            self.container.wait(DEADLINE)
        except subprocess.TimeoutExpired:
            self.container.kill()
            self.container.wait()
        self.lock.close()

    def console(self):
        return self.log.read_text(errors="replace")[-1000:]

    def is_up(self):
        """Wait until systemd has started all."""
        deadline = time.monotonic() + DEADLINE
        while self.container.poll() is None and time.monotonic() < deadline:
            script = "grep -q nspawn /run/systemd/container && systemctl is-system-running"  # not the machine around it
            if self.run(script)[1].strip() in ("running", "degraded"):
                return True
            time.sleep(0.1)
        return False

    def first_process(self):
        """The number of its systemd, as seen from here, or None if it does not run."""
        pid = self.container.pid
        return next(iter(pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()), None)

    def path(self, path):
        """Of a file in there, as seen from here."""
        return pathlib.Path(f"/proc/{self.first_process()}/root") / path.lstrip("/")

    def run(self, script):
        """Exit code and output of commands in there."""
        first = self.first_process()
        if first is None:
            return 1, ""
        enter = ["nsenter", "--target", first, "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd"]
        done = subprocess.run(
            [*enter, "sh", "-c", script],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=DEADLINE,
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C"},
        )
        return done.returncode, done.stdout

    def until(self, script, wanted):
        """Wait until the output of commands has this text."""
        deadline = time.monotonic() + DEADLINE
        while wanted not in (output := self.run(script)[1]):
            if time.monotonic() > deadline:
                raise AssertionError(f"{script}: no {wanted!r} in {output}\n{self.run('journalctl -u selkie')[1]}")
            time.sleep(0.1)
        return output
