"""The Python recipe for work that runs in one place: `selkie run --leader` beside gunicorn, on three machines."""

import os
import pathlib
import signal
import subprocess
import sys
import unittest

import _manual
import _network
from _agents import until
from _selkie import SELKIE

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import _install

# The lock ends with the process, so a second scheduler gets it only if the first has ended.
SCHEDULER = """
import fcntl, os, signal
with open("runs", "a") as runs:
    try:
        fcntl.flock(runs, fcntl.LOCK_EX | fcntl.LOCK_NB)
        print(os.environ["MACHINE"], file=runs, flush=True)
    except BlockingIOError:
        print("overlap", file=runs, flush=True)
    signal.pause()
"""


class Scheduler(unittest.TestCase):
    def start(self, agent, command):
        variables = {
            **os.environ,
            "PATH": os.pathsep.join([os.path.dirname(self.python), os.path.dirname(SELKIE), os.environ["PATH"]]),
            "PYTHONPATH": _install.EXAMPLES,
            "PYTHONDONTWRITEBYTECODE": "1",
            "SELKIE_SOCKET": str(agent.socket),
            "SEEDS": ",".join(member.address for member in self.network.members),
            "KEY_FILE": str(self.network.key),
            "MACHINE": str(self.network.members.index(agent)),
        }
        words = ["ip", "netns", "exec", agent.namespace, *command.replace("gunicorn", "python3 -m gunicorn").split()]
        process = subprocess.Popen(words, cwd=self.network.agents.folder, env=variables, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(os.killpg, process.pid, signal.SIGKILL)
        return process

    def workers(self, agent):
        members = agent.json("members")["members"]
        return {member["address"] for member in members if "role" in member["tags"] and member["status"] == "alive"}

    def test_one_scheduler_runs_through_a_reload_and_a_reload_in_a_partition(self):
        commands = _manual.block("python/web-servers.md", "gunicorn -w 2").commands
        self.python = _install.install(_install.find_python("gunicorn"), _install.copy_tree(), _install.PREBUILT)
        self.network = self.enterContext(_network.Network())
        directory, agents = self.network.agents.folder, self.network.members
        (directory / "selkie.conf").write_text(_manual.block("python/web-servers.md", "election scheduler") + "\n")
        (directory / "scheduler.py").write_text(SCHEDULER)
        (directory / "runs").touch()
        for number in range(1, 4):
            host = self.network.add_host(f"10.0.0.{number}/24")
            self.network.start_member(host, "--config", directory / "selkie.conf", "--join", "10.0.0.1")
        servers = [self.start(agent, commands[0]) for agent in agents]
        for agent in agents:
            self.start(agent, commands[1])

        def runs():
            return (directory / "runs").read_text().split()

        def reload(observer, count):
            old = self.workers(observer)
            for server in servers:
                server.send_signal(signal.SIGHUP)
            until(lambda: len(self.workers(observer)) == count and not old & self.workers(observer))

        until(lambda: runs() and len(self.workers(agents[0])) == 6)
        reload(agents[0], 6)
        (leader,) = runs()

        minority = [agents[int(leader)]]
        majority = [agent for agent in agents if agent not in minority]
        self.network.divide(minority, majority)
        reload(majority[0], 4)
        until(lambda: len(runs()) > 1)
        self.assertIn(runs()[1:], [[str(agents.index(agent))] for agent in majority])


if __name__ == "__main__":
    _network.main()
