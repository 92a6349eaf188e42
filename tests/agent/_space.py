"""Fills the two spaces of an agent's store, whose limit must be a few kB."""

import itertools

from _agents import request


def fill(agent, key_format):
    numbers = itertools.count()

    def add(size):
        entries = [{"key": key_format.format(next(numbers)), "value": "x" * size}]
        return request(agent, "POST", "kv/import", {"entries": entries, "stale": True})[1].get("imported")

    for size in 1000, 100, 0:
        while add(size):
            pass


def fill_store(agent):
    fill(agent, "ban/{}")


def fill_reserved_space(agent):
    fill(agent, "selkie/jobs/{:016x}/seen")
