"""Each machine runs Serf and selkie with the same handlers, and both agents get the same random history. After each
step, their handlers must have seen the same and written the same files, apart from TOLERATED.

SELKIE_SEED repeats a history. SELKIE_STRICT=NAME,NAME withdraws rows, which shows whether they are still needed."""

import collections
import contextlib
import dataclasses
import itertools
import json
import os
import random
import re
import shlex
import shutil
import time
import unittest

import _file_handlers
import _machines
import _manual
import _network  # from the folder that _machines knows
from _machines import _agents

# name: (Serf, selkie)
TOLERATED = {
    "repetitions": ("repeats a member's last `member-update` with later events", "reports each change once"),
    "coalescing": (
        "keeps only a member's last event within a second",
        "does not wait, and keeps only a member's last event of each type while handlers are busy",
    ),
    "time of failures": (
        "after several seconds, and much later on an agent that is cut off",
        "sooner for a killed agent, but in a cluster of ten [about a second later](comparison.md#serf-094)"
        " for a crashed machine. So Serf and selkie can disagree about a short outage: one runs the"
        " `member-failed` and `member-join` handlers, and the other runs none",
    ),
    "own leave": ("an agent that leaves can run its own `member-leave` handlers", "only the other agents run theirs"),
    "lost leave": ("an agent that misses the gossip of a leave reports a failure first", "reports only the leave"),
    "members that are gone at a start": (
        "no events",
        "`member-failed` and `member-leave` handlers can run for members in the agent's snapshot",
    ),
    "events before a start": (
        "an agent can get them even without `-replay`, mainly if it rejoins only through its snapshot",
        "an agent gets them with the setting `replay`. If an agent with that setting crashes, "
        "it can also get the events of the last 10 seconds before the crash a second time",
    ),
    "tags at a reload": ("discards the changes of `serf tags`", "keeps the changes of `selkie tags` until a restart"),
}

SEED = int(os.environ.get("SELKIE_SEED", random.randrange(10**6)))
BOTH = "serf", "selkie"
JOIN, UPDATE, LEAVE, FAILED = "member-join", "member-update", "member-leave", "member-failed"
FILTERS = {"all": "*", "some": "member-leave,member-failed,user:deploy"}
PAYLOADS = "", "v42", "two\nlines\n", "a\tb 'c' $d", "größe", "x" * 300
EVENTS = list(itertools.product(("deploy", "deploy-web", "flush cache"), PAYLOADS))
COALESCING_S = 1.5  # Serf holds member events back for a second

# Its arguments are the log and the name of its filter. ASCII's separators end the fields and the record.
HANDLER = r"""#!/bin/sh
while [ -e /run/busy ]; do sleep 0.2; done
input=$(cat; echo .)
printf '%s\037%s\037%s\037%s\036' "$2" "$SERF_EVENT" "$SERF_USER_EVENT$SERF_QUERY_NAME" "${input%.}" >>"$1"
"""


class Call(collections.namedtuple("Call", "handler subject kind details")):
    """The subject is the name of a member, or "" for custom events and queries."""

    @property
    def topic(self):
        return self.handler, self.subject


def tolerated(name):
    assert name in TOLERATED, name
    return name not in os.environ.get("SELKIE_STRICT", "").split(",")


def parse_log(text):
    """Yields one call for each member of a batch. Serf lists tags in a random order."""
    for record in text.split("\x1e")[:-1]:
        handler, kind, name, lines = record.split("\x1f")
        if name:
            yield Call(handler, "", kind, (name, lines))
            continue
        for line in lines.splitlines():
            member, address, role, tags = line.split("\t")
            yield Call(handler, member, kind, (address, role, ",".join(sorted(tags.split(",")))))


def drop_repetitions(calls):
    """If Serf coalesces a mistaken failure away, the join that remains is a repetition too."""
    present = {}
    for call in calls:
        if call.kind not in (JOIN, UPDATE):
            present.pop(call.topic, None)
            yield call
        elif present.get(call.topic) != call.details:
            present[call.topic] = call.details
            yield call


def kinds(calls):
    return {call.kind for call in calls}


def is_coalesced(theirs, ours):
    return kinds(theirs + ours) == {UPDATE} and theirs[-1:] == ours[-1:] and tolerated("coalescing")


def is_brief_failure(calls):
    return FAILED in kinds(calls) and LEAVE not in kinds(calls) and tolerated("time of failures")


@dataclasses.dataclass
class Step:
    """What has happened since the last comparison. Each field allows differences only for the machine that it names."""

    started: str = None
    restarted: str = None  # before the others could notice
    isolated: str = None
    retagged: str = None  # more than once


class Machine(_machines.Machine):
    def __init__(self, network, number):
        self.ip, self.folder = f"10.0.0.{number}", network.agents.folder
        self.namespace = network.add_host(f"{self.ip}/24")
        super().__init__(f"m{number}", self.namespace, "", "/bin/false")
        self.configured_tags = {"role": "web"}
        self.run("cat >/run/bin/handler; chmod 755 /run/bin/handler", HANDLER)
        for program, members in ("serf", _file_handlers.SERF_MEMBERS), ("selkie", _file_handlers.SELKIE_MEMBERS):
            self.write(f"/run/bin/{program}-files", _file_handlers.script(self.directory(program), members))
            self.run(f"chmod 755 /run/bin/{program}-files")

    def directory(self, program):
        return self.folder / f"{self.name}.{program}.files"

    def log(self, program):
        return self.folder / f"{self.name}.{program}"

    def handlers(self, program):
        logging = [f"{events}=/run/bin/handler {self.log(program)} {name}" for name, events in FILTERS.items()]
        return [*logging, f"{JOIN},{UPDATE},{LEAVE},{FAILED}=/run/bin/{program}-files"]

    def configure(self):
        serf = {
            "bind": self.ip,
            "retry_join": self.seeds,
            "retry_interval": "1s",
            "reconnect_interval": "1s",
            "snapshot_path": "/var/lib/selkie/serf",
            "rejoin_after_leave": True,
            "tags": self.configured_tags,
            "event_handlers": self.handlers("serf"),
        }
        selkie = [f"bind {self.ip}:7947", "trusted-network", "snapshot /var/lib/selkie/snapshot", "serf-handlers"]
        selkie += ["failed-after 5s"]  # about as in Serf, so that a busy machine causes no failures
        selkie += [f"join {seed}:7947" for seed in self.seeds] or ["replay"]
        selkie += [f"tag {key}={value}" for key, value in self.configured_tags.items()]
        selkie += [f"on {handler}" for handler in self.handlers("selkie")]
        self.write("/etc/serf/serf.json", json.dumps(serf))
        self.write("/etc/selkie/conf.d/agent.conf", "\n".join(selkie) + "\n")
        self.tags = dict(self.configured_tags)

    def start_agents(self, seeds):
        self.seeds = [seed.ip for seed in seeds]
        self.configure()
        self.compared = dict.fromkeys(BOTH, 0)  # the number of calls
        self.awaited = []  # calls that this step must bring, since two empty logs would agree
        for program, flag in ("serf", "-config-dir=/etc/serf"), ("selkie", "--config /etc/selkie/conf.d"):
            self.log(program).write_text("")
            _file_handlers.clear(self.directory(program))  # an agent that starts repeats all joins
            self.run(f"setsid {program} agent {flag} >>/run/{program}.log 2>&1 & echo $! >>/run/pids")

    def signal(self, name):
        self.run(f"kill -{name} $(cat /run/pids)")

    def until_agents_end(self):
        self.run("for pid in $(cat /run/pids); do while [ -e /proc/$pid ]; do sleep 0.05; done; done; rm /run/pids")

    def calls(self, program):
        calls = parse_log(self.log(program).read_text(errors="replace"))
        if program == "serf" and tolerated("repetitions"):
            calls = drop_repetitions(calls)
        return list(calls)

    def new_calls(self, program):
        return self.calls(program)[self.compared[program] :]

    def view(self, program):
        """The members that a load balancer would have."""
        last = {call.subject: call for call in self.calls(program) if call.handler == "all" and call.subject}
        return {name: call.details for name, call in last.items() if call.kind in (JOIN, UPDATE)}

    @property
    def details(self):
        return self.ip, self.tags.get("role", ""), ",".join(sorted(map("=".join, self.tags.items())))


@unittest.skipUnless(shutil.which("serf"), "there is no serf")
@unittest.skipUnless(shutil.which("jq"), "there is no jq")
class Histories(unittest.TestCase):
    def setUp(self):
        print(f"SELKIE_SEED={SEED}", flush=True)
        self.draw, self.numbers = random.Random(SEED), itertools.count(1)
        # Serf would take equal events that two members send at once for one event.
        self.events = itertools.cycle(self.draw.sample(EVENTS, len(EVENTS)))
        self.network = self.enterContext(_network.Network())
        self.machines, self.running, self.step = [], [], Step()
        self.agreed = collections.Counter()  # calls, by their kind

    # ---- Comparing ----

    def until_none(self, find_problems):
        with contextlib.suppress(AssertionError):
            return _agents.until(lambda: not any(find_problems()))
        for machine in self.machines:
            print(f"---- {machine.name}", machine.run("tail -n 30 /run/serf.log /run/selkie.log"), sep="\n")
        self.fail("\n".join([f"with SELKIE_SEED={SEED}:", *find_problems()]))

    def missing_calls(self):
        expected = {machine.name: machine.details for machine in self.running}
        for machine, program in itertools.product(self.running, BOTH):
            if machine.view(program) != expected:
                yield f"the handler of {program} on {machine.name} has {machine.view(program)}, and not {expected}"
            for call in collections.Counter(machine.awaited) - collections.Counter(machine.new_calls(program)):
                yield f"the handler of {program} on {machine.name} lacks {call}"

    def events_agree(self, observer, theirs, ours):
        """Neither program promises an order."""
        if sorted(theirs) == sorted(ours):
            return True
        has_replay = not observer.seeds
        return observer.name == self.step.started and (has_replay or not ours) and tolerated("events before a start")

    def agree(self, observer, subject, theirs, ours):
        if not subject:
            return self.events_agree(observer, theirs, ours)
        if theirs == ours:
            return True
        if subject not in (machine.name for machine in self.running):
            if kinds(ours) == {LEAVE} and theirs == [ours[0]._replace(kind=FAILED), *ours]:
                return tolerated("lost leave")
            is_new_to_serf = all(call.subject != subject for call in observer.calls("serf"))
            return is_new_to_serf and kinds(ours) <= {FAILED, LEAVE} and tolerated("members that are gone at a start")
        if subject == self.step.retagged and is_coalesced(theirs, ours):
            return True
        had_outage = subject == self.step.restarted or observer.name == self.step.isolated
        return is_brief_failure(theirs) or (had_outage and is_brief_failure(ours))

    def differences(self):
        """Only the calls about one member have an order."""
        self.calls = {machine: [machine.new_calls(program) for program in BOTH] for machine in self.running}
        for machine, logs in self.calls.items():
            for topic in sorted({call.topic for call in itertools.chain(*logs)}):
                theirs, ours = ([call for call in log if call.topic == topic] for log in logs)
                if not self.agree(machine, topic[1], theirs, ours):
                    yield f"on {machine.name}, Serf has {theirs}, and selkie has {ours}"

    def different_files(self):
        for machine in self.running:
            theirs, ours = (_file_handlers.read(machine.directory(program)) for program in BOTH)
            if tolerated("coalescing"):  # of a mistaken failure, only a second join may remain
                theirs["appended"] = sorted(set(theirs["appended"]))
            if theirs != ours:
                yield f"on {machine.name}, Serf's files have {theirs}, and selkie's have {ours}"
            web_servers = sum(other.tags.get("role") == "web" for other in self.running)
            expected = {"appended": len(self.running), "split": web_servers, "rebuilt": len(self.running)}
            if {name: len(lines) for name, lines in ours.items()} != expected:
                yield f"on {machine.name}, the files have {ours}, and not so many lines: {expected}"

    def until_quiet(self):
        """An excuse holds only in its own step, so the last handlers of the step must have run."""

        def sizes():
            return [machine.log(program).stat().st_size for machine in self.running for program in BOTH]

        def is_quiet():
            before = sizes()
            time.sleep(COALESCING_S)
            return sizes() == before

        _agents.until(is_quiet)

    def compare(self, description):
        print(description, flush=True)
        self.until_none(self.missing_calls)
        self.until_quiet()
        self.until_none(self.different_files)
        self.until_none(self.differences)
        for machine, (theirs, ours) in self.calls.items():
            self.agreed.update(call.kind for call in theirs if call in ours)
            machine.compared["serf"] += len(theirs)
            machine.compared["selkie"] += len(ours)
            machine.awaited.clear()
        self.step = Step()

    # ---- Steps ----

    def choose(self):
        return self.draw.choice(self.running)

    def start(self, machine, has_seeds=True):
        if self.draw.random() < 0.5:
            machine.configured_tags["version"] = str(next(self.numbers))
        machine.start_agents(self.running[:2] if has_seeds else [])
        self.running.append(machine)
        self.step.started = machine.name

    def crash(self, machine):
        machine.signal("KILL")
        machine.until_agents_end()
        self.running.remove(machine)

    def send_event(self, sender):
        name, payload = next(self.events)
        words = shlex.join([name, payload])
        sender.run(f"serf event -coalesce=false {words}; selkie event {words}")
        call = Call("all", "", "user", (name, payload and payload.removesuffix("\n") + "\n"))
        for machine in self.machines:
            machine.awaited.append(call)
        return call

    def set_tag(self, machine):
        key, value = self.draw.choice(("role", "zone", "data-center")), f"v={next(self.numbers)} x"
        machine.run(f"serf tags -set '{key}={value}'; selkie tags set '{key}={value}'")
        machine.tags[key] = value

    def bring_back(self, machine):
        has_files = self.draw.random() < 0.5
        if not has_files:
            machine.run("rm /var/lib/selkie/*")
        self.start(machine)
        self.compare(f"{machine.name} returns {'with' if has_files else 'without'} its files")

    # ---- Episodes, after each of which all machines run ----

    def join(self):
        machine = Machine(self.network, len(self.machines) + 1)
        self.addCleanup(machine.stop)
        self.machines.append(machine)
        self.start(machine)
        self.compare(f"{machine.name} joins")

    def leave(self):
        machine = self.choose()
        machine.run("serf leave & selkie leave; wait")
        machine.until_agents_end()
        self.running.remove(machine)
        if not tolerated("own leave"):
            self.assertEqual(*map(machine.new_calls, BOTH))
        self.send_event(self.choose())
        self.until_none(self.missing_calls)
        for other in self.running:
            if FAILED in kinds(other.new_calls("serf")):  # Serf would take half a minute to correct that
                other.run(f"serf force-leave {machine.name}")
        self.compare(f"{machine.name} leaves, and misses an event")
        self.bring_back(machine)

    def fail_and_rejoin(self):
        machine = self.choose()
        self.crash(machine)
        missed = self.send_event(self.choose())
        self.compare(f"{machine.name} crashes, and misses an event")
        self.start(machine, has_seeds=False)
        machine.awaited.append(missed)
        self.compare(f"{machine.name} rejoins through its snapshot")

    def force_out(self):
        machine = self.choose()
        self.crash(machine)
        self.compare(f"{machine.name} crashes")
        self.draw.choice((self.restart, self.join))()
        witness = self.running[0]
        witness.run(f"serf force-leave {machine.name}; selkie force-leave {machine.name}")
        witness.awaited.append(Call("all", machine.name, LEAVE, machine.details))
        self.compare(f"{machine.name} is forced out")
        self.bring_back(machine)

    def restart(self):
        machine = self.choose()
        self.crash(machine)
        self.start(machine)
        self.step.restarted = machine.name
        self.compare(f"{machine.name} crashes and restarts immediately")

    def change_tags(self):
        machine = self.choose()
        self.set_tag(machine)
        self.compare(f"{machine.name} sets a tag")
        key = self.draw.choice(sorted(machine.tags))
        machine.run(f"serf tags -delete {key}; selkie tags delete {key}")
        del machine.tags[key]
        self.compare(f"{machine.name} deletes a tag")

    def reload(self):
        machine = self.choose()
        self.set_tag(machine)
        self.compare(f"{machine.name} sets a tag")
        machine.configured_tags["version"] = str(next(self.numbers))
        added = machine.tags.keys() - machine.configured_tags.keys()
        machine.configure()
        machine.signal("HUP")
        if tolerated("tags at a reload"):
            machine.run("; ".join(["selkie tags set role=web", *(f"selkie tags delete {key}" for key in added)]))
            self.step.retagged = machine.name
        self.compare(f"{machine.name} reloads other tags")

    def send_events(self):
        for _ in range(8):
            self.send_event(self.choose())
        self.choose().run("serf query -timeout 2s load now & selkie query load now || true; wait")  # nobody answers
        self.compare("events and a query")

    def cut_off(self):
        machine = self.choose()
        self.running.remove(machine)
        self.network.divide([machine], self.running)
        self.compare(f"{machine.name} is cut off")
        for side in machine, self.choose():
            self.send_event(side)
        self.set_tag(self.choose())
        self.network.filter()
        self.running.append(machine)
        self.step.isolated = machine.name
        self.compare("the cut ends, after events on both sides and a new tag")

    def pause(self):
        machine = self.choose()
        self.running.remove(machine)
        machine.signal("STOP")
        self.send_event(self.choose())
        self.compare(f"{machine.name} is paused, and misses an event")
        machine.signal("CONT")
        self.running.append(machine)
        self.compare(f"{machine.name} continues")

    def block_handlers(self):
        busy, other = self.draw.sample(self.running, 2)
        busy.run("touch /run/busy")
        for _ in range(2):
            self.send_event(other)
            self.set_tag(other)
            time.sleep(COALESCING_S)
        self.step.retagged = other.name
        busy.run("rm /run/busy")
        self.compare(f"the handlers of {busy.name} catch up")

    def test_handlers_see_the_same(self):
        for _ in range(4):
            self.join()
        episodes = [self.leave, self.fail_and_rejoin, self.force_out, self.restart, self.change_tags]
        episodes += [self.reload, self.send_events, self.cut_off, self.pause, self.block_handlers]
        self.draw.shuffle(episodes)
        for episode in episodes:
            episode()
        print(f"the same calls: {dict(self.agreed)}")
        self.assertEqual(set(self.agreed), {JOIN, UPDATE, LEAVE, FAILED, "user", "query"})


class Manual(unittest.TestCase):
    def test_it_lists_the_tolerated_differences(self):
        section = (_manual.SOURCE / "docs/from-serf.md").read_text().split("### Differences from Serf\n")[1]
        rows = [f"| {name} | {serf} | {selkie} |" for name, (serf, selkie) in TOLERATED.items()]
        self.assertEqual(re.findall(r"^\|.*", section, re.M)[2:], rows)


if __name__ == "__main__":
    _network.main()
