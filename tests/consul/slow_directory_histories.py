"""Consul and selkie read one directory, whose services and script checks get random edits between reloads.

All scripts wait at a gate that the test controls. So each round compares the catalogs twice, whatever the phase of the
timers: after the reload but before any new result, and after all results. selkie's catalog is read on another machine.
"""

import collections
import dataclasses
import fcntl
import itertools
import json
import os
import pathlib
import random
import threading
import time

import _lab
import _tolerated

SEED = int(os.environ.get("SELKIE_SEED", random.randrange(10**6)))
CONSUL, SELKIE = BOTH = "127.0.0.1:8510", _lab.API
SERVICES, ROUNDS, EDITS_PER_ROUND = 12, 32, 6
NAMES, FILES = ("web", "db"), ("a.json", "b.json", "c.json")
INTERVAL_S = 1
ENDINGS = {"exit 0": "passing", "exit 1": "warning", "exit 2": "critical", "/not/installed": "critical"}
MAINTENANCE = "_service_maintenance"

Instance = collections.namedtuple("Instance", "fields checks")


@dataclasses.dataclass(eq=False)
class Check:
    fields: dict
    file: str | None  # None: inside its service
    script: pathlib.Path | None = None  # None: a TTL check


@dataclasses.dataclass(eq=False)
class Service:
    fields: dict
    file: str
    checks: list

    def checks_by_id(self):
        """A default ID depends on the other checks inside the service."""
        inside = [check for check in self.checks if not check.file]
        found = {check.fields["id"]: check for check in self.checks if "id" in check.fields}
        for number, check in enumerate(inside, 1):
            if "id" not in check.fields:
                found[f"service:{self.fields['id']}" + (f":{number}" if len(inside) > 1 else "")] = check
        return found


class Directory:
    """What configuration management does. Each edit takes a service."""

    def __init__(self, folder, draw):
        self.path, self.gate, self.draw = folder / "consul.d", folder / "gate", draw
        self.path.mkdir()
        self.numbers, self.services = itertools.count(1), []
        for _ in range(SERVICES):
            self.add_service()

    def definition(self, check):
        if not check.script:
            return {**check.fields, "ttl": "1h"}
        command = ["flock", "--shared", str(self.gate), "sh", str(check.script)]
        return {"args": command, "interval": f"{INTERVAL_S}s", "timeout": "10m", **check.fields}

    def write(self):
        files = collections.defaultdict(lambda: {"services": [], "checks": []})
        for service in self.services:
            inside = [self.definition(check) for check in service.checks if not check.file]
            files[service.file]["services"].append({**service.fields, "checks": inside})
            for check in service.checks:
                if check.file:
                    files[check.file]["checks"].append({**self.definition(check), "service_id": service.fields["id"]})
        for path in list(self.path.iterdir()):
            path.unlink()
        for name, content in files.items():
            (self.path / name).write_text(json.dumps(content))

    def unused_id(self):
        """There are few, so that the IDs of removed services return."""
        used = {service.fields["id"] for service in self.services}
        return self.draw.choice(sorted({f"s{number}" for number in range(SERVICES + 3)} - used))

    def add_service(self):
        fields = {"id": self.unused_id(), "name": self.draw.choice(NAMES), "port": 8000 + next(self.numbers)}
        self.services.append(Service(fields, self.draw.choice(FILES), []))
        self.add_check(self.services[-1])

    def draw_ending(self):
        return self.draw.choices(list(ENDINGS), weights=(7, 1, 1, 1))[0]

    def new_script(self):
        path = self.gate.with_name(f"script{next(self.numbers)}")
        path.write_text(self.draw_ending())
        return path

    def some_check(self, service):
        if not service.checks:
            self.add_check(service)
        return self.draw.choice(service.checks)

    def replace_service(self, service):
        self.add_service()
        self.services.remove(service)

    def change_id(self, service):
        service.fields["id"] = self.unused_id()

    def change_endpoint(self, service):
        """Two IDs can come to share a port."""
        ports = 8000 + next(self.numbers), self.draw.choice(self.services).fields["port"]
        choices = {"name": NAMES, "port": ports, "address": ("", "10.0.0.9", "db.example")}
        field = self.draw.choice(list(choices))
        service.fields[field] = self.draw.choice(choices[field])

    def change_labels(self, service):
        number = next(self.numbers)
        tags = self.draw.sample(("primary", "replica", "route=/a b"), self.draw.randrange(3))
        changes = {"tags": tags}, {"meta": {"version": str(number)}}, {"weights": {"passing": number, "warning": 1}}
        service.fields |= self.draw.choice(changes)

    def move_to_other_file(self, service):
        service.file = self.draw.choice(FILES)

    def add_check(self, service):
        name = f"check{next(self.numbers)}"
        named = {"id": name, "name": name}
        check = self.draw.choice((Check({}, None), Check(named, None), Check(named, self.draw.choice(FILES))))
        if not check.fields or self.draw.random() < 0.7:
            check.script = self.new_script()
        if self.draw.random() < 0.25:
            check.fields["status"] = "passing"
        service.checks.insert(self.draw.randint(0, len(service.checks)), check)

    def remove_check(self, service):
        service.checks.remove(self.some_check(service))

    def change_command(self, service):
        self.some_check(service).script = self.new_script()

    def change_options(self, service):
        check = self.some_check(service)
        changes = {"notes": str(next(self.numbers))}, {"timeout": f"{600 + next(self.numbers)}s"}, {"status": "passing"}
        check.fields |= self.draw.choice(changes)

    def change_result(self, service):
        if script := self.some_check(service).script:
            script.write_text(self.draw_ending())

    def edits(self):
        """Yields each kind equally often."""
        kinds = [self.replace_service, self.change_id, self.change_endpoint, self.change_labels, self.add_check]
        kinds += [self.move_to_other_file, self.remove_check, self.change_command, self.change_options]
        kinds += [self.change_result]
        while True:
            yield from self.draw.sample(kinds, len(kinds))


def instances_of(entries):
    found = {}
    for entry in entries:
        service = entry["Service"]
        fields = {name: service[name] or None for name in ("Service", "Port", "Tags", "Meta", "Weights")}
        fields["Address"] = service["Address"] or entry["Node"]["Address"]
        checks = {check["CheckID"]: check["Status"] for check in entry["Checks"] if check["ServiceID"]}
        found[service["ID"]] = Instance(fields, checks)
    return found


def in_rotation(instances, name):
    """Each ID with its server."""
    return {
        (key, (fields["Address"], fields["Port"]))
        for key, (fields, checks) in instances.items()
        if fields["Service"] == name and "critical" not in checks.values()
    }


def servers(rotation):
    return {server for _, server in rotation}


class Balancer(threading.Thread):
    """A blocking reader, which also sees states that last only for a moment."""

    def __init__(self, machine, service):
        super().__init__(daemon=True)
        self.machine, self.service, self.answers, self.is_stopping = machine, service, [], False
        self.start()

    def run(self):
        index = 0
        while not self.is_stopping:
            response = self.machine.fetch(SELKIE, f"/v1/health/service/{self.service}?index={index}&wait=1s")
            if response and response.status == 200:
                index = response.headers["X-Consul-Index"]
                self.answers.append(in_rotation(instances_of(json.loads(response.text)), self.service))

    def take_answers(self, last):
        _lab.until(lambda: self.answers[-1:] == [last])
        taken = self.answers[:-1]
        del self.answers[: len(taken)]
        return taken

    def stop(self):
        self.is_stopping = True
        self.join()


@_lab.needs("consul")
class Histories(_lab.Lab):
    def setUp(self):
        print(f"SELKIE_SEED={SEED}", flush=True)
        self.network = self.enterContext(_lab._network.Network())
        self.folder, self.draw = self.network.agents.folder, random.Random(SEED)
        self.directory, self.seen = Directory(self.folder, self.draw), collections.Counter()
        self.directory.write()
        self.gate = self.enterContext(open(self.directory.gate, "w"))
        self.here, self.there = _lab.Machine(self, 1), _lab.Machine(self, 2)
        patient = "--failed-after", "1m", "--never-impaired"
        files = "--consul-files", self.directory.path, "--snapshot", self.folder / "snapshot"
        self.here.start_agent(*patient, *files)
        self.there.start_agent(*patient)
        # With -dev, Consul would forget maintenance at each reload.
        flags = "agent -server -bootstrap -data-dir=consul -node=m1 -bind=10.0.0.1 -http-port=8510"
        flags += " -hcl=disable_update_check=true -enable-local-script-checks"
        self.here.start("consul", *flags.split(), "-config-dir", self.directory.path)
        self.expect(SERVICES, lambda: len(self.catalog(CONSUL)))
        self.expect(SERVICES, lambda: len(self.catalog(SELKIE)))
        self.balancers = [Balancer(self.there, name) for name in NAMES]
        for balancer in self.balancers:
            self.addCleanup(balancer.stop)
        self.agreed, self.fresh_checks, self.maxDiff = {}, set(), None

    def put(self, path, status=200):
        for address in BOTH:
            response = self.here.fetch(address, f"/v1/agent/{path}", "PUT")
            self.assertEqual(response.status, status, f"{path} at {address}: {response.text}")

    def catalog(self, address):
        machine = self.here if address == CONSUL else self.there
        return instances_of(entry for name in NAMES for entry in machine.get(f"health/service/{name}", address) or [])

    def statuses(self, address):
        return {key: check["Status"] for key, check in self.here.get("agent/checks", address).items()}

    def checks(self):
        return {key: check for service in self.directory.services for key, check in service.checks_by_id().items()}

    def services_of_checks(self):
        return {key: service.fields["id"] for service in self.directory.services for key in service.checks_by_id()}

    # ---- Comparing ----

    def comparable(self, instance):
        if instance is None:
            return None
        checks = {key: "" if key in self.fresh_checks else status for key, status in instance.checks.items()}
        return Instance(instance.fields, checks)

    def differences(self):
        """A catalog lags behind its agent, and two outdated catalogs would agree."""
        theirs, ours = self.catalog(CONSUL), self.catalog(SELKIE)
        for address, catalog in zip(BOTH, (theirs, ours)):
            listed = {key: status for instance in catalog.values() for key, status in instance.checks.items()}
            for key, _ in listed.items() ^ self.statuses(address).items():
                yield f"the catalog at {address} disagrees with its agent about {key}"
        defined = {service.fields["id"]: service.fields["name"] for service in self.directory.services}
        if defined != {key: instance.fields["Service"] for key, instance in theirs.items()}:
            yield "Consul does not have the services of the directory"
        for key in sorted({*theirs, *ours}):
            if self.comparable(theirs.get(key)) != self.comparable(ours.get(key)):
                yield f"{key}: Consul has {theirs.get(key)}, and selkie has {ours.get(key)}"
        self.latest = ours

    def compare(self, is_one_change=False):
        """A single change must not move other servers into or out of rotation, even for a moment."""
        self.expect([], lambda: list(self.differences()))
        for balancer in self.balancers:
            before, after = (in_rotation(state, balancer.service) for state in (self.agreed, self.latest))
            answers = balancer.take_answers(after)
            for answer in answers if is_one_change else ():
                self.assertEqual((before & after) - answer, set(), "these were out of rotation for a moment")
                self.assertEqual(servers(answer) - servers(before | after), set(), "these passed for a moment")
        self.agreed = self.latest
        self.seen.update(status for instance in self.agreed.values() for status in instance.checks.values())

    # ---- The steps of a round ----

    def run_scripts(self):
        """Returns the checks that do not have the result of their script yet. The gate is closed afterwards."""
        fcntl.flock(self.gate, fcntl.LOCK_UN)
        time.sleep(1.2 * INTERVAL_S)
        fcntl.flock(self.gate, fcntl.LOCK_EX)
        results = {key: ENDINGS[check.script.read_text()] for key, check in self.checks().items() if check.script}
        return [(address, key) for address in BOTH for key, _ in results.items() - self.statuses(address).items()]

    def set_maintenance(self, key, is_on):
        self.put(f"service/maintenance/{key}?enable={json.dumps(is_on)}")
        self.seen["maintenance"] += 1

    def use_api(self):
        for key, check in self.checks().items():
            if not check.script and (key in self.fresh_checks or self.draw.random() < 0.5):
                self.put(f"check/{self.draw.choice(('pass', 'pass', 'warn', 'fail'))}/{key}")
        for service in self.directory.services:
            key = service.fields["id"]
            is_on = f"{MAINTENANCE}:{key}" in self.agreed[key].checks
            if self.draw.random() < (0.3 if is_on else 0.05):
                self.set_maintenance(key, not is_on)

    def collect_results(self):
        self.expect([], self.run_scripts)
        self.fresh_checks.clear()
        self.compare()

    def edit(self, edits):
        """Notes the checks that start anew only in selkie."""
        owners = self.services_of_checks()
        had_ttl = {key for key, check in self.checks().items() if not check.script}
        for edit in edits:
            service = self.draw.choice(self.directory.services)
            print(f"  {edit.__name__} {service.fields['id']}", flush=True)
            edit(service)
        self.directory.write()
        checks, remaining = self.checks(), {service.fields["id"] for service in self.directory.services}
        for key, owner in self.services_of_checks().items():
            if key in had_ttl and checks[key].script and _tolerated.tolerated("another type"):
                self.fresh_checks.add(key)
            if owners.get(key, owner) != owner:
                is_only_renamed = owners[key] not in remaining and owner not in self.agreed
                if (checks[key].script or not is_only_renamed) and _tolerated.tolerated("moved check"):
                    self.fresh_checks.add(key)

    def refuse_reload(self):
        """None of the other files may take effect."""
        broken = self.directory.path / "z.json"
        broken.write_text('{"service": {"name": "we')
        before = [(self.here.get("agent/services", address), self.statuses(address)) for address in BOTH]
        self.put("reload", 500)
        after = [(self.here.get("agent/services", address), self.statuses(address)) for address in BOTH]
        self.assertEqual(after, before)
        broken.unlink()

    def copy_inherited_maintenance(self):
        """Gives Consul the maintenance that selkie has passed from a removed instance to a new one of its service."""
        names = {service.fields["id"]: service.fields["name"] for service in self.directory.services}
        removed = {key: instance for key, instance in self.agreed.items() if key not in names}
        drained = {one.fields["Service"] for key, one in removed.items() if f"{MAINTENANCE}:{key}" in one.checks}
        for key in names.keys() - self.agreed.keys():
            if names[key] in drained and f"{MAINTENANCE}:{key}" in self.statuses(SELKIE):
                self.set_maintenance(key, True)

    def test_catalogs_agree_across_reloads(self):
        edits = self.directory.edits()
        self.collect_results()
        for number in range(ROUNDS):
            print(f"round {number}", flush=True)
            self.edit(itertools.islice(edits, EDITS_PER_ROUND))
            if number % 8 == 0:
                self.refuse_reload()
            self.put("reload")
            if _tolerated.tolerated("maintenance of a new ID"):
                self.copy_inherited_maintenance()
            self.compare(is_one_change=True)
            self.use_api()
            self.collect_results()
        print(f"compared: {dict(self.seen)}")
        self.assertEqual(set(self.seen), {"passing", "warning", "critical", "maintenance"})


if __name__ == "__main__":
    _lab.main()
