"""The Redis recipe of docs/failover.md, with its files as they are written there."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import textwrap
import time
import unittest

import _network
from _agents import until

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "failover.md"
SERVER = shutil.which("redis-check-rdb")  # the server, under the name that Debian's redis-tools has for it
PASSWORD = "change-me"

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


def recipe(path):
    """The block of the page that follows the line with this path."""
    return textwrap.dedent(re.search(rf"`{re.escape(path)}`[^`]*?:\n\n((?:    .*\n|\n(?=    ))+)", PAGE.read_text())[1])


class Machine:
    def __init__(self, test, network, number):
        self.test, self.network, self.name, self.address = test, network, f"db-{number}", f"10.0.0.{number}"
        self.host = network.add_host(f"{self.address}/24")
        self.folder = network.agents.folder / self.name
        self.folder.mkdir()
        (self.folder / "redis.conf").write_text(recipe("/etc/redis/redis.conf"))
        (self.folder / "redis-server").symlink_to(SERVER)
        self.boot()

    def inside(self, *command):
        return ["nsenter", f"--net=/run/netns/{self.host}", *map(str, command)]

    def start_redis(self):
        command = self.inside(self.folder / "redis-server", "redis.conf", "--logfile", "redis.log")
        self.redis = subprocess.Popen(command, cwd=self.folder)
        self.test.addCleanup(self.redis.wait)
        self.test.addCleanup(self.redis.kill)

    def kill_redis(self):
        self.redis.kill()
        self.redis.wait()

    def boot(self):
        self.start_redis()
        flags = ("--config", self.network.agents.folder / "agent.conf", "--join", "10.0.0.1,10.0.0.2,10.0.0.3")
        self.agent = self.network.start_member(self.host, *flags, name=self.name)

    def ask(self, *words):
        environment = {**os.environ, "REDISCLI_AUTH": PASSWORD}
        return subprocess.run(self.inside("redis-cli", *words), env=environment, capture_output=True, text=True).stdout


@unittest.skipUnless(SERVER, "redis-tools is missing")
class Redis(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        folder = self.network.agents.folder
        (folder / "redis-role").write_text(recipe("/etc/selkie/redis-role"))
        (folder / "redis-role").chmod(0o755)
        (folder / "agent.conf").write_text(recipe("/etc/selkie/agent.conf").replace("/etc/selkie", str(folder)))
        self.machines = [Machine(self, self.network, number) for number in (1, 2, 3)]
        self.start_client(folder)

    def start_client(self, folder):
        """Its machine has an agent that only answers DNS. Only the test's mount namespace sees this resolv.conf."""
        host = self.network.add_host("10.0.0.9/24")
        self.observer = self.network.start_member(host, "--join", "10.0.0.1,10.0.0.2", "--dns", "127.0.0.1:53")
        settings = pathlib.Path("/run/resolv.conf")
        settings.write_text("nameserver 127.0.0.1\n")
        _network.run("mount", "--bind", str(settings), "/etc/resolv.conf")
        self.output = folder / "writes"
        with open(self.output, "w") as output:
            client = subprocess.Popen(["nsenter", f"--net=/run/netns/{host}", "python3", "-c", CLIENT], stdout=output)
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)

    def writes(self):
        lines = self.output.read_text().split("\n")[:-1]
        return [(float(at), int(number), address) for at, number, address in map(str.split, lines)]

    def settle(self):
        """Returns the primary, once the client writes to it, it has two replicas, and all members can vote."""

        def find():
            at, _, address = (self.writes() or [(0, 0, None)])[-1]
            primary = next((machine for machine in self.machines if machine.address == address), None)
            is_writing = at > time.monotonic() - 0.5 and primary.ask("info", "replication").count("state=online") == 2
            return is_writing and self.observer.json("leader", "db")["can_lead"] == 3 and primary

        until(find)
        time.sleep(3.5)
        return until(find)

    def fail_over(self, what, limit, fault):
        old = self.settle()
        began, written = time.monotonic(), self.writes()
        fault(old)
        at, _, address = until(lambda: [one for one in self.writes() if one[0] > began and one[2] != old.address])[0]
        print(f"{what}: the client writes again after {at - began:.1f} s, at most {limit} s", flush=True)
        self.assertLess(at - began, limit)
        new = next(machine for machine in self.machines if machine.address == address)
        keys = [f"key{number}" for at, number, _ in written if at < began - 0.5]
        self.assertEqual(new.ask("exists", *keys), f"{len(keys)}\n")
        return old

    def test_the_client_writes_again_in_time(self):
        def hand_over(primary):
            successor = self.machines[self.machines.index(primary) - 1]
            self.assertEqual(self.observer.run("leader", "db", "--transfer", successor.name)[0], 0)

        def die(primary):
            self.network.filter(*(f'{side} "{primary.host}" drop' for side in ("iifname", "oifname")))
            self.network.kill(primary.agent)
            primary.kill_redis()

        self.fail_over("handover", 2, hand_over)
        self.fail_over("Redis dies", 5, Machine.kill_redis).start_redis()
        dead = self.fail_over("the machine dies", 10, die)
        self.network.filter()
        dead.boot()

        frozen = self.fail_over("the agent is frozen", 15, lambda primary: primary.agent.signal(signal.SIGSTOP))
        until(lambda: "NOREPLICAS" in frozen.ask("set", "stale", "1"))
        frozen.agent.signal(signal.SIGCONT)

        restarted = self.settle()  # faster than its health check notices
        restarted.kill_redis()
        restarted.start_redis()
        self.settle()


if __name__ == "__main__":
    _network.main()
