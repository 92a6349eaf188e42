"""Each period of a job runs once through a rolling upgrade from the previous release, and through its rollback.

A package replaces the command before it restarts the agent, so each command also calls the other version's agent."""

import collections
import dataclasses
import itertools
import subprocess
import time

import _machines
import _network
from _jobs import Run
from _machines import NEW, OLD
from _network import _agents

TICK_S = 4  # frequent jobs are due at each tick. That is longer than a stand-in waits for the owner
TICKS_PER_PERIOD = 3  # of the other jobs: calls count as periods if they are 10 s apart
# In the order of the calls. Stand-ins come first, so that they are waiting by the time the other calls have ended.
FLAGS = {"stand-in": (), "plain": (), "quorum": ("--quorum", "2"), "no-overlap": ("--no-overlap",)}


@dataclasses.dataclass
class Job:
    name: str
    kind: str
    owner: _machines.Machine
    phase: int | None  # the tick of its period at which it is due, or None for a frequent job

    def is_called_on(self, machine):
        return self.kind != "stand-in" or machine is not self.owner


def start_call(machine, job, *flags):
    """With the installed command, also if the agent is down."""
    socket = machine.network.agents.folder / f"{machine.name}.sock"
    words = machine.program, "run", "--socket", socket, "--one", job, *flags, "echo", "ran"
    return subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def finish_call(process):
    output, errors = process.communicate(timeout=_agents.DEADLINE)
    return process.returncode, output, errors


class Jobs(_machines.Case):
    def setUp(self):
        super().setUp()
        for _ in range(3):
            self.add_machine().start()
        self.until_synced()
        self.agent_versions = dict.fromkeys(self.machines, OLD)
        self.ticks, self.next_tick, self.problems, self.periods = itertools.count(), 0, [], collections.Counter()

    def name_job(self, prefix, owner):
        for name in (f"{prefix}-{number}" for number in itertools.count()):
            if _agents.request(owner.agent, "GET", f"owners?job=true&key={name}")[1]["owners"][0]["self"]:
                return name

    def schedule_jobs(self):
        """At each tick, each machine owns two jobs of each kind that are due: a frequent job, and another."""
        phases = (None, *range(TICKS_PER_PERIOD))
        self.jobs = []
        for kind, owner, phase in itertools.product(FLAGS, self.machines, phases):
            prefix = f"{kind}-{owner.name}-{'frequent' if phase is None else phase}"
            self.jobs.append(Job(self.name_job(prefix, owner), kind, owner, phase))

    def wait_for_tick(self):
        time.sleep(max(0, self.next_tick - time.monotonic()))

    def tick(self, step, restarting=None, meanwhile=lambda calls: None):
        """Call the jobs that are due on all machines. Only the calls on the restarting machine may fail."""
        self.wait_for_tick()
        self.next_tick = time.monotonic() + TICK_S
        phase = next(self.ticks) % TICKS_PER_PERIOD
        calls = [
            (job, {one: start_call(one, job.name, *FLAGS[job.kind]) for one in self.machines if job.is_called_on(one)})
            for job in self.jobs
            if job.phase in (None, phase)
        ]
        meanwhile(calls)
        for job, processes in calls:
            results = {machine: finish_call(process) for machine, process in processes.items()}
            runs = sum(output.count("ran") for _, output, _ in results.values())
            failed = [machine for machine, (status, _, _) in results.items() if status and machine is not restarting]
            self.periods[job.kind] += 1
            if runs != 1 or failed:
                self.problems.append(f"{step}: {job.name} has {runs} runs")
                self.problems += [f"    {self.describe(machine)}: {result}" for machine, result in results.items()]

    def describe(self, machine):
        return f"{machine.name} (command of {machine.version}, agent of {self.agent_versions[machine]})"

    def run_period(self, step):
        for _ in range(TICKS_PER_PERIOD):
            self.tick(step)

    def start_agent(self, machine):
        machine.start()
        self.agent_versions[machine] = machine.version

    def upgrade_and_roll_back(self, restart):
        self.schedule_jobs()
        for _ in range(2):
            self.run_period("before the upgrade")
        for version in NEW, OLD:
            for machine in self.machines:
                machine.version = version
                self.run_period(f"{machine.name} has installed {version}")
                restart(machine)
                machine.run("selkie wait --ready")
            self.run_period(f"all have {version}")
        print(f"periods: {dict(self.periods)}")
        if self.problems:
            self.fail("\n".join(("", *self.problems)))

    def test_jobs_run_once_while_an_agent_is_down_and_as_it_returns(self):
        def restart(machine):
            machine.stop()
            self.tick(f"{machine.name} is down", restarting=machine)
            self.wait_for_tick()
            self.start_agent(machine)
            if machine.version == OLD:  # until all know of it and it is synced, that version can miss a stand-in's run
                self.until_synced()
            self.tick(f"{machine.name} has just started")

        self.upgrade_and_roll_back(restart)

    def test_jobs_run_once_if_an_agent_restarts_while_stand_ins_wait(self):
        def restart(machine):
            def restart_agent(calls):
                # A call that meets the stop of its owner's agent is lost: the previous release does not repeat it.
                for job, processes in calls:
                    if job.kind != "stand-in":
                        for process in processes.values():
                            process.wait(_agents.DEADLINE)
                machine.stop()
                self.start_agent(machine)

            self.tick(f"{machine.name} restarts", restarting=machine, meanwhile=restart_agent)

        self.upgrade_and_roll_back(restart)

    def check_quorum(self, machine, job):
        self.assertEqual(finish_call(start_call(machine, job, "--quorum", "3")), (0, "ran\n", ""))
        self.assertEqual(finish_call(start_call(machine, job, "--quorum", "4"))[:2], (1, ""))  # of three machines

    def test_the_new_command_keeps_quorum_and_no_overlap_with_the_previous_agent(self):
        machine = self.machines[0]
        machine.version = NEW
        job = self.name_job("job", machine)
        self.check_quorum(machine, job)
        run = Run(self, machine.agent, job).started()
        self.assertEqual(finish_call(start_call(machine, job, "--no-overlap"))[:2], (1, ""))
        self.assertEqual(run.end(), (0, ""))
        self.assertEqual(finish_call(start_call(machine, job, "--no-overlap")), (0, "ran\n", ""))

    def test_the_previous_command_keeps_quorum_and_warns_of_overlaps_with_the_new_agent(self):
        machine = self.machines[0]
        machine.change_to(NEW)
        self.until_synced()
        machine.version = OLD
        job = self.name_job("job", machine)
        self.check_quorum(machine, job)
        status, output, errors = finish_call(start_call(machine, job, "--no-overlap"))
        self.assertEqual((status, output), (0, "ran\n"))
        self.assertRegex(errors, "it may overlap with another run: .* restart the agent")


if __name__ == "__main__":
    _network.main()
