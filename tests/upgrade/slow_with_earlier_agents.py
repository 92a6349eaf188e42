"""A cluster of 20 agents of the previous release is upgraded, one machine after the other, while events and queries go
on. No healthy member is reported as failed, no event is lost, and every query is answered."""

import itertools
import json
import signal
import threading
import time
import unittest

import _earlier
import _network
from _network import _agents, _selkie

MEMBERS = 20
EVENTS_PAUSE = 0.1  # seconds between two
WATCHED = 20  # seconds after the last change: more than a failure takes


class Events(threading.Thread):
    """Sends events, each from another member, until it is stopped."""

    def __init__(self, members):
        super().__init__()
        self.members = members  # this list changes
        self.stopped = threading.Event()
        self.sent = []
        self.refused = []

    def run(self):
        for number in range(1 << 30):
            if self.stopped.wait(EVENTS_PAUSE):
                return
            members = list(self.members)
            member = members[number % len(members)]
            code, _, error = member.run("event", f"event-{number}")
            if code == 0:
                self.sent.append(f"event-{number}")
            elif member in self.members:  # otherwise it is being replaced
                self.refused.append(error)

    def stop(self):
        self.stopped.set()
        self.join()


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.earlier = _earlier.previous() / "bin/selkie"
        self.network = self.enterContext(_network.Network())
        self.hosts = [self.network.add_host(f"10.0.0.{number}/24") for number in range(1, MEMBERS + 1)]
        for host in self.hosts:
            self.start(host, self.earlier)
        self.network.agree("all joined", within=20)
        self.events = Events(self.network.members)
        self.events.start()
        self.addCleanup(self.events.stop)

    def start(self, host, program):
        """Start an agent with the name, the snapshot and the log that the host has."""
        flags = ("--snapshot", self.network.agents.folder / f"{host}.snapshot", "--replay")
        self.network.start_member(host, *flags, "--join", "10.0.0.1,10.0.0.2", name=host, program=program)

    def member_on(self, host):
        return next(member for member in self.network.members if member.namespace == host)

    def replace(self, host, program):
        """As a service manager restarts an agent. While it is away, the others answer."""
        member = self.member_on(host)
        self.network.members.remove(member)
        member.signal(signal.SIGTERM)
        self.assertEqual(member.exit_code(), 0, host)
        self.ask()
        self.start(host, program)
        self.network.agree(f"{host} is back", within=20)
        self.ask()

    def crash(self, host, program):
        member = self.member_on(host)
        self.network.members.remove(member)
        time.sleep(1)  # its last events have left it
        member.signal(signal.SIGKILL)
        member.exit_code()
        _agents.until(lambda: host in self.failures(), member)
        self.ask()
        self.start(host, program)
        self.network.agree(f"{host} is back after a crash", within=20)

    def ask(self):
        """Every member that runs answers a query, whoever asks."""
        for member in (self.network.members[0], self.network.members[-1]):
            _, out, err = member.run("query", "--json", "who", "--timeout", "5s")
            replies = [json.loads(line) for line in out.splitlines()]
            answered = {reply["address"] for reply in replies if reply["reply"] in ("answer", "none")}
            running = {member.address for member in self.network.members}  # the name of a newcomer may be on its way
            self.assertEqual(running - answered, set(), f"{member.namespace} asked: {out}{err}")

    def messages(self, host):
        log = self.network.agents.folder / f"{host}.log"
        return [entry["message"] for entry in _network.entries(log.read_bytes())]

    def failures(self):
        """The hosts whose failure others reported."""
        messages = itertools.chain.from_iterable(map(self.messages, self.hosts))
        return {text.split()[0] for text in messages if text.endswith(" failed")}

    def check(self, *crashed):
        """All events came to all members, and these are the hosts whose failure was reported."""
        time.sleep(WATCHED)
        self.events.stop()
        self.network.agree("all agree at the end", within=5)
        time.sleep(5)  # for the last events
        self.assertEqual(self.events.refused, [])
        self.assertGreater(len(self.events.sent), 100)
        for host in self.hosts:
            heard = {text.split()[1] for text in self.messages(host) if text.startswith("event ")}
            self.assertEqual([event for event in self.events.sent if event not in heard], [], f"{host} missed events")
        self.assertEqual(self.failures(), set(crashed))
        print(f"{len(self.events.sent)} events", flush=True)

    def test_one_after_the_other(self):
        for host in self.hosts:
            self.replace(host, _selkie.SELKIE)
        self.replace(self.hosts[3], self.earlier)  # and one goes back
        self.check()

    def test_a_member_crashes_half_way(self):
        half = MEMBERS // 2
        for host in self.hosts[:half]:
            self.replace(host, _selkie.SELKIE)
        self.crash(self.hosts[half], _selkie.SELKIE)
        self.crash(self.hosts[0], _selkie.SELKIE)
        for host in self.hosts[half + 1 :]:
            self.replace(host, _selkie.SELKIE)
        self.check(self.hosts[half], self.hosts[0])


if __name__ == "__main__":
    _network.main()
