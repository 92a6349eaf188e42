"""A load balancer keeps a list of live members by name. Whatever happens to these, it ends with the truth.

    long_balancer.py [--seed N] [--steps N]"""

import argparse
import pathlib
import random
import signal
import sys
import unittest

import _agents
from _agents import until
from _loopback import free_address

NAMES = [f"web-{number}" for number in range(1, 6)]
PLACES = 8  # addresses; members move between them, and take those of others

BALANCE = """#!/bin/sh
case $SELKIE_EVENT in
member-join) touch "$0.live/$SELKIE_MEMBER_NAME" ;;
member-left | member-failed | member-forgotten) rm -f "$0.live/$SELKIE_MEMBER_NAME" ;;
esac
"""
BALANCE_FOR_SERF = """#!/bin/sh
while read -r name rest; do
    case $SERF_EVENT in
    member-join) touch "$0.live/$name" ;;
    member-leave | member-failed | member-reap) rm -f "$0.live/$name" ;;
    esac
done
"""


class Balancer(unittest.TestCase):
    seed, steps = 1, 60

    def setUp(self):
        print(f"--seed {self.seed} --steps {self.steps}", flush=True)
        self.random = random.Random(self.seed)
        self.agents = self.enterContext(_agents.Agents())
        self.free = [free_address() for _ in range(PLACES)]
        self.running = {}  # agents by name

    def balancer(self, name, text, *flags):
        handler = self.agents.folder / name
        pathlib.Path(f"{handler}.live").mkdir()
        handler.write_text(text)
        handler.chmod(0o755)
        flags += "--name", name, "--profile", "local", "--on", f"*={handler}"
        return self.agents.start(*flags, name=name)

    def begin(self, name):
        address = self.free.pop(self.random.randrange(len(self.free)))
        agent = self.agents.start("--name", name, "--profile", "local", join=self.seeds, bind=address)
        self.running[name] = agent, address

    def end(self, name, how):
        agent, address = self.running.pop(name)
        agent.signal(how)
        agent.exit_code()
        self.free.append(address)

    def step(self):
        name = self.random.choice(NAMES)
        if name not in self.running:
            self.begin(name)
            return
        self.end(name, self.random.choice((signal.SIGKILL, signal.SIGTERM)))
        if self.random.random() < 0.5:  # it is replaced at once
            self.begin(name)

    def listed(self, balancer):
        """The names of live members, as the command tells them and as the handler does."""
        members = balancer.json("members")["members"]
        by_command = {member["name"] for member in members if member["status"] == "alive" and not member["self"]}
        by_handler = {path.name for path in (self.agents.folder / f"{balancer.socket.stem}.live").iterdir()}
        return by_command, by_handler

    def test_the_list_ends_with_the_live_members(self):
        self.seeds = self.balancer("balancer", BALANCE)
        serf = self.balancer("serf", BALANCE_FOR_SERF, "--serf-handlers", "--join", self.seeds.address)
        for _ in range(self.steps):
            self.step()
        live = set(self.running)
        for balancer, own, other in ((self.seeds, set(), {"serf"}), (serf, {"serf"}, {"balancer"})):
            expected = live | other, live | other | own
            try:
                until(lambda b=balancer, expected=expected: self.listed(b) == expected, balancer)
            except AssertionError as error:
                self.assertEqual(self.listed(balancer), expected, str(error))


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--steps", type=int, default=60)
    choice, rest = parser.parse_known_args()
    Balancer.seed, Balancer.steps = choice.seed, choice.steps
    unittest.main(argv=[sys.argv[0], *rest])
