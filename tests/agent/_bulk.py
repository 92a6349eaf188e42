"""Runs each bulk operation of the store on signed entries, while DNS clients query the agents. For long_kv_bulk.py and
bench/bulk. Times are milliseconds of CPU time of an agent's main thread, which runs its loop."""

import concurrent.futures
import contextlib
import dataclasses
import json
import pathlib
import select
import threading
import time

import _dns
import _kv
import _loopback
from _agents import DEADLINE, Agents, request, until
from _certified import until_joined
from _credentials import Authority, write_secret

BATCH = 256  # entries per request


@dataclasses.dataclass
class Times:
    """The client cannot read the agent's clock at the moment of the answer, so the longest wait has two bounds. A busy
    machine can raise only the upper bound."""

    total: float = 0
    wait_at_least: float = 0
    wait_at_most: float = 0


def cpu_ms(agent):
    return int(pathlib.Path(f"/proc/{agent.process.pid}/schedstat").read_text().split()[0]) / 1e6


def time_query(agent, client, times):
    deadline = time.monotonic() + DEADLINE
    before = cpu_ms(agent)
    client.send(_dns.question(f"{agent.log.stem}.node.selkie"))
    sent = unanswered = cpu_ms(agent)
    while not select.select([client], [], [], 0.002)[0]:
        assert time.monotonic() < deadline, f"{agent.log.stem} does not answer"
        times.wait_at_least = max(times.wait_at_least, unanswered - sent)
        unanswered = cpu_ms(agent)
    times.wait_at_most = max(times.wait_at_most, cpu_ms(agent) - before)
    assert _dns.read(client.recv(8192))[1:] == ("NOERROR", 1)


def query_until(has_ended, agent, address):
    times, began = Times(), cpu_ms(agent)
    with _dns.udp(address) as client:
        time_query(agent, client, times)
        while not has_ended.wait(0.002):
            time_query(agent, client, times)
    times.total = cpu_ms(agent) - began
    return times


def run_kv(agent, *arguments, data=b""):
    code, output, errors = _kv.run(agent, *arguments, data=data)
    assert code == 0, errors
    return output


def until_status(field, value, *agents):
    until(lambda: all(_kv.status(agent)[field] == value for agent in agents), *agents)


class Operations:
    def __init__(self, agents, count):
        self.agents, self.folder, self.count = agents, agents.folder, count
        self.authority = Authority(self.folder)
        self.entries = [{"key": f"bulk/{number}", "value": "v" * 90} for number in range(count)]
        self.dns = {}
        self.results = {}

    def start(self, name, join=None):
        address = _loopback.free_address()
        flags = ("--credential", self.authority.issue(name), "--dns", address, "--kv-file", self.folder / f"{name}.kv")
        config = write_secret(self.folder / f"{name}.conf", "# read_all adds a handler\n")
        agent = self.agents.start(*flags, "--config", config, name=name, join=join)
        self.dns[agent] = address
        until(lambda: _dns.ask(address, f"{name}.node.selkie") == ("NOERROR", 1), agent)
        return agent

    def start_pair(self, first_name, second_name):
        first = self.start(first_name)
        second = self.start(second_name, join=first)
        until_joined(first, second)
        _kv.until_synced(first, second)
        return first, second

    @contextlib.contextmanager
    def measure(self, operation, **agents):
        has_ended = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            clients = {role: pool.submit(query_until, has_ended, each, self.dns[each]) for role, each in agents.items()}
            try:
                yield
            finally:
                has_ended.set()
        self.results.update({(operation, role): client.result() for role, client in clients.items()})

    def read_all(self, agent):
        for action in ("export", "list"):
            with self.measure(action, acting=agent):
                assert run_kv(agent, action).count(b"bulk/") == self.count
        lines = write_secret(self.folder / "lines", "")
        (self.folder / f"{agent.log.stem}.conf").write_text(f"on = kv=/bin/sh -c 'wc -l >>{lines}'\n")
        with self.measure("a handler's full run", acting=agent):
            assert agent.run("reload")[0] == 0
            assert int(until(lines.read_text, agent)) == self.count

    def expire_all(self, acting, receiving, writing_s):
        """Entries with the same TTL would expire as slowly as they were written, so they get the same deadline."""
        deadline = time.monotonic() + 1.5 * writing_s
        for first in range(0, self.count, BATCH):
            ttl_s = max(deadline - time.monotonic(), 1)
            _kv.post(acting, "import", entries=[{**each, "ttl_s": ttl_s} for each in self.entries[first:first + BATCH]])
        with self.measure("mass expiry", acting=acting, receiving=receiving):
            until_status("entries", 0, acting, receiving)

    def run(self):
        admin, writer = self.start_pair("admin", "writer")
        data, began = json.dumps(self.entries).encode(), time.monotonic()
        with self.measure("import", acting=writer, receiving=admin):
            run_kv(writer, "import", "-", data=data)
            until_status("entries", self.count, admin)
        writing_s = time.monotonic() - began
        writer.process.terminate()
        assert writer.exit_code() == 0

        reader = self.start("reader")
        with self.measure("catch-up", acting=admin, receiving=reader):
            assert reader.run("join", admin.address)[0] == 0
            until_status("entries", self.count, reader)
            _kv.until_synced(reader)
        self.read_all(reader)
        with self.measure("revocation", acting=admin, receiving=reader):
            assert request(admin, "POST", "revoke", {"text": self.authority.revocation("writer")})[0] == 200
            until_status("orphans", self.count, admin, reader)
        with self.measure("endorsement", acting=admin, receiving=reader):
            run_kv(admin, "endorse")
            until_status("orphans", 0, admin, reader)
        with self.measure("delete --prefix", acting=admin, receiving=reader):
            run_kv(admin, "delete", "--prefix", "bulk/", "--force")
            until_status("entries", 0, admin, reader)
        self.expire_all(admin, reader, writing_s)

        merger, neighbour = self.start_pair("merger", "neighbour")
        with self.measure("merge", acting=merger, receiving=neighbour):
            run_kv(merger, "merge", self.folder / "writer.kv")
            until_status("entries", self.count, merger, neighbour)


def measure_once(count):
    with Agents() as agents:
        operations = Operations(agents, count)
        try:
            operations.run()
        except AssertionError:
            agents.describe()
            raise
        return operations.results


def measure(count, runs):
    """After each run, yields the lowest Times so far by (operation, role). A virtual machine counts some pauses of its
    host as CPU time, even 100 ms for one signature. Those hit at random, while a stall of the loop repeats."""
    lowest = {}
    for _ in range(runs):
        for case, times in measure_once(count).items():
            lowest[case] = Times(*map(min, dataclasses.astuple(times), dataclasses.astuple(lowest.get(case, times))))
        yield lowest
