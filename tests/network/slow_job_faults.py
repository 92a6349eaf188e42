"""A job runs once in each period or its callers fail, on sites of five to seven machines under random faults.

Machines crash, stop, freeze and are cut off, and whole sites stop. The checker knows only what the commands printed,
the callers' exit statuses and the test's record of the faults. Each double run and each silent miss must be one of the
limits that docs/jobs.md names.

An ordinary site has one fault at a time, at a random moment, and the limits must be rare there. A harsh site seeks them
out: its faults overlap, and half of them begin close to the calls.

SELKIE_PERIODS is the number of periods of the ordinary sites, of which 560 take five minutes. SELKIE_SEED repeats the
schedules.

Many sites run side by side, so the agents have addresses on loopback: bridges would overflow the neighbour table."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import datetime
import math
import os
import random
import sched
import signal
import subprocess
import threading
import time
import unittest

import _network
from _jobs import command
from _network import _agents, _selkie

SEED = int(os.environ.get("SELKIE_SEED", random.randrange(1 << 32)))
PERIODS = int(os.environ.get("SELKIE_PERIODS", 560))
ORDINARY_SITES, HARSH_SITES = 40, 20
JOBS = {"punctual": 0, "delayed": 3}  # the longest random delay of a call, in seconds
PERIOD_S = 40  # longer than a caller waits for another machine
WRITE_OFF_S = 30  # P45.6
RECOVERY_S = 30  # after this time without a fault, a site counts as healthy
FAULT_CHANCE = 0.6  # for each site and period
TOLERATED_SHARE = 0.002  # of doubles and silent misses together, on the ordinary sites
SAMPLE = 2000  # a shorter run may have as many of them as a run of this many periods, or it would fail by chance
NEVER = math.inf
FIREWALL = threading.Lock()  # nft starts again whenever another nft changes the rules, so many at once never finish


@dataclasses.dataclass(eq=False)
class Fault:
    kind: str
    machines: list
    began: float
    ended: float = NEVER

    @property
    def is_outage(self):
        """Its machines are off."""
        return self.kind in ("kill", "crash", "stop")


class Call(threading.Thread):
    """`selkie run --one`, with a command that prints when it started."""

    def __init__(self, machine, job):
        super().__init__()
        self.machine, self.began, self.ended, self.was_killed = machine, time.time(), NEVER, False
        words = command(machine.agent, job, "--verbose", "--", "date", "+%s.%N")
        pipes = dict.fromkeys(("stdout", "stderr"), subprocess.PIPE)
        self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, text=True, start_new_session=True, **pipes)
        self.start()

    def run(self):
        output, self.errors = self.process.communicate()
        self.starts = [float(line) for line in output.splitlines()]
        self.ended = time.time()

    def signal(self, number):
        if self.process.returncode is None:
            self.was_killed |= number in (signal.SIGKILL, signal.SIGTERM)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, number)

    @property
    def status(self):
        """None if the caller went down with its machine, so that cron sent no mail."""
        return None if self.was_killed and self.process.returncode != 0 else self.process.returncode


@dataclasses.dataclass(eq=False)
class Period:
    """One period of one job."""

    site: "Site"
    job: str
    due: float
    previous: "Period | None"
    calls: list = dataclasses.field(default_factory=list)
    skipped: dict = dataclasses.field(default_factory=dict)  # when the call of each machine that was off was due

    def begin(self):
        self.due = time.time()

    @property
    def runs(self):
        """When each run started, and its call."""
        return sorted(((start, call) for call in self.calls for start in call.starts), key=lambda run: run[0])

    @property
    def ended(self):
        return max((*(call.ended for call in self.calls), *self.skipped.values()), default=self.due)

    def faults(self, since_s=RECOVERY_S):
        return [fault for fault in self.site.faults if fault.began < self.ended and fault.ended > self.due - since_s]


# ---- The sites ----


class Machine:
    def __init__(self, site, number):
        self.site, self.name, self.address = site, f"m{number}", f"127.{site.number}.0.{number}"
        self.agent, self.fault, self.calls, self.overdue = None, None, [], {}

    def boot(self):
        site, state = self.site, self.site.agents.folder / self.name
        if self.agent is not None:
            self.agent.exit_code()
        flags = ("--name", self.name, "--key", site.key, "--log-format", "json")
        flags += ("--snapshot", f"{state}.snapshot", "--kv-file", f"{state}.kv")
        flags += ("--join", ",".join(machine.address for machine in site.machines[:3]))
        self.agent = site.agents.start(*flags, name=self.name, bind=f"{self.address}:7946")

    def signal(self, number):
        self.agent.signal(number)
        for call in self.calls:
            call.signal(number)

    def call(self, period):
        """Cron makes up for a call when its machine thaws, but not when it boots."""
        if self.fault is None:
            self.calls.append(Call(self, period.job))
            period.calls.append(self.calls[-1])
        elif self.fault.is_outage:
            period.skipped[self] = time.time()
        else:
            self.overdue[period.job] = period

    def thaw(self):
        self.signal(signal.SIGCONT)
        while self.overdue:
            self.call(self.overdue.popitem()[1])


class Site:
    """Draws its whole schedule first, so that the timing of a run does not change the schedule."""

    def __init__(self, number):
        self.number, self.random = number, random.Random(f"{SEED}/{number}")
        self.is_harsh = number > ORDINARY_SITES
        self.machines = [Machine(self, n) for n in range(1, self.random.randint(5, 7) + 1)]
        self.lag_s = 0
        self.schedule = sched.scheduler(lambda: time.time() - self.lag_s)
        self.periods, self.faults, self.planned_until = [], [], 0

    def run(self, rounds):
        turn_s = PERIOD_S / 2 * self.number / (ORDINARY_SITES + HARSH_SITES)  # the sites share the processors
        time.sleep(turn_s)
        with _agents.Agents() as self.agents:
            self.key = self.agents.folder / "cluster.key"
            self.key.write_text(_selkie.run("keygen")[1])
            self.key.chmod(0o600)
            for machine in self.machines:
                machine.boot()
            _agents.until(self.is_ready)
            self.owners = {job: self.rank_owners(job) for job in JOBS}
            self.plan(time.time() + turn_s, rounds)
            self.schedule.run()
            _agents.until(lambda: not any(call.is_alive() for machine in self.machines for call in machine.calls))
            self.logs = {machine: _network.entries(machine.agent.log.read_bytes()) for machine in self.machines}
            self.crashed = [agent.log.stem for agent in self.agents.all if agent.process.poll() not in (None, 0, -9)]

    def is_ready(self):
        infos = [machine.agent.json("info") for machine in self.machines]
        return _network.is_agreed(infos) and all(info["kv"]["synced"] for info in infos)

    def rank_owners(self, job):
        """The job's owner and its successors."""
        owners = self.machines[0].agent.json("owner", "--job", "--n", len(self.machines), job)["owners"]
        by_address = {machine.address: machine for machine in self.machines}
        return [by_address[owner["address"].partition(":")[0]] for owner in owners]

    def at(self, moment, action, *arguments):
        """On a busy machine the rest of the schedule moves, or the calls of two periods could meet."""

        def act():
            if time.time() - self.lag_s > moment + 1:
                self.lag_s = time.time() - moment
            action(*arguments)

        self.schedule.enterabs(moment, 0, act)

    def plan(self, first_due, rounds):
        latest = dict.fromkeys(JOBS)
        for number in range(rounds):
            due = first_due + number * PERIOD_S
            for job, delay_s in JOBS.items():
                latest[job] = Period(self, job, due, latest[job])
                self.periods.append(latest[job])
                self.at(due, latest[job].begin)
                for machine in self.random.sample(self.machines, len(self.machines)):
                    self.at(due + self.random.uniform(0, delay_s), machine.call, latest[job])
            if number > 0 and self.random.random() < FAULT_CHANCE:
                self.plan_fault(due, first_due + (rounds - 1) * PERIOD_S + PERIOD_S / 4)

    def plan_fault(self, due, last_moment):
        """Over half of the faults on single machines hit an owner."""
        draw = self.random
        is_close = self.is_harsh and draw.random() < 0.5
        began = due + (draw.uniform(-7, 3) if is_close else draw.uniform(-PERIOD_S / 2, PERIOD_S / 2))
        duration_s = draw.choice((draw.uniform(0.5, 8), draw.uniform(8, 30), draw.uniform(30, 90)))
        victim = draw.choice((draw.choice(self.machines), self.owners[draw.choice(list(JOBS))][0]))
        others = draw.sample([machine for machine in self.machines if machine is not victim], draw.randint(1, 2))
        kind, machines, spread_s = draw.choice(
            (
                ("kill", [victim], 0),  # its host still sends ICMP errors
                ("crash", [victim], 0),
                ("stop", [victim], 0),
                ("freeze", [victim], 0),
                ("freeze", [victim], 0),
                ("cut", [victim], 0),
                ("cut", [victim, *others], 0),
                ("cut", [victim, *others], 0),
                ("crash", self.machines, 5),
                ("stop", self.machines, 5),
            )
        )
        if began > last_moment or (began < self.planned_until and not self.is_harsh):
            return
        self.planned_until = began + duration_s + spread_s
        # The machines of a site that has stopped return one by one.
        for group in [[machine] for machine in machines] if spread_s else [machines]:
            fault = Fault(kind, group, began)
            self.at(began, self.begin, fault)
            self.at(min(began + duration_s, last_moment) + draw.uniform(0, spread_s), self.end, fault)

    def begin(self, fault):
        if fault.kind != "cut" and fault.machines[0].fault is not None:
            return
        if fault.kind in ("cut", "crash"):
            side = "{" + ", ".join(machine.address for machine in fault.machines) + "}"
            rules = f"ip saddr {side} ip daddr != {side} drop; ip daddr {side} ip saddr != {side} drop;"
            chain = f"chain input {{ type filter hook input priority 0; {rules} }}"
            with FIREWALL:
                _network.run("nft", "-f", "-", text=f"table ip fault{id(fault)} {{\n{chain}\n}}\n")
        fault.began = time.time()
        self.faults.append(fault)
        if fault.kind != "cut":
            fault.machines[0].fault = fault
            fault.machines[0].signal({"freeze": signal.SIGSTOP, "stop": signal.SIGTERM}.get(fault.kind, signal.SIGKILL))

    def end(self, fault):
        if fault not in self.faults:
            return
        machine = fault.machines[0]
        if fault.kind in ("cut", "crash"):
            with FIREWALL:
                _network.run("nft", "delete", "table", "ip", f"fault{id(fault)}")
        if fault.is_outage:
            machine.boot()
        fault.ended = time.time()
        if fault.kind != "cut":
            machine.fault = None
        if fault.kind == "freeze":
            machine.thaw()


# ---- The limits of docs/jobs.md ----


def outages_of(machine, period):
    return [fault for fault in period.site.faults if fault.is_outage and machine in fault.machines]


def is_up(machine, period, moment):
    return not any(fault.began < moment < fault.ended for fault in outages_of(machine, period))


def earlier_periods(period):
    while (period := period.previous) is not None:
        yield period


def expected_runners(period, moment):
    """The machines to which a caller may leave the job: the owner among those that are up, and the last run's."""
    owners = [machine for machine in period.site.owners[period.job] if is_up(machine, period, moment)]
    last = [earlier.runs[-1][1].machine for earlier in earlier_periods(period) if earlier.runs][:1]
    return {*owners[:1], *(machine for machine in last if machine in owners)}


def find_dividing_cuts(period):
    """The cuts that lasted through both runs, and were between their machines."""
    (first, first_call), (second, second_call) = period.runs
    cuts = [fault for fault in period.faults() if fault.kind == "cut" and fault.began < first and second < fault.ended]
    return [cut for cut in cuts if (first_call.machine in cut.machines) != (second_call.machine in cut.machines)]


def failed_as_it_started(period):
    """The first run's machine failed or was cut off before the record of its start could reach the others."""
    start, call = period.runs[0]
    return any(call.machine in fault.machines and abs(fault.began - start) < 0.1 for fault in period.faults())


def froze_as_it_started(period):
    """The machine froze between its agent's decision and the command's start. An agent that decides after a pause needs
    longer than this."""
    start, call = period.runs[-1]
    freezes = [fault for fault in period.faults() if fault.kind == "freeze" and call.machine in fault.machines]
    return any(call.began < fault.began < call.began + 0.1 and abs(fault.ended - start) < 0.1 for fault in freezes)


def partition_moved(period):
    """The runs were on both sides of a cut. One side had written off machines in an earlier fault, and had no time to
    meet them again before the cut."""
    margin_s = 3  # each side notices a failure or a return only after a while
    return any(
        fault.began < cut.began - WRITE_OFF_S + margin_s and fault.ended > cut.began - margin_s
        for cut in find_dividing_cuts(period)
        for fault in period.site.faults
    )


def machine_joined_the_smaller_side(period):
    """The runs were on both sides of a cut. A machine had left before the cut, and returned to a side that was not the
    larger one without it."""
    for cut in find_dividing_cuts(period):
        for stop in period.site.faults:
            if stop.kind == "stop" and stop.began < cut.began < stop.ended < period.runs[-1][0]:
                machines = period.site.machines
                side = [one for one in machines if (one in cut.machines) == (stop.machines[0] in cut.machines)]
                if len(side) - 1 <= len(machines) - len(side):
                    return True
    return False


def new_owner_knew_no_previous_call(period):
    """The first run's machine went down before the second run's call, which was its agent's first call of the job."""
    (first, first_call), (_, second_call) = period.runs
    successor = second_call.machine
    has_changed = any(first < fault.began < second_call.began for fault in outages_of(first_call.machine, period))
    booted = max((fault.ended for fault in outages_of(successor, period) if fault.ended < second_call.began), default=0)
    calls = [call for earlier in earlier_periods(period) for call in earlier.calls if call.machine is successor]
    return has_changed and not any(call.began > booted for call in calls)


def down_only_at_its_own_call(period):
    """The job's machine was up whenever a caller left the job to it, but down at its own call or before its start."""
    interrupted = {call.machine for call in period.calls if call.status is None} | period.skipped.keys()
    return all(interrupted & expected_runners(period, call.began) for call in period.calls if call.status == 0)


def waited_into_the_next_period(period):
    """Each call that exited with 0 was still waiting in the next period, and took that period's run for its own."""
    return all(call.ended >= period.due + PERIOD_S for call in period.calls if call.status == 0)


DOUBLE_LIMITS = (
    failed_as_it_started,
    froze_as_it_started,
    partition_moved,
    machine_joined_the_smaller_side,
    new_owner_knew_no_previous_call,
)
LIMITS = {
    "double": DOUBLE_LIMITS,
    "silent miss": (down_only_at_its_own_call, waited_into_the_next_period),
    "interrupted miss": (down_only_at_its_own_call,),
}


# ---- The checker ----


def judge(period):
    """In an interrupted miss, some callers exited with status 0, and the others went down with their machines."""
    statuses = {call.status for call in period.calls}
    if period.runs:
        return "one run" if len(period.runs) == 1 else "double"
    if has_failed_call(period):
        return "loud miss"
    if 0 not in statuses:
        return "site down"
    return "interrupted miss" if None in statuses else "silent miss"


def find_limit(period):
    if len(period.runs) > 2:
        return None
    return next((limit.__name__ for limit in LIMITS[judge(period)] if limit(period)), None)


def has_failed_call(period):
    return any(call.status not in (0, None) for call in period.calls)


def describe(period):
    """The faults, calls and logs of a period and of the previous one, with times relative to the period's."""
    site, events = period.site, []
    for fault in period.faults(since_s=2 * PERIOD_S):
        name = f"{fault.kind} of {' '.join(machine.name for machine in fault.machines)}"
        events += [(fault.began, f"{name} begins"), (fault.ended, f"{name} ends")]
    for one, label in (period.previous, "previous period: "), (period, ""):
        for call in one.calls if one else ():
            result = f"status {call.status} at {call.ended - period.due:.3f}: {' / '.join(call.errors.splitlines())}"
            events.append((call.began, f"{label}{call.machine.name} calls; {result}"))
            events += [(start, f"{label}{call.machine.name} RUNS") for start in call.starts]
    for machine, entries in site.logs.items():
        for entry in entries:
            moment = datetime.datetime.fromisoformat(entry["time"]).timestamp()
            if period.due - PERIOD_S / 4 < moment < period.ended:
                events.append((moment, f"    log of {machine.name}: {entry['message']}"))
    owners = " ".join(machine.name for machine in site.owners[period.job])
    lines = [f"{moment - period.due:9.3f} {text}" for moment, text in sorted(events)]
    return "\n".join((f"site {site.number}, job {period.job}, owners {owners}", *lines))


def print_summary(title, periods):
    print(f"\n{title}: {len(periods)} periods, {sum(not one.faults() for one in periods)} of them without a fault")
    counts = collections.Counter(map(judge, periods))
    counts["one run, and a call failed"] = sum(has_failed_call(one) for one in periods if judge(one) == "one run")
    for outcome, count in counts.most_common():
        print(f"    {outcome}: {count} ({count / max(len(periods), 1):.2%})")
    for period in periods:
        if judge(period) == "loud miss":
            faults = collections.Counter(fault.kind for fault in period.faults())
            error = next(call.errors for call in period.calls if call.status).partition("\n")[0]
            print(f"    loud miss on site {period.site.number} after {dict(faults)}: {error}")


class Faults(unittest.TestCase):
    def test_a_job_runs_once_in_each_period_or_its_callers_fail(self):
        print(f"SELKIE_SEED={SEED}", flush=True)
        _network.run("ip", "link", "set", "lo", "up")
        sites = [Site(number) for number in range(1, ORDINARY_SITES + HARSH_SITES + 1)]
        rounds = math.ceil(PERIODS / ORDINARY_SITES / len(JOBS))
        with concurrent.futures.ThreadPoolExecutor(len(sites)) as pool:
            list(pool.map(lambda site: site.run(rounds), sites))
        self.check(sites)

    def check(self, sites):
        periods = [period for site in sites for period in site.periods if judge(period) != "site down"]
        silent = [period for period in periods if judge(period) in LIMITS]
        unexplained = [period for period in silent if find_limit(period) is None]
        healthy = [period for period in periods if not period.faults()]
        disturbed = [period for period in healthy if judge(period) != "one run" or has_failed_call(period)]
        for period in silent:
            print(f"\n{judge(period)}, {find_limit(period) or 'UNEXPLAINED'}: {describe(period)}")
        for period in disturbed:
            print(f"\n{judge(period)} WITHOUT A FAULT: {describe(period)}")
        ordinary = [period for period in periods if not period.site.is_harsh]
        print_summary("ordinary sites", ordinary)
        print_summary("harsh sites", [period for period in periods if period.site.is_harsh])

        self.assertEqual([(site.number, site.crashed) for site in sites if site.crashed], [], "agents have crashed")
        self.assertEqual(len(unexplained), 0, "doubles or silent misses are outside the limits")
        self.assertEqual(len(disturbed), 0, "periods without a fault went wrong")
        count = sum(judge(period) in ("double", "silent miss") for period in ordinary)
        self.assertLess(count, TOLERATED_SHARE * max(len(ordinary), SAMPLE), "doubles and silent misses are frequent")


if __name__ == "__main__":
    _network.main()
