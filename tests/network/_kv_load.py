"""Writes and deletes that go on through random agents, and what the store may contain afterwards."""

import collections
import contextlib
import http.client
import json
import random
import threading
import time

from _network import _agents
from _registration import request

# `value` None: a delete. `via`: the agent's host.
Write = collections.namedtuple("Write", "value via is_confirmed")

PAUSE = 0.02  # between two writes of a key: far more than the clocks of agents on one machine differ


class Load:
    """Each key has one thread, so its writes have an order. Many keys are never written again, so a loss shows."""

    def __init__(self, seed, threads=6):
        self.writes = {}  # of each key, oldest first
        self.writers = [(f"load/{number}/", random.Random(seed + number), []) for number in range(threads)]

    def write(self, agent, key, value):
        body = {"key": key, "wait": True, **({} if value is None else {"value": value})}
        try:
            status = request(agent, "POST", "kv/delete" if value is None else "kv/set", body)[0]
        except (OSError, http.client.HTTPException):
            status = None
        self.writes.setdefault(key, []).append(Write(value, agent.namespace, status == 200))
        return status

    def keep_writing(self, writer, agents, stop):
        prefix, draw, keys = writer
        while not stop.wait(PAUSE):
            if is_new := not keys or draw.random() < 0.5:
                keys.append(f"{prefix}{len(keys)}")
            value = draw.randbytes(draw.choice((8, 50, 500))).hex() if is_new or draw.random() < 0.5 else None
            self.write(draw.choice(list(agents)), keys[-1] if is_new else draw.choice(keys), value)

    @contextlib.contextmanager
    def running(self, *groups):
        """Write through these lists of agents, which may change. Each thread keeps to one list."""
        stop = threading.Event()
        threads = [
            threading.Thread(target=self.keep_writing, args=(writer, groups[number % len(groups)], stop))
            for number, writer in enumerate(self.writers)
        ]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            stop.set()
            for thread in threads:
                thread.join()

    def confirmed(self, via=None):
        writes = [write for writes in list(self.writes.values()) for write in writes]
        return sum(write.is_confirmed and via in (None, write.via) for write in writes)

    def until_confirmed(self, count, via=None):
        """Wait for so many more confirmed writes."""
        goal = self.confirmed(via) + count
        _agents.until(lambda: time.sleep(0.1) or self.confirmed(via) >= goal)

    def violations(self, export, via=None):
        """The keys that have neither their last confirmed write nor a later one. `via` limits who confirmed it."""
        entries = {entry["key"]: entry["value"] for entry in json.loads(export)["entries"]}
        found = [f"{key} was never written" for key in entries if key.startswith("load/") and key not in self.writes]
        for key, writes in self.writes.items():
            values = [None, *(write.value for write in writes)]
            binding = [at for at, write in enumerate(writes, 1) if write.is_confirmed and via in (None, write.via)]
            if entries.get(key) not in values[max(binding, default=0) :]:
                history = [write._replace(value=write.value and write.value[:8]) for write in writes]
                found.append(f"{key} is {entries.get(key)!s:.8} after {history}")
        return found
