"""A new cluster with credentials, by the recipe of docs/credentials.md, and the advice of the packaged agent.conf."""

import re
import unittest

import _loopback
import _manual
from _agents import Agents, _selkie, until
from _credentials import write_secret
from _workstation import Workstation, split_commands

NEW_CLUSTER = "".join(_manual.section("docs/credentials.md", "Start a new cluster"))
RECONFIGURE = split_commands(_manual.block("docs/credentials.md", "selkie authority new cluster.authority"))[-1]
HOSTS = ("ops-1", "ops-2", "web-1")


class NewCluster(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(Agents())
        self.folder, self.workstation = self.agents.folder, Workstation(self.agents.folder)
        systemctl = self.workstation.folder / "systemctl"
        systemctl.write_text('#!/bin/sh\necho "$@" >"${SELKIE_SOCKET%.sock}/systemctl"\n')
        systemctl.chmod(0o755)
        addresses = {host: _loopback.member_address() for host in HOSTS}
        for host in HOSTS:
            (self.folder / host / "conf.d").mkdir(parents=True)
            empty_key = write_secret(self.folder / host / "cluster.key", "")  # as the package leaves it
            (self.folder / host / "agent.conf").write_text(f"key {empty_key}\n")
        recipe = NEW_CLUSTER.replace("join ops-1, ops-2", f"join {addresses['ops-1']}, {addresses['ops-2']}")
        self.workstation.run(recipe)
        self.running = [self.start(host, addresses[host]) for host in HOSTS]
        self.workstation.run("ssh root@web-1 selkie wait --members 3 --synced")

    def start(self, host, address):
        state = self.folder / host
        self.assertEqual((state / "systemctl").read_text(), "enable --now selkie\n")
        flags = ("--config", state / "agent.conf", "--config", state / "conf.d", "--snapshot", state / "snapshot")
        return self.agents.start(*flags, name=host, bind=address)

    def test_the_machines_have_their_rights_and_no_more(self):
        self.workstation.run("ssh root@ops-1 selkie kv set flag on")
        until(lambda: self.workstation.attempt("ssh root@web-1 selkie kv get flag")[1].strip() == "on")
        self.workstation.run("ssh root@web-1 selkie register web:80")
        self.assertIn("store:flag", self.workstation.attempt("ssh root@web-1 selkie kv set flag off")[1])

    def test_reconfigure_causes_no_warning_and_leaves_no_backup(self):
        edit = "reconfigure /etc/selkie/conf.d/cluster.conf '$a log-level info'"
        output = self.workstation.run(f"hosts='{' '.join(HOSTS)}'\n{RECONFIGURE}\n{edit}")
        self.assertNotIn("warning", output)
        for host in HOSTS:
            (settings,) = (self.folder / host / "conf.d").iterdir()
            self.assertIn("log-level info", settings.read_text())


class PackagedSettings(unittest.TestCase):
    def test_the_comments_follow_the_manual(self):
        packaged = (_selkie.SOURCE / "packaging/systemd/agent.conf").read_text()
        packaged = re.sub(r"\\\n# *", "", packaged)  # joins continued lines
        keygen, copy_key, start, _ = _manual.section("docs/getting-started.md", "Start a cluster")
        for command in keygen.commands + copy_key.commands + start.commands:
            if "web.conf" not in command:
                self.assertIn(command, packaged)
        (rights,) = re.findall(r"--allow (\S+)", packaged)
        self.assertIn(rights, NEW_CLUSTER)


if __name__ == "__main__":
    unittest.main()
