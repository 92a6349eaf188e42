"""Each procedure of docs/credentials.md with an older ledger or a fast clock, and a compromised administrator."""

import shutil
import unittest

from _agents import until
from _clock import Clock
from _credential_site import CHANGE_RIGHTS, NEW_AUTHORITY, PASSES, RECOVER, REMOVE_AUTHORITY, REVOKE, REVOKE_GROUP, Site
from _credentials import write_secret


class AllProcedures(Site):
    def assert_revoked(self, host, credential):
        path = write_secret(self.folder / host / "copy", credential)
        self.assertIn("is revoked", self.workstation.attempt(f"ssh root@{host} selkie credential install {path}")[1])

    def follow_all_procedures(self):
        self.migrate()
        self.assertNotIn("ops-", self.workstation.run("ssh root@db-1 selkie owner --job nightly || true"))
        old = self.files("db-3")["credential"][0]
        self.change_rights()
        self.assert_revoked("db-3", old)
        self.add_workers()
        self.follow(REVOKE)
        self.assert_out("web-1")
        self.rebuild("web-1", "service:web,store-read")
        self.follow(REVOKE_GROUP)
        self.assert_out("worker-1", "worker-1.worker")
        self.shut_down("worker-2")  # the revoked worker-1 keeps sending
        self.follow(NEW_AUTHORITY, PASSES[1])
        self.finish_with(REMOVE_AUTHORITY)
        self.roll_back()

    def change_rights(self):
        self.follow(CHANGE_RIGHTS)


class TheLedgerIsOlder(AllProcedures):
    """Each command starts with a copy of the ledger from after the migration, and without the later lines."""

    copy = None

    def before_command(self):
        super().before_command()
        if self.copy is not None:
            self.ledger.write_text(self.copy)

    def change_rights(self):
        self.ledger = self.workstation.folder / "cluster.authority.log"
        copy = self.copy = self.ledger.read_text()
        self.assert_fails(CHANGE_RIGHTS, "db-3 (alive) stays a member", "the current ledger")
        self.copy = None
        self.follow(CHANGE_RIGHTS)
        self.copy = copy

    def test_all_procedures(self):
        self.follow_all_procedures()


class TheClockIsAhead(AllProcedures):
    def test_all_procedures(self):
        clock = Clock(self.folder / "clock")
        clock.set_error(600)
        self.workstation.environment.update(clock.environment)
        self.follow_all_procedures()


class OnlyOneMachineHasAll(Site):
    def test_it_is_compromised_and_rebuilt_without_losing_an_entry(self):
        self.follow(PASSES[0], PASSES[1].replace("'store:*,operate'", "all"), "issue ops-2 none")
        self.finish_with(PASSES[2])
        self.follow(*(f"ssh root@ops-1 selkie kv {words}" for words in ("set a 1", "set b 2", "delete --wait b")))
        revoke = REVOKE.strip().replace("ops-1", "db-1").replace("web-1", "ops-1")
        self.assert_fails(revoke, "--force")
        self.assertIn("remain orphans", self.workstation.run(f"{revoke} --force"))
        self.assert_out("ops-1")
        self.assert_rejoins("db-1")
        self.rebuild("ops-1", "'store:*,operate'")
        shutil.copy(self.folder / "db-1/kv", self.folder / "ops-1/kv.copy")
        self.follow(*(f"ssh root@ops-1 {command}" for command in RECOVER.chain))
        self.rebuild("web-3", "store-read")
        for host in ("ops-1", "db-1", "web-2", "web-3"):
            agent = self.running[host]
            until(lambda: agent.json("info")["kv"]["orphans"] == 0 and agent.run("kv", "get", "a")[1] == "1", agent)
            self.assertEqual([entry["key"] for entry in agent.json("kv", "export")["entries"]], ["a", "flag"])


if __name__ == "__main__":
    unittest.main()
