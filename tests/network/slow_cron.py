"""The crontab lines of docs/jobs.md, under a real cron on each of three machines.

Each cron has a mount namespace, in which it sees neither the jobs nor the files of the machine that runs the test."""

import gzip
import pathlib
import shutil
import subprocess
import time
import unittest

import _manual
import _network
from _network import _agents, _selkie

# $1 is the machine's folder, and $2 the socket of its agent.
BOOT = """set -e
for directory in /run /var/spool /etc/cron.d; do [ ! -d $directory ] || mount -t tmpfs -o mode=755 none $directory; done
[ ! -e /etc/crontab ] || mount --bind "$1/empty" /etc/crontab
mkdir -p /run/selkie /var/spool/cron/crontabs
ln -s "$2" /run/selkie/agent.sock
install -m 600 "$1/crontab" /var/spool/cron/crontabs/root
mount --bind "$1/bin" /usr/local/bin
mount --bind "$1/srv" /srv
exec /usr/local/bin/cron -f -L 0
"""

# Cron's SHELL. It runs a line as cron would, and records the end of the line.
SHELL = '/bin/sh "$@" >>/srv/output 2>&1; echo $? >>/srv/statuses'

QUOTING = r"""0 7 * * *  selkie run --one quoting -- sh -c 'printf '\''\%s\n'\'' "a  b" >>/srv/quoting; true'"""


def documented_crontab(minute):
    """Its settings and its lines, which are all due in this minute. The stand-in for certbot cannot be in /usr/bin."""
    path, *lines = _manual.block("docs/jobs.md", "PATH=").commands
    lines += _manual.block("docs/jobs.md", "0 5 ").replace("/usr/bin/certbot", "/usr/local/bin/certbot").splitlines()
    return [path], [f"{minute} * * * * {line.split(maxsplit=5)[5]}" for line in [*lines, QUOTING]]


class Machine:
    def __init__(self, agent):
        self.agent, self.folder = agent, agent.socket.with_suffix("")
        self.srv = self.folder / "srv"
        self.srv.mkdir(parents=True)
        (self.folder / "bin").mkdir()
        (self.folder / "empty").touch()
        (self.srv / "dump.sql.gz").write_bytes(gzip.compress(b"earlier\n"))
        for program in (_selkie.SELKIE, shutil.which("cron")):
            shutil.copy(program, self.folder / "bin")
        for name in ("backup", "reports", "certbot"):
            self.write_script(f"bin/{name}", f'echo "$*" >>/srv/{name}')
        self.write_script("srv/dump", 'echo "$PWD $TZ"')
        self.write_script("bin/shell", SHELL)

    def write_script(self, path, line):
        (self.folder / path).write_text(f"#!/bin/sh\n{line}\n")
        (self.folder / path).chmod(0o755)

    def start_cron(self, case, lines):
        (self.folder / "crontab").write_text("\n".join(('MAILTO=""', "SHELL=/usr/local/bin/shell", *lines, "")))
        namespaces = "nsenter", f"--net=/run/netns/{self.agent.namespace}", "unshare", "--mount"
        process = subprocess.Popen([*namespaces, "sh", "-c", BOOT, "sh", self.folder, self.agent.socket])
        case.addCleanup(process.wait)
        case.addCleanup(process.kill)

    def read(self, name):
        path = self.srv / name
        if name.endswith(".gz"):
            return gzip.decompress(path.read_bytes()).decode()
        return path.read_text() if path.exists() else ""


class Cron(unittest.TestCase):
    def test_each_line_runs_on_exactly_one_machine(self):
        if shutil.which("cron") is None:
            self.skipTest("there is no cron")
        if pathlib.Path("/proc/self/setgroups").read_text().strip() == "deny":
            self.skipTest("only root can run cron")
        network = self.enterContext(_network.Network())
        for number, role in enumerate(("web", "web", "db"), 1):
            flags = "--tag", f"role={role}", "--failed-after", "1m", "--join", "10.0.0.1"
            network.start_member(network.add_host(f"10.0.0.{number}/24"), *flags)
        network.agree("joined")
        machines = [Machine(agent) for agent in network.members]
        settings, lines = documented_crontab(time.localtime(time.time() + 75).tm_min)  # in 15 to 75 seconds
        for machine in machines:
            machine.start_cron(self, settings + lines)
        _agents.until(lambda: all(len(machine.read("statuses").split()) == len(lines) for machine in machines))

        for machine in machines:
            self.assertEqual((machine.read("output"), set(machine.read("statuses").split())), ("", {"0"}))
        for job, file, on_owner, on_others in (
            ("backup", "backup", "\n", ""),
            ("renew", "certbot", "-q renew\n", ""),
            ("dump", "dump.sql.gz", "/srv UTC\n", "earlier\n"),
            ("quoting", "quoting", "a  b\n", ""),
        ):
            contents = [machine.read(file) for machine in machines]
            self.assertCountEqual(contents, [on_owner, on_others, on_others], job)
        self.assertEqual([machine.read("reports") for machine in machines], ["", "", "\n"])

        def states():
            return [job["state"] for job in machines[0].agent.json("jobs")["jobs"]]

        _agents.until(lambda: states() == len(lines) * ["succeeded"])


if __name__ == "__main__":
    _network.main()
