"""Real agents on one virtual clock, at loopback addresses of the test's own network namespace.

The agents are unmodified, and tests/common/virtual_clock.c gives them the clock. Time passes only when the test says so
and all agents are idle, so a busy machine causes no timeouts. `run` fires every timer, and `jump` skips hours or years
as if all machines slept. A request whose answer needs a timer, such as a drain, would wait forever."""

import collections
import select
import signal
import time

import _network
from _network import _agents, _selkie

import _consul_api  # isort: skip (_network extends the path)
import _dns  # isort: skip
import _virtual_clock  # isort: skip
from _credentials import write_secret  # isort: skip

SEEDS = "127.0.0.1,127.0.0.2,127.0.0.3"

# How many instances of a service an agent offers. REFUSED stands for SERVFAIL, a query that is held, and status 503.
Answers = collections.namedtuple("Answers", "dns consul")
REFUSED = "refused"
NOTHING = Answers(0, 0)


class Machine:
    """m1 is at 127.0.0.1, and so on. Its files outlast its agent."""

    def __init__(self, cluster, number, *flags):
        self.cluster, self.number, self.flags = cluster, number, flags
        self.name, self.ip = f"m{number}", f"127.0.0.{number}"
        self.program, self.key, self.agent = _selkie.SELKIE, cluster.key, None

    def start(self):
        files = self.cluster.agents.folder / self.name
        flags = "--snapshot", f"{files}.snapshot", "--kv-file", f"{files}.kv", "--dns", f"{self.ip}:8600"
        flags += "--consul-api", f"127.0.0.1:{8500 + self.number}", *_consul_api.EVERYTHING
        flags += self.flags
        self.agent = self.cluster.start_agent(self.name, self.ip, *flags, key=self.key, program=self.program)
        self.agent.consul_port = 8500 + self.number

    def request(self, path, **body):
        status, response = _agents.request(self.agent, "POST" if body else "GET", path, body or None)
        if status != 200:
            raise AssertionError(f"{self.name}: {path}: status {status}: {response}")
        return response

    def members(self, status):
        return {member["name"] for member in self.request("members")["members"] if member["status"] == status}

    def answers(self, service):
        return self.cluster.ask([self], service)[0]


def receive_dns(client):
    with client:
        if not select.select([client], [], [], 0.1)[0]:
            return REFUSED
        _, code, count = _dns.read(client.recv(8192))
    return REFUSED if code == "SERVFAIL" else count


def receive_consul(connection):
    answer = _consul_api.receive(connection)
    return REFUSED if answer.status == 503 else len(answer.json)


class Cluster:
    def __init__(self, test, **clock_options):
        _network.run("ip", "link", "set", "lo", "up")
        self.cut()
        self.clock = test.enterContext(_virtual_clock.Clock(**clock_options))
        self.agents = test.enterContext(_agents.Agents())
        self.key = self.agents.folder / "cluster.key"
        write_secret(self.key, _selkie.run("keygen")[1])
        self.machines, self.running = [], []

    def add(self, count, *flags):
        """Returns new machines, which are off."""
        first = len(self.machines) + 1
        self.machines += [Machine(self, number, *flags) for number in range(first, first + count)]
        return self.machines[-count:]

    def start_agent(self, name, ip, *flags, key=None, wall_clock=None, **options):
        """Agents can share a `wall_clock`, because each further clock costs a descriptor and slows every turn."""
        flags = "--name", name, "--key", key or self.key, "--join", SEEDS, *flags
        environment = self.clock.environment(wall_clock or name)
        self.running.append(self.agents.start(*flags, name=name, bind=ip, environment=environment, **options))
        self.running[-1].clock = self.clock  # for _status.findings
        return self.running[-1]

    def end_agents(self, agents, number):
        self.wait_for_disks()
        for agent in agents:
            agent.signal(number)
        deadline = self.clock.uptime + _agents.DEADLINE
        while any(self.clock.has_process(agent.process.pid) for agent in agents) and self.clock.uptime < deadline:
            self.clock.run(0.1)
            self.wait_for_disks()
        self.running = [agent for agent in self.running if agent not in agents]
        expected = 0 if number == signal.SIGTERM else -number
        if any(agent.exit_code() != expected for agent in agents):
            raise AssertionError(f"exit codes: {[agent.exit_code() for agent in agents]}")

    def start(self, *machines):
        for machine in machines:
            machine.start()

    def stop(self, *machines):
        self.end_agents([machine.agent for machine in machines], signal.SIGTERM)

    def crash(self, *machines):
        self.end_agents([machine.agent for machine in machines], signal.SIGKILL)

    def cut(self, *side):
        """Drops the gossip between these machines and all others. Without machines, that ends."""
        ips = "{" + ", ".join(machine.ip for machine in side) + "}"
        directions = (f"ip saddr {ips} ip daddr != {ips}", f"ip saddr != {ips} ip daddr {ips}") if side else ()
        _network.drop(*(f"udp dport 7946 {direction}" for direction in directions))

    def wait_for_disks(self):
        """The threads that write files run in real time."""
        while any(agent.has_busy_thread() for agent in self.running):
            time.sleep(0.001)

    def run(self, seconds):
        for _ in range(seconds):
            self.clock.run(1)
            self.wait_for_disks()

    def run_slowly_until(self, condition):
        """For commands, which run in real time, and whose requests may need timers."""

        def step():
            self.clock.run(0.1)
            self.wait_for_disks()
            return condition()

        _agents.until(step)

    def ask(self, machines, service):
        """Returns the answers of each machine. All requests share their turns, which is faster on a busy machine."""
        with self.clock.lock:
            clients = [_dns.udp(f"{machine.ip}:8600") for machine in machines]
            for client in clients:
                client.send(_dns.question(f"{service}.service.selkie"))
            path = f"health/service/{service}?passing&wait=1ms"  # a starting agent must not hold the read
            connections = [_consul_api.send(machine.agent, path) for machine in machines]
        self.clock.run(0)
        return list(map(Answers, map(receive_dns, clients), map(receive_consul, connections)))

    def watch(self, machine, service, seconds):
        """Returns the answers after each second."""
        answers = []
        for _ in range(seconds):
            self.run(1)
            answers.append(machine.answers(service))
        return answers
