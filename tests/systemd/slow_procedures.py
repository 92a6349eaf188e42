"""An operator follows the manual from Getting started to the restore after a total loss. The machines have only what
the package installs, and each procedure starts with what the earlier ones have left."""

import json
import pathlib
import sys
import tempfile
import unittest

import _debian
import _manual
import _selkie

sys.path.append(str(_selkie.SOURCE / "tests/agent"))

from _agents import until  # noqa: E402, I100
from _workstation import Workstation, split_commands  # noqa: E402

SETUP, *PASSES = _manual.section("docs/credentials.md", "Migrate from a shared key")
(ADD,) = _manual.section("docs/credentials.md", "Add a machine")
CHANGE_RIGHTS = "".join(_manual.section("docs/credentials.md", "Change a machine's rights"))
REVOKE = _manual.block("docs/credentials.md", "selkie revoke web-1")
(RETIRE,) = _manual.section("docs/maintenance.md", "Retire a machine")
BACK_UP, *_, RESTORE = _manual.section("docs/kv.md", "Backup and restore")

HOSTS = "ops-1 ops-2 lb db-1 db-2 db-3 web-1 web-2 web-3".split()  # the first two are also host1 and host2
QUESTION = "dig @127.0.0.1 -p 8600 +short web.service.selkie"

# $SITE/NAME.pid has the number of the machine's systemd.
SSH = """#!/bin/sh
first=$(cat "$SITE/${1#root@}.pid") || exit 255
shift
exec nsenter --target "$first" --mount --uts --ipc --net --pid --root --wd env -i PATH=/usr/sbin:/usr/bin sh -c "$*"
"""


def setUpModule():
    _debian.prepare()


class Procedures(unittest.TestCase):
    def setUp(self):
        names = [*HOSTS, "worker-1"]
        self.machines = dict(zip(names, self.enterContext(_debian.Network()).boot(len(names), names=names)))
        self.site = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.workstation = Workstation(self.site, SSH)
        self.admin, self.members = self.machines["ops-1"], set()
        for name in names:
            self.reset_to_package(name)

    # ---- Machines ----

    def reset_to_package(self, name):
        """The fixture has given the machine a key and enabled the unit. The package does neither."""
        machine = self.machines[name]
        machine.succeed("systemctl disable --now selkie && rm -r /var/lib/selkie")
        machine.succeed("systemd-tmpfiles --create selkie.conf")
        (self.site / f"{name}.pid").write_text(machine.first_process())

    def power_off(self, name):
        (self.site / f"{name}.pid").unlink()
        self.machines[name].power_off()
        self.members.discard(name)

    def power_on(self, name):
        machine = self.machines[name]
        machine.power_on()
        self.assertTrue(machine.is_up(), machine.console())
        (self.site / f"{name}.pid").write_text(machine.first_process())

    def reboot(self, name):
        self.machines[name].reboot()
        (self.site / f"{name}.pid").write_text(self.machines[name].first_process())

    # ---- What the operator sees ----

    def listed(self, status):
        members = json.loads(self.admin.succeed("selkie members --json"))["members"]
        return {member["name"].removesuffix(".worker") for member in members if member["status"] == status}

    def until_settled(self, *webs):
        until(lambda: self.listed("alive") == self.members)
        addresses = sorted(self.machines[name].address for name in webs)
        until(lambda: sorted(self.admin.succeed(QUESTION).split()) == addresses)
        self.assertEqual(self.listed("failed"), set())

    def assert_has_store(self, name):
        self.assertEqual(self.machines[name].succeed("selkie wait --synced >/dev/null; selkie kv get ban/1"), "ssh")

    def follow(self, *blocks):
        for command in split_commands("\n".join(blocks)):
            if "credentials --check" in command or "--keep" in command:  # they refuse until gossip has caught up
                until(lambda command=command: self.workstation.attempt(command)[0] == 0)
            else:
                self.workstation.run(command)

    # ---- The procedures ----

    def start_with_key(self, name):
        machine = self.machines[name]
        make_key, copy_key, start, _ = _manual.section("docs/getting-started.md", "Start a cluster")
        self.assertEqual(copy_key.strip(), f"scp host1:{_debian.KEY} {_debian.KEY.rpartition('/')[0]}/")
        if machine is self.admin:
            machine.succeed(make_key)
            machine.succeed(f"cp {_debian.KEY} /srv")
        else:
            machine.succeed("cp /srv/cluster.key /var/lib/selkie/")
        machine.succeed("\n".join(line for line in start.commands if "web" in name or "web" not in line))
        self.assertEqual(machine.succeed(f"stat -c '%U %a' {_debian.KEY}"), "selkie 600\n")
        self.members.add(name)

    def start_with_credential(self, name, rights):
        """The recipe for a member of a group, with a name and rights of its own."""
        recipe = ADD.replace("--group worker --allow job:reports", f"{name} --allow '{rights}'")
        self.follow(recipe.replace("worker-1", name))
        self.members.add(name)

    def start_cluster(self):
        self.admin.succeed("! systemctl start selkie")
        self.admin.until("journalctl -u selkie", f"selkie keygen >{_debian.KEY}")
        self.admin.succeed("systemctl stop selkie")

        self.start_with_key("ops-1")
        self.assertEqual(self.admin.run("selkie kv set --wait early 1")[0], 1)  # it knows that host2 is missing
        for name in HOSTS[1:-1]:
            self.start_with_key(name)
        self.until_settled("web-1", "web-2")
        self.admin.succeed("selkie wait --synced && selkie kv set --wait ban/1 ssh")

    def add_machine_with_key(self):
        self.start_with_key("web-3")
        self.reboot("web-3")
        self.until_settled("web-1", "web-2", "web-3")
        self.assert_has_store("web-3")
        self.assertIn(f" {len(HOSTS)} ", self.admin.succeed("selkie keys"))  # members have it

    def move_to_credentials(self):
        self.follow(SETUP, *PASSES)
        self.admin.until("selkie credentials --check", "the migration is complete")
        self.follow(CHANGE_RIGHTS)  # so that the ledger has both kinds of revocations
        self.until_settled("web-1", "web-2", "web-3")

    def add_machine_with_credential(self):
        self.follow(ADD)
        self.members.add("worker-1")
        self.until_settled("web-1", "web-2", "web-3")
        self.reboot("worker-1")
        self.assert_has_store("worker-1")
        self.until_settled("web-1", "web-2", "web-3")
        packaged = (_selkie.SOURCE / "packaging/systemd/agent.conf").read_text()
        for machine in self.machines.values():
            self.assertEqual(machine.path("/etc/selkie/agent.conf").read_text(), packaged)

    def retire_machine(self):
        self.machines["web-3"].succeed(RETIRE)
        self.members.remove("web-3")
        self.reboot("web-3")
        self.assertEqual(self.machines["web-3"].run("systemctl is-active selkie")[1], "inactive\n")
        self.assertEqual(self.machines["web-3"].succeed("find /var/lib/selkie -type f -size +0"), "")
        self.until_settled("web-1", "web-2")
        self.assertIn("web-3", self.listed("left"))
        self.assertEqual(json.loads(self.admin.succeed("selkie services --json"))["lost"], [])

    def revoke_machine(self):
        """The machine is off, so it cannot tell the restored cluster of its own revocation."""
        self.power_off("web-1")
        self.follow(REVOKE)
        self.until_settled("web-2")

    def lose_all_machines(self):
        self.admin.succeed("mkdir /run/alpine && busybox --install -s /run/alpine")  # its tools have fewer options
        self.assertEqual(self.admin.succeed(f"cd /var/backups && PATH=/run/alpine:$PATH && {BACK_UP}"), "")
        self.workstation.run("ssh root@ops-1 'cat /var/backups/backup-*.json' >backup.json")
        for name in self.machines.keys() - {"web-1"}:
            self.power_off(name)
            self.machines[name].format_disk()

    def restore(self):
        for name in ("ops-1", "ops-2", "web-2"):
            self.power_on(name)
            self.reset_to_package(name)
        for name in ("ops-1", "ops-2"):
            self.start_with_credential(name, "store:*,operate")
        self.follow(RESTORE)
        self.start_with_credential("web-2", "service:web,store-read")
        self.assert_has_store("web-2")

        self.power_on("web-1")
        self.machines["web-1"].until("journalctl -b -u selkie", "is revoked")
        self.until_settled()

    def test_they_work_in_a_row(self):
        self.start_cluster()
        self.add_machine_with_key()
        self.move_to_credentials()
        self.add_machine_with_credential()
        self.retire_machine()
        self.revoke_machine()
        self.lose_all_machines()
        self.restore()


if __name__ == "__main__":
    unittest.main()
