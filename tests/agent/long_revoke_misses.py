"""`selkie revoke` fails unless the credential has stopped working, and does not lock out a machine by mistake."""

import json
import re
import signal
import unittest

from _agents import _selkie, until
from _certified import Authority, CertifiedCase, import_text, install, live_names, revoked_names, until_joined

FUTURE = f"certificate db-1 {4102444800 * 10**6} all {'0' * 256}\n"  # in a ledger, it acts like a fast clock


class Misses(CertifiedCase):
    def setUp(self):
        super().setUp()
        self.ops = self.start("ops-1")

    def start_db(self):
        db = self.start("db-1", join=self.ops)
        until_joined(self.ops, db)
        return db

    def printed(self, *arguments):
        return self.succeed(_selkie.run("revoke", "--print", *self.authority.offline, *arguments))

    def stop(self, agent):
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        self.ops.until_prints(f"{agent.log.stem} +left", "credentials")

    def test_keep_with_an_older_ledger_fails_even_before_the_new_credential_has_spread(self):
        db = self.start_db()
        line = self.printed("db-1", "--keep", "latest")
        self.succeed(install(db, self.authority.text("db-1", "none")))
        result = import_text(self.ops, line)
        self.refuse(result, "db-1 (alive) stays a member")
        self.assertIn("To keep that one, use --keep FILE", result[2])
        self.assertRegex(result[1], r"^the revocation covers only credentials of db-1 from before 20\S+Z: ")
        self.assertEqual(revoked_names(db), ["db-1"])

    def test_keep_latest_does_not_keep_an_old_credential_from_a_fast_clock(self):
        self.ledger.write_text(FUTURE)
        self.start_db()
        self.ledger.write_text("")
        self.authority.text("db-1", "none")
        self.refuse(self.authority.revoke(self.ops, "db-1", "--keep", "latest"), "that the ledger lacks")
        self.assertEqual(revoked_names(self.ops), [])

    def test_a_credential_from_a_fast_clock_is_missed_also_if_its_machine_is_off(self):
        self.ledger.write_text(FUTURE)
        self.stop(self.start_db())
        self.ledger.write_text("")
        line = self.printed("db-1", "--force")
        result = import_text(self.ops, line, "--json")
        self.refuse(result, "db-1 (left) stays a member")
        self.assertEqual([member["name"] for member in json.loads(result[1])["not_revoked"]], ["db-1"])
        self.refuse(import_text(self.ops, line + self.printed("other-1", "--force")), "db-1 (left) stays a member")

    def start_newcomer(self):
        """Like an agent that has restarted, it does not list a member that left before."""
        new = self.start("ops-2", join=self.ops)
        until_joined(self.ops, new)
        self.assertNotIn("db-1", self.succeed(new.run("credentials")))
        return new

    def test_a_miss_that_only_another_member_knows_fails(self):
        self.ledger.write_text(FUTURE)
        self.stop(self.start_db())
        self.ledger.write_text("")
        self.refuse(import_text(self.start_newcomer(), self.printed("db-1", "--force")), "db-1 (left) stays a member")

    def test_it_warns_only_if_no_member_knows_the_name(self):
        self.stop(self.start_db())
        new = self.start_newcomer()
        status, _, errors = import_text(new, self.printed("db-1"))
        self.assertEqual((status, "could not be checked" in errors), (0, False))
        self.refuse(import_text(new, self.printed("db-2", "--force")), "credential of db-2 could not be checked", 0)

    def test_keep_needs_a_known_member_with_the_kept_credential(self):
        self.authority.text("db-1", "none")
        line = self.printed("db-1", "--keep", "latest")
        self.refuse(import_text(self.ops, line), "knows no member with the kept credential of db-1")
        self.assertEqual(revoked_names(self.ops), [])
        self.succeed(import_text(self.ops, line, "--force"))
        self.succeed(import_text(self.ops, line))

    def test_a_ledger_may_have_keep_for_a_machine_that_was_revoked_later(self):
        self.authority.text("db-1", "none")
        self.printed("db-1", "--keep", "latest")
        self.printed("db-1")
        self.succeed(self.ops.run("revoke", "--import", self.ledger))

    def test_a_member_of_a_group_is_revoked_with_its_group(self):
        self.refuse(self.authority.revoke(self.ops, "worker-1.worker"), "use --group worker", 2)

    def test_a_credential_from_another_authority_is_missed(self):
        db, other = self.start_db(), Authority(self.folder, "other")
        for agent in (self.ops, db):
            self.succeed(install(agent, other.public()))
        self.refuse(other.revoke(self.ops, "db-1", "--force"), "db-1 (alive) stays a member")

    def test_a_whole_ledger_only_warns_of_a_rebuilt_machine(self):
        self.printed("db-1", "--force")
        self.start_db()
        self.refuse(self.ops.run("revoke", "--import", self.ledger), "warning: db-1 (alive) stays a member", 0)

    def test_a_change_of_rights_does_not_read_like_a_compromise(self):
        db = self.start_db()
        self.succeed(db.run("kv", "set", "--wait", "flag", "on"))
        self.succeed(install(db, self.authority.text("db-1", "store-read")))
        self.ops.until_prints("db-1 .* store-read", "credentials")
        output = self.succeed(import_text(self.ops, self.printed("db-1", "--keep", "latest")))
        self.assertRegex(output, "^db-1 keeps its credential .*\n.*endorsed:\n  flag\n$")
        self.assertNotRegex(output, "revoked|Review")

    def test_keep_does_not_lock_out_a_machine_that_is_off(self):
        self.stop(self.start_db())
        self.authority.text("db-1", "none")
        line = self.printed("db-1", "--keep", "latest")
        self.refuse(import_text(self.ops, line), "db-1 has left with an older credential")
        self.assertEqual(revoked_names(self.ops), [])
        self.refuse(import_text(self.ops, line, "--force"), "db-1 (left) has an older credential", 0)

    def test_installing_a_credential_that_keep_could_not_enforce_draws_a_warning(self):
        older = self.authority.text("db-1", "none")
        self.ledger.write_text(FUTURE)
        self.refuse(install(self.start_db(), older), "issue another after 2100-01-01T00:00:01Z", 0)

    def test_keep_names_a_credential_of_the_ledger_that_is_as_new_as_the_kept_one(self):
        def keep(what, *flags):
            return _selkie.run("revoke", "db-1", "--print", "--keep", what, *flags, *self.authority.offline)

        for start in (FUTURE, ""):  # the kept one gets the same date, or an earlier one
            self.ledger.write_text(FUTURE)
            self.authority.text("db-1")
            lost = self.ledger.read_text()
            self.ledger.write_text(start)
            kept = self.authority.issue("db-1", "none")
            self.ledger.write_text(lost + self.ledger.read_text())
            self.refuse(keep("latest"), "not dated after another of 2100-01-01T00:00:00Z. Name the file")
            self.refuse(keep(kept), 'another credential of "db-1", dated 2100-01-01T00:00:00Z, which stays valid', 0)
            self.assertEqual(keep("latest", "--force")[0], 0)
            kept = self.authority.issue("db-1", "none")
            self.ledger.write_text(self.ledger.read_text() * 2 + lost)
            self.assertEqual([keep(what)[::2] for what in ("latest", kept)], [(0, "")] * 2)

    def test_the_command_for_kubernetes_revokes_the_credential_of_replaced_pods(self):
        manual = (_selkie.SOURCE / "docs/kubernetes.md").read_text()
        pattern = r"selkie (revoke --group .*) \| kubectl exec -i .* -- selkie ([^`\n]*)"
        issue, apply = re.search(pattern, manual).groups()
        flags, rights = ("--service", "web:80"), "service:web,store-read"
        old = self.start_in_group("old", self.authority.text("*.web", rights), *flags, join=self.ops)
        new = self.start_in_group("new", self.authority.issue("*.web", rights).read_text(), *flags, join=self.ops)
        until_joined(self.ops, old, new)
        old.signal(signal.SIGTERM)
        until(lambda: "old.web" not in live_names(new), new)
        (self.folder / "web.credential").rename(self.folder / "credential")
        line = self.succeed(_selkie.run(*issue.split(), *self.authority.offline, cwd=self.folder))
        until(lambda: _selkie.run(*apply.split(), "--socket", new.socket, input=line)[0] == 0, new)
        self.assertEqual(revoked_names(self.ops), ["*.web"])


if __name__ == "__main__":
    unittest.main()
