"""A cluster of 20 agents of commit 86b5a87 gets the present version, one machine after the other, while events and
queries go on. No healthy member is reported as failed, no event is lost, and every query is answered.

SELKIE_EARLIER names a program of that commit that is built already."""

import itertools
import json
import os
import pathlib
import signal
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "network"))
import _earlier  # noqa: E402
import _network  # noqa: E402
from _network import _agents, _selkie  # noqa: E402

COMMIT = "86b5a87"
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


def setUpModule():
    if "SELKIE_EARLIER" not in os.environ:
        folder = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
        _earlier.build(folder / "build", _earlier.source(folder, COMMIT), "selkie_program")
        os.environ["SELKIE_EARLIER"] = str(folder / "build" / "selkie")


class Jobs(unittest.TestCase):
    def test_jobs_run_on_machines_that_know_them(self):
        network = self.enterContext(_network.Network())
        hosts = [network.add_host(f"10.0.0.{number}/24") for number in range(1, 5)]
        network.start_member(hosts[0], name="earlier", program=os.environ["SELKIE_EARLIER"])
        present = [network.start_member(host, "--join", "10.0.0.1", name=host) for host in hosts[1:]]
        names = {"earlier", *hosts[1:]}

        def know_all():
            known = [{one["name"] for one in member.json("members")["members"]} for member in present]
            return known == [names] * len(present)

        _agents.until(know_all, *present)
        for job in range(20):
            ran = [member for member in present if member.run("run", "--one", f"job {job}", "echo", "done")[1]]
            self.assertEqual(len(ran), 1)


class Reachability(unittest.TestCase):
    def test_it_is_unknown_whom_an_earlier_member_reaches(self):
        network = self.enterContext(_network.Network())
        hosts = [network.add_host(f"10.0.0.{number}/24") for number in range(1, 4)]
        program = os.environ["SELKIE_EARLIER"]
        told = network.agents.folder / "told"
        network.start_member(hosts[0], "--on", f"query=touch {told}", name="earlier", program=program)
        present = [network.start_member(host, "--join", "10.0.0.1") for host in hosts[1:]]
        network.agree("all joined")
        present[1].until_prints("earlier", "members")  # its data tells its version
        for senders, missed in (([], []), (present[:1], ["10.0.0.1:7946"])):
            network.cut((senders, network.members[:1])) if senders else network.filter()
            expected = {"10.0.0.1:7946": None, "10.0.0.2:7946": missed, "10.0.0.3:7946": []}

            def is_told(expected=expected):
                answer = json.loads(present[1].run("reachability", "--all", "--json")[1])
                return {one["address"]: one["misses"] for one in answer["members"]} == expected

            _agents.until(is_told, *present)
        self.assertFalse(told.exists(), "a question for nodes ran a handler")


class Propagation(unittest.TestCase):
    def test_earlier_members_pass_markers_on_silently(self):
        network = self.enterContext(_network.Network())
        hosts = [network.add_host(f"10.0.0.{number}/24") for number in range(1, 4)]
        told = network.agents.folder / "told"
        handler = ("--on", f"event,query=touch {told}")
        earlier = network.start_member(hosts[0], *handler, name="earlier", program=os.environ["SELKIE_EARLIER"])
        sender = network.start_member(hosts[1], "--join", "10.0.0.1", "--propagation-every", "1s")
        other = network.start_member(hosts[2], "--join", "10.0.0.1", "--propagation-every", "0")
        network.agree("all joined")
        network.cut(([sender], [other]))  # markers take the way through the earlier member

        def count():
            return sum(bucket["count"] for bucket in other.json("info")["propagation"]["buckets"])

        enough = count() + 5
        _agents.until(lambda: count() >= enough, sender, other)
        self.assertFalse(told.exists())
        counters = earlier.json("stats")["node"]
        self.assertEqual((counters["events_told"], counters["ignored_invalid"]), (0, 0))
        self.assertEqual(other.run("event", "deploy")[0], 0)
        _agents.until(told.exists, earlier)


class Services(unittest.TestCase):
    def test_earlier_members_keep_their_tags_and_ignore_services(self):
        network = self.enterContext(_network.Network())
        hosts = [network.add_host(f"10.0.0.{number}/24") for number in (1, 2)]
        program = os.environ["SELKIE_EARLIER"]
        earlier = network.start_member(hosts[0], "--tag", "role=db", name="earlier", program=program)
        flags = ("--tag", "role=web", "--service", "web:80", "--join", "10.0.0.1")
        present = network.start_member(hosts[1], *flags, name="present")

        def tags(agent):
            return {member["name"]: member["tags"] for member in agent.json("members")["members"]}

        expected = {"earlier": {"role": "db"}, "present": {"role": "web"}}
        _agents.until(lambda: tags(earlier) == expected == tags(present), earlier, present)
        self.assertEqual(present.run("drain", "web"), (0, "", ""))
        self.assertEqual(earlier.run("tags", "set", "role=cache")[0], 0)
        expected["earlier"] = {"role": "cache"}
        _agents.until(lambda: tags(earlier) == expected == tags(present), earlier, present)
        states = {(one["member"], one["state"]) for one in present.json("services")["services"]}
        self.assertEqual(states, {("present", "draining")})


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.earlier = os.environ["SELKIE_EARLIER"]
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
        """Every member that runs answers a query, whoever asks. Earlier agents also wait for one that just left."""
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
