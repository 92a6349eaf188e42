"""The faults that every shipped application goes through, and the machines on which that happens.

An application has a checker of its own result. Several applications can share the machines, and so the faults: most of
the time goes into waiting."""

import concurrent.futures
import contextlib
import functools
import itertools
import os
import pathlib
import random
import signal
import subprocess
import sys
import threading
import time
import typing

import _failures
import _network
from _agents import DEADLINE, LINES, until

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "python"))
import _install

BUILD = pathlib.Path(os.environ["SELKIE_BUILD_DIR"])
EXAMPLES = BUILD / "examples"
PYTHON_EXAMPLES = pathlib.Path(_install.EXAMPLES)

# Seconds.
SHORT = 1  # nobody notices a pause of this length
LONG = 16  # enough for the others to consider a member failed, and to work without it
DOWNTIME = 3  # of a restart
RECOVERY = 15  # from the end of a fault to the check


# ---- The faults. Each gets the site, its victim, and another machine ----


def pause(site, victim, seconds):
    site.signal(victim, signal.SIGSTOP)
    time.sleep(seconds)
    site.signal(victim, signal.SIGCONT)


def short_pause(site, victim, _):
    pause(site, victim, SHORT)


def long_pause(site, victim, _):
    pause(site, victim, LONG)


def restart(site, victim, _):
    site.stop(victim)
    time.sleep(DOWNTIME)
    site.start(victim)


def rolling_restart(site, *_):
    for machine in site.machines:
        site.stop(machine)
        site.start(machine)
        time.sleep(DOWNTIME)


def scale_down(site, victim, other):
    """The machines return later, because the checks and the next fault need all four."""
    site.stop(victim, other)
    time.sleep(LONG / 2)
    site.start_together(victim, other)


def rollout_in_batches(site, *_):
    for batch in (site.machines[:2], site.machines[2:]):
        site.stop(*batch)
        site.start_together(*batch)
        time.sleep(DOWNTIME)


def crash(site, victim, _):
    site.crash(victim)
    time.sleep(LONG / 2)
    site.start(victim)


def partition(site, victim, _):
    site.isolate(victim)
    time.sleep(LONG)
    site.network.filter()


def restart_without_seed(site, victim, seed):
    """The victim is alone until its only seed returns."""
    site.stop(seed)
    site.stop(victim)
    site.start(victim, seeds=[seed])
    time.sleep(LONG / 2)
    site.start(seed)


def pause_and_crash(site, victim, other):
    """The other machine has stood in for the victim, and takes what it knows with it."""
    site.signal(victim, signal.SIGSTOP)
    time.sleep(LONG)
    site.crash(other)
    site.signal(victim, signal.SIGCONT)
    site.start(other)


class Fault(typing.NamedTuple):
    inject: typing.Callable
    replaced: int  # how many times the others take over the keys of a machine
    is_orderly: bool  # each of these machines can hand over its state

    def __str__(self):
        return self.inject.__name__


# The mildest come first, because a fault can impair a member for a minute, and its keys move again when that ends.
FAULTS = [
    Fault(short_pause, replaced=0, is_orderly=True),
    Fault(restart, replaced=1, is_orderly=True),
    Fault(rolling_restart, replaced=4, is_orderly=True),
    Fault(scale_down, replaced=2, is_orderly=True),
    Fault(rollout_in_batches, replaced=4, is_orderly=True),
    Fault(crash, replaced=1, is_orderly=False),
    Fault(long_pause, replaced=1, is_orderly=False),
    Fault(partition, replaced=4, is_orderly=False),  # each side takes over from the other
    Fault(restart_without_seed, replaced=4, is_orderly=False),
    Fault(pause_and_crash, replaced=2, is_orderly=False),
]


# ---- Machines and applications ----


@functools.cache
def python():
    """An interpreter with the package and the web servers. Call it first in setUpModule."""
    builder = _install.find_python("aiohttp gunicorn uvicorn")
    return _install.install(builder, _install.copy_tree(), _install.PREBUILT)


def python_example(name):
    return [python(), "-B", PYTHON_EXAMPLES / name]


class Machine:
    def __init__(self, network, number):
        self.name, self.address = f"machine-{number}", f"10.0.0.{number}"
        self.host = network.add_host(f"{self.address}/24")
        self.log = network.agents.folder / f"{self.name}.log"
        self.processes = []
        self.is_in_rotation = False
        self.is_paused = False
        self.crashes = 0

    def spawn(self, *command, on_line=None, **options):
        """Starts a process that shares the fate of the machine. Its output goes to `on_line`, or else to the log."""
        command = ["nsenter", f"--net=/run/netns/{self.host}", *map(str, command)]
        with open(self.log, "a") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE if on_line else log, "stderr": log}
            process = subprocess.Popen(command, text=True, start_new_session=True, **{**streams, **options})
        self.processes.append(process)

        def read():
            with process.stdout as lines:
                for line in lines:
                    on_line(line.rstrip("\n"))

        if on_line:
            threading.Thread(target=read, daemon=True).start()
        return process

    def signal(self, number):
        self.is_paused = number == signal.SIGSTOP
        for process in self.processes:
            if process.poll() is None:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, number)

    def kill(self):
        self.signal(signal.SIGKILL)
        while self.processes:
            self.processes.pop().wait()


class Application:
    """A program that runs on each machine, its clients, and its checker."""

    ports = itertools.count(7000)
    interval = 0.25  # seconds between two calls of `use` for a machine
    overtime = 5  # seconds for which its clients go on after a fault

    def __init__(self, site):
        self.site, self.test, self.machines = site, site.test, site.machines
        self.key, self.folder = site.network.key, site.network.agents.folder
        self.port = next(self.ports)
        self.processes = {}
        self.numbers = itertools.count(1)

    def __str__(self):
        return type(self).__name__

    def address(self, *machines):
        return ",".join(f"{machine.address}:{self.port}" for machine in machines)

    def launch(self, machine, seeds):
        """Starts the program, and returns its process."""
        raise NotImplementedError

    def is_ready(self, machine):
        return True

    def stop(self, machine):
        self.processes[machine].terminate()

    def prepare(self):
        """Before each fault."""

    def use(self, machine):
        """One action of a client. Each machine has a thread that repeats it during a fault."""

    def check(self, fault):
        """RECOVERY seconds after each fault. It can return figures for the log."""
        raise NotImplementedError


class Site:
    """Four machines that run these applications."""

    def __init__(self, test, *applications):
        self.test = test
        self.network = test.enterContext(_network.Network())
        _network.run("ip", "address", "add", "10.0.0.254/24", "dev", self.network.prefix)  # for the clients
        self.machines = [Machine(self.network, number) for number in (1, 2, 3, 4)]
        for machine in self.machines:
            test.addCleanup(machine.kill)
        _failures.explanations.append(self.describe)
        test.addCleanup(_failures.explanations.remove, self.describe)
        self.applications = [create(self) for create in applications]
        self.clients = {pair: threading.Lock() for pair in itertools.product(self.applications, self.machines)}
        self.history = []  # of faults
        self.start_together(*self.machines)
        time.sleep(RECOVERY)

    def describe(self):
        for machine in self.machines:
            print(f"---- {machine.name}", *machine.log.read_text().splitlines()[-LINES:], sep="\n  ", flush=True)

    def start(self, machine, seeds=None):
        for application in self.applications:
            application.processes[machine] = application.launch(machine, seeds or self.machines)
        for application in self.applications:
            until(lambda: application.is_ready(machine))
        machine.is_in_rotation = True

    def start_together(self, *machines):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(self.start, machines))

    def wait_for_clients(self, machine):
        for application in self.applications:
            with self.clients[application, machine]:
                pass

    def stop(self, *machines):
        for machine in machines:
            machine.is_in_rotation = False
            self.wait_for_clients(machine)
        for application, machine in itertools.product(self.applications, machines):
            application.stop(machine)
        for machine in machines:
            for application in self.applications:
                application.processes[machine].wait(DEADLINE)
            machine.kill()

    def crash(self, machine):
        machine.is_in_rotation = False
        machine.crashes += 1
        machine.kill()
        self.wait_for_clients(machine)

    def signal(self, machine, number):
        machine.signal(number)

    def isolate(self, machine):
        self.network.filter(f'iifname "{machine.host}" drop', f'oifname "{machine.host}" drop')

    def run_client(self, application, machine, is_over):
        def use():
            with self.clients[application, machine]:
                if machine.is_in_rotation:
                    application.use(machine)

        while not is_over.wait(application.interval):
            use()
        for _ in range(int(application.overtime / application.interval)):
            use()
            time.sleep(application.interval)

    def go_through(self, fault, victim, other):
        print(f"{fault} of {victim.name}, with {other.name}", flush=True)
        self.history.append(fault)
        for application in self.applications:
            application.prepare()

        is_over = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(self.clients)) as pool:
            clients = [pool.submit(self.run_client, *pair, is_over) for pair in self.clients]
            try:
                fault.inject(self, victim, other)
            finally:
                is_over.set()
            time.sleep(RECOVERY)
        for client in clients:
            client.result()

        for application in self.applications:
            with self.test.subTest(application=str(application), fault=str(fault)):
                self.test.assertEqual({process.poll() for process in application.processes.values()}, {None})
                print(f"    {application}: {application.check(fault) or 'ok'}", flush=True)

    def go_through_all_faults(self):
        for number, fault in enumerate(FAULTS):
            self.go_through(fault, self.machines[number % 4], self.machines[(number + 1) % 4])

    def go_through_random_faults(self, seed):
        print(f"seed {seed}", flush=True)
        chance = random.Random(seed)
        for fault in chance.choices(FAULTS, k=len(FAULTS)):
            self.go_through(fault, *chance.sample(self.machines, 2))
