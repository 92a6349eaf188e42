"""What the tests of advertised addresses share: a cluster on a topology, and what it means that the cluster works.

A test has four variants: with a key or with credentials, and with `a` started first or last. Its name selects one.
SELKIE_VARIANTS=all runs all four, and SELKIE_VARIANTS=key/last,credential/first runs those. The tests mostly wait, so
they run side by side, each in a process and namespaces of its own. Arguments select the tests whose names have them."""

import concurrent.futures
import contextlib
import http.client
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest
import zlib

import _network
from _network import _agents, _selkie
from _topology import MEMBERS, Topology, each

import _credentials  # isort: skip (_network extends the path)
import _dns  # isort: skip
import _manual  # isort: skip
import _namespaces  # isort: skip
import _status  # isort: skip

VARIANTS = ("key/first", "credential/last", "key/last", "credential/first")
DNS = "127.0.0.1:8600"
HOLD_S = 35  # longer than a member holds an address that is not in use
REQUESTER = _selkie.BUILD / "tests/network/requester"
PACKAGED_JOIN = re.search("^join (.*)", (_manual.SOURCE / "packaging/systemd/agent.conf").read_text(), re.M)[1]


def usually(variant):
    """Selects the variant of a test in which most can go wrong."""

    def mark(test):
        test.variant = variant
        return test

    return mark


def host_of(address):
    return address.rpartition(":")[0].strip("[]")


def serve_name(listener, name):
    """A web server whose only page has the name of its machine."""
    while True:
        with listener.accept()[0] as connection, contextlib.suppress(OSError):
            connection.recv(4096)
            connection.sendall(f"HTTP/1.0 200 OK\r\n\r\n{name}".encode())


class Case(unittest.TestCase):
    has_programs = False  # each machine also runs a member of a second cluster, on the thread host
    is_packaged = False  # the agents have the `join` of the packaged settings before their own

    def setUp(self):
        self.secret, order = os.environ["SELKIE_VARIANTS"].split("/")
        self.order = MEMBERS if order == "first" else MEMBERS[::-1]
        self.network = self.enterContext(_network.Network())
        self.directory = self.network.agents.folder
        self.net = Topology(self.directory)
        self.agents, self.programs, self.web_servers = {}, {}, set()
        self.has_snapshots, self.log_format = True, "json"
        self.used = set()  # the addresses that members really had: they stay listed there as left
        self.excused = {"member-impaired"}  # kinds of findings. A busy machine pauses its agents
        self.written = {}
        if self.secret == "credential":
            self.authority = _credentials.Authority(self.directory)
        resolver = self.directory / "resolv.conf"
        resolver.write_text("nameserver 127.0.0.1\n")
        _network.run("mount", "--bind", resolver, "/etc/resolv.conf")

    # ---- Starting and stopping ----

    def secret_file(self, machine):
        if self.secret == "key":
            return self.network.key
        path = self.directory / f"{machine}.credential"
        return path if path.exists() else self.authority.issue(machine, "none" if machine == "x" else "all")

    def flags(self, machine):
        flags = [f"--{self.secret}", self.secret_file(machine), *self.net.flags.get(machine, ())]
        if machine != "x":
            flags += ["--dns", DNS, "--service", f"web-{machine}:8080", "--kv-file", self.directory / f"{machine}.kv"]
        if self.has_snapshots:
            flags += ["--snapshot", self.directory / f"{machine}.snapshot"]
        if self.is_packaged:
            flags += ["--join", PACKAGED_JOIN]
        for flag, values in ("--join", self.net.join), ("--advertise", self.net.advertise):
            if values.get(machine):
                flags += [flag, values[machine]]
        return flags

    def selkie(self, machine):
        return _selkie.SELKIE

    def start(self, machines):
        for machine in machines:
            self.start_web_server(machine)
            launcher = self.net.launcher(machine, self.selkie(machine))
            flags = ("--name", machine, "--log-format", self.log_format, *self.flags(machine))
            self.agents[machine] = self.network.agents.start(*flags, name=machine, namespace=machine, program=launcher)
            if self.has_programs:
                self.start_program(machine)

    def start_beside(self, machine, seed):
        """`x` is a second member on this machine."""
        flags = (f"--{self.secret}", self.secret_file("x"), "--name", "x", "--bind", ":7947", "--join", seed)
        self.agents["x"] = self.network.agents.start(*flags, "--log-format", "json", name="x", namespace=machine)

    def start_program(self, machine):
        command = ["nsenter", f"--net=/run/netns/{machine}", self.net.launcher(machine, REQUESTER), machine]
        command += [self.secret, self.secret_file(machine), self.net.join[machine] or ""]
        command.append(self.net.advertise.get(machine, ""))
        self.programs[machine] = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def start_web_server(self, machine):
        if machine not in self.web_servers:
            self.web_servers.add(machine)
            listener = self.net.socket(machine, socket.AF_INET6)
            listener.bind(("::", 8080))
            listener.listen()
            threading.Thread(target=serve_name, args=(listener, machine), daemon=True).start()

    def start_in_order(self, machines=MEMBERS):
        """The seed has run for a moment when the others start, or they have asked for it in vain."""
        for machine in (machine for machine in self.order if machine in machines):
            if machine == "a" and self.agents:
                time.sleep(1.5)
            self.start(machine)
            if machine == "a":
                time.sleep(1.5)

    def stop(self, machines, how=signal.SIGTERM):
        for machine in machines:
            agent = self.agents.pop(machine)
            agent.signal(how)
            self.assertEqual(agent.exit_code(), 0 if how == signal.SIGTERM else -how)
            if machine in self.programs:
                self.programs.pop(machine).communicate()

    def restart(self, machines):
        self.stop(machines)
        self.start(machines)

    # ---- Members ----

    def rows(self, machine):
        members = self.agents[machine].json("members")["members"]
        return [{**member, "host": host_of(member["address"])} for member in members]

    def own_address(self, machine):
        return host_of(self.agents[machine].address)

    def until(self, find_error):
        """Wait until a function returns no error."""
        with contextlib.suppress(AssertionError):
            _agents.until(lambda: not find_error())
            return
        self.assertFalse(find_error())

    def until_address(self, machine, expected):
        self.until(lambda: (found := self.own_address(machine)) != expected and f"{machine} advertises {found}")

    def until_members(self, pattern=None, **addresses):
        """Wait until these machines list each other as alive at these addresses, and return the addresses."""
        addresses = {**(each(pattern) if pattern else {}), **addresses}

        def find_error():
            for machine in addresses:
                alive = {(row["name"], row["host"]) for row in self.rows(machine) if row["status"] == "alive"}
                if not alive >= set(addresses.items()):
                    return f"{machine} lists {alive} instead of {addresses}"
            return None

        self.until(find_error)
        self.used.update(addresses.items())
        return addresses

    def assert_no_other_members(self, machines=MEMBERS):
        """A guess was never announced, and nobody has moved, even for a moment."""
        for machine in machines:
            listed = {(row["name"], row["host"]) for row in self.rows(machine) if row["name"] != "x"}
            without_data = {("", host) for _, host in self.used}  # a restarted member left before its name had arrived
            invented = listed - self.used - without_data
            self.assertEqual(invented, set(), f"{machine} lists members that never existed")

    # ---- A cluster that works ----

    def resolve(self, machine, name, address):
        """Whether DNS on a machine answers with just this address."""
        family, kind = (socket.AF_INET6, 28) if ":" in address else (socket.AF_INET, _dns.A)
        with _namespaces.call(machine, _dns.tcp, DNS) as client:
            client.sendall(_dns.framed(_dns.question(name, kind)))
            answer = _dns.receive(client)
        return _dns.read(answer)[1:] == ("NOERROR", 1) and socket.inet_pton(family, address) in answer

    def fetch_name(self, machine, address):
        """Which machine's web server this machine finds at an address."""
        with contextlib.closing(http.client.HTTPConnection(address, 8080, timeout=_agents.DEADLINE)) as connection:
            _namespaces.call(machine, connection.request, "GET", "/")
            return connection.getresponse().read().decode()

    def assert_services_reachable(self, addresses):
        for machine in MEMBERS:
            for other in MEMBERS.replace(machine, ""):
                name, address = f"web-{other}.service.selkie", addresses[other]
                self.until(lambda: not self.resolve(machine, name, address) and f"{machine}: {name} is not {address}")
                self.assertEqual(self.fetch_name(machine, address), other)

    def write(self, machine, key):
        """Returns the error if the members have not confirmed it within 5 s, as can happen on a busy machine."""
        entry = {"key": key, "value": machine, "wait": True}
        status, response = _agents.request(self.agents[machine], "POST", "kv/set", entry)
        self.assertIn(status, (200, 504), response)
        return response.get("error")

    def assert_writes_arrive(self):
        """Each member confirms a write, and then all have all writes so far."""
        for machine in MEMBERS:
            _agents.until(lambda: self.agents[machine].json("info")["kv"]["synced"], self.agents[machine])
        for machine in MEMBERS:
            key = f"k{len(self.written)}"
            self.until(lambda: self.write(machine, key))
            self.written[key] = machine

        def values(machine):
            entries = _agents.request(self.agents[machine], "GET", "kv")[1]["entries"]
            return {entry["key"]: entry["value"] for entry in entries}

        for machine in MEMBERS:
            self.until(lambda: values(machine) != self.written and f"{machine} has only {values(machine)}")

    def find_slow_requests(self):
        """The programs send 90 requests. Returns their times if more than 3 take over a second."""
        for machine, program in self.programs.items():
            print(*MEMBERS.replace(machine, ""), file=program.stdin, flush=True)
        lines = [program.stdout.readline() for program in self.programs.values() for _ in range(2)]
        times_ms = "".join(lines).split()
        if "failed" in times_ms or len(times_ms) != 30 * len(self.programs):
            raise RuntimeError(f"a request has failed: {lines}")
        return sum(int(time_ms) > 1000 for time_ms in times_ms) > 3 and times_ms

    def unexcused_problems(self, agent):
        """The other agents report an excused problem too, with its kind in parentheses."""
        texts = []
        for kind, problem in _status.problems(agent).items():
            kinds = re.findall(r"\(([a-z-]+)\)", problem["text"]) if kind == "member-problem" else []
            if not set(kinds or [kind]) <= self.excused:
                texts.append(problem["text"])
        return texts

    def assert_healthy(self):
        for machine in MEMBERS:
            agent = self.agents[machine]
            self.until(lambda: self.unexcused_problems(agent))

    def assert_works(self, pattern=None, **addresses):
        addresses = self.until_members(pattern, **addresses)
        self.assert_services_reachable(addresses)
        self.until(self.find_slow_requests)  # a busy machine can spoil a round
        self.assert_writes_arrive()
        self.assert_healthy()
        self.assert_no_other_members()

    def assert_forms(self, pattern=None, **addresses):
        self.start_in_order()
        self.assert_works(pattern, **addresses)

    # ---- A cluster that needs a setting ----

    def warnings(self, machine):
        """Without those about a seed that has not started yet, and those that a busy machine causes."""
        entries = _network.entries(self.agents[machine].log.read_bytes())
        warnings = [entry["message"] for entry in entries if entry["level"] == "warning"]
        return [warning for warning in warnings if not re.search("^no answer from|keeps pausing", warning)]

    def assert_warns(self, machine, *parts):
        """The first warning and `selkie status` have these parts, and name the setting."""
        parts = (*parts, "`advertise")
        warning = _agents.until(lambda: self.warnings(machine), self.agents[machine])[0]
        self.assertEqual([part for part in parts if part not in warning], [], warning)

        def find_error():
            code, text, _ = self.agents[machine].run("status")
            is_named = code != 0 and all(part in text for part in parts)
            return not is_named and f"the status of {machine} lacks one of {parts}, or exits with 0: {text}"

        self.until(find_error)

    def assert_works_with(self, advertise, pattern=None, **addresses):
        """Restart all with these settings."""
        self.used.update((machine, self.own_address(machine)) for machine in self.agents)
        self.stop(list(self.agents))
        self.net.advertise.update(advertise)
        self.assert_forms(pattern, **addresses)


# ---- Running the tests of a program ----


def variants_of(test):
    wanted = os.environ.get("SELKIE_VARIANTS")
    if wanted:
        return VARIANTS if wanted == "all" else wanted.split(",")
    method = getattr(test, test.id().rpartition(".")[2])
    return [getattr(method, "variant", VARIANTS[zlib.crc32(method.__name__.encode()) % len(VARIANTS)])]


def run_alone(name, variant):
    program = sys.orig_argv[: len(sys.orig_argv) - len(sys.argv) + 1]
    environment = {**os.environ, "SELKIE_TEST_NETWORK": "0", "SELKIE_VARIANTS": variant}
    start = time.monotonic()
    command = [*_network.OWN, sys.executable, *program[1:], name]
    done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    verdict = {0: "ok", _network.SKIPPED: "skipped"}.get(done.returncode, "FAILED")
    has_skips = "\nskipped: " in done.stdout  # of subtests, in a case that passed otherwise
    details = done.stdout if done.returncode != 0 or has_skips else ""
    print(f"{details}{verdict} {variant} {name} ({time.monotonic() - start:.0f} s)\n", end="", flush=True)
    return verdict


def main(side_by_side=16):
    if "SELKIE_TEST_NETWORK" in os.environ:
        _network.main()
    _network.skip_without_namespaces()
    suites = unittest.defaultTestLoader.loadTestsFromModule(sys.modules["__main__"])
    tests = {".".join(test.id().split(".")[-2:]): test for suite in suites for test in suite}
    names = [name for name in tests if any(part in name for part in sys.argv[1:] or [""])]
    runs = [(name, variant) for name in names for variant in variants_of(tests[name])]
    with concurrent.futures.ThreadPoolExecutor(side_by_side) as pool:
        verdicts = list(pool.map(lambda run: run_alone(*run), runs))
    print(f"{verdicts.count('FAILED')} of {len(runs)} failed")
    sys.exit(1 if "FAILED" in verdicts or not runs else 0)
