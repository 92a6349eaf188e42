"""Opens the samples with today's agent. README.md describes the rules.

The tests have network and mount namespaces of their own, so the addresses and paths in a sample can stay as they are.
Their agents run in virtual time."""

import concurrent.futures
import contextlib
import functools
import http.client
import os
import pathlib
import select
import shlex
import shutil
import socket
import subprocess
import tempfile
import unittest

import _agents
import _network
import _selkie
import _virtual_clock

SAMPLES = pathlib.Path(__file__).resolve().parent / "samples"
DIRECTORY = pathlib.Path("/run/selkie")  # of the copies, and the working directory
CLIENT_DIRECTORY = pathlib.Path("/run/selkie-web")
LATER = 1_830_000_000  # a date about a year after the first samples, so that no result depends on today's date
RAISED_TERM = 8_000_000_000_000_000  # far above the terms that follow from the wall clock

# The upgrade steps of docs/upgrading-older.md, for the copies of hand-written settings: old text, and its replacement.
UPGRADE_STEPS = {
    "0.2/agent.conf": {"lead\nquorum 2\n": "election db quorum=2\n", "on leader=": "on leader:db="},
    "0.6/agent.conf": {"consul-config-dir ": "consul-files "},
    "0.14.1/agent.conf": {
        "lead\nquorum 1\n": "election db quorum=1\n",
        "on leader=": "on leader:db=",
        "tag service=web\ntag port=8080\n": "service web:8080\n",
    },
}


def copy_sample(sample, name=None):
    """Gives the agent a copy, because it rewrites its files."""
    contents = (SAMPLES / sample).read_bytes()
    for old, new in UPGRADE_STEPS.get(sample, {}).items():
        assert sample.endswith(".conf") and contents.count(old.encode()) == 1, (sample, old)
        contents = contents.replace(old.encode(), new.encode())
    copy = DIRECTORY / (name or sample.partition("/")[2])
    copy.parent.mkdir(exist_ok=True)
    copy.touch(0o600)
    copy.write_bytes(contents)


def reads(release, names):
    """Declares the samples of a test, which gets copies of only those. `NAME>COPY` gives a copy another name."""

    def decorate(test):
        pairs = [f"{release}/{name}".partition(">")[::2] for name in names.split()]

        @functools.wraps(test)
        def run(case):
            for sample, name in pairs:
                copy_sample(sample, name)
            test(case)

        run.samples = getattr(test, "samples", set()) | {sample for sample, _ in pairs}
        return run

    return decorate


def sections(snapshot):
    """The contents of each section of a snapshot, by its number."""
    found, rest = {}, pathlib.Path(snapshot).read_bytes()[8:-16]
    while rest:
        end = 5 + int.from_bytes(rest[1:5], "little")
        found[rest[0]], rest = rest[5:end], rest[end:]
    return found


def generation(snapshot):
    """The writer's generation, which is the time of its start in milliseconds."""
    return int.from_bytes(sections(snapshot)[1][-6:], "big")


def soon_after(snapshot):
    """A date at which the failures in this snapshot are recent. Each writer ran for less than two minutes."""
    return generation(snapshot) / 1000 + 120


def pick(fields, names):
    return tuple(fields[name] for name in names.split())


def setUpModule():
    _network.run("ip", "link", "set", "lo", "up")
    Case.clock = unittest.enterModuleContext(_virtual_clock.Clock())


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        for directory in DIRECTORY, CLIENT_DIRECTORY:
            directory.mkdir(0o755)
            self.addCleanup(shutil.rmtree, directory)
        os.chdir(DIRECTORY)
        self.addCleanup(os.chdir, "/")
        self.requests = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        self.agents = self.enterContext(_agents.Agents())
        self.set_date(LATER)

    def set_date(self, seconds):
        self.clock.set_error("machine", seconds - self.clock.date)

    def start(self, flags):
        """Starts an agent, to which the other methods then talk."""
        flags = ["--socket", self.agents.folder / f"agent{len(self.agents.all)}.sock", *shlex.split(flags)]
        self.agent = self.agents.start(*flags, has_defaults=False, environment=self.clock.environment("machine"))
        self.assertEqual(self.api("stats")["node"]["snapshots_damaged"], 0)
        return self.agent

    def stop(self):
        self.agent.process.terminate()
        self.until(lambda: self.agent.process.poll() is not None)

    def until(self, condition):
        """Lets virtual time pass while it waits."""
        return _agents.until(lambda: condition() or self.clock.run(0.25), self.agent)

    def until_readable(self, source):
        self.until(lambda: select.select([source], [], [], 0)[0])

    def until_equal(self, read, expected):
        try:
            self.until(lambda: read() == expected)
        except AssertionError:
            self.assertEqual(read(), expected)  # shows the difference
            raise

    def api(self, route, body=None):
        """Some responses wait for a timer."""
        request = self.requests.submit(_agents.request, self.agent, "GET" if body is None else "POST", route, body)
        self.until(lambda: concurrent.futures.wait([request], timeout=0.05).done)
        status, response = request.result()
        self.assertEqual(status, 200, response)
        return response

    def get(self, address, path, headers=None):
        """Returns the response of a listener on TCP."""
        connection = self.enterContext(contextlib.closing(http.client.HTTPConnection(address)))
        connection.request("GET", path, headers=headers or {})
        self.until_readable(connection.sock)
        return connection.getresponse()

    def selkie(self, words):
        """Returns the output of a command that has to succeed."""
        environment = {**os.environ, "SELKIE_SOCKET": str(self.agent.socket)}
        with tempfile.TemporaryFile("w+") as output:
            command = subprocess.Popen([_selkie.SELKIE, *words.split()], env=environment, stdout=output)
            self.until(lambda: command.poll() is not None)
            self.assertEqual(command.returncode, 0, words)
            output.seek(0)
            return output.read()

    def instances(self):
        return {instance["id"]: instance for instance in self.api("services?self=true")["services"]}

    def add_address(self, address):
        """Gives this machine the IP address of a member of a sample."""
        host = address.rpartition(":")[0].strip("[]")
        if not host.startswith("127."):
            _network.run("ip", "address", "add", host, "dev", "lo", *(["nodad"] if ":" in host else []))
            self.addCleanup(_network.run, "ip", "address", "flush", "dev", "lo", "to", host)

    def listen(self, address):
        """A socket for a member of a sample, which stays silent."""
        self.add_address(address)
        host, _, port = address.rpartition(":")
        silent = self.enterContext(socket.socket(socket.AF_INET6 if "[" in host else socket.AF_INET, socket.SOCK_DGRAM))
        silent.bind((host.strip("[]"), int(port)))
        return silent
