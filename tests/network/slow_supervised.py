"""Commands under `selkie run --leader` never overlap, through random faults that hit the leader.

SELKIE_FAULTS is the number of faults, and SELKIE_SEED repeats their choice."""

import collections
import concurrent.futures
import os
import random
import signal
import threading
import time
import unittest

import _network
from _agents import until
from _supervised import POLITE, STUBBORN, Election

FAULTS = int(os.environ.get("SELKIE_FAULTS", 32))
SEED = int(os.environ.get("SELKIE_SEED", random.randrange(1 << 32)))
CLUSTERS = 4  # side by side, since each fault takes seconds
SLOW = "trap 'sleep 4; note stop; exit 0' TERM"  # longer than the lease, so it is killed unless the lease is renewed


class Cluster:
    """Three members with two elections. Its methods that begin with `fault_` hit the member with this number."""

    lock = threading.Lock()
    isolated = set()  # hosts of all clusters, which share the switch

    def __init__(self, test, network, number):
        self.network, self.random = network, random.Random(SEED + number)
        self.seeds = [f"10.0.{number}.{host}" for host in (1, 2, 3)]
        self.hosts = [network.add_host(f"{address}/24") for address in self.seeds]
        self.setups = {
            Election(test, network.agents.folder, f"{name}{number}"): setup
            for name, setup in (("quick", POLITE), ("slow", SLOW))
        }
        self.members = [self.start(member) for member in range(3)]
        self.supervisors = {}
        self.start_supervisors()

    def start(self, number):
        flags = [f"--election={election.name} quorum=2 supervised" for election in self.setups]
        host = self.hosts[number]
        return self.network.start_member(host, *flags, "--join", ",".join(self.seeds), name=host)

    def start_supervisors(self):
        for election, setup in self.setups.items():
            for number, member in enumerate(self.members):
                running = self.supervisors.get((election, number))
                if running is None or running.poll() is not None:
                    self.supervisors[election, number] = election.supervise(member, setup)

    def pause(self):
        """For less than the lease, about as long, or longer."""
        time.sleep(self.random.uniform(0.5, 6))

    def restart(self, number, signal_number):
        self.members[number].signal(signal_number)
        self.members[number].exit_code()
        time.sleep(self.random.choice((0, 0, 2, 4)))
        self.members[number] = self.start(number)

    def fault_kill_agent(self, _, number):
        self.restart(number, signal.SIGKILL)

    def fault_leave(self, _, number):
        self.restart(number, signal.SIGTERM)

    def fault_freeze_agent(self, _, number):
        self.members[number].signal(signal.SIGSTOP)
        self.pause()
        self.members[number].signal(signal.SIGCONT)

    def isolate(self, change, host):
        with self.lock:
            change(host)
            self.network.filter(*(f'{side} "{one}" drop' for one in self.isolated for side in ("iifname", "oifname")))

    def fault_partition(self, _, number):
        self.isolate(self.isolated.add, self.hosts[number])
        self.pause()
        self.isolate(self.isolated.remove, self.hosts[number])

    def fault_handover(self, election, _):
        self.random.choice(self.members).run("leader", election.name, "--transfer")

    def fault_during_handover(self, election, number):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(self.members[number - 1].run, "leader", election.name, "--transfer")
            time.sleep(self.random.uniform(0, 1))
            self.random.choice((self.fault_kill_agent, self.fault_freeze_agent, self.fault_partition))(election, number)

    def fault_kill_supervisor(self, election, number):
        self.supervisors[election, number].kill()
        self.supervisors[election, number].wait()

    def fault_freeze_supervisor(self, election, number):
        self.supervisors[election, number].send_signal(signal.SIGSTOP)
        self.pause()
        self.supervisors[election, number].send_signal(signal.SIGCONT)

    def leader(self, election):
        """The number of the member that leads and runs the command in its term, or None."""
        self.start_supervisors()
        action, host, term = (election.runs() or [(None, None, None)])[-1]
        if action != "start":
            return None
        number = self.hosts.index(host)
        out = self.members[number].run("leader", election.name, "--json")[1]
        return [number] if f'"term": {term}' in out and '"state": "leader"' in out else None

    def run(self, count):
        """The next fault comes as soon as the command runs again, while the last victim is still recovering."""
        faults = []
        while len(faults) < count:
            names = [name for name in dir(self) if name.startswith("fault_")]
            faults += self.random.sample(names, len(names))
        for fault in faults[:count]:
            election = self.random.choice(list(self.setups))
            getattr(self, fault)(election, until(lambda: self.leader(election), *self.members)[0])
            if any(run[0] == "overlap" for one in self.setups for run in one.runs()):
                raise AssertionError(f"commands overlap after {fault}: {[one.runs()[-6:] for one in self.setups]}")
        for election in self.setups:
            until(lambda: self.leader(election), *self.members)
        return faults[:count]


class Faults(unittest.TestCase):
    def test_commands_never_overlap(self):
        print(f"SELKIE_SEED={SEED}", flush=True)
        network = self.enterContext(_network.Network())
        clusters = [Cluster(self, network, number) for number in range(CLUSTERS)]
        with concurrent.futures.ThreadPoolExecutor(CLUSTERS) as pool:
            faults = sum(pool.map(lambda cluster: cluster.run(FAULTS // CLUSTERS), clusters), [])
        changes = 0
        for election in (election for cluster in clusters for election in cluster.setups):
            runs = election.runs()
            self.assertNotIn("overlap", [action for action, _, _ in runs], runs)
            starts = [(term, name) for action, name, term in runs if action == "start"]
            self.assertEqual(starts, sorted(starts))
            self.assertEqual(len(set(starts)), len(dict(starts)), "two members had the same term")
            changes += len(set(starts)) - 1
        print(f"{changes} new terms after {len(faults)} faults: {dict(collections.Counter(faults))}")
        self.assertGreater(changes, len(faults) / 2)


class Ends(unittest.TestCase):
    """The ways in which a member ends its own term."""

    def begin(self, setup):
        network = self.enterContext(_network.Network())
        self.config = network.agents.folder / "agent.conf"
        self.config.write_text("election db quorum=2 supervised")
        self.election = Election(self, network.agents.folder, "db")
        for number in (1, 2, 3):
            host = network.add_host(f"10.0.0.{number}/24")
            network.start_member(host, "--config", self.config, "--join", "10.0.0.1", name=f"m{number}")
        self.election.supervise(network.members[0], setup)
        until(self.election.runs, *network.members)
        self.election.supervise(network.members[1])
        return network.members[0]

    def test_a_reload_waits_for_the_command(self):
        leader = self.begin(SLOW)
        self.config.write_text("log-level info")
        self.assertEqual(leader.run("reload")[0], 0)
        until(lambda: "start m2" in self.election.actions(), leader)
        self.assertEqual(self.election.actions(), ["start m1", "stop m1", "start m2"])

    def test_a_command_that_never_stops_is_killed_after_30_seconds(self):
        leader = self.begin(STUBBORN)
        began = time.monotonic()
        code, _, err = leader.run("leave")
        self.assertEqual(code, 1)
        self.assertIn("election db: the leader's work has not stopped after 30 s", err)
        until(lambda: "start m2" in self.election.actions(), leader)
        self.assertGreater(time.monotonic() - began, 30)
        self.assertEqual(self.election.actions(), ["start m1", "sigterm m1", "start m2"])


if __name__ == "__main__":
    _network.main()
