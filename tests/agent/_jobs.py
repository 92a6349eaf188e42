"""Runs of jobs that last until a test ends them."""

import contextlib
import json
import pathlib
import signal
import subprocess
import time

from _agents import DEADLINE, _selkie, until
from _registration import request

HOLD = ("sh", "-c", "echo $$; read status; exit $status")
PATIENT = ("--failed-after", "1m")  # members stay alive on a busy machine


def command(agent, job, *words):
    return [str(word) for word in (_selkie.SELKIE, "run", "--socket", agent.socket, "--one", job, *words)]


def call(agents, job, *flags):
    """Call a job on these agents at once, as cron does, and return those that ran it. All must succeed quietly."""
    pipes = dict.fromkeys(("stdout", "stderr"), subprocess.PIPE)
    callers = [subprocess.Popen(command(agent, job, *flags, "echo", "x"), text=True, **pipes) for agent in agents]
    results = [(*caller.communicate(timeout=DEADLINE), caller.returncode) for caller in callers]
    if not set(results) <= {("x\n", "", 0), ("", "", 0)}:
        raise AssertionError(f"{job}: {results}")
    return [agent for agent, (out, _, _) in zip(agents, results) if out]


class Run:
    """`selkie run`, with a command that prints its process id, and exits with the status that it reads."""

    def __init__(self, case, agent, job, *flags, words=HOLD, before=(), **options):
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        self.process = subprocess.Popen(
            [*before, *command(agent, job, *flags, "--", *words)], text=True, **pipes, **options
        )
        case.enterContext(self.process)
        case.addCleanup(self.process.kill)

    def has_started(self):
        """Wait until the command starts, or `selkie run` exits."""
        self.pid = int(self.process.stdout.readline() or 0)
        return self.pid != 0

    def started(self):
        if not self.has_started():
            raise AssertionError(f"the command did not start: {self.end()}")
        return self

    def end(self, status=0):
        """The exit status of `selkie run`, and its standard error."""
        _, err = self.process.communicate(f"{status}\n", timeout=DEADLINE)
        return self.process.returncode, err

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()


def process_state(pid):
    """R, S, T and so on. Z: it has exited."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0]
    except (FileNotFoundError, ProcessLookupError):
        return "Z"


def jobs(agent):
    return {job["name"]: job for job in request(agent, "GET", "jobs")[1]["jobs"]}


def import_record(agent, name, interval_s, started_ago_s, state="succeeded", **fields):
    """Give the store a job that was first seen a day ago, and ran once. The fields are added to that run."""
    key = 0xCBF29CE484222325
    for byte in name.encode():
        key = (key ^ byte) * 0x100000001B3 % 2**64
    now_ms = int(time.time() * 1000)
    started_ms = now_ms - 1000 * started_ago_s
    run = {"id": 16 * "1", "state": state, "member": "m0", "address": "127.0.0.1:1", "generation": 1, **fields}
    run |= {"started_ms": started_ms, "latest_start_ms": started_ms, "exit_status": int(state != "succeeded")}
    records = {"job": {"name": name, "first_seen_ms": now_ms - 86400000, "interval_s": interval_s}, "last": run}
    records |= {"success": run} if state == "succeeded" else {}
    entries = [{"key": f"selkie/jobs/{key:016x}/{kind}", "value": json.dumps(one)} for kind, one in records.items()]
    status, answer = request(agent, "POST", "kv/import", {"entries": entries, "stale": True})
    if status != 200:
        raise AssertionError(answer)


def until_state(agent, name, state, **more):
    """Wait until the agent shows a job in this state, and return the job."""
    wanted = {"state": state, **more}
    return until(lambda: (job := jobs(agent).get(name)) and wanted.items() <= job.items() and job, agent)


def start_cluster(agents, count, *flags):
    """Members m0, m1 and so on. The flags of `on` make one of them the owner of a job."""
    members = []
    for name in (f"m{number}" for number in range(count)):
        members.append(agents.start("--name", name, "--tag", name + "=1", *flags, join=members[0] if members else None))

    def is_ready(agent):
        listed = request(agent, "GET", "members")[1]["members"]
        return sum(bool(one["tags"]) for one in listed) == count and request(agent, "GET", "jobs")[1]["synced"]

    until(lambda: all(map(is_ready, members)), *members)
    return members


def on(number):
    return "--tag", f"m{number}"


@contextlib.contextmanager
def stopped(*agents):
    for agent in agents:
        agent.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        for agent in agents:
            agent.signal(signal.SIGCONT)
