"""Machines leave, crash, are forced out, and return with or without their files, under readers of both catalogs.

After each round, every reader of selkie on a running machine has what its twin at Consul has. During a round, no answer
lacks an instance of a machine that kept running."""

import concurrent.futures
import json
import signal

import _lab
from _tolerated import tolerated
from _twin_clusters import BOTH, CONSUL, NO_ANSWER, SELKIE, UNAVAILABLE, TwinClusters

RUNNING, FAILED, GONE = "running", "failed", "gone"

# Each history has all of these stories. A tuple has the steps of one round, which follow each other without a pause.
STORIES = (
    [("leave",), ("boot",)],
    [("leave",), ("lose_files", "boot")],
    [("crash",), ("boot",)],
    [("crash",), ("lose_files", "boot")],
    [("crash",), ("force_out",), ("boot",)],
    [("crash",), ("force_out", "lose_files", "boot")],
    [("crash", "boot")],
    [("crash", "lose_files", "boot")],
    [("leave", "boot")],
)
STATE_AFTER = {"leave": GONE, "crash": FAILED, "force_out": GONE, "boot": RUNNING}
CONCURRENT_STORIES = 3


# An answer is reduced to a set of rows, each of which begins with its node.


def checks_of(checks):
    return {(each["Node"], each["CheckID"], each["Status"]) for each in checks}


def nodes_of(nodes):
    return {(node["Node"], node["Address"]) for node in nodes}


def instances_of(entries):
    return {(each["Node"], each["ServiceID"], each["ServicePort"], *each["ServiceTags"]) for each in entries}


def health_of(entries):
    return {(each["Node"]["Node"], each["Service"]["ID"], *sorted(checks_of(each["Checks"]))) for each in entries}


def services_of(services):
    """Each instance has its node as a tag."""
    return {(tag, name) for name, tags in services.items() for tag in tags}


LISTINGS = {"catalog/nodes": nodes_of, "catalog/services": services_of, "catalog/service/web": instances_of}
HEALTH = {
    "health/service/web": health_of,
    "health/service/web?passing": health_of,
    "health/service/db?passing": health_of,
    "health/state/any": checks_of,
}


@_lab.needs("consul")
class MachineHistories(TwinClusters):
    machine_count = 5

    # ---- The history ----

    def draw_rounds(self):
        """Yields the steps of each machine. m1 keeps running, because Consul's catalog depends on its server."""
        unused = self.random.sample(STORIES, len(STORIES))
        current = {}
        while unused or current:
            while unused and len(current) < CONCURRENT_STORIES:
                idle = [machine for machine in self.machines[1:] if machine not in current]
                current[self.random.choice(idle)] = unused.pop()
            yield {machine: story[0] for machine, story in current.items()}
            current = {machine: story[1:] for machine, story in current.items() if story[1:]}

        # Chance rarely has all machines of a service crash, or machines start after others were declared failed.
        replaced, restarted = self.random.sample(self.machines[1:3], 2)
        removed, repaired = self.random.sample(self.machines[3:], 2)
        yield {removed: ("crash",), repaired: ("crash",)}
        yield {replaced: ("leave", "lose_files", "boot"), restarted: ("leave", "boot")}
        yield {removed: ("force_out",), repaired: ("boot",)}

    def register(self, machine, name, status="passing"):
        """Each ID is new, so that an instance from before a loss of files cannot hide behind its successor."""
        port = self.random.randrange(1024, 65536)
        service = {"ID": f"{name}-{port}", "Name": name, "Port": port, "Tags": [machine.name]}
        for api in BOTH:
            machine.change(api, "agent/service/register", json.dumps(service | {"Check": {"TTL": "1h"}}))
            machine.change(api, f"agent/check/update/service:{service['ID']}", json.dumps({"Status": status}))
        return service["ID"]

    def deploy(self, machine):
        """Adds what a restart has to preserve, and a loss of files has to end. Only m4 and m5 have the service db."""
        self.register(machine, "db" if machine.number >= 4 else "web")
        second = self.register(machine, "web", self.random.choice(["passing", "passing", "warning", "critical"]))
        change = self.random.choice([None, f"maintenance/{second}?enable=true", f"deregister/{second}"])
        for api in BOTH if change else ():
            machine.change(api, f"agent/service/{change}")

    def perform(self, api, machine, steps):
        server = self.machines[0]
        for step in steps:
            match step:
                case "leave":
                    machine.halt(api, signal.SIGTERM)
                case "crash":
                    machine.halt(api, signal.SIGKILL)
                case "force_out" if api == CONSUL:
                    server.change(api, f"agent/force-leave/{machine}")
                case "force_out":
                    self.assertEqual(server.agent.run("force-leave", machine.name)[0], 0)
                case "lose_files":
                    machine.lose_files(api)
                case "boot":
                    machine.boot(api)

    # ---- Comparing ----

    def names(self, state):
        return {machine.name for machine in self.machines if self.states[machine] == state}

    def list_outdated_nodes_of_consul(self):
        """Until Consul's catalog shows what has happened, two readers could agree because both are late."""
        checks = checks_of(self.machines[0].get("health/state/any", CONSUL) or [])
        outdated = []
        for machine, state in self.states.items():
            listed = {check for check in checks if check[0] == machine.name}
            if state == RUNNING:
                own = checks_of((machine.get("agent/checks", CONSUL) or {}).values())
                is_current = listed == own | {(machine.name, "serfHealth", "passing")}
            elif state == FAILED:
                is_current = (machine.name, "serfHealth", "critical") in listed
            else:
                is_current = not listed
            if not is_current:
                outdated.append(machine.name)
        return outdated

    def find_difference(self, theirs, ours):
        """Returns a description, or None."""
        if theirs.latest == ours.latest != NO_ANSWER:
            return None
        missed = self.missed[ours.machine]
        if len(missed) > 1 and ours.read_once() == UNAVAILABLE and tolerated("restart beside failed machines"):
            return None
        wanted, got = theirs.latest, ours.latest
        if NO_ANSWER in (wanted, got):
            return f"{ours}: Consul: {wanted}, selkie: {got}"
        missing, extra = wanted - got, got - wanted
        if tolerated("machines that failed before a start"):
            missing = {row for row in missing if row[0] not in missed}
            for ip in (machine.ip for machine in self.machines if machine.name in missed):
                extra -= {(f"{ip}:7946", ip), (f"{ip}:7946", "serfHealth", "critical")}  # its name has not arrived
        if ours.path.endswith("?passing") and not wanted and tolerated("last instances on failed machines"):
            extra = {row for row in extra if row[0] not in self.names(FAILED)}
        return f"{ours}: only in Consul: {missing}, only in selkie: {extra}" if missing or extra else None

    def list_differences(self):
        pairs = (pair for pair in self.pairs if self.states[pair.selkie.machine] == RUNNING)
        return list(filter(None, (self.find_difference(*pair) for pair in pairs)))

    def list_late_readers(self):
        """A reader keeps its last answer while it gets errors, so one per agent is compared with a new client."""
        running = (pair for pair in self.pairs if self.states[pair.selkie.machine] == RUNNING)
        readers = [reader for pair in running for reader in pair if reader.path == "health/state/any"]
        readers = [reader for reader in readers if reader.api == CONSUL or len(self.missed[reader.machine]) < 2]
        return [f"{reader}, {reader.api}" for reader in readers if reader.read_once() != reader.latest]

    def compare(self):
        self.expect([], self.list_outdated_nodes_of_consul)
        self.expect([], self.list_late_readers)
        self.expect([], self.list_differences)

    def note_states(self, steps_of):
        """`missed` has, for each machine, the names of those that have been failed ever since it started."""
        for machine, steps in steps_of.items():
            self.states[machine] = STATE_AFTER[steps[-1]]
        failed = self.names(FAILED)
        for machine in self.machines:
            has_started = "boot" in steps_of.get(machine, ())
            self.missed[machine] = failed if has_started else self.missed[machine] & failed

    def run_round(self, steps_of):
        self.log("; ".join(f"{machine}: {', '.join(steps)}" for machine, steps in steps_of.items()))
        steady = self.names(RUNNING) - {machine.name for machine in steps_of}
        listings = [pair for pair in self.pairs if pair.selkie.path in LISTINGS]
        counts = {ours: len(ours.answers) for _, ours in listings}
        before = {theirs.path: theirs.latest for theirs, _ in listings if theirs.machine is self.machines[0]}
        with concurrent.futures.ThreadPoolExecutor(len(BOTH) * len(steps_of)) as pool:
            for future in [pool.submit(self.perform, api, *each) for each in steps_of.items() for api in BOTH]:
                future.result()
        self.note_states(steps_of)
        self.compare()
        for reader, count in counts.items():
            lasting = {row for row in before[reader.path] if row[0] in steady}
            for answer in reader.answers[count:]:
                self.assertEqual(lasting - answer, set(), f"an answer of {reader} lacks running instances")

    def test_readers_of_the_catalog_end_each_round_with_the_same_instances(self):
        self.states = dict.fromkeys(self.machines, RUNNING)
        self.missed = {machine: set() for machine in self.machines}
        for path, summarize in (LISTINGS | HEALTH).items():
            self.add_readers(path, summarize)
        for steps_of in self.draw_rounds():
            for machine in self.machines:
                if self.states[machine] == RUNNING and not machine.get("agent/services", SELKIE):
                    self.deploy(machine)
            self.compare()
            self.run_round(steps_of)
        self.check_that_no_reader_spins()


if __name__ == "__main__":
    _lab.main()
