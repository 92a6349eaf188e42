"""The examples that follow members, events and the store show the right state after each fault."""

import os
import re
import unittest

import _faults
import _network
from _agents import until
from _credentials import Authority


def setUpModule():
    _faults.python()


class Member(_faults.Application):
    """Each member's last line about each other member says that it is there."""

    program = "member"

    def __init__(self, site):
        super().__init__(site)
        self.views = {}

    def launch(self, machine, seeds):
        view = self.views[machine] = {}

        def on_line(line):
            if match := re.fullmatch(r"(\S+:\d+) (joined|failed|left)", line):
                view[match[1]] = match[2]

        return machine.spawn(*self.command(), self.address(machine), self.address(*seeds), on_line=on_line)

    def command(self):
        return (_faults.EXAMPLES / self.program, self.key)

    def check(self, fault):
        for machine, view in self.views.items():
            self.test.assertEqual(view, {self.address(other): "joined" for other in self.machines if other != machine})


class Threaded(Member):
    program = "threaded"


class Node(Member):
    """Without a key, it works only on loopback. Its processes therefore share ours, which no partition divides."""

    def __init__(self, site):
        super().__init__(site)
        _network.run("ip", "link", "set", "lo", "up")

    def command(self):
        return ("nsenter", f"--net=/proc/{os.getpid()}/ns/net", _faults.EXAMPLES / "node")

    def address(self, *machines):
        return ",".join(f"127.0.0.{self.machines.index(machine) + 1}:{self.port}" for machine in machines)


class KeyedNode(_faults.Application):
    """It prints no members, so a visitor joins one of the machines, and has to find them all."""

    def launch(self, machine, seeds):
        return machine.spawn(_faults.EXAMPLES / "keyed_node", self.key, self.address(machine), self.address(*seeds))

    def check(self, fault):
        host, lines = self.machines[0], []
        program = (_faults.EXAMPLES / "threaded", self.key)
        visitor = host.spawn(*program, f"{host.address}:0", self.address(host), on_line=lines.append)
        until(lambda: all(f"keyed at {self.address(machine)} joined" in lines for machine in self.machines))
        visitor.terminate()


class Presence(_faults.Application):
    """Each process is a new user, and everybody sees exactly the users whose processes run."""

    def __init__(self, site):
        super().__init__(site)
        self.users, self.rooms = {}, {}

    def launch(self, machine, seeds):
        user = self.users[machine] = f"user{next(self.numbers)}"
        room = self.rooms[machine] = set()

        def on_line(line):
            name, state = line.removeprefix("lobby/").split(" ", 1)
            if state == "is here":
                room.add(name)
            else:
                room.discard(name)

        arguments = (user, self.key, self.address(machine), self.address(*seeds))
        return machine.spawn(*_faults.python_example("presence.py"), *arguments, on_line=on_line)

    def is_ready(self, machine):
        return self.users[machine] in self.rooms[machine]

    def check(self, fault):
        self.test.assertEqual(list(self.rooms.values()), [set(self.users.values())] * len(self.machines))


class FeatureFlags(_faults.Application):
    """Each machine counts up a flag. All watchers show the same flags, and none is below its last confirmed value."""

    program = _faults.EXAMPLES / "feature_flags"
    interval = 4

    def __init__(self, site):
        super().__init__(site)
        self.shown, self.confirmed = {}, {}

    def launch(self, machine, seeds):
        shown = self.shown[machine] = {}

        def on_line(line):
            flag, value = line.split(" is ")
            shown[flag] = int(value)

        return machine.spawn(self.program, self.key, self.address(machine), self.address(*seeds), on_line=on_line)

    def use(self, machine):
        if machine.is_paused:
            return
        flag, value = f"flags/{machine.name}", next(self.numbers)
        setter = machine.spawn(self.program, self.key, f"{machine.address}:0", self.address(machine), flag, value)
        if setter.wait() == 0:
            self.confirmed[flag] = value

    def check(self, fault):
        first, *others = self.shown.values()
        self.test.assertEqual(others, [first] * len(others))
        self.test.assertEqual([flag for flag, value in self.confirmed.items() if first.get(flag, 0) < value], [])
        return f"confirmed {sorted(self.confirmed.values())}"


class Certified(_faults.Application):
    """A member that starts greets the others once. Those that stay up throughout the fault hear it."""

    def __init__(self, site):
        super().__init__(site)
        authority = Authority(self.folder)
        self.credentials = {machine: authority.issue(machine.name, "event:hello") for machine in self.machines}
        self.heard, self.started = {}, set()

    def prepare(self):
        self.started.clear()
        for lines in self.heard.values():
            lines.clear()

    def launch(self, machine, seeds):
        self.started.add(machine)
        lines = self.heard[machine] = []
        program, credential = _faults.EXAMPLES / "certified", self.credentials[machine]
        return machine.spawn(program, credential, self.address(machine), self.address(*seeds), on_line=lines.append)

    def check(self, fault):
        for machine in set(self.machines) - self.started:
            self.test.assertCountEqual(self.heard[machine], [f"hello from {other.name}" for other in self.started])


class Examples(unittest.TestCase):
    def test_all_show_the_right_state_after_each_fault(self):
        _faults.Site(self, Member, Threaded, Node, KeyedNode, Presence, FeatureFlags, Certified).go_through_all_faults()


if __name__ == "__main__":
    _network.main()
