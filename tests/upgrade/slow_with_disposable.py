"""The previous release reads what disposable members leave in the store, and works with disposable programs."""

import signal
import subprocess
import unittest

import _earlier
import _machines
from _machines import NEW, OLD, SEEDS, _agents, _network, _selkie

from _status import until_healthy  # isort: skip (_machines extends the path)


class Disposable(unittest.TestCase):
    def crash_worker(self, program, worker_program):
        """Returns an agent of this program, once an agent of this version has forgotten the worker."""
        _network.run("ip", "link", "set", "lo", "up")
        agents = self.enterContext(_agents.Agents())
        fast = "--profile", "local"
        old = agents.start("--name", "old", *fast, program=program)
        new = agents.start("--name", "new", *fast, join=old)
        flags = "--forget-after", "1s", "--service", "web:80", "--tag", "role=worker"
        worker = agents.start("--name", "worker", *fast, *flags, join=old, program=worker_program)
        for agent in agents.all:
            self.assertEqual(agent.run("wait", "--synced", "--members", "3")[0], 0)
            agent.until_prints("web.*passing", "services")
        worker.run("run", "--one", "build", "--tag", "role=worker", "--", "true")
        old.until_prints("build.*succeeded", "jobs")

        worker.signal(signal.SIGKILL)
        new.until_prints("worker.*left", "members")
        until_healthy(new)
        return old

    def test_both_versions_forget_a_worker_of_either_version(self):
        previous = _earlier.previous() / "bin/selkie"
        for worker_program in _selkie.SELKIE, previous:
            old = self.crash_worker(previous, worker_program)
            old.until_prints("worker.*left", "members")
            until_healthy(old)
            self.doCleanups()


class Programs(_machines.Case):
    """Three machines have an agent of the previous release, and a program with the option forget_after_us."""

    def setUp(self):
        super().setUp()
        folder = self.network.agents.folder
        source, libraries = _earlier.PROGRAMS / "disposable.c", ("selkie-thread", "selkie-uv", "selkie-node", "selkie")
        self.programs = {
            OLD: _earlier.link(folder / "old", _earlier.previous(), libraries, source),
            NEW: _earlier.link(folder / "new", _earlier.current(folder), libraries, source, "-DDISPOSABLE"),
        }
        for _ in range(3):
            self.add_machine().start()
        self.until_synced()
        self.values = {}
        self.workers = [self.start_program(machine, f"w{machine.name}") for machine in self.machines]

    def start_program(self, machine, name, version=NEW, seeds=SEEDS):
        """Returns once the cluster has the entry that the program writes."""
        key = f"app/{len(self.values)}"
        self.values[key] = name
        command = [self.programs[version], name, self.network.key, machine.state / f"{name}.snapshot", seeds, key]
        process = self.enterContext(subprocess.Popen(["nsenter", f"--net=/run/netns/{machine.host}", *command]))
        self.addCleanup(process.kill)
        self.until_all_have_the_values()
        return process

    def until_all_have_the_values(self):
        for machine in self.running():
            self.until_values(machine, "app/", self.values)

    def until_all_list(self, name, status):
        for machine in self.running():
            machine.agent.until_prints(rf"(?m)^{name} .*{status}", "members")

    def test_agents_of_the_previous_release_forget_a_killed_program(self):
        self.workers[0].kill()
        self.until_all_list("wm1", "left")
        until_healthy(*(machine.agent for machine in self.machines))
        self.until_all_have_the_values()

    def test_a_rollback_loses_nothing_that_this_version_has_stored(self):
        for machine in self.machines:
            machine.change_to(NEW)
        first, second, third = self.machines
        first.run("selkie drain --all --reason repair")
        self.network.kill(third.agent)
        third.agent = None
        self.until_all_list("m3", "failed")

        # No agent runs during the rollback, and no program either, so all that they know comes from their files.
        for machine in first, second:
            machine.stop()
        for worker in self.workers:
            worker.kill()
        for machine in first, second:
            self.assertNotIn(b"wm3\0", (machine.state / "snapshot").read_bytes())  # the previous release stores it
            machine.version = OLD
            machine.start()
        self.until_all_have_the_values()
        self.until_all_list("m3", "failed")
        self.assertIn("repair", second.run("selkie members --json"))

        third.version = OLD
        third.start()
        self.start_program(second, "wm2", OLD, seeds="")  # it joins through its snapshot
        for machine in self.machines:
            machine.run("selkie wait --ready")
            self.assertNotRegex(machine.agent.text(), "damaged|corrupt")


if __name__ == "__main__":
    _network.main()
