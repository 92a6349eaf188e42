"""PostgreSQL servers from Debian with streaming replication, each on a host of the test's network."""

import shutil
import signal
import subprocess
from pathlib import Path

import _network
from _agents import _selkie, until

PREFIXES = Path("/usr"), _selkie.SOURCE / "build/tools/postgresql"  # installed, or from scripts/unpack
PROGRAMS = next((path.parent for prefix in PREFIXES for path in prefix.glob("lib/postgresql/*/bin/postgres")), None)
# PostgreSQL refuses to run as root, and a killed server would leave its shared memory behind.
UNPRIVILEGED = "unshare", "--map-user=65534", "--map-group=65534", "--ipc"
SETTINGS = """
listen_addresses = '*'
fsync = off
jit = off
shared_buffers = 4MB
dynamic_shared_memory_type = mmap
wal_keep_size = 64MB
"""


def command(host, program, *arguments):
    return ["nsenter", f"--net=/run/netns/{host}", *UNPRIVILEGED, PROGRAMS / program, *arguments]


def query(host, server, statement):
    """The output, or None after an error. `server` is an address, or the directory of a socket."""
    words = command(host, "psql", "-XAt", f"host={server} user=postgres connect_timeout=2", "-c", statement)
    try:
        return subprocess.run(words, capture_output=True, text=True, check=True, timeout=10).stdout.strip()
    except subprocess.SubprocessError:
        return None


class Server:
    def __init__(self, host, ip, folder):
        self.host, self.ip, self.folder = host, ip, folder
        self.data = folder / "data"
        self.process = None

    def run(self, program, *arguments):
        _network.run(*command(self.host, program, *arguments))

    def ask(self, statement):
        return query(self.host, self.folder, statement)

    def create_primary(self):
        self.run("initdb", "--no-sync", "--no-locale", "--wal-segsize=1", "-U", "postgres", self.data)
        (self.data / "postgresql.conf").write_text(SETTINGS)
        rules = "local all all trust\nhost all all samenet trust\nhost replication all samenet trust\n"
        (self.data / "pg_hba.conf").write_text(rules)
        self.start()

    def create_standby(self, primary):
        self.stop()
        shutil.rmtree(self.data, ignore_errors=True)
        self.run("pg_basebackup", "--no-sync", "-R", "-c", "fast", "-h", primary.ip, "-U", "postgres", "-D", self.data)
        self.start()
        self.until_streaming(primary)

    def until_streaming(self, primary):
        until(lambda: self.ask("select sender_host from pg_stat_wal_receiver where status = 'streaming'") == primary.ip)

    def promote(self):
        self.run("pg_ctl", "promote", "-D", self.data)

    def start(self):
        with open(self.folder / "postgres.log", "ab") as log:
            words = command(self.host, "postgres", "-D", self.data, "-k", self.folder)
            self.process = subprocess.Popen(words, stderr=log)
        until(lambda: self.ask("select 1"))

    def stop(self, how=signal.SIGQUIT):
        """By default without a checkpoint, as in a crash."""
        if self.process:
            self.process.send_signal(how)
            self.process.wait()
