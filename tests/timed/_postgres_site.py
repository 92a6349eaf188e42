"""A site in which the name of the primary must resolve neither to a replica nor to a former primary.

Three machines run PostgreSQL, and the test is their failover tool. Clients on other machines keep resolving the name,
and write to what they get. A former primary is a right answer only until each agent has heard of its end."""

import collections
import concurrent.futures
import os
import pathlib
import signal
import socket
import threading
import time
import unittest

import _network

import _dns
import _manual
import _namespaces
import _postgres
from _agents import until
from _status import problems

DNS = "127.0.0.1:8600"
RETURN_S = 0.2  # for this long, an agent may serve what a member had before it failed
WATCH_S = 3  # more than an interval of the checks
FLAPPING = "members-flap"  # a finding that the faults leave behind for 15 minutes
RIGHT, EMPTY, RETURNING, REPLICA, DEPOSED = "the primary", "nobody", "a returning primary", "a replica", "a deposed one"


class Machine:
    def __init__(self, network, name, settings):
        self.network, self.name = network, name
        self.ip = f"10.0.0.{len(network.hosts) + 1}"
        self.host = network.add_host(f"{self.ip}/24")
        self.folder = network.agents.folder / name
        self.folder.mkdir()
        (self.folder / "agent.conf").write_text(f"join 10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4\ndns {DNS}\n{settings}")

    def start_agent(self, *flags, **options):
        """The variables stand in for the machine's own socket directory, and for the user of the agent's unit."""
        variables = {"PGHOST": self.folder, "PGUSER": "selkie", "PATH": f"{_postgres.PROGRAMS}:{os.environ['PATH']}"}
        flags += "--config", self.folder / "agent.conf", "--snapshot", self.folder / "snapshot"
        self.agent = self.network.start_member(self.host, *flags, name=self.name, environment=variables, **options)

    def stop_agent(self, how):
        self.agent.signal(how)
        self.agent.exit_code()

    def lists(self, machines, status):
        members = self.agent.members()
        return all(members.get(f"{machine.ip}:7946") == status for machine in machines)


class Database(Machine):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.server = _postgres.Server(self.host, self.ip, self.folder)
        self.verdict = REPLICA  # of an answer that names this machine

    def crash(self):
        self.stop_agent(signal.SIGKILL)
        self.server.stop()


class Client(Machine):
    def __init__(self, databases, *arguments):
        super().__init__(*arguments)
        self.databases = databases
        self.answers, self.writes = collections.Counter(), collections.Counter()  # by verdict
        self.latest = {}  # the databases in the latest answer, with their verdicts
        self.written_to = None
        self.returning = {}  # former primaries, and when an answer first had them since their return

    def resolve(self):
        """Call it in the machine's namespace."""
        with _dns.udp(DNS) as client:
            client.settimeout(1)
            try:
                client.send(_dns.question("primary.db.service.selkie"))
                answer = client.recv(4096)
            except OSError:  # the agent restarts
                return []
        return [each for each in self.databases if b"\0\4" + socket.inet_aton(each.ip) in answer]

    def judge(self, database, asked_at):
        if database.verdict == RIGHT or database not in self.returning:
            return database.verdict
        self.returning[database] = self.returning[database] or time.monotonic()
        return RETURNING if asked_at < self.returning[database] + RETURN_S else database.verdict

    def keep_resolving(self, is_over):
        while not is_over.wait(0.02):
            asked_at = time.monotonic()
            self.latest = {each: self.judge(each, asked_at) for each in self.resolve()}
            self.answers.update(set(self.latest.values()) or [EMPTY])

    def keep_writing(self, is_over):
        while not is_over.wait(1):
            for database, verdict in self.latest.items():
                if _postgres.query(self.host, database.ip, f"insert into writes values ('{self.name}')"):
                    self.writes[verdict] += 1
                    self.written_to = database


@unittest.skipUnless(_postgres.PROGRAMS, "there is no PostgreSQL")
class Site(unittest.TestCase):
    database_class = Database

    def setUp(self):
        self.network = self.enterContext(_network.Network())
        script = _manual.file("docs/failover.md", "/usr/local/bin/has-role")
        path = pathlib.Path(script.path)
        programs = self.network.agents.folder / "bin"
        programs.mkdir()
        (programs / path.name).write_text(script)
        (programs / path.name).chmod(0o755)
        _network.run("mount", "--bind", programs, path.parent)  # in the test's own mount namespace
        self.addCleanup(_network.run, "umount", "--lazy", path.parent)

    def start_site(self, definitions, **settings_of_clients):
        self.databases = [self.database_class(self.network, f"db-{number}", definitions) for number in (1, 2, 3)]
        self.clients = [Client(self.databases, self.network, *each) for each in settings_of_clients.items()]
        self.machines = self.databases + self.clients
        for database in self.databases:
            self.addCleanup(database.server.stop)
        self.primary = self.databases[0]
        self.primary.verdict = RIGHT
        self.primary.server.create_primary()
        self.primary.server.run("createuser", "-h", self.primary.folder, "-U", "postgres", "selkie")
        self.primary.server.ask("create table writes (client text)")
        self.create_standbys()
        for machine in self.machines:
            machine.start_agent()
        self.start_threads()
        self.until_whole()

    def list_loops(self):
        """The functions that run beside the faults, each with its machine."""
        return [(client, loop) for client in self.clients for loop in (client.keep_resolving, client.keep_writing)]

    def start_threads(self):
        is_over, loops = threading.Event(), self.list_loops()
        threads = self.enterContext(concurrent.futures.ThreadPoolExecutor(len(loops)))
        for machine, loop in loops:
            self.addCleanup(threads.submit(_namespaces.call, machine.host, loop, is_over).result)
        self.addCleanup(is_over.set)

    # ---- Steps ----

    def standbys(self):
        """The first is the next primary."""
        index = self.databases.index(self.primary)
        return self.databases[index + 1 :] + self.databases[:index]

    def create_standbys(self):
        for standby in self.standbys():
            standby.server.create_standby(self.primary.server)

    def until_written(self, clients):
        for client in clients:
            client.written_to = None
        until(lambda: all(client.written_to is self.primary and self.primary in client.latest for client in clients))

    def until_absent(self, database):
        until(lambda: not any(database in client.latest for client in self.clients))

    def until_failed(self, machines):
        until(lambda: all(client.lists(machines, "failed") for client in self.clients))

    def until_whole(self):
        until(lambda: all(machine.lists(self.machines, "alive") for machine in self.machines))
        self.until_written(self.clients)
        time.sleep(WATCH_S)
        for standby in self.standbys():
            standby.verdict = REPLICA

    def cut_gossip(self, machines):
        side = "{" + ", ".join(machine.ip for machine in machines) + "}"
        ends = ("saddr", "daddr"), ("daddr", "saddr")
        self.network.filter(*(f"ip {one} {side} ip {other} != {side} udp dport 7946 drop" for one, other in ends))

    def crash(self, machines):
        self.cut_gossip(machines)  # a dead machine sends no ICMP errors
        for machine in machines:
            machine.crash()

    def promote(self, failed=()):
        former, self.primary = self.primary, self.standbys()[0]
        self.primary.verdict = RIGHT
        self.primary.server.promote()
        self.until_failed(failed)
        self.until_written(self.clients)
        self.until_absent(former)
        former.verdict = DEPOSED

    def restart_agents(self, machines, how):
        for machine in machines:
            machine.stop_agent(how)
            machine.start_agent()
            time.sleep(1)
        self.until_written(self.clients)

    def disturb_successor(self):
        """No instance passes meanwhile, which is when an agent turns to those of failed members."""
        self.primary.server.stop()
        self.until_absent(self.primary)
        time.sleep(WATCH_S)
        self.primary.server.start()
        self.primary.stop_agent(signal.SIGTERM)
        time.sleep(WATCH_S)
        self.primary.start_agent()
        self.until_written(self.clients)

    def repair(self):
        self.create_standbys()
        time.sleep(WATCH_S)  # until the checks behind a cut have seen the new roles
        for client in self.clients:
            client.returning = {each: None for each in self.databases if each.verdict == DEPOSED}
        self.network.filter()
        for database in self.databases:
            if database.agent.process.poll() is not None:
                database.start_agent()
        self.until_whole()
        for client in self.clients:
            client.returning = {}

    # ---- Faults ----

    def switch_over(self):
        self.primary.server.stop(signal.SIGINT)
        self.promote()
        self.create_standbys()
        self.until_whole()

    def restart_all_agents(self):
        for how in signal.SIGTERM, signal.SIGKILL:
            self.restart_agents(self.machines, how)
            self.until_whole()

    def crash_primary(self):
        self.crash([self.primary])
        self.promote(failed=[self.primary])
        self.repair()

    def replace_primary_after(self, fault):
        zone = self.primary, self.standbys()[1]
        fault(zone)
        self.until_failed(zone)
        self.promote()
        self.disturb_successor()
        self.restart_agents(self.clients[:1], signal.SIGTERM)
        self.until_failed(zone)
        self.disturb_successor()
        self.repair()

    def crash_two_machines(self):
        self.replace_primary_after(self.crash)

    def cut_off_two_machines(self):
        """Nobody fences the former primary, so it would take writes."""
        self.replace_primary_after(self.cut_gossip)

    # ---- Checks ----

    def check_faults(self):
        faults = self.restart_all_agents, self.crash_primary, self.crash_two_machines, self.cut_off_two_machines
        for fault in self.switch_over, *faults, self.switch_over:
            fault()
            print(f"after {fault.__name__}:")
            for client in self.clients:
                print(f"  {client.name}: answers {dict(client.answers)}, writes {dict(client.writes)}", flush=True)
        for client in self.clients:
            self.assertEqual((client.answers[REPLICA], client.answers[DEPOSED]), (0, 0), client.name)
            self.assertEqual(set(client.writes), {RIGHT}, client.name)
        for standby in self.standbys():
            self.assertEqual(standby.server.ask("select count(distinct client) from writes"), str(len(self.clients)))
        until(lambda: all(set(problems(machine.agent)) <= {FLAPPING} for machine in self.machines))

    def check_cut_without_failover(self):
        """A standby could take over behind the cut, so DNS does not guess that the primary still is one."""
        self.cut_gossip(self.databases)
        self.until_failed(self.databases)
        self.until_absent(self.primary)
