"""Shells complete the names of an agent that knows 1,000 members. The test prints how long that takes."""

import contextlib
import os
import pathlib
import time
import unittest

import _network
import _crowd
from _agents import Agents, until
from _shells import SHELLS, Shell

COUNT, REPEATS = 1000, 10


def cpu_ms(shell, agent):
    """Of the shell, the programs that it has run, and the agent."""
    fields = pathlib.Path(f"/proc/{shell.process}/stat").read_text().rpartition(") ")[2].split()
    return 1000 * sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + _crowd.cpu_ms(agent)


def measure(shell, agent, keys):
    began, before = time.monotonic(), cpu_ms(shell, agent)
    for _ in range(REPEATS):
        shell.arguments_after(keys)
    elapsed_ms, used_ms = 1000 * (time.monotonic() - began), cpu_ms(shell, agent) - before
    return f"{keys!r} and Enter take {elapsed_ms / REPEATS:.0f} ms, and {used_ms / REPEATS:.0f} ms of CPU time"


class ManyMembers(unittest.TestCase):
    def test_names_are_completed_among_1000_members(self):
        _network.run("ip", "link", "set", "lo", "up")
        agents = self.enterContext(Agents())
        agent = agents.start("--name", "web-real", bind=_crowd.BIND)
        self.enterContext(contextlib.closing(_crowd.Crowd())).update(range(COUNT))
        names = {"web-real", *map(_crowd.name_of, range(COUNT))}

        def offered():
            return set(_network._selkie.run("--complete", "why", "--socket", agent.socket, "")[1].split())

        until(lambda: offered() == names, agent)
        last = _crowd.name_of(COUNT - 1)
        for name in SHELLS:
            with self.subTest(name), contextlib.closing(Shell(name, agents.folder, agent.socket)) as shell:
                until(lambda: shell.arguments_after(f"why {last}\tx") == ["why", last, "x"], agent)
                until(lambda: shell.arguments_after("services --name node\t")[-1] == "node-exporter", agent)
                for keys in ("why w", "why w\t", f"why {last}\t", "services --name node\t"):
                    print(f"{name}: {measure(shell, agent, keys)}")


if __name__ == "__main__":
    _network.main()
