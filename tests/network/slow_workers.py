"""The web applications of python/web-servers.md, with an agent and two workers on each of three machines."""

import contextlib
import http.client
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest

import _failures
import _manual
import _network
import _web_machine
from _agents import _selkie, until

import _workstation  # noqa: I100  _network adds its directory to the path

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


def count_owners(number):
    """Returns how many workers answer the requests of a machine for new keys."""
    responses = {get(number, user) for user in itertools.islice(users, 60)}
    return sum(status == 200 for status, _ in responses)


def remove_line(option, statement):
    return re.sub(rf".*\b{option}=.*\n", "", statement)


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


class Site(unittest.TestCase):
    """An operator follows the manual. Each step begins with a healthy site. Four outages would cause a warning
    about flapping members, so the firewall has a site of its own."""

    PAGE = (_selkie.SOURCE / "python/web-servers.md").read_text()
    ALL_SERVERS, UNAVAILABLE = (200, 3), (503, None)
    HEALTHY_WITHIN_S = 20  # after a boot, and after the members have met again
    CATALOG_WITHIN_S = 15  # It takes a moment, as without workers. An agent that waits for dead workers takes 30 s.

    def setUp(self):
        self.network = self.enterContext(_network.Network())
        _network.run("ip", "address", "add", "10.0.0.254/24", "dev", self.network.prefix)
        self.log = self.network.agents.folder / "servers.log"
        self.log.touch()
        self.addCleanup(lambda: print(self.log.read_text()))
        self.workstation = _workstation.Workstation(self.network.agents.folder)
        self.machines = [_web_machine.Machine(self, number, python) for number in (1, 2, 3)]
        self.first, _, self.last = self.machines
        _failures.explanations.append(self.print_status)
        self.addCleanup(_failures.explanations.remove, self.print_status)

    def print_status(self):
        print("---- selkie status", self.attempt("selkie status")[1], sep="\n")

    def attempt(self, command):
        """Runs a command on the first machine, and returns its exit status and its output."""
        return self.workstation.attempt(f"ssh root@host1 'cd /var/lib/selkie && {command.strip()}'")

    def succeed(self, command):
        status, output = self.attempt(command)
        self.assertEqual(status, 0, f"{command}: {output}")
        return output

    def has_paused(self):
        """On an overloaded machine, a member that keeps pausing is a problem for a minute."""
        return any(_selkie.PAUSE in machine.agent.log.read_text() for machine in self.machines)

    def await_health(self):
        for machine in self.machines:
            until(lambda: machine.read_servers() == self.ALL_SERVERS, machine.agent)
        for machine in self.machines:
            machine.agent.until_prints("^Healthy", "status")

    def await_workers(self):
        for number, machine in enumerate(self.machines, 1):
            until(lambda: len(machine.workers()) == 6, machine.agent)
            until(lambda: count_owners(number) == 6)

    @contextlib.contextmanager
    def no_failed_request(self):
        with Load(1, 2, 3) as load:
            yield
        # A worker that gunicorn replaces may close a connection that it has just accepted. That has no status.
        self.assertEqual([result for result in load.errors() if result[0] is not None], [])

    def reload(self, *machines):
        """One machine after the other, so that old and new workers have to work together."""
        for machine in machines or self.machines:
            old = machine.own_workers()
            machine.server.send_signal(signal.SIGHUP)
            until(lambda: len(machine.own_workers()) == 2 and not machine.own_workers() & old, machine.agent)

    # ---- Faults ----

    def survive_a_crash(self):
        dead = self.last.own_workers()
        self.last.crash()
        until(lambda: self.first.agent.members()[f"{self.last.address}:7946"] == "failed", self.first.agent)
        began = time.monotonic()
        self.last.boot()
        until(lambda: self.last.read_servers() == self.ALL_SERVERS, self.last.agent)
        catalog_s = time.monotonic() - began
        # The status is also healthy while the failure of a dead worker has not been noticed.
        until(lambda: not any(dead & machine.workers() for machine in self.machines))
        self.await_health()
        health_s = time.monotonic() - began
        print(f"after a boot: catalog in {catalog_s:.1f} s, healthy in {health_s:.1f} s", flush=True)
        self.assertLess(catalog_s, self.CATALOG_WITHIN_S)
        if not self.has_paused():
            self.assertLess(health_s, self.HEALTHY_WITHIN_S)
        self.await_workers()

    def assert_stays_unavailable(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.assertEqual(self.last.read_servers(), self.UNAVAILABLE)
            time.sleep(0.5)
        self.assertEqual(self.last.agent.run("wait", "--ready", "--timeout", "1s")[0], 1)

    def cut_udp(self):
        self.network.filter(*(f'{side} "{self.last.host}" ip protocol udp drop' for side in ("iifname", "oifname")))

    def end_cut(self):
        began = time.monotonic()
        self.network.filter()
        until(lambda: self.last.read_servers() == self.ALL_SERVERS, self.last.agent)
        until(lambda: all(len(machine.workers()) == 6 for machine in self.machines))
        reunited = time.monotonic()
        # This warning could end by itself before the deadline.
        self.assertNotIn("catalog-incomplete", [member.get("problem") for member in self.first.members("alive")])
        self.await_health()
        print(f"healthy {time.monotonic() - began:.1f} s after the cut has ended", flush=True)
        if not self.has_paused():
            self.assertLess(time.monotonic() - reunited, self.HEALTHY_WITHIN_S)
        self.await_workers()

    def survive_a_cut(self):
        began = time.monotonic()
        self.cut_udp()
        until(lambda: self.last.read_servers() == self.UNAVAILABLE, self.last.agent)
        print(f"status 503 after {time.monotonic() - began:.1f} s of a cut", flush=True)
        self.reload(self.last)
        self.assert_stays_unavailable(15)  # until the old workers are forgotten
        self.end_cut()

    # ---- Recipes ----

    def query(self):
        self.assertEqual(self.attempt("selkie query --tag role=wsgi uptime")[0], 1)
        command = _manual.block("python/web-servers.md", "selkie query")
        self.assertEqual(self.succeed(command).count("load average"), 3)

    def count_agents(self):
        self.succeed("selkie wait --ready --members 9")
        self.succeed("selkie wait --ready --members 3 --tag kind=agent")
        self.assertEqual(self.attempt("selkie wait --members 4 --tag kind=agent --timeout 0")[0], 1)

    def assert_only_key(self, key):
        keyrings = [member["keys"] for member in self.first.agent.json("keys") if "away_s" not in member]
        self.assertEqual(keyrings, [keyrings[0][:1]] * 9)
        for machine in self.machines:
            self.assertEqual([machine.agent_key.read_text(), machine.worker_key.read_text()], [key, key])

    def rotate_key_when_workers_are_forgotten(self):
        generate, install, show, use, remove = _manual.block("docs/key-rotation.md", "selkie keygen").commands
        time.sleep(int(re.search(r"wait (\d+) seconds", self.PAGE)[1]))
        for command in (generate, install, show):
            self.succeed(command)
        old, new = self.first.agent.json("keys")[0]["keys"]
        self.succeed(use.replace("5d1f", new))
        self.succeed(remove.replace("9c44", old))
        key_file = self.first.folder / "new.key"
        key = key_file.read_text()
        key_file.unlink()
        return key

    def rotate_key_after_a_reload(self):
        with self.no_failed_request():
            self.reload()
            self.assert_only_key(self.rotate_key_when_workers_are_forgotten())

    def rotate_key_while_a_web_server_is_stopped(self):
        self.last.server.terminate()
        self.last.server.wait()
        self.last.server = None
        key = self.rotate_key_when_workers_are_forgotten()
        self.assertNotEqual(self.last.worker_key.read_text(), key)
        self.last.worker_key.write_text(self.last.agent_key.read_text())
        self.last.start_server()
        self.await_workers()
        self.assert_only_key(key)

    def replace_read_only_key(self):
        for machine in self.machines:
            machine.make_worker_key_read_only()
        keys = {"old": self.first.agent_key.read_text(), "new": self.succeed("selkie keygen | tee new.key")}
        self.assertIn("read-only", self.attempt("selkie keys install new.key")[1])
        with self.no_failed_request():
            for lines in _manual.key_passes():
                for machine in self.machines:
                    for file in (machine.agent_key, machine.worker_key):
                        file.write_text("".join(keys[line] for line in lines))
                    self.assertEqual(machine.agent.run("reload")[0], 0)
                    self.reload(machine)
            self.await_workers()
            self.assert_only_key(keys["new"])

    def follow(self, *commands):
        """Runs commands of docs/credentials.md. A person is slower than gossip, so a check may be repeated."""
        for command in commands:
            command = command.replace("ops-1", "host1")
            if "credentials --check" in command:
                until(lambda: self.first.agent.run("credentials", "--check")[0] == 0, self.first.agent)
            self.workstation.run(command)

    def deploy(self, statement):
        """Replaces the example's statement that creates the member."""
        code = re.sub(r"(?ms)^cluster = .*?^\)\n", statement, _web_machine.EXAMPLE.read_text())
        for machine in self.machines:
            machine.deploy(code)
        self.reload()

    def distribute_credential(self, command):
        self.follow(command)
        for machine in self.machines:
            shutil.copy(self.workstation.folder / "wsgi.credential", machine.folder / "app")

    def migrate_to_credentials(self):
        blocks = _manual.section("docs/credentials.md", "Migrate from a shared key")
        preparation, trust, install, remove_key = map(_workstation.split_commands, blocks)
        check, define_issue, *_, endorse = install
        statement = re.search(r"(?ms)^import socket\n.*?^\)\n", self.PAGE)[0]
        rights = "service:web,store:*,tag:kind=agent," + re.search(r"`(event:uptime)`", self.PAGE)[1]
        self.follow(*preparation, "hosts='host1 host2 host3'")
        with self.no_failed_request():
            self.deploy(remove_line("credential_file", statement))

            self.follow(*trust)
            self.distribute_credential(re.search(r"`(selkie authority public.*?)`", self.PAGE)[1])
            self.deploy(statement)

            self.follow(check, define_issue, f"for host in $hosts; do issue $host '{rights}'; done", endorse)
            self.distribute_credential(_manual.block("python/web-servers.md", "selkie credential new"))
            self.reload()

            self.follow(*remove_key)
            self.deploy(remove_line("key_file", statement))
            self.await_workers()
        self.first.agent.until_prints("migration is complete", "credentials", "--check")

    def revoke(self):
        self.follow("selkie credential new retired --allow none >retired.credential")
        command = _manual.block("docs/credentials.md", "selkie revoke web-1")
        status, output = self.workstation.attempt(command.replace("web-1", "retired").replace("ops-1", "host1"))
        self.assertEqual(status, 0, output)
        for machine in self.machines:
            self.assertIn("revocation retired ", (machine.folder / "app/wsgi.credential.revocations").read_text())

    def report_a_killed_agent(self):
        self.last.kill_agent()
        until(lambda: [member["name"] for member in self.first.members("failed")] == [self.last.name])
        self.assertRegex(self.attempt("selkie status")[1], f"{self.last.name}.* failed")

    def test_it_works_like_a_site_without_workers(self):
        for machine in self.machines:
            machine.boot()
        steps = (
            self.await_workers,
            self.query,
            self.count_agents,
            self.rotate_key_after_a_reload,  # its pause also lets the agents write their snapshots
            self.rotate_key_while_a_web_server_is_stopped,
            self.survive_a_crash,
            self.survive_a_cut,
            self.replace_read_only_key,
            self.migrate_to_credentials,
            self.query,
            self.revoke,
        )
        for step in steps:
            step()
            self.await_health()
        self.report_a_killed_agent()
        self.assertNotRegex(self.log.read_text(), TRACEBACK)

    def test_a_new_machine_behind_a_firewall_serves_no_catalog(self):
        self.cut_udp()
        for machine in self.machines:
            machine.boot()
        until(lambda: len(self.last.workers()) == 2, self.last.agent)
        self.assert_stays_unavailable(30)  # longer than an agent takes to join, and its store to become synced
        self.assertIn("no seed has answered", self.last.agent.run("services")[2])
        self.end_cut()


if __name__ == "__main__":
    _network.main()
