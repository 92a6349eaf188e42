"""The recipe of contrib/redis, with its files as they are written there, and a client that keeps writing."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
import unittest

import _manual
import _network
from _agents import until

ROOT = pathlib.Path(__file__).resolve().parents[2]
SERVER = shutil.which("redis-check-rdb")  # the server, under the name that Debian's redis-tools has for it
PASSWORD = "change-me"
FIRST_VOTE = 3.5  # seconds after the start of an agent

# Prints the time, number and server of each acknowledged write. It connects again after any error.
CLIENT = f"""
import itertools, socket, time
numbers = itertools.count(1)
while True:
    try:
        with socket.create_connection(("db.leader.selkie", 6379), timeout=0.5) as server:
            replies = server.makefile("rb", buffering=0)
            server.sendall(b"AUTH {PASSWORD}\\r\\n")
            replies.readline()
            for number in numbers:
                server.sendall(b"SET key%d 1\\r\\n" % number)
                if replies.readline() != b"+OK\\r\\n":
                    break
                print(time.monotonic(), number, server.getpeername()[0], flush=True)
                time.sleep(0.02)
    except OSError:
        pass
    time.sleep(0.05)
"""


class Server:
    """The Redis of a machine that has the attributes `test` and `host`."""

    def install_redis(self, folder):
        self.folder = folder
        folder.mkdir()
        (folder / "redis.conf").write_text(_manual.file("contrib/redis/README.md", "/etc/redis/redis.conf"))
        (folder / "redis-server").symlink_to(SERVER)

    def inside(self, *command):
        return ["nsenter", f"--net=/run/netns/{self.host}", *map(str, command)]

    def start_redis(self, *flags):
        command = self.inside(self.folder / "redis-server", "redis.conf", "--logfile", "redis.log", *flags)
        self.redis = subprocess.Popen(command, cwd=self.folder)
        self.test.addCleanup(self.redis.wait)
        self.test.addCleanup(self.redis.kill)

    def kill_redis(self):
        self.redis.kill()
        self.redis.wait()

    def restart_redis_empty(self, *flags):
        """As when its container is recreated."""
        self.kill_redis()
        (self.folder / "dump.rdb").unlink(missing_ok=True)
        (self.folder / "appendonlydir").rename(self.folder / f"lost-{self.redis.pid}")
        self.start_redis(*flags)

    def ask(self, *words):
        environment = {**os.environ, "REDISCLI_AUTH": PASSWORD}
        return subprocess.run(self.inside("redis-cli", *words), env=environment, capture_output=True, text=True).stdout

    def is_primary(self):
        return self.ask("role").startswith("master")

    def cut_replication(self):
        """Redis takes this server for a replica with a wrong password. Agents and health checks are not affected."""
        self.ask("config", "set", "masterauth", "wrong")
        self.ask("client", "kill", "type", "master")

    def restore_replication(self):
        self.ask("config", "set", "masterauth", PASSWORD)


class Machine(Server):
    def __init__(self, test, network, number):
        self.test, self.network, self.name, self.address = test, network, f"db-{number}", f"10.0.0.{number}"
        self.host = network.add_host(f"{self.address}/24")
        self.install_redis(network.agents.folder / self.name)
        self.boot()

    def start_agent(self, seeds=None):
        addresses = ",".join(seed.address for seed in seeds) if seeds else "10.0.0.1,10.0.0.2,10.0.0.3"
        flags = ("--config", self.network.agents.folder / "agent.conf", "--join", addresses)
        flags += ("--snapshot", self.folder / "snapshot")
        self.agent = self.network.start_member(self.host, *flags, name=self.name)
        self.started_at = time.monotonic()

    def stop_agent(self):
        self.agent.process.terminate()
        self.agent.exit_code()

    def boot(self, seeds=None):
        for file in self.network.agents.folder.glob(f"{self.name}.sock*"):  # as in /run
            file.unlink()
        self.start_redis()
        self.start_agent(seeds)

    def crash(self):
        self.network.kill(self.agent)
        self.kill_redis()
        # A handler outlives its agent, and would reconfigure the Redis of the next boot.
        until(lambda: not self.kill_remaining_processes())

    def kill_remaining_processes(self):
        ids = subprocess.check_output(["ip", "netns", "pids", self.host]).split()
        for process_id in ids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(process_id), signal.SIGKILL)
        return ids

    def run(self, *words):
        status, _, error = self.agent.run(*words)
        self.test.assertEqual(status, 0, error)


@unittest.skipUnless(SERVER, "redis-tools is missing")
class Case(unittest.TestCase):
    """Each test starts with three empty machines."""

    def setUp(self):
        self.network = self.enterContext(_network.Network())
        folder = self.network.agents.folder
        script = _manual.file("contrib/redis/README.md", "/etc/selkie/redis-role")
        script = script.replace("/usr/local/bin", str(ROOT / "contrib/redis"))
        (folder / "redis-role").write_text(script)
        (folder / "redis-role").chmod(0o755)
        settings = "dns 127.0.0.1:8600\n" + _manual.file("contrib/redis/README.md", "/etc/selkie/conf.d/db.conf")
        (folder / "agent.conf").write_text(settings.replace("/etc/selkie", str(folder)))
        self.start_machines()
        self.start_client(self.observer.namespace)

    def start_machines(self):
        """The observer is the agent on the client's machine, and answers its DNS queries."""
        self.machines = [Machine(self, self.network, number) for number in (1, 2, 3)]
        host = self.network.add_host("10.0.0.9/24")
        self.observer = self.network.start_member(host, "--join", "10.0.0.1,10.0.0.2", "--dns", "127.0.0.1:53")

    def start_client(self, host):
        """Only the test's mount namespace sees this resolv.conf."""
        settings = pathlib.Path("/run/resolv.conf")
        settings.write_text("nameserver 127.0.0.1\n")
        _network.run("mount", "--bind", str(settings), "/etc/resolv.conf")
        self.output = self.network.agents.folder / "writes"
        with open(self.output, "w") as output:
            client = subprocess.Popen(["nsenter", f"--net=/run/netns/{host}", "python3", "-c", CLIENT], stdout=output)
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)

    def writes(self):
        lines = self.output.read_text().split("\n")[:-1]
        return [(float(at), int(number), address) for at, number, address in map(str.split, lines)]

    def replicas_of(self, primary):
        return [machine for machine in self.machines if machine is not primary]

    def next_write(self, since, other_than=None):
        """Waits for a write after this time. Returns how long it took, and the server."""
        excluded = other_than and other_than.address
        at, _, address = until(lambda: [one for one in self.writes() if one[0] > since and one[2] != excluded])[0]
        return at - since, next(machine for machine in self.machines if machine.address == address)

    def until_candidates(self, count):
        until(lambda: json.loads(self.observer.run("leader", "db", "--json")[1]).get("can_lead") == count)

    def until_healthy(self):
        """Returns the primary, once the client writes to it, it has two replicas, and all members can vote and lead."""

        def find():
            _, primary = self.next_write(time.monotonic())
            can_vote = all(time.monotonic() > machine.started_at + FIRST_VOTE for machine in self.machines)
            self.until_candidates(3)
            return can_vote and primary.ask("info", "replication").count("state=online") == 2 and primary

        return until(find)

    def assert_kept(self, *faults):
        """The primary has all acknowledged writes, except perhaps those within a second of these times."""
        _, primary = self.next_write(time.monotonic())
        writes = self.writes()
        keys = set(primary.ask("keys", "key*").split())
        lost = [at for at, number, _ in writes if f"key{number}" not in keys]
        print(f"{len(lost)} of {len(writes)} acknowledged writes were lost", flush=True)
        self.assertEqual(sum(all(abs(at - fault) > 1 for fault in faults) for at in lost), 0)

    def write_for(self, seconds):
        self.next_write(time.monotonic() + seconds)
