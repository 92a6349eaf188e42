"""Random operations on a real agent, whose state must follow from its settings and its files alone.

A refused operation changes nothing. A restart changes nothing. A reload, and a restart with the same new settings, give
the same instances, drains and health. The agent starts with all settings that a reload has accepted. In the end, a
second agent has the same instances.

Attached and expiring registrations end at a restart, or soon after it. So they are removed before a comparison.
"""

import collections
import contextlib
import json
import random
import re
import shutil
import unittest

import _agents
import _consul_api
from _agents import Connection, request, until
from _registration import stop


def describe(instance, checks):
    """Until a new check has a result, its endpoint keeps its health across a reload, but not across a restart."""
    own = sorted((check["CheckID"], status_of(check)) for check in checks if check["ServiceID"] == instance["id"])
    of_service = [check for check in checks if check["ServiceName"].lower() == instance["name"].lower()]
    has_results = "starting" not in map(status_of, of_service)
    fields = [instance[name] for name in ("id", "name", "port", "address", "origin", "drained", "tags", "weight")]
    return json.dumps([*fields, own, instance["health"] if has_results else None])


def status_of(check):
    """Only Consul's API shows what a check itself says. It has no status for a check without a result."""
    return "starting" if check["Status"] == "critical" and not check["Output"] else check["Status"]


def listed(agent):
    return request(agent, "GET", "services?stale=true")[1]["services"]


class Client:
    def __init__(self, socket):
        self.socket = socket


class Run:
    def __init__(self, seed, agents, totals):
        self.random, self.agents, self.totals = random.Random(seed), agents, totals
        self.config, self.directory, self.files = (agents.folder / name for name in ("conf", "consul.d", "state"))
        self.directory.mkdir()
        self.files.mkdir()
        self.client = Client(agents.folder / "client.sock")
        self.has_store = seed % 4 != 3
        self.settings, self.streams, self.trace = [], [], []
        self.write(self.settings)
        self.start()

    # ---- The agent ----

    def start(self):
        flags = "--config", self.config, "--consul-files", self.directory, "--snapshot", self.files / "snapshot"
        flags += "--client-socket", f"{self.client.socket} allow=service:*", "--name", "a"
        flags += ("--consul-api", "127.0.0.1:0") if self.has_store else ("--kv", "off")
        self.agent = self.agents.start(*flags, name="a")

    def write(self, settings):
        self.config.write_text("\n".join(["# the settings", *(each for each in settings if isinstance(each, str))]))
        definitions = [each for each in settings if isinstance(each, dict)]
        (self.directory / "services.json").write_text(json.dumps({"services": definitions}))

    def state(self):
        checks = _consul_api.ask(self.agent, "agent/checks").json.values() if self.has_store else []
        checks = [check for check in checks if check["Type"] == "ttl"]
        return {describe(each, checks) for each in listed(self.agent) if "short" not in each["tags"]}

    def compare(self, what, first, second):
        if first != second:
            trace = "\n".join(map(str, self.trace))
            raise AssertionError(f"{what}:\n{sorted(first - second)}\n{sorted(second - first)}\nafter:\n{trace}")

    def post(self, route, body, socket=None):
        before = self.state()
        status, _ = request(socket or self.agent, "POST", route, body)
        self.trace.append((route, body, "client" if socket is self.client else "", status))
        if status != 200:
            self.compare("a refused operation has changed something", before, self.state())
        return status

    # ---- Random values, from small sets so that they collide ----

    def endpoint(self):
        name = self.random.choice(["web", "web", "Web", "db", "a_b"])
        host = self.random.choice(["", "", "", "127.0.0.9:", "127.0.0.1:", "host.invalid:"])
        return f"{name}:{host}{self.random.choice([80, 80, 81, 'none'])}"

    def given_id(self):
        return self.random.choice(["x", "X", "y", "web", "web:80", "Web:80"])

    def selector(self):
        ids = [each["id"] for each in listed(self.agent) if not each["id"].startswith("f")]
        if ids and self.random.random() < 0.8:
            return self.random.choice(ids)
        return self.random.choice([self.endpoint(), "web", "id=" + self.given_id()])

    def socket(self):
        return self.random.choice([self.agent, self.agent, self.client])

    def service_line(self):
        options = ["", "", " tag=t", " weight=7", " check-ttl=1h", " check-ttl=2h"]
        given = f" id={self.given_id()}" if self.random.random() < 0.3 else ""
        return f"service {self.endpoint()}{given}{self.random.choice(options)}"

    def setting(self):
        choose = self.random.choice
        check = {"id": choose("cd"), "ttl": "1h", "status": "passing"}
        definition = {"name": choose(["web", "db"]), "id": self.given_id(), "port": choose([80, 81]), "check": check}
        return choose(
            [
                f"service {choose(['web', 'db'])}:{choose([80, 81])}",
                choose(["tag pad=" + "p" * self.random.randrange(600, 900), "election e quorum=1 service=db"]),
                "\n".join(f"service {'f' * 55}{number}:1" for number in range(self.random.randrange(10, 18))),
                definition,
                *(self.service_line() for _ in range(4)),
            ]
        )

    # ---- Operations ----

    def register(self):
        body = {"service": self.endpoint()}
        if self.random.random() < 0.35:
            body["id"] = self.given_id()
        named = {"checks": [{"id": self.random.choice("cd"), "ttl_s": 3600}]}
        expiring = {"ttl_s": 3600, "tags": ["short"]}
        body.update(self.random.choice([{}, {}, {"check_ttl_s": 3600}, named, {"weight": 9}, expiring]))
        if self.random.random() < 0.85:
            self.post("register", body, self.socket())
            return
        body.update(attached=True, tags=["short"], resumed=self.random.random() < 0.5)
        connection = Connection(self.socket())
        connection.request("POST", "/v1/register", json.dumps(body))
        response = connection.getresponse()
        self.trace.append(("register", body, response.status))
        self.streams += response, connection

    def deregister(self):
        self.post("deregister", {"service": self.selector()}, self.socket())

    def drain(self):
        self.post(self.random.choice(["drain", "drain", "undrain"]), {"service": self.selector()}, self.socket())

    def report(self):
        status = self.random.choice(["passing", "failing"])
        self.post("report", {"service": self.selector(), "status": status, "output": "reported"})

    def maintenance(self):
        self.post("maintenance", {"enabled": self.random.random() < 0.4})

    def detach(self):
        """Returns when the agent has noticed."""
        is_attached = bool(self.streams)
        while self.streams:
            self.streams.pop().close()
        if is_attached:
            self.trace.append("detach")
            request(self.agent, "GET", "agent")
            request(self.agent, "GET", "agent")

    def new_settings(self):
        settings = [each for each in self.settings if self.random.random() < 0.7]
        for _ in range(self.random.randrange(3)):
            settings.insert(self.random.randrange(len(settings) + 1), self.setting())
        return settings

    def reload(self):
        settings = self.new_settings()
        self.write(settings)
        self.trace.append(re.sub(r"(.)\1{9,}", lambda run: f"{run[1]}*{len(run[0])}", str(settings)))
        is_accepted = self.post("reload", {}) == 200
        if is_accepted:
            self.settings = settings
        self.write(self.settings)
        return is_accepted

    def restart(self):
        self.detach()
        self.post("reload", {})  # it tries the inactive registrations, as a start does
        before = self.state()
        self.trace.append("restart")
        stop(self.agent)
        self.start()
        self.totals["restarts"] += 1
        self.compare("before and after a restart", before, self.state())

    def copy_files(self, copy):
        """A registration waits for its file, and maintenance for the snapshot."""
        if request(self.agent, "POST", "register", {"service": "z:1"})[0] != 200:
            return False
        request(self.agent, "POST", "deregister", {"service": "z:1"})
        is_on = self.agent.json("members")["members"][0]["maintenance"] is not None
        request(self.agent, "POST", "maintenance", {"enabled": is_on})
        copy.mkdir()
        for name in "snapshot", "snapshot.registrations":
            with contextlib.suppress(FileNotFoundError):
                shutil.copy(self.files / name, copy)
        return True

    def reload_and_restart(self):
        self.detach()
        copy = self.agents.folder / "copy"
        shutil.rmtree(copy, ignore_errors=True)
        if not self.copy_files(copy) or not self.reload():
            return
        reloaded = self.state()
        self.trace.append("restart with the files from before that reload")
        stop(self.agent)
        shutil.rmtree(self.files)
        copy.rename(self.files)
        self.start()
        self.totals["comparisons"] += 1
        self.compare("after a reload and after a restart", reloaded, self.state())

    def operate(self, count):
        weights = {self.register: 25, self.deregister: 8, self.drain: 17, self.report: 10, self.maintenance: 3}
        weights.update({self.detach: 2, self.reload: 22, self.restart: 3, self.reload_and_restart: 8})
        for operation in self.random.choices(list(weights), list(weights.values()), k=count):
            operation()
            self.totals["operations"] += 1

    def compare_with_another_agent(self):
        def view(agent):
            return sorted((each["id"], each["state"], each["tags"]) for each in listed(agent))

        other = self.agents.start(join=self.agent)
        until(lambda: view(other) == view(self.agent), other)


class Case(unittest.TestCase):
    def run_seeds(self, seeds, operations=100):
        totals = collections.Counter()
        for seed in seeds:
            with self.subTest(seed=seed), _agents.Agents() as agents:
                run = Run(seed, agents, totals)
                try:
                    run.operate(operations)
                    run.compare_with_another_agent()
                finally:
                    while run.streams:
                        run.streams.pop().close()
        print(dict(totals))
        self.assertTrue(totals["restarts"] and totals["comparisons"], totals)
