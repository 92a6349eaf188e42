"""Real watchers of Consul and of selkie go through the same fault, during which a new server registers.

A watcher of selkie must drop no healthy server, and must not stay stale much longer than its twin. The watchers run on
m3, and each other machine has a server. Each fault has a program of its own, so that they run side by side.

SELKIE_WATCHERS=consul,traefik runs only some of the watchers."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import threading
import time

import _lab
import _watchers
from _twin_clusters import BOTH, CONSUL, SELKIE, TwinClusters

SAMPLE_S = 0.5  # Traefik, Prometheus and Nomad keep each list for longer
MARGIN_S = 30  # a watcher can just miss its agent's return, and then sleeps for up to 20 s more than its twin
STALE_MAX_S = 100
AFTERMATH_S = 6  # Prometheus and Nomad apply a change after 5 s


class Record:
    """What a watcher has done since a fault began."""

    def __init__(self):
        self.dropped_s = collections.Counter()  # by server
        self.current_since = None

    def stale_s(self, ended):
        return STALE_MAX_S if self.current_since is None else max(0, self.current_since - ended)

    def describe(self, ended):
        drops = ", ".join(f"{server} for {seconds} s" for server, seconds in self.dropped_s.items())
        bound = "over " if self.current_since is None else ""
        return f"stale for {bound}{self.stale_s(ended):.1f} s, dropped {drops or 'none'}"


@_lab.needs(*(kind.program for kind in _watchers.ALL))
class WatchedSite(TwinClusters):
    machine_count = 5

    def setUp(self):
        super().setUp()
        self.here, self.ports = self.machines[2], itertools.count(9000, 10)
        self.servers = set()  # what a current watcher has
        self.server_of = {each: self.add_server(each) for each in self.machines if each is not self.here}
        chosen = os.environ.get("SELKIE_WATCHERS")
        kinds = [kind for kind in _watchers.ALL if not chosen or kind.program in chosen.split(",")]
        self.assertTrue(kinds, "SELKIE_WATCHERS names no watcher")
        self.twins = [{api: kind(self.here, api, next(self.ports)) for api in BOTH} for kind in kinds]
        self.watchers = [watcher for twins in self.twins for watcher in twins.values()]
        for watcher in self.watchers:
            watcher.finish_start()

    def on_both(self, action, *arguments):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda api: action(api, *arguments), BOTH))

    def register(self, api, machine, server):
        check = {"HTTP": f"http://{server}/health", "Interval": "10s", "Status": "passing"}
        service = {"ID": server, "Name": "web", "Port": int(server.split(":")[1]), "Check": check}
        machine.change(api, "agent/service/register", json.dumps(service))

    def add_server(self, machine):
        port = next(self.ports)
        server = f"{machine.ip}:{port}"
        machine.serve(server, port)
        self.servers = self.servers | {server}
        self.on_both(self.register, machine, server)
        return server

    @contextlib.contextmanager
    def agent_down(self, signal_number, seconds):
        end = time.monotonic() + seconds
        self.on_both(self.here.halt, signal_number)
        yield
        time.sleep(max(0, end - time.monotonic()))
        self.on_both(self.here.boot)

    def keep_sampling(self, records, lasting, is_over):
        while not is_over.wait(SAMPLE_S):
            for watcher, record in records.items():
                lists = watcher.read()
                for server in lasting - set.intersection(*lists):
                    record.dropped_s[server] += SAMPLE_S
                record.current_since = (record.current_since or time.monotonic()) if lists[-1] == self.servers else None

    @contextlib.contextmanager
    def fault(self, name, withdrawn=(), stale_max_s=STALE_MAX_S):
        """The fault ends with the block. It takes the servers `withdrawn` out, for a moment or for good."""
        for watcher in self.watchers:
            self.expect(self.servers, lambda: watcher.read()[-1])
        self.log(name)
        records, is_over = {watcher: Record() for watcher in self.watchers}, threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            sampling = pool.submit(self.keep_sampling, records, self.servers - set(withdrawn), is_over)
            try:
                yield
                ended = time.monotonic()
                calm_s = 0
                while calm_s < AFTERMATH_S and time.monotonic() < ended + STALE_MAX_S:
                    time.sleep(1)
                    calm_s = calm_s + 1 if all(record.current_since for record in records.values()) else 0
            finally:
                is_over.set()
                sampling.result()
        for twins in self.twins:
            kind, ours, theirs = type(twins[SELKIE]).__name__, records[twins[SELKIE]], records[twins[CONSUL]]
            self.log(f"  {kind}: selkie: {ours.describe(ended)}; Consul: {theirs.describe(ended)}")
            with self.subTest(name, watcher=kind):
                self.assertFalse(ours.dropped_s)
                self.assertLess(ours.stale_s(ended), min(theirs.stale_s(ended) + MARGIN_S, stale_max_s))
