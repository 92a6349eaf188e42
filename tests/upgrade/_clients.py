"""Clients that use the agents of machines in the background, and record what goes wrong."""

import concurrent.futures
import contextlib
import http.client
import itertools
import threading
import types

from _machines import _agents

import _consul_api  # isort: skip (_machines extends the path)
import _dns  # isort: skip
import _namespaces  # isort: skip

DNS = "127.0.0.1:8600"
CONSUL_PORT = 8500
CONSUL_API = f"127.0.0.1:{CONSUL_PORT}"
JOBS = [f"job-{number}" for number in range(7)]


@contextlib.contextmanager
def repeating(action, pause):
    """Repeat an action in a thread. Its exception is raised at the end."""
    stop = threading.Event()

    def repeat():
        while not stop.wait(pause):
            action()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(repeat)
        try:
            yield
        finally:
            stop.set()
            result.result()


class Resolver:
    """Asks each agent for a service that all machines have. It never repeats a query."""

    def __init__(self, test, machines):
        self.sockets = {one: test.enterContext(_namespaces.call(one.host, _dns.udp, DNS)) for one in machines}
        self.lock, self.spared = threading.Lock(), None
        self.queries, self.failures = 0, []

    def spare(self, machine):
        with self.lock:
            self.spared = machine

    def ask_all(self):
        for machine, client in self.sockets.items():
            with self.lock:
                if machine is not self.spared:
                    self.ask(machine, client)

    def ask(self, machine, client):
        client.settimeout(5)  # as in resolv.conf
        client.send(_dns.question("web.service.selkie"))
        _, code, records = _dns.read(client.recv(8192))
        self.queries += 1
        if code != "NOERROR" or records < len(self.sockets) - 1:
            self.failures.append(f"{machine.name} with {machine.version}: {code}, {records} records")


def ask_consul_api(machine, *arguments):
    """It needs no running agent."""
    agent = types.SimpleNamespace(consul_port=CONSUL_PORT)
    return _namespaces.call(machine.host, _consul_api.ask, agent, *arguments)


class Watcher:
    """Follows a service with blocking reads. Like Consul's clients, it keeps its list after an error, and takes only a
    new index for a change."""

    def __init__(self, machine, service):
        self.machine, self.path = machine, f"health/service/{service}?passing&wait=2s"
        self.index = 0
        self.counts = []  # of passing instances, after each change

    def read(self):
        with contextlib.suppress(ConnectionError, http.client.IncompleteRead):  # the agent restarts
            answer = ask_consul_api(self.machine, f"{self.path}&index={self.index}")
            if answer.status == 200 and answer.index != self.index:
                self.index = answer.index
                self.counts.append(len(answer.json))


class Cron:
    """Starts each job on all running machines at once. Hold `lock` until they agree on a change of the members: jobs.md
    promises nothing for that moment."""

    def __init__(self, machines):
        self.machines, self.jobs, self.lock = machines, itertools.cycle(JOBS), threading.Lock()
        self.runs, self.failures = 0, []
        self.last = {}  # the machine that ran each job last

    def start_next_job(self):
        job = next(self.jobs)
        line = f"selkie run --one {job} --expect-every 1d --quorum 3 --no-overlap echo ran"
        with self.lock, concurrent.futures.ThreadPoolExecutor(len(self.machines)) as pool:
            calls = {one.name: pool.submit(one.run, line) for one in self.machines if one.agent is not None}
        ran = [name for name, call in calls.items() if call.result()]
        self.runs += 1
        if len(ran) == 1:
            self.last[job] = ran[0]
        else:
            self.failures.append(f"{job} ran on {ran}")

    def until_all_ran(self):
        goal = self.runs + len(JOBS)
        _agents.until(lambda: self.runs >= goal)
