"""A site of five permanent agents in virtual time, which disposable workers age."""

import collections
import pathlib
import select
import shutil
import signal
import subprocess
import tempfile
import time

from _network import _selkie
from _virtual_cluster import Cluster

import _jobs  # isort: skip (_network extends the path)
import _kv  # isort: skip
from _virtual_clock import HOUR  # isort: skip

FORGET_AFTER = 30  # seconds
WORKERS = 1020  # their jobs exceed the limit of 1,000
AT_A_TIME = 20  # workers
IDLE = 240  # seconds

# Per agent and second.
Costs = collections.namedtuple("Costs", "cpu_us network_bytes disk_bytes")


def cpu_us(agent):
    tasks = pathlib.Path(f"/proc/{agent.process.pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1000


def written_bytes(agent):
    """That includes its log, but no datagrams."""
    counters = pathlib.Path(f"/proc/{agent.process.pid}/io").read_text()
    return int(counters.partition("wchar:")[2].split()[0])


def loopback_bytes():
    return int(pathlib.Path("/proc/net/dev").read_text().partition("lo:")[2].split()[0])


def has_printed(run):
    return bool(select.select([run.process.stdout], [], [], 0)[0])


class Site(Cluster):
    """Three controllers are the seeds and elect a leader. Two servers offer `web`, and one of them `db`."""

    def __init__(self, test):
        # `selkie run` dates its run by the real clock. On a busy machine, that would overtake the agents' clock.
        super().__init__(test, date=time.time() + HOUR)
        self.test, self.worker_count = test, 0
        self.controllers = self.add(3, "--election", "scheduler quorum=2", "--http", "127.0.0.1:0")
        self.servers = self.add(2, "--service", "web:80")
        self.first, self.database = self.controllers[0], self.servers[0]
        self.database.flags += "--service", "db:5432 id=main", "--tag", "role=db"
        for machine in self.machines:
            machine.key = shutil.copy(self.key, self.agents.folder / f"{machine.name}.key")  # a rotation changes it
        self.start(*self.machines)
        self.run(20)

    def run_until(self, condition, seconds):
        """Returns whether the condition came true in time."""
        for _ in range(seconds):
            if condition():
                return True
            self.run(1)
        return condition()

    def command(self, agent, name, *arguments):
        """Exit status, and standard output and error together."""
        words = [str(word) for word in (_selkie.SELKIE, name, "--socket", agent.socket, *arguments)]
        with tempfile.TemporaryFile("w+") as output:
            process = subprocess.Popen(words, stdout=output, stderr=output)
            self.run_slowly_until(lambda: process.poll() is not None)
            output.seek(0)
            return process.returncode, output.read()

    # ---- Workers ----

    def start_worker(self):
        """It has a service in common with all workers, and one of its own, whose instance is in the store."""
        number = self.worker_count
        self.worker_count += 1
        name, ip = f"worker-{number}", f"127.1.{number // 200}.{1 + number % 200}"
        flags = "--forget-after", f"{FORGET_AFTER}s", "--tag", name + "=1", "--dns", f"{ip}:8600"
        flags += "--service", "runner:9000", "--service", f"preview-{number}:80 id=a"
        worker = self.start_agent(name, ip, *flags, key=self.first.key, wall_clock="workers")
        worker.name, worker.ip = name, ip
        return worker

    def start_job(self, worker, *words):
        return _jobs.Run(self.test, worker, f"build-{worker.name}", "--tag", worker.name, words=words)

    def run_workers(self, count):
        """Each worker runs a job of its own. A tenth of them crash in it, and the others finish it and leave."""
        workers = [self.start_worker() for _ in range(count)]
        is_synced = self.run_until(lambda: all(_kv.status(worker)["synced"] for worker in workers), 30)
        self.test.assertTrue(is_synced, f"a store is not synced, after {self.worker_count} workers")
        crashing = workers[::10]
        leaving = [worker for worker in workers if worker not in crashing]
        unfinished = [self.start_job(worker, *_jobs.HOLD) for worker in crashing]
        finished = [self.start_job(worker, "true") for worker in leaving]
        self.run_slowly_until(lambda: all(run.process.poll() is not None for run in finished))
        self.run_slowly_until(lambda: all(map(has_printed, unfinished)))
        for run in finished:
            self.test.assertEqual(run.end(), (0, ""))
        for run in unfinished:
            run.started()
        self.run(1)
        self.end_agents(crashing, signal.SIGKILL)
        for run in unfinished:
            run.kill()
            run.end()
        self.end_agents(leaving, signal.SIGTERM)
        self.agents.all = [agent for agent in self.agents.all if agent not in workers]  # a failure prints their logs

    def age(self, worker_count):
        while self.worker_count < worker_count:
            self.run_workers(min(AT_A_TIME, worker_count - self.worker_count))
        self.run(2 * FORGET_AFTER)

    # ---- Costs ----

    def read_counters(self):
        agents = [machine.agent for machine in self.machines]
        return Costs(sum(map(cpu_us, agents)), loopback_bytes(), sum(map(written_bytes, agents)))

    def measure_idle_costs(self):
        before = self.read_counters()
        self.run(IDLE)
        after = self.read_counters()
        return Costs(*(round((end - start) / IDLE / len(self.machines), 1) for start, end in zip(before, after)))
