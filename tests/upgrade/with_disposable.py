"""An agent of the previous release ignores forget-after, and reads what disposable members leave in the store."""

import signal
import unittest

import _earlier
from _machines import _agents, _network

from _status import until_finding, until_healthy  # isort: skip (_machines extends the path)


class Disposable(unittest.TestCase):
    def test_an_old_agent_reports_the_worker_until_a_force_leave_through_a_new_one(self):
        _network.run("ip", "link", "set", "lo", "up")
        agents = self.enterContext(_agents.Agents())
        fast, program = ("--profile", "local"), _earlier.previous() / "bin/selkie"
        old = agents.start("--name", "old", *fast, program=program)
        new = agents.start("--name", "new", *fast, join=old)
        flags = "--forget-after", "1s", "--service", "web:80", "--tag", "role=worker"
        worker = agents.start("--name", "worker", *fast, *flags, join=old)
        for agent in agents.all:
            self.assertEqual(agent.run("wait", "--synced", "--members", "3")[0], 0)
            agent.until_prints("web.*passing", "services")
        worker.run("run", "--one", "build", "--tag", "role=worker", "--", "true")
        old.until_prints("build.*succeeded", "jobs")

        worker.signal(signal.SIGKILL)
        new.until_prints("worker.*left", "members")
        until_healthy(new)
        until_finding(old, "member-failed", "worker")
        self.assertEqual(new.run("force-leave", "worker")[0], 0)
        until_healthy(old)


if __name__ == "__main__":
    _network.main()
