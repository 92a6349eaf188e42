"""An agent of the previous release passes a local problem on, and notices nothing of it."""

import signal
import unittest

import _earlier
from _machines import _agents, _network

from _credentials import Authority  # isort: skip (_machines extends the path)
from _status import until_finding, until_healthy  # isort: skip


class LocalProblems(unittest.TestCase):
    def setUp(self):
        _network.run("ip", "link", "set", "lo", "up")
        self.agents = self.enterContext(_agents.Agents())

    def report_problem(self, secrets):
        settings, events = self.agents.folder / "agent.conf", self.agents.folder / "events"
        settings.write_text("tag rack=1\n")
        patient, program = ("--failed-after", "1m"), _earlier.previous() / "bin/selkie"
        handlers = "--on", f"member-update,service-failing,service-passing=touch {events}"
        old = self.agents.start("--name", "old", *patient, *handlers, *secrets("old"), program=program)
        flags = "--name", "new", "--config", settings, "--service", "web:80", "--tag", "zone=a"
        new = self.agents.start(*flags, *patient, *secrets("new"), join=old)
        observer = self.agents.start("--name", "observer", *patient, *secrets("observer"), join=old)
        old.until_prints(r"web.*passing", "services")
        for agent in self.agents.all:
            self.assertEqual(agent.run("wait", "--synced", "--members", "3")[0], 0)
        old.until_prints("observer", "members")
        until_healthy(old, observer)
        log_before = old.text()
        events.unlink(missing_ok=True)

        settings.write_text("servce web:80\n")
        new.signal(signal.SIGHUP)
        until_finding(observer, "member-problem", "new (reload-failed)")
        settings.write_text("tag rack=1\n")
        new.signal(signal.SIGHUP)
        until_healthy(observer, old)
        self.assertEqual(old.text(), log_before)
        self.assertRegex(old.run("services")[1], r"web.*passing")
        self.assertFalse(events.exists())

    def test_without_credentials(self):
        self.report_problem(lambda name: ())

    def test_with_a_credential_that_has_no_right_for_it(self):
        authority = Authority(self.agents.folder)
        self.report_problem(lambda name: ("--credential", authority.issue(name, "service:web,tag:*,store-read")))


if __name__ == "__main__":
    _network.main()
