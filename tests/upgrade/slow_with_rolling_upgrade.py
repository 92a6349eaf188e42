"""Three machines are upgraded from the previous release, one after the other, and then rolled back.

Each machine runs an agent that votes, and program/worker.c, which sends messages and events all the time. Both
restart with the snapshot that the other version wrote. The test checks that:

- there is one leader throughout, apart from a short handover when the leader itself restarts, and terms rise
- each message is handled once and in order, or its receiver stopped and then its sender is told, or the next owner
  gets it
- no process gets an event twice, and each machine gets each event that was not sent while its members were stopping
- each job runs on exactly one machine, all agents agree on owners, and a drained service stays drained
"""

import collections
import concurrent.futures
import datetime
import json
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest

import _earlier
import _network
from _network import _agents

SEEDS = "10.0.0.1:7946,10.0.0.2:7946"
RESTART_PAUSE = 5  # seconds between two machines: an agent that has just started does not vote yet
HANDOVER_MAX = 5  # seconds; a handover takes about one, but the machine may be busy
EVENT_LATENCY = 0.5  # seconds
JOBS = [f"job-{number}" for number in range(6)]

Version = collections.namedtuple("Version", "name selkie worker")
Term = collections.namedtuple("Term", "start end number process")


def setUpModule():
    global PREVIOUS, CURRENT
    folder = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))

    def version(name, prefix):
        libraries = ["selkie-thread", "selkie-uv", "selkie-node", "selkie"]
        worker = _earlier.link(folder / f"worker-{name}", prefix, libraries, _earlier.PROGRAMS / "worker.c")
        return Version(name, prefix / "bin/selkie", worker)

    PREVIOUS, CURRENT = version("previous", _earlier.previous()), version("current", _earlier.current(folder))


def complete_lines(path):
    return path.read_text().split("\n")[:-1]


class Boot:
    """The agent and the worker of a machine, from one start to the stop."""

    def __init__(self, network, host, version):
        folder = network.agents.folder
        self.network, self.host, self.version = network, host, version
        self.name = f"{version.name}-{len(network.agents.all)}"
        self.stopped_at = self.stopping = None
        self.flags = ("--snapshot", folder / f"{host}.agent", "--replay", "--join", SEEDS, "--service", "web:80")
        self.notifications, self.output = folder / f"{self.name}.monitor", folder / f"{self.name}.out"
        self.children = []

    def start(self):
        flags = (*self.flags, "--election", "db quorum=2")
        self.agent = self.network.start_member(self.host, *flags, name=self.name, program=self.version.selkie)
        self.spawn(self.notifications, *self.command("monitor", "--json", "--last", 1000, "--follow", "leader:db"))
        snapshot = self.network.agents.folder / f"{self.host}.worker"
        worker = (self.version.worker, f"worker-{self.name}", self.network.key, snapshot, SEEDS)
        self.worker = self.spawn(self.output, "nsenter", f"--net=/run/netns/{self.host}", *worker)

    def spawn(self, output, *command):
        with open(output, "wb") as file:
            self.children.append(subprocess.Popen([str(word) for word in command], stdout=file))
        return self.children[-1]

    def stop(self):
        """As a service manager stops them. Returns their exit statuses."""
        began = time.time()
        self.worker.terminate()
        status = self.worker.wait(_agents.DEADLINE)
        self.stopped_at = time.time()
        self.agent.signal(signal.SIGTERM)
        statuses = status, self.agent.exit_code()
        self.stopping = began - EVENT_LATENCY, time.time() + EVENT_LATENCY
        return statuses

    def kill(self):
        for child in self.children:
            child.kill()
            child.wait()

    def command(self, name, *arguments):
        return [str(word) for word in (self.version.selkie, name, "--socket", self.agent.socket, *arguments)]

    def run(self, *words):
        """Run a command of this machine's own version, and return what it printed."""
        return subprocess.run(self.command(*words), stdout=subprocess.PIPE, text=True, check=True).stdout

    def lines(self, kind):
        """The words of the worker's lines of one kind."""
        return [words[1:] for words in map(str.split, complete_lines(self.output)) if words[0] == kind]

    def worker_identity(self):
        return self.lines("identity")[0][0]

    def leader_changes(self):
        return [json.loads(line) for line in complete_lines(self.notifications)]

    def terms(self):
        """When this agent led, by its own clock. The last term lasts until the stop, unless the agent ended it."""
        changes = self.leader_changes()
        times = [datetime.datetime.fromisoformat(change["time"]).timestamp() for change in changes]
        for change, start, end in zip(changes, times, [*times[1:], self.stopped_at or time.time()]):
            if (change.get("member") or {}).get("self"):
                yield Term(start, end, change["term"], self.name)

    def known_terms(self):
        """The current term, as the agent and the worker know it. 0: there is no leader."""
        by_agent = [change.get("term") or 0 for change in self.leader_changes()]
        by_worker = [int(words[0]) for words in self.lines("leader")]
        return {[0, *terms][-1] for terms in (by_agent, by_worker)}

    def agent_events(self):
        messages = (entry["message"] for entry in _network.entries(self.agent.log.read_bytes()))
        return [text.split()[1] for text in messages if text.startswith("event ")]

    def worker_events(self):
        return [words[0] for words in self.lines("event")]


class RollingUpgrade(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.boots, self.running = [], []
        self.handovers = 0

    # ---- The steps ----

    def start(self, host, version):
        boot = Boot(self.network, host, version)
        self.addCleanup(boot.kill)
        boot.start()
        self.boots.append(boot)
        self.running.append(boot)
        return boot

    def until_agreed(self):
        """Wait until all know exactly the running members and the same leader, and then check jobs and owners."""
        names = {prefix + boot.name for boot in self.running for prefix in ("", "worker-")}

        def is_agreed():
            lists = [boot.agent.json("members")["members"] for boot in self.running]
            live = [{one["name"] for one in members if one["status"] in ("alive", "suspect")} for members in lists]
            terms = set().union(*(boot.known_terms() for boot in self.running))
            return live == [names] * len(lists) and len(terms) == 1 and terms != {0}

        _agents.until(is_agreed)
        for job in JOBS:
            with concurrent.futures.ThreadPoolExecutor(len(self.running)) as pool:  # at once, as cron does
                calls = {boot.name: pool.submit(boot.run, "run", "--one", job, "echo", "ran") for boot in self.running}
            ran = [name for name, call in calls.items() if call.result()]
            self.assertEqual(len(ran), 1, f"{job} ran on {ran}")
            for flags in (("--job",), ("--tag", "role=worker"), ()):
                owners = {boot.run("owner", "--json", "--n", 6, *flags, job) for boot in self.running}
                addresses = {tuple(one["address"] for one in json.loads(text)["owners"]) for text in owners}
                self.assertEqual(len(addresses), 1, f"owners of {job} {flags}")

    def leader(self):
        name = self.running[0].agent.leader_of("db")["name"]
        return next(boot for boot in self.running if boot.name == name)

    def replace(self, boot, version):
        self.handovers += boot is self.leader()
        self.running.remove(boot)
        self.assertEqual(boot.stop(), (0, 0))
        self.until_agreed()
        started = time.monotonic()
        successor = self.start(boot.host, version)
        self.until_agreed()
        successor.worker.send_signal(signal.SIGUSR1)
        states = {service["state"] for service in self.running[0].agent.json("services")["services"]}
        self.assertEqual(states, {"draining"})
        time.sleep(max(0, started + RESTART_PAUSE - time.monotonic()))

    def change_all_to(self, version, is_leader_first):
        while waiting := [boot for boot in self.running if boot.version is not version]:
            leader = self.leader()
            self.replace(next((boot for boot in waiting if (boot is leader) == is_leader_first), waiting[0]), version)

    def upgrade_and_roll_back(self, is_leader_first):
        for number in (1, 2, 3):
            self.start(self.network.add_host(f"10.0.0.{number}/24"), PREVIOUS)
        self.until_agreed()
        for boot in self.running:
            boot.run("drain", "web")
            boot.worker.send_signal(signal.SIGUSR1)
        time.sleep(2)  # so that the first machine has traffic when it stops
        self.change_all_to(CURRENT, is_leader_first)
        self.change_all_to(PREVIOUS, is_leader_first)
        for boot in self.running:
            boot.worker.send_signal(signal.SIGUSR2)
        time.sleep(5)  # for the last messages and events, and for duplicates
        print(f"\nthe leader {'first' if is_leader_first else 'last'}:")
        for check in (self.check_leaders, self.check_messages, self.check_events):
            with self.subTest(check.__name__):
                check()

    # ---- What must hold at the end ----

    def check_leaders(self):
        terms = sorted(term for boot in self.boots for term in boot.terms())
        gaps = [later.start - earlier.end for earlier, later in zip(terms, terms[1:])]
        print(" ", *(f"{term.process} [{gap:.2f} s]" for term, gap in zip(terms, gaps)), terms[-1].process, flush=True)
        self.assertEqual(len(gaps), self.handovers, terms)
        self.assertEqual([term.number for term in terms], sorted({term.number for term in terms}))
        self.assertTrue(all(0 <= gap <= HANDOVER_MAX for gap in gaps), gaps)

    def check_messages(self):
        receivers = collections.defaultdict(list)  # by sender and number
        for boot in self.boots:
            identity = boot.worker_identity()
            for sender, number in boot.lines("message"):
                receivers[sender, number].append(identity)
        stopped = {boot.worker_identity() for boot in self.boots if boot.stopped_at}
        counts = collections.Counter()
        for boot in self.boots:
            self.assertEqual(boot.lines("refused"), [], boot.name)
            lost = collections.Counter(number for number, _ in boot.lines("lost"))
            for kind, number, receiver in (words for words in boot.lines("sent") if words[0] != "event"):
                handled_by = receivers[f"worker-{boot.name}", number]
                what = f"message {number} of {boot.name} to {kind} {receiver}, handled by {handled_by}"
                self.assertEqual(len(handled_by), len(set(handled_by)), what)
                if kind == "owner":  # the next owner repeats a message only if the one before it stopped
                    self.assertTrue(handled_by and set(handled_by[:-1]) <= stopped and not lost[number], what)
                    counts["repeated by the next owner"] += len(handled_by) - 1
                elif receiver not in handled_by:
                    self.assertTrue(receiver in stopped and lost[number], what)
                    counts["sent to a worker that stopped"] += 1
                counts[f"to {kind}"] += 1
            self.check_order(boot)
        print(" ", dict(counts), flush=True)
        self.assertGreater(min(counts[f"to {kind}"] for kind in ("member", "owner", "all")), 1000)

    def check_order(self, sender):
        """Messages to owners are left out: those that the next owner takes over come after newer ones."""
        ordered = {number for kind, number, _ in sender.lines("sent") if kind in ("member", "all")}
        for boot in self.boots:
            received = [number for name, number in boot.lines("message") if name == f"worker-{sender.name}"]
            numbers = [int(number) for number in received if number in ordered]
            self.assertEqual(numbers, sorted(numbers), f"from {sender.name} to {boot.name}")

    def check_events(self):
        """The next run gets the events since the snapshot. That leaves out those that a stopping member got, but did
        not hand to its program any more."""
        sent = {name for boot in self.boots for kind, _, name in boot.lines("sent") if kind == "event"}
        self.assertGreater(len(sent), 100)
        missed = repeated = 0
        for host in self.network.hosts:
            boots = [boot for boot in self.boots if boot.host == host]
            stops = [boot.stopping for boot in boots if boot.stopping]
            for events_of in (Boot.agent_events, Boot.worker_events):
                what = f"{events_of.__name__} of {host}"
                runs = [events_of(boot) for boot in boots]
                for events in runs:
                    self.assertEqual(len(events), len(set(events)), f"a duplicate among {what}")
                received = set().union(*runs)
                for name in sent - received:
                    sent_at = int(name.split("/")[1]) / 1000
                    self.assertTrue(any(start <= sent_at <= end for start, end in stops), f"{what} lack {name}")
                missed += len(sent - received)
                repeated += sum(map(len, runs)) - len(received)
        print(f"  {len(sent)} events, {missed} missed while stopping, {repeated} repeated after a restart", flush=True)

    # ---- The cases ----

    def test_with_the_leader_first(self):
        self.upgrade_and_roll_back(is_leader_first=True)

    def test_with_the_leader_last(self):
        self.upgrade_and_roll_back(is_leader_first=False)


if __name__ == "__main__":
    _network.main()
