"""The web applications of python/web-servers.md, with an agent and two workers on each of three machines."""

import http.client
import itertools
import os
import pathlib
import signal
import subprocess
import sys
import threading
import time
import unittest

import _network
from _agents import until

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import _install

LIMIT = 5  # of the rate limiter
users = (f"user{number}" for number in itertools.count())
# Not the one that asyncio prints when a worker of gunicorn gets a signal after its loop has closed.
TRACEBACK = r"(?<!signal wakeup fd:\n)Traceback"


def setUpModule():
    global python
    builder = _install.find_python("aiohttp gunicorn uvicorn")
    python = _install.install(builder, _install.copy_tree(), _install.PREBUILT)


def get(number, path):
    """Returns the status and the text from the web server of a machine."""
    connection = http.client.HTTPConnection(f"10.0.0.{number}", 8080, timeout=60)
    try:
        connection.request("GET", f"/{path}")
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return None, repr(error)
    finally:
        connection.close()


class Load(threading.Thread):
    """Asks the machines for new keys during its `with` block."""

    def __init__(self, *machines):
        super().__init__()
        self.machines, self.results, self.is_over = machines, [], threading.Event()

    def run(self):
        for count, number in enumerate(itertools.cycle(self.machines)):
            self.results.append(get(number, f"load{id(self)}-{count}"))
            if self.is_over.wait(0.02):
                return

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.join()

    def errors(self):
        assert any(status == 200 for status, _ in self.results), self.results
        return [result for result in self.results if result[0] != 200]


class Case(unittest.TestCase):
    def start(self, machines, *command):
        self.network = self.enterContext(_network.Network())
        _network.run("ip", "address", "add", "10.0.0.254/24", "dev", self.network.prefix)
        self.network.start(machines)
        self.agents = list(self.network.members)
        self.seeds = ",".join(agent.address for agent in self.agents)
        self.command, self.log = command, self.network.agents.folder / "servers.log"
        self.addCleanup(lambda: print(self.log.read_text()))
        self.servers = [self.start_server(agent.namespace) for agent in self.agents]
        self.await_workers(2 * machines)
        for number in range(1, machines + 1):
            until(lambda: get(number, next(users))[0] == 200)

    def start_server(self, host):
        variables = {**os.environ, "SEEDS": self.seeds, "KEY_FILE": str(self.network.key)}
        with open(self.log, "ab") as log:
            server = subprocess.Popen(
                ["ip", "netns", "exec", host, python, "-B", "-m", *self.command],
                cwd=_install.EXAMPLES, env=variables, stdout=log, stderr=log, start_new_session=True,
            )
        self.addCleanup(server.wait)
        self.addCleanup(lambda: server.poll() is not None or os.killpg(server.pid, signal.SIGKILL))
        return server

    def workers(self, *statuses):
        members = self.agents[0].json("members")["members"]
        return {one["address"] for one in members if "role" in one["tags"] and one["status"] in statuses}

    def await_workers(self, count):
        until(lambda: len(self.workers("alive")) == count and not self.workers("suspect"))

    def reload(self):
        """All machines at once, so only the agents remain as seeds."""
        old = self.workers("alive")
        with Load(*range(1, len(self.servers) + 1)) as load:
            for server in self.servers:
                server.send_signal(signal.SIGHUP)
            until(lambda: not old & self.workers("alive", "suspect"))
            self.await_workers(len(old))
        # A worker that gunicorn replaces may close a connection that it has just accepted. That has no status.
        errors = [result for result in load.errors() if result[0] is not None]
        self.assertEqual((errors, self.workers("failed")), ([], set()))

    def terminate(self):
        """The last machine."""
        count = len(self.workers("alive"))
        with Load(1) as load:
            self.servers[-1].terminate()
            self.assertEqual(self.servers[-1].wait(60), 0)
            self.await_workers(count - 2)
        self.assertEqual((load.errors(), self.workers("failed")), ([], set()))


class RateLimiter(Case):
    def must_limit(self, what, *machines):
        """Waits until these machines count the hits of each of 12 new users together."""
        expected = [(200 if count <= LIMIT else 429, f"{count}\n") for count in range(1, LIMIT + 2)]

        def is_limited(user):
            return [get(number, user) for number, _ in zip(itertools.cycle(machines), expected)] == expected

        start = time.monotonic()
        until(lambda: all(is_limited(user) for user in itertools.islice(users, 12)))
        print(f"{what}: {time.monotonic() - start:.1f} s", flush=True)

    def test_it_is_short(self):
        self.assertLessEqual(len(pathlib.Path(_install.EXAMPLES, "rate_limiter.py").read_text().splitlines()), 60)

    def test_it_limits_through_a_reload_sigterm_a_kill_and_a_partition(self):
        self.start(3, *"gunicorn -w 2 -k aiohttp.GunicornWebWorker -b :8080 rate_limiter:app".split())
        self.must_limit("after the start", 1, 2, 3)
        self.reload()
        self.must_limit("after a reload", 1, 2, 3)
        self.terminate()
        self.must_limit("after SIGTERM", 1, 2)

        self.servers[2] = self.start_server(self.agents[2].namespace)
        self.await_workers(6)
        self.must_limit("after a restart", 1, 2, 3)
        os.killpg(self.servers[1].pid, signal.SIGKILL)
        self.must_limit("after a kill", 1, 3)

        self.servers[1] = self.start_server(self.agents[1].namespace)
        self.await_workers(6)
        self.network.divide(self.agents[:2], self.agents[2:])
        with Load(1, 2, 3) as load:
            self.must_limit("in the majority", 1, 2)
            self.must_limit("in the minority", 3)
        self.assertEqual({status for status, _ in load.errors()} - {503}, set())
        self.network.filter()
        self.must_limit("after the partition", 1, 2, 3)
        self.assertNotRegex(self.log.read_text(), TRACEBACK)


class Recipes(Case):
    def must_reach_all_workers(self):
        for number in range(1, len(self.servers) + 1):
            until(lambda: len({get(number, user) for user in itertools.islice(users, 30)}) == 2 * len(self.servers))

    def check(self, command, can_reload=True):
        self.start(2, *command.split())
        self.must_reach_all_workers()
        if can_reload:
            self.reload()
            self.must_reach_all_workers()
        self.terminate()
        self.assertNotRegex(self.log.read_text(), TRACEBACK)

    def test_wsgi_under_gunicorn(self):
        self.check("gunicorn -w 2 -b :8080 wsgi:app")

    def test_asgi_under_gunicorn(self):
        self.check("gunicorn -w 2 -k uvicorn.workers.UvicornWorker -b :8080 asgi:app")

    def test_asgi_under_uvicorn(self):
        self.check("uvicorn --workers 2 --host 0.0.0.0 --port 8080 --no-access-log asgi:app", can_reload=False)


if __name__ == "__main__":
    _network.main()
