"""Real agents, each with a control socket and a log in a folder of its own."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

import _failures
import _loopback
import _selkie


def timeout_s(program, environment):
    """How long a test waits for a state. Whoever runs a test of the agent by hand wants to see a failure soon. The slow
    tests wait for long timers, and CI and scripts/test run tests beside compilers."""
    if "TEST_TIMEOUT_S" in environment:
        return int(environment["TEST_TIMEOUT_S"])
    path = pathlib.Path(program).resolve()
    is_quick = path.match("tests/agent/*.py") and not path.name.startswith("slow_")
    if is_quick and not environment.get("CI"):
        return 20
    return 120


DEADLINE = timeout_s(sys.argv[0], os.environ)
SANITIZER_REPORT = re.compile(r"==ERROR: |WARNING: ThreadSanitizer|: runtime error: ")
LINES = 200  # of each log, if a test fails
ROUTES = {"info": "agent", "members": "members"}  # commands whose JSON is the response of a route


class Connection(http.client.HTTPConnection):
    """To the control socket. A request takes a hundredth of the CPU time of a command with sanitizers."""

    def __init__(self, agent):
        super().__init__("agent", timeout=DEADLINE)
        self.path = str(agent.socket)

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.path)
        self.sock.settimeout(DEADLINE)


def request(agent, method, path, body=None):
    """The status and the JSON of a response."""
    with contextlib.closing(Connection(agent)) as connection:
        connection.request(method, f"/v1/{path}", None if body is None else json.dumps(body))
        response = connection.getresponse()
        return response.status, json.loads(response.read())


class Agent:
    """An agent that runs, or ran: on loopback, or at the usual port in a network namespace."""

    def __init__(
        self,
        folder,
        name,
        *flags,
        bind=None,
        namespace=None,
        environment=None,
        program=_selkie.SELKIE,
        has_defaults=True,
        **streams,
    ):
        self.socket = folder / f"{name}.sock"
        self.log = folder / f"{name}.log"
        command = [program, "agent", "--socket", self.socket, *flags]
        if not has_defaults:  # the flags would override the settings
            command = [program, "agent", *flags]
        elif namespace is None:
            command += ["--bind", bind or _loopback.member_address()]
        else:
            command = ["nsenter", f"--net=/run/netns/{namespace}", *command]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [str(word) for word in command],
                stdin=streams.get("stdin", subprocess.DEVNULL),
                stdout=streams.get("stdout", log),
                stderr=streams.get("stderr", log),
                pass_fds=streams.get("pass_fds", ()),
                env={**os.environ, **(environment or {})},
            )

    def run(self, command, *arguments):
        """Exit code, standard output and standard error of a command that asks this agent."""
        if command == "query" and "--timeout" not in arguments:
            arguments = (*arguments, "--timeout", f"{DEADLINE}s")  # it ends when all have answered
        return _selkie.run(command, "--socket", self.socket, *arguments)

    def json(self, command, *arguments):
        """What a command prints with --json. Tests poll the commands of ROUTES, so those start no process."""
        if command in ROUTES and not arguments:
            status, response = request(self, "GET", ROUTES[command])
            if status != 200:
                raise AssertionError(f"GET {ROUTES[command]}: status {status}: {response}")
            return response
        code, out, err = self.run(command, "--json", *arguments)
        if code != 0:
            raise AssertionError(f"selkie {command}: exit code {code}: {err}")
        return json.loads(out)

    def leader_of(self, election):
        """The leader as this agent knows it, or None, also if it knows no voter."""
        status, response = request(self, "GET", f"leader?election={election}")
        if status not in (200, 404):
            raise AssertionError(f"GET leader: status {status}: {response}")
        return response.get("leader")

    def is_listening(self):
        with contextlib.suppress(OSError):
            return request(self, "GET", "members")[0] == 200
        return False

    def until_prints(self, pattern, command, *arguments):
        """Repeat a command until its output has this, and return that. On a busy machine a member can be suspect for a
        moment."""
        return until(lambda: re.search(pattern, out := self.run(command, *arguments)[1]) and out, self)

    def members(self):
        """Status of each member by its address."""
        return {member["address"]: member["status"] for member in self.json("members")["members"]}

    @property
    def address(self):
        return next(member["address"] for member in self.json("members")["members"] if member["self"])

    def signal(self, number):
        self.process.send_signal(number)

    def exit_code(self):
        """Wait until it ends."""
        return self.process.wait(DEADLINE)

    def has_busy_thread(self):
        """Whether a thread other than the loop's is waiting for a processor or the disk, as far as the system says."""
        with contextlib.suppress(OSError):
            tasks = pathlib.Path(f"/proc/{self.process.pid}/task").iterdir()
            stats = [(task / "stat").read_text() for task in tasks if task.name != str(self.process.pid)]
            return any(re.search(r"\) [RD] ", stat) for stat in stats)
        return False

    def text(self):
        """Its log, without the pauses that a busy machine causes. There, the log's thread can lag behind a response."""
        deadline = time.monotonic() + 1
        while self.has_busy_thread() and time.monotonic() < deadline:
            time.sleep(0.01)
        return _selkie.without_pauses(self.log.read_text(errors="replace"))

    def describe(self):
        """Print whom it knows, and its log."""
        code = self.process.poll()
        print(f"---- {self.log.stem}: {'runs' if code is None else f'exit code {code}'}", flush=True)
        if code is None:
            try:
                print(*_selkie.run("members", "--socket", self.socket, timeout=5)[1:], sep="", end="")
            except subprocess.TimeoutExpired:
                print("it does not answer")
        print("", *self.log.read_text(errors="replace").splitlines()[-LINES:], sep="\n  ", flush=True)


class Agents:
    """A group of agents that ends with its `with` block."""

    def __enter__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="selkie-"))
        self.all = []
        _failures.explanations.append(self.describe)
        return self

    def __exit__(self, *_):
        _failures.explanations.remove(self.describe)
        for agent in self.all:
            if agent.process.poll() is None:
                agent.signal(signal.SIGKILL)
                agent.process.wait()
        logs = [agent.log.read_text(errors="replace") for agent in self.all if agent.log.is_file()]
        # A handler outlives its killed agent, and may create a file while the folder is being removed.
        until(lambda: shutil.rmtree(self.folder, ignore_errors=True) or not self.folder.exists())
        # A report lands here outside ctest, and if the agent cannot open the file of with-sanitizer-reports.
        for log in logs:
            if report := SANITIZER_REPORT.search(log):
                raise AssertionError(f"a sanitizer has reported an error:\n{log[report.start():]}")

    def describe(self):
        """Print what may explain a failure."""
        print(f"load of the machine: {os.getloadavg()}")
        for agent in self.all:
            agent.describe()

    def start(self, *flags, join=None, name=None, **options):
        """Start an agent and wait until it answers."""
        if join is not None:
            flags = (*flags, "--join", join.address)
        agent = Agent(self.folder, name or f"agent{len(self.all)}", *flags, **options)
        self.all.append(agent)
        until(lambda: agent.process.poll() is not None or agent.is_listening(), agent)
        if agent.process.poll() is not None:
            raise AssertionError(f"the agent ended: {agent.text()}")
        return agent


def pause_twice(*agents):
    """That impairs an agent for a minute."""
    for _ in range(2):
        for agent in agents:
            agent.signal(signal.SIGSTOP)
        time.sleep(4)  # the fault itself
        for agent in agents:
            agent.signal(signal.SIGCONT)
        for agent in agents:
            request(agent, "GET", "agent")  # so that the next pause is another one


def until(condition, *agents):
    """Wait until it is true, and return what it returned."""
    deadline, pause = time.monotonic() + DEADLINE, 0.02
    while not (result := condition()):
        if time.monotonic() > deadline:
            names = ", ".join(agent.log.stem for agent in agents)
            raise AssertionError(f"not within {DEADLINE} s: see the logs above{names and ' of ' + names}")
        time.sleep(pause)
        pause = min(1.3 * pause, 0.2)  # many conditions start a program, which other tests have to wait for
    return result
