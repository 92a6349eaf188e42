"""The previous release reads what disposable members leave in the store."""

import signal
import unittest

import _earlier
from _machines import _agents, _network, _selkie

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


if __name__ == "__main__":
    _network.main()
