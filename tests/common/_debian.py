"""A small Debian that systemd boots in a container, with selkie installed and no network. What a test changes there
survives a reboot, and is forgotten when the test ends. The Debian itself stays in build/debian for the next time.
`Network` connects several such machines."""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

import _selkie
from _command import call

ROOT = _selkie.SOURCE / "build/debian"
PACKAGES = (
    "systemd-sysv,dbus,polkitd,iproute2,iputils-ping,procps,nodejs,python3-minimal,rpm,podman,crun,catatonit,"
    "busybox-static,cron,redis-server,"
    "bind9-dnsutils,curl,dns-root-data,dnsmasq,haproxy,libnginx-mod-http-echo,nginx,systemd-resolved,unbound"
)
# A test starts those that it needs.
SERVICES = ("cron", "dnsmasq", "haproxy", "nginx", "redis-server", "systemd-resolved", "unbound")
SERVICES += ("podman", "podman.socket", "podman-restart", "podman-auto-update", "podman-auto-update.timer")
DEADLINE = 60
KEY = "/var/lib/selkie/cluster.key"
REBOOT = 133  # the exit status of systemd-nspawn

# In a mount namespace of its own: DISK, ROOT, the control groups, `--`, and the arguments of systemd-nspawn.
BOOT = """disk=$1 root=$2; shift 2
while [ "$1" != -- ]; do echo $$ >"$1/cgroup.procs"; shift; done; shift
mount -t tmpfs run /run
mount -t overlay overlay -o "lowerdir=$root,upperdir=$disk/upper,workdir=$disk/work" "$disk/root"
exec systemd-nspawn --directory="$disk/root" --boot --register=no --keep-unit --resolv-conf=off "$@"
"""

# Nothing is ordered after it, so the network can come late.
ADDRESS_UNIT = """[Unit]
Before=network.target
[Service]
Type=exec
RemainAfterExit=yes
ExecStart=sh -c 'sleep $(cat /etc/network-delay); ip address add {}/24 brd + dev host0; ip link set host0 up'
"""


def codename():
    """Of the Debian here, so that it has the libraries of selkie."""
    release = pathlib.Path("/etc/os-release").read_text()
    return re.search(r"^VERSION_CODENAME=(\w+)", release, re.M).group(1)


def make_tree(root, release, packages, configure=None):
    """Install a minimal Debian into a directory, unless an earlier run has done so with the same packages."""
    record = root / "packages"
    if record.exists() and record.read_text() == packages:
        return
    new = root.with_suffix(".new")
    shutil.rmtree(new, ignore_errors=True)
    call("mmdebstrap", "--variant=minbase", "--dpkgopt=force-unsafe-io", f"--include={packages}", release, new)
    if configure:
        configure(new)
    (new / record.name).write_text(packages)
    shutil.rmtree(root, ignore_errors=True)
    new.rename(root)


def disable_services(root):
    call("systemctl", f"--root={root}", "disable", *SERVICES)


def configure_container(root, configure):
    configure(root)
    (root / "etc/systemd/system/systemd-sysctl.service").symlink_to("/dev/null")  # those of the machine are not ours
    (root / "etc/resolv.conf").unlink(missing_ok=True)


def install(root):
    """Selkie and the libraries that it needs, with a key, as docs/getting-started.md says."""
    into = {**os.environ, "DESTDIR": str(root)}
    call("cmake", "--install", _selkie.BUILD, "--component", "program", "--prefix", "/usr", env=into)
    for library in re.findall(r"=> (/\S+)", call("ldd", _selkie.SELKIE)):
        if not list(root.glob(f"usr/lib/**/{pathlib.Path(library).name}")):
            shutil.copy(library, root / "usr/lib")
    call("ldconfig", "-r", root)
    call("systemd-sysusers", f"--root={root}")
    key = root / "new.key"
    key.write_text(call(_selkie.SELKIE, "keygen"))
    call("chroot", root, "install", "-D", "-o", "selkie", "-g", "selkie", "-m", "600", "/new.key", KEY)
    key.unlink()
    call("systemctl", f"--root={root}", "enable", "selkie")


def prepare(root=ROOT, packages=PACKAGES, configure=disable_services):
    """Skip the tests where no container can run. With root and the tools, a Debian that cannot be made is an error."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    missing = [program for program in ("mmdebstrap", "systemd-nspawn") if not shutil.which(program)]
    if missing or os.geteuid() != 0:
        raise unittest.SkipTest(f"there is no {missing[0]}" if missing else "only root can boot a Debian")
    with open(root.with_suffix(".lock"), "a") as lock:  # no container may run while its files change
        fcntl.flock(lock, fcntl.LOCK_EX)
        make_tree(root, codename(), packages, lambda new: configure_container(new, configure))
        install(root)
    with Debian("", root=root) as debian:
        if not debian.is_up():
            raise unittest.SkipTest(f"systemd-nspawn boots nothing here: {debian.console()}")


def make_control_groups(name):
    """Below those of this process, in the hierarchies that systemd manages. Two machines must not share them.
    systemd-nspawn copies the path from one hierarchy to the other, so both have the same name."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    mounts = {"name=systemd": "systemd", "": "unified"} if "name=systemd" in paths else {"": ""}
    parents = [pathlib.Path("/sys/fs/cgroup", mount, paths.get(key, "")[1:]) for key, mount in mounts.items()]
    groups = [parent / name for parent in parents if parent.exists()]
    for group in groups:
        group.mkdir()
    return groups


def remove_control_group(group):
    """The kernel needs a moment to end the processes of a machine that was killed."""
    deadline = time.monotonic() + DEADLINE
    while os.path.exists(group) and time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)
        time.sleep(0.02)


class Machine:
    """What tests do on any machine with systemd. A subclass has `name`, `run` and `write`."""

    deadline_s = DEADLINE
    poll_s = 0.1

    def succeed(self, script):
        code, output = self.run(script)
        if code != 0:
            raise AssertionError(f"{self.name}: {script}: {output}{self.run('journalctl -n 40')[1]}")
        return output

    def install(self, *blocks):
        """Save files of the manual where it says."""
        for block in blocks:
            self.write(block.path, block, 0o755 if block.startswith("#!") else 0o644)
        self.succeed("systemctl daemon-reload")

    def until(self, script, wanted):
        """Wait until the output of commands has this text."""
        deadline = time.monotonic() + self.deadline_s
        while wanted not in (output := self.run(script)[1]):
            if time.monotonic() > deadline:
                raise AssertionError(f"{script}: no {wanted!r} in {output}\n{self.run('journalctl -u selkie')[1]}")
            time.sleep(self.poll_s)
        return output


class Debian(Machine):
    """It runs until the end of its `with` block. A folder from here can be its /mnt."""

    def __init__(self, settings, mounted=None, name="selkie-test", network=None, root=ROOT):
        self.name, self.network, self.mounted, self.root = name, network, mounted, root
        self.files = {"/etc/selkie/agent.conf": settings}  # what its disk has before the first boot

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            fcntl.flock(stack.enter_context(open(self.root.with_suffix(".lock"), "a")), fcntl.LOCK_SH)
            self.disk = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
            self.log = self.disk / "console"
            self.format_disk()
            self.power_on()
            stack.callback(self.power_off)
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stack.close()

    def format_disk(self):
        """While the machine is off. It forgets all that has happened to it."""
        for directory in ("upper", "work", "root"):
            shutil.rmtree(self.disk / directory, ignore_errors=True)
            (self.disk / directory).mkdir()
        for path, text in self.files.items():
            file = self.disk / "upper" / path.lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)

    def power_on(self):
        self.groups = make_control_groups(f"selkie-{self.disk.name}")
        command = ["unshare", "--mount", "sh", "-ec", BOOT, "sh", self.disk, self.root, *self.groups, "--"]
        command += [f"--machine={self.name}", "--private-network"]
        if self.mounted:
            command.append(f"--bind-ro={self.mounted}:/mnt")
        if self.network:
            command = [*self.network.enter, *command, "--network-bridge=br0", f"--bind={self.network.shared}:/srv"]
        with open(self.log, "wb") as log:
            self.container = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env={**os.environ, "SYSTEMD_NSPAWN_API_VFS_WRITABLE": "no"},
            )

    def power_off(self):
        self.container.terminate()  # nspawn lets systemd end all
        try:
            self.container.wait(DEADLINE)
        except subprocess.TimeoutExpired:
            os.kill(int(self.first_process()), signal.SIGKILL)
            self.container.wait()
        for group in self.groups:
            remove_control_group(group)

    def reboot(self, command="systemctl reboot"):
        self.run(command)
        if self.container.wait(DEADLINE) != REBOOT:
            raise AssertionError(self.console())
        self.power_off()
        self.power_on()
        if not self.is_up():
            raise AssertionError(self.console())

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
        with contextlib.suppress(OSError):
            for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
                if pathlib.Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                    return child
        return None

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
            timeout=self.deadline_s,
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C"},
        )
        return done.returncode, done.stdout

    def write(self, path, text, mode=0o644):
        file = self.path(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        if file.is_symlink():  # from here, it could lead out of the machine
            file.unlink()
        file.write_text(text)
        file.chmod(mode)


class Network(contextlib.ExitStack):
    """The machines host1 at 10.0.0.1, host2 and so on, with the packaged settings and one key. The directory `shared`
    is the /srv of all. After a boot, a machine waits for as many seconds as /etc/network-delay says for its address."""

    def boot(self, count, mounted=None, names=None, root=ROOT):
        """`names` gives the machines other host names. host1 and so on still resolve."""
        self.shared = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.shared.chmod(0o777)
        script = "ip link add br0 up type bridge && echo && exec cat"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        switch = self.enter_context(subprocess.Popen(["unshare", "--net", "sh", "-c", script], **pipes))
        if not switch.stdout.readline():
            raise AssertionError("cannot create a bridge")
        self.enter = ["nsenter", "--net", f"--target={switch.pid}"]
        numbers = range(1, count + 1)
        settings = (_selkie.SOURCE / "packaging/systemd/agent.conf").read_text()
        machines = [Debian(settings, mounted, name, self, root) for name in names or (f"host{n}" for n in numbers)]
        for number, machine in zip(numbers, machines):
            machine.address = f"10.0.0.{number}"
            machine.files |= {
                "/etc/hostname": f"{machine.name}\n",
                "/etc/hosts": "127.0.0.1 localhost\n" + "".join(f"10.0.0.{n} host{n}\n" for n in numbers),
                "/etc/network-delay": "0\n",
                "/etc/systemd/system/address.service": ADDRESS_UNIT.format(machine.address),
                "/etc/systemd/system/multi-user.target.d/address.conf": "[Unit]\nWants=address.service\n",
            }
            self.enter_context(machine)
        for machine in machines:
            if not machine.is_up():
                raise AssertionError(machine.console())
        return machines
