"""Machines that each run an agent of Consul and one of selkie, and blocking readers of both.

m1 has Consul's only server. m1 and m2 are selkie's seeds."""

import collections
import contextlib
import http.client
import json
import os
import random
import shutil
import socket
import threading
import time
import uuid

import _lab
from _lab import _agents, _namespaces

CONSUL, SELKIE = BOTH = "127.0.0.1:8510", _lab.API
NO_ANSWER, UNAVAILABLE = "no answer", "status 503"
RETRY_S = 0.3
QUIET_S = 3


class Machine(_lab.Machine):
    """The address of an API stands for its product."""

    def __init__(self, test, number):
        super().__init__(test, number)
        self.number, self.processes = number, {}

    def __str__(self):
        return self.name

    def files(self, api):
        return self.test.folder / f"{self.name}-{'consul' if api == CONSUL else 'selkie'}"

    def boot(self, api):
        """Returns when the agent names a leader, which is what start scripts wait for."""
        self.launch(api)
        self.test.expect(True, lambda: bool(self.get("status/leader", api)))

    def launch(self, api):
        files = self.files(api)
        files.mkdir(exist_ok=True)
        if api == SELKIE:
            self.start_agent("--snapshot", files / "snapshot", "--kv-file", files / "kv")
            self.processes[api] = self.agent.process
        else:
            # Without its files, Consul would draw a new ID, and would then refuse the name of a node that seems alive.
            flags = f"-node={self.name} -node-id={uuid.UUID(int=self.number)} -bind={self.ip} -http-port=8510 "
            flags += "-hcl=disable_update_check=true -hcl=performance{raft_multiplier=1} "
            flags += "-server -bootstrap -rejoin" if self.number == 1 else "-retry-join=10.0.0.1 -retry-interval=1s"
            self.processes[api] = self.start("consul", "agent", "-data-dir", files, *flags.split())

    def halt(self, api, signal_number):
        self.processes[api].send_signal(signal_number)
        self.processes[api].wait(_agents.DEADLINE)

    def lose_files(self, api):
        shutil.rmtree(self.files(api))

    def change(self, api, path, body="", method="PUT"):
        """Consul fails writes while its server restarts, so those are repeated. selkie has to accept the first."""

        def attempt():
            response = self.fetch(api, f"/v1/{path}", method, body)
            return response and (response.status == 200 or response.text)

        if api == CONSUL:
            self.test.expect(True, attempt)
        else:
            self.test.assertIs(attempt(), True, f"{method} {path} at {self}")


class Reader:
    """Follows a path as Consul's clients do, and keeps its index across errors. Its `wait` outlasts the test, so a
    missed change stays missed. `summarize` reduces the JSON, which is None for status 404, to what is compared."""

    def __init__(self, machine, api, path, summarize):
        self.machine, self.path, self.summarize = machine, path, summarize
        self.api, self.answers = api, []
        self.url = f"/v1/{path}{'&' if '?' in path else '?'}"
        self.connection = http.client.HTTPConnection(api)
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=_namespaces.call, args=(machine.host, self.follow))
        self.thread.start()
        machine.test.addCleanup(self.stop)

    def __str__(self):
        return f"{self.path} at {self.machine}"

    @property
    def latest(self):
        return self.answers[-1] if self.answers else NO_ANSWER

    def read(self, index):
        with contextlib.closing(self.connection):
            self.connection.request("GET", f"{self.url}index={index}&wait=10m")
            response = self.connection.getresponse()
            return response.status, int(response.getheader("X-Consul-Index", 0)), response.read()

    def follow(self):
        index = 0
        while not self.is_over.is_set():
            status = None
            with contextlib.suppress(OSError, http.client.HTTPException):
                status, next_index, body = self.read(index)
            if status in (200, 404):
                self.answers.append(self.summarize(json.loads(body) if status == 200 else None))
                index = next_index if next_index >= index else 0
            else:
                self.is_over.wait(RETRY_S)

    def read_once(self):
        """What a new client would get."""
        response = self.machine.fetch(self.api, f"{self.url}wait=1ms")
        if response and response.status in (200, 404):
            return self.summarize(json.loads(response.text) if response.status == 200 else None)
        return UNAVAILABLE if response and response.status == 503 else NO_ANSWER

    def stop(self):
        self.is_over.set()
        while self.thread.is_alive():
            with contextlib.suppress(OSError):
                if client := self.connection.sock:
                    client.shutdown(socket.SHUT_RDWR)
            self.thread.join(0.1)


Pair = collections.namedtuple("Pair", "consul selkie")


class TwinClusters(_lab.Lab):
    machine_count = 3
    maxDiff = None

    def setUp(self):
        seed = int(os.environ.get("SELKIE_SEED") or random.randrange(10**6))
        print(f"SELKIE_SEED={seed}", flush=True)
        self.random, self.began = random.Random(seed), time.monotonic()
        self.network = self.enterContext(_lab._network.Network())
        self.folder = self.network.agents.folder
        self.machines = [Machine(self, number + 1) for number in range(self.machine_count)]
        self.pairs = []
        for api in BOTH:
            for machine in self.machines:
                machine.boot(api)

    def log(self, *words):
        print(f"{time.monotonic() - self.began:5.1f} s:", *words, flush=True)

    def add_readers(self, path, summarize):
        for machine in self.machines:
            self.pairs.append(Pair(*(Reader(machine, api, path, summarize) for api in BOTH)))

    def check_that_no_reader_spins(self):
        """On a busy machine, a false suspicion can interrupt the silence."""

        def list_active_readers():
            counts = {pair.selkie: len(pair.selkie.answers) for pair in self.pairs}
            time.sleep(QUIET_S)
            return [str(reader) for reader, count in counts.items() if len(reader.answers) > count]

        self.expect([], list_active_readers)
        totals = [sum(len(reader.answers) for reader in readers) for readers in zip(*self.pairs)]
        self.log(f"{len(self.pairs)} pairs of readers had {totals[0]} answers of Consul, and {totals[1]} of selkie")
        self.assertLess(totals[1], 2 * totals[0])
        self.assertGreater(totals[1], 3 * len(self.pairs), "the history has changed too little")
