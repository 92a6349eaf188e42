"""Sends requests through the consumers of bench/balance, and counts where they end up."""

from __future__ import annotations

import collections
import concurrent.futures
import contextlib
import threading
import time
from collections.abc import Iterator
from typing import NamedTuple

from _balance_consumers import FAILED, Consumer, start_consumer
from _balance_site import Site, together
from _fixtures import agents

REQUESTS = 1000
BURST, BURST_EVERY_S = 2, 0.2  # during a change
FOLLOW_S = 6  # each consumer follows a change in less than this
STARTUP_S = 30  # at most


class Count(NamedTuple):
    step: str
    consumer: str
    failed: int
    served: list[int]  # by each instance that has served or still runs, in the order of their first start


class Meter:
    def __init__(self, site: Site, names: list[str]) -> None:
        self.site, self.names = site, names
        self.consumers: list[Consumer] = []
        self.counts: list[Count] = []

    def start(self) -> None:
        """Starts the consumers, once the reader has all instances. A consumer that never works is measured too."""
        agents.until(self.site.is_reader_complete)
        self.consumers = [start_consumer(self.site, name) for name in self.names]
        deadline = time.monotonic() + STARTUP_S
        for consumer in self.consumers:
            while consumer.send(1) == [FAILED] and time.monotonic() < deadline:
                time.sleep(1)
        time.sleep(FOLLOW_S)

    def reload(self) -> None:
        for consumer in self.consumers:
            consumer.reload()
        time.sleep(FOLLOW_S)

    def record(self, step: str, outcomes: list[list[str]]) -> None:
        seen = set(self.site.running_instances()).union(*outcomes)
        for name, of_consumer in zip(self.names, outcomes):
            counter = collections.Counter(of_consumer)
            served = [counter[instance] for instance in self.site.instances if instance in seen]
            self.counts.append(Count(step, name, counter.total() - sum(served), served))

    def measure(self, step: str) -> None:
        self.record(step, together(lambda consumer: consumer.send(REQUESTS), self.consumers))

    @contextlib.contextmanager
    def during(self, step: str) -> Iterator[None]:
        """A slow request delays no later one, so that a short outage cannot hide behind it."""
        has_ended = threading.Event()

        def send_bursts(consumer: Consumer) -> list[str]:
            bursts = []
            with concurrent.futures.ThreadPoolExecutor(50) as senders:
                while not has_ended.wait(BURST_EVERY_S):
                    bursts.append(senders.submit(consumer.send, BURST))
            return [outcome for burst in bursts for outcome in burst.result()]

        with concurrent.futures.ThreadPoolExecutor(len(self.consumers)) as pool:
            outcomes = pool.map(send_bursts, self.consumers)
            try:
                yield
            finally:
                has_ended.set()
        self.record(step, list(outcomes))
