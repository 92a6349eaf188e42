"""What every example that joins a cluster must do, since people copy them. long_package.py runs the table.

Each example joins although it starts before its seed, works again after a quick restart of that peer, warns of a wrong
key, and ends on SIGTERM. All output goes to a pipe, and has to arrive while the example runs."""

import contextlib
import functools
import http.client
import itertools
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import threading
import time
import unittest
from typing import Callable, NamedTuple, Optional

from _credentials import Authority, write_secret
from _loopback import free_address, udp_socket
from _selkie import BUILD, SOURCE

SECONDS = 120  # far more than anything here takes
RETRY_SECONDS = 0.2
KEYS = range(10)  # enough that each of two members nearly always owns some
SILENT_SEED = "no answer from the seed"
numbers = itertools.count()
starting = threading.Lock()  # until its exec, a child holds our sockets, whose address the next child may need

RENDER_CLIENT = """
import sys, time, selkie
with selkie.BlockingCluster(sys.argv[3], key_file=sys.argv[1], bind=sys.argv[2]) as cluster:
    while not cluster.owners("", among="role=renderer"):
        time.sleep(0.1)
    print(cluster.request_owner("", "render", among="role=renderer", timeout=60), flush=True)
    sys.stdin.read()
"""


def until(condition, what):
    end = time.monotonic() + SECONDS
    while not condition():
        assert time.monotonic() < end, f"timed out: {what}"
        time.sleep(RETRY_SECONDS)


@functools.cache
def has_web_servers(python):
    program = "from importlib.util import find_spec; exit(not all(map(find_spec, ['aiohttp', 'gunicorn', 'uvicorn'])))"
    with starting:
        check = subprocess.Popen([python, "-c", program])
    return check.wait() == 0


class Member:
    """One run of a program. Its directory is its own, so that members share nothing but the network."""

    def __init__(self, site, command, address, seed, key):
        self.site, self.address, self.name = site, address, f"run{next(numbers)}"
        self.output, self.skipped = "", 0
        self.directory = site.directory / self.name
        self.directory.mkdir()
        fields = {"address": address, "seed": seed, "name": self.name, "key": site.key_file(key, self.name)}
        fields["host"], fields["port"] = address.split(":")
        program, *arguments = (word.format(**fields) for word in command.split())
        command_line = [*self.prepare(program), *arguments]
        with starting:
            self.process = subprocess.Popen(
                command_line,
                cwd=self.directory,
                env={**os.environ, "PYTHONUNBUFFERED": "", "SEEDS": seed, "KEY_FILE": str(fields["key"])},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                bufsize=0,
                start_new_session=True,  # so that `kill` reaches the workers of a web server
            )
        self.reader = threading.Thread(target=self.read_output)
        self.reader.start()

    def prepare(self, program):
        """Returns the start of the command line."""
        if program == "render_client":
            return [self.site.python, "-c", RENDER_CLIENT]
        if program.endswith(".c"):
            return [BUILD / "examples" / program.removesuffix(".c")]
        if program.endswith(".py"):
            return [self.site.python, SOURCE / "examples/python" / program]
        if not has_web_servers(self.site.python):
            raise unittest.SkipTest("aiohttp, gunicorn or uvicorn is missing")
        source = SOURCE / "examples/python" / self.site.example.file  # unlike this copy, it listens on all interfaces
        (self.directory / source.name).write_text(source.read_text().replace('":0"', f'"{self.address}"'))
        return [self.site.python, "-m", program]

    def read_output(self):
        while data := self.process.stdout.read(4096):
            self.output += data.decode()

    def skip_output(self):
        self.skipped = len(self.output)

    def has_printed(self, pattern):
        return re.search(pattern, self.output[self.skipped :]) is not None

    def expect(self, pattern):
        until(lambda: self.has_printed(pattern), f"{self.name} does not print {pattern!r}")

    def type(self, lines):
        self.process.stdin.write("".join(f"{line}\n" for line in lines).encode())

    def get(self, path):
        """Returns the text from its web server, or None after an error."""
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=SECONDS)) as connection:
            try:
                connection.request("GET", f"/{path}")
                response = connection.getresponse()
            except ConnectionError:
                return None
            return response.read().decode() if response.status == 200 else None

    def kill(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        with self.process:
            self.reader.join()


class Site(contextlib.ExitStack):
    """The members that test one example. A failure in its `with` block shows their output."""

    def __init__(self, example, python):
        super().__init__()
        self.example, self.python, self.members = example, python, []
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.authorities = {}
        self.push(self.explain)

    def explain(self, _kind, error, _traceback):
        if error is not None:
            for member in self.members:
                error.add_note(f"{member.name} at {member.address}:\n{member.output}")

    def key_file(self, digit, name):
        if self.example.key_digits is not None:
            return write_secret(self.directory / f"{name}.key", digit * self.example.key_digits)
        with starting:
            if digit not in self.authorities:
                self.authorities[digit] = Authority(self.directory, digit)
            return self.authorities[digit].issue(name)

    def start(self, command, seed, address=None, key="1"):
        member = Member(self, command, address or free_address(), seed, key)
        self.members.append(member)
        self.callback(member.kill)
        return member

    def start_before_seed(self):
        """Returns the example once it has asked its seed in vain, and the seed's address."""
        udp, seed = udp_socket()
        with udp:
            member = self.start(self.example.command, seed)
            udp.recv(2048)
        member.expect(self.example.when_alone)
        return member, seed


# ---- How an example shows that it works with its peer ----


def prints(pattern):
    return lambda member, peer: member.expect(pattern.format(peer=peer, member=member))


def peer_prints(pattern):
    return lambda member, peer: peer.expect(pattern.format(peer=peer, member=member))


def hears_a_line(member, peer):
    peer.expect(f"{member.address} is here")
    peer.type([peer.name])
    member.expect(f"{peer.address}: {peer.name}")


def hears_a_greeting(member, peer):
    """A greeting waits only 3 s for the join, and a busy machine can take longer. So guests join until one is heard."""

    def hears_a_guest():
        guest = member.site.start(member.site.example.command, peer.address)
        guest.expect(f"hello from {guest.name}")
        time.sleep(5 * RETRY_SECONDS)
        guest.kill()
        return member.has_printed(f"hello from {guest.name}")

    until(hears_a_guest, "no greeting arrives")


def sees_a_flag(member, peer):
    setter = member.site.start(SET_FLAG, peer.address)
    member.expect(f"flags/a is {setter.name}")


def reads_what_the_peer_writes(member, peer):
    def finds_all():
        peer.type(f"{key}={peer.name}-{key}" for key in KEYS)
        member.type(KEYS)
        return all(member.has_printed(f"{peer.name}-{key}\n") for key in KEYS)

    until(finds_all, "entries are missing")


def reaches_both_workers(member, _peer):
    until(lambda: len({member.get(next(numbers)) for _ in KEYS} - {None}) == 2, "one worker answers all requests")


def counts_hits_together(member, peer):
    def is_shared(user):
        return [member.get(user), peer.get(user)] == ["1\n", "2\n"]

    until(lambda: all(is_shared(next(numbers)) for _ in KEYS), "the workers count separately")


# ---- The table ----


class Example(NamedTuple):
    command: str
    works: Callable  # waits until the example has worked with this run of its peer
    peer: Optional[str] = None  # the command of its seed, if that is another program
    when_alone: str = SILENT_SEED  # its seed starts only after this output
    warns: Optional[Callable] = prints(f"{SILENT_SEED}.*(key|authority)")  # None: it takes no key
    key_digits: Optional[int] = 64  # None: it takes a credential
    exits: bool = False  # when its work is done

    @property
    def file(self):
        application = re.search(r"(\w+):app", self.command)
        return f"{application[1]}.py" if application else self.command.split()[0]


USUAL = "{key} {address} {seed}"
SET_FLAG = f"feature_flags.c {USUAL} flags/a {{name}}"
ENGINE = {"when_alone": "", "warns": None}  # the engine has no log
sees_an_engine = prints("(member-up|rename) {peer.address}")
sees_a_node = prints("{peer.address} (joined|restarted)")

TABLE = [
    Example("udp_member.c {address} {seed}", sees_an_engine, **ENGINE),
    Example("tutorial.c {address} {seed}", hears_a_line, **ENGINE),
    Example("udp_agent.c {address} --join {seed}", prints("(?s) (up|rename) .* heard {peer.address}"), **ENGINE),
    Example(
        f"authenticated.c {USUAL}",
        sees_an_engine,
        when_alone="",
        warns=peer_prints("{member.address}: does it have another key"),
        key_digits=32,
    ),
    Example("node.c {address} {seed}", sees_a_node, warns=None),
    Example(f"member.c {USUAL}", sees_a_node),
    Example(f"peers.c {USUAL}", prints(r"\bconnect {peer.address}\npeer {peer.address}, role cache")),
    Example(f"keyed_node.c {USUAL}", peer_prints("keyed at {member.address} joined"), peer=f"threaded.c {USUAL}"),
    Example(f"tour.c {USUAL}", sees_a_node),
    Example(f"overload_uv.c {USUAL}", peer_prints("b'done'"), peer=f"render_client {USUAL}"),
    Example(f"threaded.c {USUAL}", sees_a_node),
    Example(f"list_members.c {USUAL}", prints(" alive\n"), peer=f"member.c {USUAL}", exits=True),
    Example(f"feature_flags.c {USUAL}", sees_a_flag),
    Example(SET_FLAG, peer_prints("flags/a is {member.name}"), f"feature_flags.c {USUAL}", when_alone="", exits=True),
    Example("certified.c {key} {address} {seed}", hears_a_greeting, key_digits=None),
    Example(f"cache.c {USUAL}", reads_what_the_peer_writes),
    Example("invalidations.c {key} .. {address} {seed}", reads_what_the_peer_writes),
    Example(f"overload_thread.c {USUAL}", peer_prints("b'done'"), peer=f"render_client {USUAL}"),
    Example(f"presence.py {{name}} {USUAL}", prints("lobby/{peer.name} is here")),
    Example(f"cache.py {USUAL}", reads_what_the_peer_writes),
    Example(f"read_through.py {USUAL}", reads_what_the_peer_writes),
    Example("gunicorn -k aiohttp.GunicornWebWorker -b {address} rate_limiter:app", counts_hits_together),
    Example("uvicorn --host {host} --port {port} --no-access-log asgi:app", reaches_both_workers),
    Example("gunicorn -b {address} wsgi:app", reaches_both_workers),
]

# These talk to no other process.
SELF_CONTAINED = """foca_identity.c from_foca.c own_codec.c request.c simulated_cache.c simulator.c
    test_your_integration.c three_members.c""".split()


def find(file):
    return next(example for example in TABLE if example.file == file)


def check(example, python):
    with Site(example, python) as site:
        peer_command = example.peer or example.command
        member, seed = site.start_before_seed()
        peer = site.start(peer_command, seed, address=seed)  # it knows nobody, so the example has to ask again
        example.works(member, peer)
        if example.exits:
            assert member.process.wait(SECONDS) == 0

        peer.kill()
        member.skip_output()
        peer = site.start(peer_command, seed if example.exits else member.address, address=seed)
        if example.exits:
            member = site.start(example.command, seed)
        example.works(member, peer)

        if example.warns is not None:
            example.warns(site.start(example.command, seed, key="2"), peer)

        if example.exits:
            member, _ = site.start_before_seed()
        assert member.process.poll() is None, "it has ended too early"
        member.process.terminate()
        assert member.process.wait(SECONDS) in (0, -signal.SIGTERM), f"exit status {member.process.returncode}"
