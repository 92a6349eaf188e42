"""The commands and the handlers know members that have not returned, and forced leaves."""

import signal
import unittest

import _agents
import _loopback
from _agents import until


class Absent(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.addresses = [_loopback.member_address() for _ in range(3)]
        self.handler = self.agents.folder / "handler"
        self.handler.write_text('#!/bin/sh\necho "$SELKIE_EVENT $SELKIE_MEMBER_NAME" >>"$0.$SELKIE_SELF_NAME"\n')
        self.handler.chmod(0o755)

    def start(self, number, join=None):
        name = f"m{number}"
        flags = ("--name", name, "--snapshot", self.agents.folder / f"{name}.snapshot", "--tag", "role=web")
        handler = ("--on", f"member-left,member-failed={self.handler}")
        agent = self.agents.start(*flags, *handler, join=join, name=name, bind=self.addresses[number])
        self.addresses[number] = agent.address
        return agent

    def start_all(self):
        first = self.start(0)
        agents = [first, self.start(1, first), self.start(2, first)]
        for agent in agents:
            agent.until_prints(r"\nm0 .* alive .*\nm1 .* alive .*\nm2 .* alive ", "members")
        return agents

    def handled(self, number):
        path = self.agents.folder / f"handler.m{number}"
        return path.read_text().splitlines() if path.exists() else []

    def test_a_forced_leave_runs_the_handlers_of_all_agents(self):
        first, second, gone = self.start_all()
        gone.signal(signal.SIGKILL)
        until(lambda: self.handled(0) and self.handled(1), first, second)
        self.assertEqual(second.run("force-leave", "m2")[0], 0)
        for number, agent in enumerate((first, second)):
            until(lambda number=number: len(self.handled(number)) > 1, agent)
            self.assertEqual(self.handled(number), ["member-failed m2", "member-left m2"])
            self.assertRegex(agent.run("why", "m2")[1], r"(?s)member-failed.*member-left")

    def test_an_absent_member_is_listed_explained_and_removed(self):
        agents = self.start_all()
        for name in "m0", "m1":
            until(lambda name=name: b"m2\0" in (self.agents.folder / f"{name}.snapshot").read_bytes(), *agents)
        for number in signal.SIGSTOP, signal.SIGKILL:  # all stop first, so that none sees another fail
            for agent in agents:
                agent.signal(number)
        for agent in agents:
            agent.process.wait()
        first = self.start(0)
        second = self.start(1, first)
        until(lambda: first.members().get(second.address) == "alive", first)

        self.assertRegex(first.run("members", "--status", "absent")[1], r"^NAME.*\nm2 .* absent .*role=web.*\n$")
        self.assertRegex(first.run("why", "m2")[1], "^m2 .* absent")
        self.assertEqual(first.run("force-leave", "m2")[0], 0)
        for number, agent in enumerate((first, second)):
            until(lambda number=number: self.handled(number), agent)
            self.assertEqual(self.handled(number), ["member-left m2"])
            self.assertEqual(agent.members()[self.addresses[2]], "left")
            self.assertNotIn("not returned", agent.run("status")[1])


if __name__ == "__main__":
    unittest.main()
