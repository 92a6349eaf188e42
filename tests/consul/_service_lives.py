"""The random life of one instance, at an agent of Consul and one of selkie: its server, heartbeats and requests."""

import asyncio
import contextlib
import itertools
import json
import random
import re
import socket
import time

from _tolerated import tolerated
from _watched_agent import NO_ANSWER

INTERVAL, TTL = 2, 8  # of checks. All times are in seconds
THRESHOLD = 6  # SuccessBeforePassing and FailuresBeforeCritical
ROUND = 17  # between two steps of a life. It outlasts INTERVAL * THRESHOLD
ROUNDS = 10
FIRST_RETRY = 2  # of a new check that fails, in selkie
SLACK = 4  # for a change to reach a client
REAP_INTERVAL = 30  # at which Consul looks for services to deregister
FOREVER = 999
WARNING_EXTRA = 100  # Weights.Warning exceeds Weights.Passing by this
PORTS = 1000  # the number of an instance is its port modulo this
RESPONSES = {
    "up": "200 OK",
    "busy": "429 Busy",
    "broken": "500 Error",
    "moved": "302 Found\r\nLocation: /up",
    "misled": "302 Found\r\nLocation: /broken",
}


class Site:
    """What all lives share. `pairs` has an agent of Consul and one of selkie for each machine."""

    def __init__(self, seed, pairs):
        self.seed, self.pairs, self.began = seed, pairs, time.monotonic()
        self.operated, self.steady = pairs
        rounds = random.Random(seed).sample([3, 5, 8], 3)
        self.operations = {0: "reload"} | dict(zip(rounds, ["reload", "restart", "maintenance"]))

    def now(self):
        return time.monotonic() - self.began

    async def sleep_until(self, moment):
        await asyncio.sleep(moment - self.now())


def describe_srv(weight, port):
    return f"i{port % PORTS}", (port, weight % WARNING_EXTRA if tolerated("warning weight") else weight)


class Server:
    """Its state is "down", "hangs", or a key of RESPONSES."""

    def __init__(self, port):
        self.port, self.state, self.listener = port, "down", None
        self.loop, self.sockets = asyncio.get_running_loop(), set()

    @property
    def is_silent(self):
        return self.state in ("down", "hangs")

    def become(self, state):
        if state == "down" and self.state != "down":
            self.close_socket(self.listener)
        elif state != "down" and self.state == "down":
            self.listener = socket.create_server(("127.0.0.1", self.port))
            self.watch_socket(self.listener, self.accept)
        self.state = state

    def watch_socket(self, stream, on_readable):
        self.sockets.add(stream)
        self.loop.add_reader(stream.fileno(), on_readable, stream)

    def close_socket(self, stream):
        self.sockets.remove(stream)
        self.loop.remove_reader(stream.fileno())
        stream.close()

    def close(self):
        for stream in list(self.sockets):
            self.close_socket(stream)

    def accept(self, listener):
        self.watch_socket(listener.accept()[0], self.respond)

    def respond(self, client):
        with contextlib.suppress(OSError, LookupError):  # a TCP check sends no request
            state = client.recv(4096).split()[1][1:].decode() or self.state
            if state == "hangs":
                return
            client.send(f"HTTP/1.1 {RESPONSES[state]}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
        self.close_socket(client)


class Life:
    may_hang = False

    def __init__(self, site, number, pair):
        self.site, self.pair, self.random = site, pair, random.Random(f"{site.seed} {number}")
        self.id, self.server = f"i{number}", Server(20 * PORTS + number)
        self.name = f"alone{number}" if number < 6 else f"shared{number % 7}"
        self.checks = {}  # those that the agents have, by ID
        self.phase = INTERVAL  # how much earlier one agent can notice a change than the other
        self.heartbeat_interval, self.next_heartbeat = 1.5, 0
        self.excused_until, self.unchanged_since = 0, {}
        self.history, self.difference = [], None

    def pick(self, *choices):
        return self.random.choice(choices)

    def one_in(self, count):
        return self.random.randrange(count) == 0

    def note(self, text):
        self.history.append(f"{self.site.now():7.1f} {text}")

    def report(self, text):
        self.difference = self.difference or "\n".join([f"{self.id}: {text}", *self.history])

    def excuse(self, seconds):
        self.excused_until = max(self.excused_until, self.site.now() + seconds)

    def become(self, state):
        self.note(f"server {state}")
        self.server.become(state)
        self.unchanged_since = {}

    async def put(self, path, body=None):
        self.note(f"{path} {json.dumps(body) if body else ''}")
        consul, selkie = await asyncio.gather(*(agent.put(path, body) for agent in self.pair))
        if consul != selkie:
            self.report(f"status {consul} in Consul, {selkie} in selkie")

    async def send_heartbeats(self):
        while True:
            await asyncio.sleep(random.uniform(0.5, 1))
            if self.site.now() >= self.next_heartbeat and not self.server.is_silent:
                self.next_heartbeat = self.site.now() + self.heartbeat_interval
                verb = {"busy": "warn", "broken": "fail"}.get(self.server.state, "pass")
                paths = [f"check/{verb}/{check_id}" for check_id, check in self.checks.items() if "TTL" in check]
                await asyncio.gather(*(agent.put(path) for agent in self.pair for path in paths))

    def allowed_lag(self):
        return SLACK + (self.phase if tolerated("first run") else 0)

    def compare(self, tally):
        """A difference counts if it stays the same for longer than the phases of the checks explain."""
        now, allowed = self.site.now(), self.allowed_lag()
        catalogs = itertools.product(("health", "dns"), [self.name], self.site.pairs)
        for view, service, pair in ("checks", None, self.pair), *catalogs:
            consul, selkie = values = [agent.view(view, service, self.id) for agent in pair]
            where = f"{view} of agent {pair[0].number}"
            is_excused = consul == NO_ANSWER or now < self.excused_until
            tally[view, "excused" if is_excused else "absent" if consul is None else "listed"] += 1
            previous, since = self.unchanged_since.get(where, (None, now))
            if consul == selkie or is_excused or values != previous:
                self.unchanged_since[where] = values, now
            elif now - since > (allowed if view == "checks" else allowed + SLACK):
                self.report(f"{where} from {since:.0f} s: {consul} in Consul, {selkie} in selkie")


class Crashing(Life):
    """A program with everyday intervals, which registers when it starts, and never deregisters."""

    listed_by_both = False
    lag_after_start = None  # until the server crashes, selkie is critical at most so much longer than Consul

    def make_check(self):
        if self.one_in(3):
            self.phase = self.pick(10, 30, 150)
            self.heartbeat_interval = self.phase / 2
            return {"TTL": f"{self.phase}s"} | self.pick({}, {"Status": "passing"})
        interval, successes = self.pick(5, 10, 30, 60), self.pick(1, 1, 1, 3)
        self.phase = interval * successes
        url = f"http://127.0.0.1:{self.server.port}/"
        return {"HTTP": url, "Interval": f"{interval}s", "SuccessBeforePassing": successes}

    def own_views(self):
        return [agent.view("checks", None, self.id) for agent in self.pair]

    async def note_registration(self, check, warm_up):
        """In two cases, the phase of the check excuses no delay."""
        if "Status" in check:
            _, selkie = self.pair
            listed = (await selkie.get("agent/checks") or {}).get(f"service:{self.id}", {})
            if listed.get("Status") == "passing":  # the TTL had not expired, so it has begun anew
                self.lag_after_start = 0
        elif not self.checks and check.get("SuccessBeforePassing") == 1:
            self.lag_after_start = max(FIRST_RETRY, warm_up)  # each retry doubles the age of a new check
        self.checks = {f"service:{self.id}": check}

    async def live(self):
        check = self.make_check() | {"DeregisterCriticalServiceAfter": "1m"}
        definition = {"ID": self.id, "Name": self.name, "Port": self.server.port, "Check": check}
        warm_up, first_heartbeat, outage = self.pick(0, 0, 0.2, 8), self.pick(0, self.heartbeat_interval), FOREVER
        # Only one of the agents might notice a server that is up for a shorter time.
        least_uptime = first_heartbeat if "TTL" in check else self.phase
        await self.site.sleep_until(self.random.uniform(0, 10))
        while not self.checks or None not in self.own_views():  # once removed, it stays down
            self.next_heartbeat = self.site.now() + first_heartbeat
            if not warm_up:
                self.become("up")
            may_be_removed = outage + max(warm_up, first_heartbeat) > 60 - SLACK
            if self.one_in(2) or may_be_removed:
                await self.put("service/register", definition)
                await self.note_registration(check, warm_up)
            if warm_up:
                await asyncio.sleep(warm_up)
                self.become("up")
            await asyncio.sleep(least_uptime + self.pick(4, 10, 20, FOREVER) if self.site.now() < 60 else FOREVER)
            self.become("down")
            self.lag_after_start = None
            outage = self.pick(self.random.uniform(5, 100), self.random.uniform(52, 66))
            await asyncio.sleep(outage)

    def allowed_lag(self):
        consul, selkie = self.own_views()
        if self.lag_after_start is not None and "passing" in str(consul) and "critical" in str(selkie):
            return SLACK + self.lag_after_start
        if (consul is None) == (selkie is None):
            self.listed_by_both = consul is not None
        elif self.server.state == "down" and tolerated("removal"):
            return super().allowed_lag() + self.phase + REAP_INTERVAL
        elif consul is None and self.listed_by_both and tolerated("removal"):
            self.excuse(FOREVER)  # Consul has removed a healthy server on an old result
        elif "passing" in str(consul):
            return SLACK  # no phase explains the removal of a healthy server
        return super().allowed_lag()


class Registered(Life):
    """An instance whose server, definition, checks and maintenance change at random, once per round."""

    def __init__(self, site, number, pair):
        super().__init__(site, number, pair)
        self.may_hang, self.is_drained = number % 5 == 0, False
        self.definition, self.defined_checks = None, {}
        self.needs_successes_until = 0

    def has_field(self, *fields):
        return any(field in check for check in self.checks.values() for field in fields)

    def excuse_thresholds(self, interval=INTERVAL):
        if self.has_field("SuccessBeforePassing", "FailuresBeforeCritical"):
            self.excuse(THRESHOLD * interval)

    def excuse_ttl(self):
        if self.server.is_silent and self.has_field("TTL"):
            self.excuse(TTL)

    def make_check(self, check_id):
        chance = random.Random(f"{self.site.seed} {check_id}") if tolerated("another type") else self.random
        kind = chance.choice(["HTTP", "HTTP", "TCP", "TTL"])
        check = self.pick({}, {}, {}, {"Status": "passing"}, {"Status": "passing"}, {"Status": "warning"})
        if kind == "TTL":
            return check | {"TTL": f"{self.pick(TTL, TTL + 1)}s"}
        check |= {field: THRESHOLD for field in ("SuccessBeforePassing", "FailuresBeforeCritical") if self.one_in(3)}
        address = f"127.0.0.1:{self.server.port}"
        check[kind] = address if kind == "TCP" else f"http://{address}/"
        return check | {"Interval": f"{INTERVAL}s", "Timeout": "2s" if self.may_hang else "10s"}

    def define(self):
        default, weight = f"service:{self.id}", self.pick(1, 5, 20)
        ids = self.pick([], [default], [default], [default], [f"{default}:1", f"{default}:2"], [f"{self.id}-own"])
        self.defined_checks = {
            check_id: self.make_check(check_id) | ({} if default in check_id else {"CheckID": check_id})
            for check_id in ids
        }
        self.definition = {"ID": self.id, "Name": self.name, "Port": self.server.port + self.pick(0, 0, PORTS)}
        self.definition |= {"Checks": list(self.defined_checks.values())}
        self.definition |= self.pick({}, {"Tags": [self.pick("a", "b=c")]}, {"Meta": {"v": self.pick("1", "2")}})
        self.definition |= self.pick({}, {"Weights": {"Passing": weight, "Warning": weight + WARNING_EXTRA}})

    def is_heartbeat(self, check_id, check):
        return check_id in self.checks and check.get("Status") == "passing"

    def add_checks(self, checks):
        may_differ_in_ttl = any("TTL" in check and not self.is_heartbeat(key, check) for key, check in checks.items())
        are_known = bool(self.checks.keys() & checks.keys())
        has_initial_status = any({"Status", "FailuresBeforeCritical"} <= check.keys() for check in checks.values())
        self.checks = self.checks | checks
        if (are_known and tolerated("registering again")) or (has_initial_status and tolerated("initial status")):
            self.excuse_thresholds()
        if may_differ_in_ttl and tolerated("registering again"):
            self.excuse_ttl()

    async def register(self, replaces=False):
        consul, _ = self.pair
        await self.put("service/register" + ("?replace-existing-checks=true" if replaces else ""), self.definition)
        for check_id in sorted(self.checks.keys() - self.defined_checks.keys()):
            if replaces:
                del self.checks[check_id]
            elif self.defined_checks and check_id.startswith("service:") and tolerated("default IDs"):
                del self.checks[check_id]
                await consul.put(f"check/deregister/{check_id}")
        self.add_checks(self.defined_checks)
        if replaces and self.is_drained and tolerated("replaced checks"):
            await consul.put(f"service/maintenance/{self.id}?enable=true")

    def end_maintenance(self):
        if tolerated("end of maintenance"):
            self.excuse_thresholds()
            self.needs_successes_until = self.site.now() + THRESHOLD * INTERVAL

    def become(self, state):
        """If a server fails before selkie has its new successes, only Consul passes while it counts the failures."""
        super().become(state)
        has_both = any({"SuccessBeforePassing", "FailuresBeforeCritical"} <= one.keys() for one in self.checks.values())
        if has_both and state not in ("up", "moved") and self.site.now() < self.needs_successes_until:
            self.excuse_thresholds()

    async def set_drained(self, is_drained):
        if self.is_drained and not is_drained:
            self.end_maintenance()
        self.is_drained = is_drained
        await self.put(f"service/maintenance/{self.id}?enable={json.dumps(is_drained)}")

    async def change_registration(self, action):
        if not self.definition or action == "edit":
            self.define()
            await self.register(replaces=self.one_in(3))
        elif action == "repeat":
            await self.register(replaces=self.one_in(3))
        elif action == "deregister":
            self.definition, self.checks, self.is_drained = None, {}, False
            await self.put(f"service/deregister/{self.id}")
        elif action == "add":
            check_id = self.id + self.pick("-x", "-y")
            check = self.make_check(check_id)
            await self.put("check/register", check | {"Name": check_id, "ServiceID": self.id})
            self.add_checks({check_id: check})
        elif action == "remove" and self.checks:
            check_id = self.pick(*self.checks)
            del self.checks[check_id]
            await self.put(f"check/deregister/{check_id}")

    async def step(self):
        if self.one_in(2) or (not self.definition and self.one_in(2)):
            self.become(self.pick(*["up"] * 4, *["down"] * 2, *RESPONSES, *["hangs"] * (3 if self.may_hang else 0)))
        action = self.pick("repeat", "edit", "edit", "deregister", "add", "remove", "drain", "undrain", None, None)
        if self.definition and action in ("drain", "undrain"):
            await self.set_drained(action == "drain")
        else:
            await self.change_registration(action)
        if self.server.state == "hangs" and tolerated("interval"):
            self.excuse_thresholds(3 * INTERVAL)  # Consul pauses after the timeout, which is one interval

    async def live(self):
        is_operated = self.pair is self.site.operated
        offset = self.random.uniform(0, SLACK if is_operated else ROUND)
        for number in range(ROUNDS):
            await self.site.sleep_until(number * ROUND + offset)
            if not (is_operated and self.site.operations.get(number) in ("reload", "restart")):
                await self.step()

    def before_loading(self):
        """The agents are about to reload or restart."""

    def after_restart(self):
        if tolerated("TTL after a restart"):
            self.excuse_ttl()


class InFile(Registered):
    """An instance in Consul's configuration directory."""

    def is_heartbeat(self, check_id, check):
        return False

    async def change_registration(self, action):
        if not tolerated("instances of files"):
            await super().change_registration(action)

    def before_loading(self):
        if not self.definition or self.one_in(2):
            self.define()
            text = json.dumps({"service": self.definition}).replace("CheckID", "ID")
            (self.pair[0].directory / f"{self.id}.json").write_text(re.sub("([a-z])([A-Z])", r"\1_\2", text).lower())
            self.note(f"file {text}")
        self.add_checks(self.defined_checks)
        self.checks = dict(self.defined_checks)

    def after_restart(self):
        self.add_checks(self.defined_checks)  # both apply the Status of a file anew
