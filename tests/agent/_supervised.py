"""Commands under `selkie run --leader`, and a record of when they ran."""

import fcntl
import subprocess

from _agents import _selkie

# All processes of the command inherit the lock, so it is free only when the last of them has died.
COMMAND = """
cd "$1"
exec 9>>"$SELKIE_ELECTION.lock"
note() { echo "$1 $name $SELKIE_LEADER_TERM" >>"$SELKIE_ELECTION.runs"; }
name=$2
flock -n 9 || note overlap
eval "$3"
note start
while :; do sleep 1000 & wait; done
"""
POLITE = "trap 'note stop; exit 0' TERM"
STUBBORN = "trap 'note sigterm' TERM"


class Election:
    """The supervisors of one election, which end with the test."""

    def __init__(self, test, folder, name):
        self.test, self.folder, self.name = test, folder, name
        (folder / f"{name}.runs").touch()

    def supervise(self, agent, setup=POLITE, name=None, stderr=None, program=_selkie.SELKIE, flags=()):
        """Start a supervisor. `setup`: shell code that the command runs first."""
        name = name or agent.log.stem
        command = ["run", "--socket", agent.socket, "--leader", self.name, *flags, "--", "sh", "-c", COMMAND]
        with open(self.folder / f"{self.name}.log", "ab") as log:
            process = subprocess.Popen(
                [str(word) for word in (program, *command, "sh", self.folder, name, setup)],
                stdin=subprocess.DEVNULL,
                stderr=stderr or log,
                start_new_session=True,
            )
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)
        return process

    def log(self):
        return (self.folder / f"{self.name}.log").read_text()

    def runs(self):
        """What the commands did, in order: the action, the member's name and the term."""
        lines = (self.folder / f"{self.name}.runs").read_text().splitlines()
        return [(action, name, int(term)) for action, name, term in map(str.split, lines)]

    def actions(self):
        return [f"{action} {name}" for action, name, _ in self.runs()]

    def is_running(self):
        """Whether any process of a command is alive. A command that starts meanwhile would note an overlap."""
        path = self.folder / f"{self.name}.lock"
        with open(path, "a") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False
