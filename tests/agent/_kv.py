"""Clients of an agent's key-value store: requests, commands and handlers."""

import json
import subprocess
import sys

import _agents
from _agents import DEADLINE, Connection, _selkie, until

COMMAND_DEADLINE = DEADLINE + 20  # a command waits 20 s for a store that is not synced

# Appends each run to FILE as one line. It waits while FILE.hold exists, and fails while FILE.fail exists.
HANDLER = """
import json, os, sys, time
path = sys.argv[1]
lock = os.open(path + ".running", os.O_CREAT | os.O_RDWR)
os.lockf(lock, os.F_TLOCK, 0)
lines = sys.stdin.read()
fails = os.path.exists(path + ".fail")
run = {name: value for name, value in os.environ.items() if name.startswith("SELKIE_")}
run.update(changes=[json.loads(line) for line in lines.splitlines()], pid=os.getpid())
with open(path, "a") as file:
    print(json.dumps(run), file=file)
while os.path.exists(path + ".hold"):
    time.sleep(0.02)
if fails:
    print(lines)
    sys.exit(lines)
"""


def open_stream(agent, target):
    """The response, of which only the head has been read."""
    connection = Connection(agent)
    connection.request("GET", target)
    return connection.getresponse()


def request(agent, target, **body):
    """Status and JSON of a GET, or of a POST if there are fields."""
    return _agents.request(agent, "POST" if body else "GET", target.removeprefix("/v1/"), body or None)


def post(agent, action, **body):
    status, answer = request(agent, f"/v1/kv/{action}", **body)
    if status != 200:
        raise AssertionError(f"{action}: status {status}: {answer}")
    return answer


def put(agent, key, value="", **fields):
    post(agent, "set", key=key, value=value, **fields)


def entries(agent, prefix=""):
    return request(agent, f"/v1/kv?stale=true&prefix={prefix}")[1]["entries"]


def values(agent, prefix=""):
    return {entry["key"]: entry.get("value") for entry in entries(agent, prefix)}


def status(agent):
    return request(agent, "/v1/agent")[1]["kv"]


def until_synced(*agents):
    until(lambda: all(status(agent)["synced"] for agent in agents), *agents)


def command(agent, *arguments):
    return [str(word) for word in (_selkie.SELKIE, "kv", "--socket", agent.socket, *arguments)]


def run(agent, *arguments, data=b""):
    """Exit code, standard output as bytes, and standard error of `selkie kv`."""
    done = subprocess.run(command(agent, *arguments), input=data, capture_output=True, timeout=COMMAND_DEADLINE)
    return done.returncode, done.stdout, done.stderr.decode()


def start(agent, *arguments):
    """`selkie kv` in the background, with unbuffered pipes."""
    return subprocess.Popen(command(agent, *arguments), stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)


class Handler:
    """A handler that records its runs."""

    def __init__(self, folder, name):
        script = folder / "handler.py"
        if not script.exists():
            script.write_text(HANDLER)
        self.path = folder / name
        self.hold, self.fail = folder / f"{name}.hold", folder / f"{name}.fail"
        self.program = f"{sys.executable} -S {script} {self.path}"

    def runs(self):
        lines = self.path.read_text().split("\n")[:-1] if self.path.exists() else []
        return [json.loads(line) for line in lines]

    def run(self, number):
        """Wait until the run with this number, from 0, has read its input."""
        return until(lambda: self.runs()[number:])[0]

    def changes(self, number):
        """Whether that run was full, and its keys with their values; None: deleted."""
        run = self.run(number)
        return run["SELKIE_KV_FULL"], [(change["key"], change.get("value")) for change in run["changes"]]
