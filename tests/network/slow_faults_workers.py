"""The web applications of python/web-servers.md answer every request during a fault, and agree on the owners after it.
slow_workers.py has the reloads."""

import collections
import contextlib
import http.client
import os
import random
import time
import unittest

import _faults
import _network
import _selkie


def setUpModule():
    _faults.python()


class Seeds(_faults.Application):
    """The agents through which the workers join."""

    def launch(self, machine, seeds):
        flags = ("--key", self.key, "--name", machine.name, "--socket", self.folder / f"{machine.name}.sock")
        return machine.spawn(_selkie.SELKIE, "agent", *flags, "--join", ",".join(seed.address for seed in seeds))

    def check(self, fault):
        """Only that they still run."""


class WebApplication(_faults.Application):
    arguments = ()  # of gunicorn
    normal_statuses = {200}

    def launch(self, machine, seeds):
        variables = {"SEEDS": ",".join(seed.address for seed in seeds), "KEY_FILE": str(self.key)}
        patience = ("--timeout", "120")  # by default, gunicorn can kill a worker for the long pause
        server = (_faults.python(), "-B", "-m", "gunicorn", "-b", self.address(machine), *patience, *self.arguments)
        return machine.spawn(*server, cwd=_faults.PYTHON_EXAMPLES, env={**os.environ, **variables})

    def get(self, machine, key):
        """Returns the status and the text. Without a response, the status is None."""
        with contextlib.closing(http.client.HTTPConnection(machine.address, self.port, timeout=60)) as connection:
            try:
                connection.request("GET", f"/{key}")
                response = connection.getresponse()
                return response.status, response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                return None, repr(error)

    def is_ready(self, machine):
        return self.get(machine, "ready")[0] is not None

    def prepare(self):
        self.keys = [f"key{next(self.numbers)}" for _ in range(12)]
        self.responses = []
        self.began = time.monotonic()

    def use(self, machine):
        key, crashes = random.choice(self.keys), machine.crashes
        status, _ = self.get(machine, key)
        if machine.crashes == crashes:
            self.responses.append((key, status))

    def check(self, fault):
        statuses = collections.Counter(status for _, status in self.responses)
        self.test.assertIn(200, statuses)
        self.test.assertLessEqual(set(statuses), self.normal_statuses | (set() if fault.is_orderly else {503}))
        for number in range(12):
            self.check_one_owner([self.get(machine, f"{self.keys[0]}-{number}") for machine in self.machines])
        return f"statuses {dict(statuses)}"

    def check_one_owner(self, responses):
        """These are the responses of all machines for a new key."""
        self.test.assertEqual(responses, [(200, responses[0][1])] * len(responses))


class Wsgi(WebApplication):
    arguments = ("wsgi:app",)


class Asgi(WebApplication):
    arguments = ("-k", "uvicorn.workers.UvicornWorker", "asgi:app")


class RateLimiter(WebApplication):
    arguments = ("-k", "aiohttp.GunicornWebWorker", "rate_limiter:app")
    normal_statuses = {200, 429}
    interval = 0.1
    LIMIT, WINDOW_SECONDS = 5, 60
    FACTORS = {  # of the limit: each worker that can own a user during the fault has its own counter
        _faults.short_pause: 1,
        _faults.restart: 3,
        _faults.rolling_restart: 8,
        _faults.scale_down: 5,
        _faults.rollout_in_batches: 8,
        _faults.crash: 3,
        _faults.long_pause: 2,
        _faults.partition: 3,
        _faults.restart_without_seed: 6,
        _faults.pause_and_crash: 5,
    }

    def check_one_owner(self, responses):
        self.test.assertEqual(responses, [(200, f"{count}\n") for count in range(1, len(responses) + 1)])

    def check(self, fault):
        windows = 1 + (time.monotonic() - _faults.RECOVERY - self.began) // self.WINDOW_SECONDS
        allowed = max(collections.Counter(key for key, status in self.responses if status == 200).values())
        self.test.assertLessEqual(allowed, self.LIMIT * self.FACTORS[fault.inject] * windows)
        return f"{super().check(fault)}, up to {allowed} hits of a user allowed"


class Workers(unittest.TestCase):
    def test_all_requests_get_a_response_and_each_key_has_one_owner_afterwards(self):
        _faults.Site(self, Seeds, Wsgi, Asgi, RateLimiter).go_through_all_faults()


if __name__ == "__main__":
    _network.main()
