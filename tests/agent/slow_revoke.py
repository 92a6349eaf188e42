"""`selkie revoke` with real agents."""

import contextlib
import json
import os
import select
import signal
import socket
import time
import unittest

import _kv
from _agents import DEADLINE, _selkie, request, until
from _certified import Authority, CertifiedCase, import_text, install, live_names, revoked_names, until_joined
from _clock import HOUR, Clock


@contextlib.contextmanager
def silent_address():
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{silent.getsockname()[1]}"


class Revoke(CertifiedCase):
    def setUp(self):
        super().setUp()
        self.ops = self.start("ops-1")

    def revoke(self, *arguments, agent=None):
        return self.authority.revoke(agent or self.ops, *arguments)

    def printed(self, *arguments, authority=None):
        path = (authority or self.authority).path
        return self.succeed(_selkie.run("revoke", "--print", "--authority", path, *arguments))

    def assert_needs_force(self, message, *arguments, agent=None):
        before = self.ledger.read_text()
        result = self.revoke(*arguments, agent=agent)
        self.refuse(result, message)
        self.assertIn("--force", result[2])
        self.assertEqual((self.ledger.read_text(), revoked_names(self.ops)), (before, []))

    def start_group(self, *labels):
        text = self.authority.text("*.web", "service:web")
        members = [self.start_in_group(label, text, join=self.ops) for label in labels]
        until_joined(self.ops, *members)
        return members

    def test_it_returns_when_all_live_members_have_stored_the_revocation(self):
        db, web = self.start("db-1", join=self.ops), self.start("web-1", "none", join=self.ops)
        until_joined(self.ops, db, web)
        self.succeed(self.ops.run("wait", "--synced"))
        began = time.monotonic()
        self.assertEqual(self.revoke("db-1"), (0, "revoked db-1: 2 members have confirmed\n", ""))
        self.assertLess(time.monotonic() - began, 9, "it has waited for its timeout")
        line = self.ledger.read_text().splitlines()[-1]
        self.assertIn(line, (self.folder / "web-1.credential.revocations").read_text())
        self.assertEqual(live_names(web), ["ops-1", "web-1"])
        listing = self.succeed(web.run("credentials"))
        self.assertRegex(listing, r"\ndb-1 +revoked +db-1 +20\d\d-\S+Z +[0-9a-f]{16} +no +all\n")
        self.assertRegex(listing, r"\nweb-1 +alive +web-1 .* none\n")
        self.assertRegex(listing, r"trusts the authority ([0-9a-f]{16})\.\n\nREVOKED.*\ndb-1 +20\d\d-\S+Z +\1\n$")

    def test_it_names_members_that_are_away_and_succeeds(self):
        away = self.start("away-1", join=self.ops)
        until_joined(self.ops, away)
        self.succeed(away.run("leave"))
        until(lambda: live_names(self.ops) == ["ops-1"])
        self.assertIn("not confirmed by away-1 (left)", self.succeed(self.revoke("old-1", "--force")))

    def test_it_fails_if_a_live_member_cannot_store_the_revocation(self):
        db = self.start("db-1", join=self.ops)
        (self.folder / "db-1.credential.revocations").mkdir()
        until_joined(self.ops, db)
        code, out, err = self.revoke("old-1", "--force", "--json")
        self.refuse((code, out, err), "live members have not confirmed")
        (member,) = json.loads(out)["unconfirmed"]
        self.assertEqual(member["name"], "db-1")
        self.assertIn("cannot store it", member["reason"])

    def test_it_reaches_a_member_that_counts_as_failed(self):
        db = self.start("db-1", join=self.ops)
        until_joined(self.ops, db)
        db.signal(signal.SIGSTOP)
        self.ops.until_prints("db-1 .* failed", "members")
        result = self.revoke("old-1", "--force")
        self.refuse(result, "all other members have failed")
        self.assertIn("not confirmed by db-1 (failed)", result[1])
        self.assertIn("note: db-1 has failed, so it is not known", self.ops.run("credentials", "--check")[1])
        self.ops.signal(signal.SIGSTOP)
        db.signal(signal.SIGCONT)
        until(lambda: revoked_names(db) == ["old-1"], db)

    def test_an_agent_that_is_alone_with_a_failed_member_passes_no_check_after_another_has_left(self):
        config = self.folder / "last.conf"
        config.write_text(f"key {self.key_file()}\n")
        last = self.start("last-1", "all", "--config", config, join=self.ops)
        db = self.start("db-1", join=self.ops)
        until_joined(self.ops, last, db)
        db.signal(signal.SIGKILL)
        last.until_prints("db-1 .* failed", "members")
        self.succeed(self.ops.run("leave"))
        last.until_prints("ops-1 .* left", "members")
        self.assertFalse(request(last, "GET", "agent")[1]["isolated"])
        config.write_text("name last-1\n")
        with self.subTest("reload"):
            self.refuse(last.run("reload"), "all other members have failed")
        with self.subTest("revoke"):
            self.refuse(self.revoke("old-1", "--force", agent=last), "all other members have failed")

    def test_an_agent_that_is_alone_with_a_forgotten_member_passes_no_check_until_that_is_forced_to_leave(self):
        config = self.folder / "last.conf"
        config.write_text(f"key {self.key_file()}\n")
        last = self.start("last-1", "all", "--config", config, join=self.ops)
        worker = self.start("worker-1", "all", "--forget-after", "1s", join=self.ops)
        until_joined(self.ops, last, worker)
        worker.signal(signal.SIGKILL)
        last.until_prints("worker-1 .* left", "members")
        self.succeed(self.ops.run("leave"))
        last.until_prints("ops-1 .* left", "members")
        config.write_text("name last-1\n")
        with self.subTest("reload"):
            self.refuse(last.run("reload"), "all other members have failed")
        with self.subTest("revoke"):
            self.refuse(self.revoke("old-1", "--force", agent=last), "all other members have failed")
        self.succeed(last.run("force-leave", "worker-1"))
        self.succeed(last.run("reload"))
        self.succeed(self.revoke("old-1", "--force", agent=last))

    def test_an_agent_that_has_not_joined_passes_no_check(self):
        other, config = Authority(self.folder, "other"), self.folder / "late.conf"
        config.write_text(f"key {self.key_file()}\n")
        late = self.start("late-1", "all", "--config", config, "--join", self.enterContext(silent_address()))
        code, out, _ = late.run("credentials", "--check")
        self.assertRegex(f"{code} {out}", "^1 (.|\n)*not ready for pass 3.*\n  the agent has not joined")
        self.succeed(install(late, other.public()))
        self.authority.text("db-1")
        self.refuse(import_text(late, self.printed("db-1", "--keep", "latest")), "--keep cannot check the members")
        result = import_text(late, self.printed("db-1"))
        for message in ("has not joined", "return with the shared key", "from another trusted authority"):
            self.refuse(result, message)
        self.assertEqual(revoked_names(late), ["db-1"])
        config.write_text("name late-1\n")
        self.refuse(late.run("reload"), "has not joined")
        self.succeed(late.run("reload", "--force"))
        path = self.folder / "late-1.credential"
        path.write_text(path.read_text().replace(other.public().splitlines()[-1], ""))
        self.refuse(late.run("reload"), "has not joined")
        self.assertRegex(late.text(), "added the authority [0-9a-f]{16}\n(.|\n)*removed the key [0-9a-f]{16}\n")

    def test_an_agent_without_a_key_asks_whether_a_silent_seed_trusts_it(self):
        late = self.start("late-1", "all", "--join", self.enterContext(silent_address()))
        until(lambda: "does it trust this member's authority?" in late.text(), late)

    def test_a_deleted_or_replaced_file_gets_all_revocations_again(self):
        path = self.folder / "ops-1.credential.revocations"
        first, second = (self.printed(name, "--force") for name in "ab")
        self.succeed(import_text(self.ops, first))
        path.unlink()
        self.succeed(import_text(self.ops, second))
        for step in (lambda: None, lambda: self.ops.run("reload"), lambda: until(lambda: first in path.read_text())):
            step()
            self.assertEqual(sorted(path.read_text().splitlines(True)), [first, second])
            path.write_text(second)
        path.write_text(f"# a comment\n\n{second[:-9]}\n")
        self.ops.signal(signal.SIGTERM)
        self.ops.exit_code()
        restarted = self.start("ops-1")
        self.assertEqual(revoked_names(restarted), ["a", "b"])
        self.assertIn("line 3 of the stored revocations is damaged", restarted.text())
        self.assertIn(f"{path} has damaged lines: delete them", restarted.text())

    def test_a_member_that_has_failed_can_be_revoked_by_the_only_other_one(self):
        db = self.start("db-1", join=self.ops)
        until_joined(self.ops, db)
        db.signal(signal.SIGKILL)
        self.ops.until_prints("db-1 .* failed", "members")
        self.succeed(self.revoke("db-1"))

    def test_an_unknown_name_needs_force_unless_the_agent_knows_it(self):
        self.assert_needs_force('knows "db-2"', "db-2")
        until_joined(self.ops, self.start("db-1", join=self.ops))
        self.ledger.write_text("")
        self.succeed(self.revoke("db-1"))

    def test_several_live_members_need_force(self):
        self.start_group("a", "b")
        self.assert_needs_force("revokes 2 live members", "--group", "web")
        self.refuse(import_text(self.ops, self.printed("--group", "web")), "revokes 2 live members")
        self.succeed(self.revoke("--group", "web", "--force"))
        self.assertEqual(live_names(self.ops), ["ops-1"])

    def test_the_own_agent_needs_force(self):
        db = self.start("db-1", join=self.ops)
        until_joined(self.ops, db)
        self.assert_needs_force("revokes the local agent", "ops-1")
        self.refuse(self.revoke("ops-1", "--force"), "the local agent is now revoked")
        until(lambda: revoked_names(db) == ["ops-1"], db)
        self.refuse(self.revoke("db-1"), "run this on another member")
        self.refuse(self.ops.run("wait", "--members", "2", "--timeout", "20s"), "this member is revoked")

    def test_keep_waits_for_the_whole_group(self):
        first, second = self.start_group("a", "b")
        new = self.authority.issue("*.web", "service:web")
        self.succeed(install(first, new.read_text()))
        self.assert_needs_force("such as b.web", "--group", "web", "--keep", new)
        self.refuse(_selkie.run("revoke", "web", "--print", "--authority", self.authority.path), "use --group web")
        printed = self.printed("--group", "web", "--keep", "latest")
        for text in (printed, self.ledger.read_text()):
            self.refuse(import_text(self.ops, text), "such as b.web")
        self.succeed(install(second, new.read_text()))
        result = self.revoke("--group", "web", "--keep", new)
        self.assertRegex(self.succeed(result), r"^\*.web keeps its credential of .*: 3 members have confirmed\n$")
        self.assertNotIn("stays a member", result[2])
        self.succeed(import_text(self.ops, printed))

    def test_a_change_of_rights_that_was_given_up_does_not_hold_up_the_ledger(self):
        web, bad = self.start("web-1", join=self.ops), self.start("bad-1", join=self.ops)
        until_joined(self.ops, web, bad)
        self.authority.text("web-1", "none")
        self.printed("web-1", "--keep", "latest")
        self.printed("bad-1")
        self.refuse(self.ops.run("revoke", "--import", self.ledger), "such as web-1")
        self.assertEqual((revoked_names(self.ops), live_names(self.ops)), (["bad-1"], ["ops-1", "web-1"]))

    def assert_reads_warn(self, agent):
        warning = "warning: the agent is revoked, so its data may be out of date\n"
        self.assertEqual(agent.run("kv", "get", "flag"), (0, "on", f"selkie kv: {warning}"))
        self.refuse(agent.run("kv", "get", "missing"), warning)
        for command in ("kv list", "kv export", "services --stale", "members", "why ops-1", "jobs", "leader --all"):
            status, output, errors = agent.run(*command.split())
            self.assertEqual((status, errors), (0, f"selkie {command.split()[0]}: {warning}"), command)
            self.assertNotIn("out of date", output)
        status, output, errors = agent.run("services", "--json")  # the catalog is unavailable
        self.assertEqual((status, warning in errors, '"services"' in output), (1, True, True))
        self.assertEqual(agent.run("info")[2], "")

    def test_a_new_credential_brings_back_the_registrations_of_a_revoked_agent(self):
        flags = ("--snapshot", self.folder / "web.snapshot", "--election", "db quorum=2")
        rights = "service:web,store-read,vote:db"
        web = self.start("web-1", rights, *flags, join=self.ops)
        until_joined(self.ops, web)
        self.succeed(web.run("register", "web:80", "--service-tag", "traefik.enable=true"))
        self.succeed(web.run("register", "web:db.example:81"))
        self.succeed(web.run("drain", "web:db.example:81"))
        self.succeed(web.run("wait", "--synced"))
        self.succeed(self.ops.run("kv", "set", "flag", "on"))
        until(lambda: web.run("kv", "get", "flag") == (0, "on", ""), web)
        watch = self.enterContext(_kv.start(web, "watch", "flag"))
        self.addCleanup(watch.kill)
        self.assertEqual([watch.stdout.readline() for _ in range(2)], [b"set flag on\n", b"synced\n"])
        self.succeed(self.revoke("web-1"))
        until(lambda: revoked_names(web) == ["web-1"], web)
        self.assert_reads_warn(web)
        self.assertTrue(select.select([watch.stderr], [], [], DEADLINE)[0], "the watch does not warn")
        self.assertIn(b"warning: the agent is revoked", watch.stderr.readline())
        web.signal(signal.SIGTERM)
        web.exit_code()
        self.assertEqual(watch.communicate(timeout=DEADLINE), (b"", b"selkie kv: the agent exited\n"))
        web = self.start("web-1", None, *flags, join=self.ops)
        for command in "leader db", "kv get flag", "kv list", "kv export", "services", "owner key":
            with self.subTest(command):
                began = time.monotonic()
                status, _, errors = web.run(*command.split())
                self.assertEqual(status, 5 if command == "kv get flag" else 1)
                self.assertIn("the credential of this member is revoked", errors)
                self.assertLess(time.monotonic() - began, 9, "it has waited for the store")
        self.assertIn("is revoked", web.json("info")["kv"]["unsynced_reason"])
        self.succeed(web.run("kv", "list", "--stale"))
        self.succeed(web.run("services", "--stale"))
        self.assertIn("cannot restore the registration web:80", web.text())
        self.succeed(install(web, self.authority.text("web-1", rights)))
        self.assertIn("restored the registration web:80", web.text())
        self.ops.until_prints("traefik.enable=true", "services", "--json")
        self.assertRegex(self.succeed(web.run("services")), "draining .*:81")
        self.assertEqual(web.run("services")[2], "")

    def test_endorsements_survive_a_crash_of_all_members(self):
        flags = ("--kv-file", self.folder / "db.kv")
        db, app = self.start("db-1", "all", *flags, join=self.ops), self.start("app-1", join=self.ops)
        until_joined(self.ops, db, app)
        self.succeed(app.run("kv", "set", "--wait", "app/flag", "on"))
        self.assertIn("now endorsed", self.succeed(self.revoke("app-1")))
        for agent in (db, self.ops):
            agent.signal(signal.SIGKILL)
            agent.exit_code()
        self.assertEqual(self.start("db-1", None, *flags).json("info")["kv"]["orphans"], 0)

    def test_numbers_rise_above_what_only_the_agent_knows(self):
        future = 4102444800 * 10**6
        self.ledger.write_text(f"certificate db-1 {future} all {'0' * 256}\n")
        until_joined(self.ops, self.start("db-1", join=self.ops))
        self.ledger.write_text("")
        self.succeed(self.revoke("db-1"))
        self.assertEqual(live_names(self.ops), ["ops-1"])
        self.ledger.write_text("")
        flags = ("--allow", "all", "--authority", self.authority.path)
        text = self.succeed(self.ops.run("credential", "new", "db-1", *flags))
        self.assertIn(f"certificate db-1 {future + 2 * 1024} ", text)  # serials are multiples of 1024

    @unittest.skipUnless(_selkie.QUICK, "libfaketime does not work with sanitizers")
    def test_a_clock_that_is_an_hour_off_needs_force(self):
        clock = Clock(self.folder / "clock")
        self.authority.text("db-1")
        command = ("revoke", "db-1", "--authority", self.authority.path, "--socket", self.ops.socket)
        environment = {**os.environ, **clock.environment}
        for error, message in ((-2 * HOUR, "behind the agent's"), (2 * HOUR, "ahead of the agent's")):
            clock.set_error(error)
            self.refuse(_selkie.run(*command, env=environment), message)
        clock.set_error(HOUR // 2)
        self.succeed(_selkie.run(*command, env=environment))
        clock.set_error(2 * HOUR)
        line = self.succeed(_selkie.run(*command, "--print", env=environment))
        self.refuse(import_text(self.ops, line), "ahead of the agent's clock")
        self.succeed(import_text(self.ops, line, "--force"))

    def test_a_foreign_authority_is_refused(self):
        other = Authority(self.folder, "other")
        self.refuse(other.revoke(self.ops, "db-1", "--force"), "does not trust the authority")
        line = self.printed("db-1", "--force", authority=other)
        self.refuse(import_text(self.ops, line), "does not trust the authority")
        self.refuse(import_text(self.ops, ""), "standard input has no revocation")
        self.assertEqual(request(self.ops, "POST", "revoke", {"text": "revocation db-1"})[0], 400)

    def test_a_printed_revocation_and_a_ledger_can_be_imported(self):
        db, web = self.start("db-1", join=self.ops), self.start("web-1", join=self.ops)
        until_joined(self.ops, db, web)
        result = import_text(self.ops, self.printed("db-1"))
        self.assertEqual(result[:2], (0, "revoked db-1: 2 members have confirmed\n"))
        self.printed("old-1", "--force")
        copy = self.folder / "copy"
        copy.write_bytes(self.ledger.read_text().replace("\n", "\r\n").encode("utf-8-sig"))
        out = self.succeed(self.ops.run("revoke", "--import", copy))
        self.assertEqual(out, "imported 2 revocations: 2 members have confirmed\n")
        self.assertEqual(revoked_names(web), ["db-1", "old-1"])

    def test_bad_lines_are_named_and_stop_no_others(self):
        first, second, third = (self.printed(name, "--force") for name in "abc")
        result = import_text(self.ops, first[:-9] + "\n" + second.replace(" b ", " d ") + third)
        self.refuse(result, "input:1: this line is damaged")
        self.refuse(result, "input:2: a revocation is damaged")
        self.assertEqual(revoked_names(self.ops), ["c"])

    def test_a_store_that_is_not_synced_draws_a_warning_and_delays_nothing(self):
        """The store waits for a seed that never answers, and its only other member has no store."""
        fresh = self.start("ops-2", "all", "--join", self.enterContext(silent_address()))
        until_joined(fresh, self.start("web-1", "none", join=fresh))
        self.refuse(self.revoke("old-1", "--force", agent=fresh), "may lack records", 0)

    def test_more_than_16384_names_need_force(self):
        """The limit is checked before the signatures are."""
        line = self.printed("old", "--force")
        lines = [line.replace(" old ", f" old-{number} ") for number in range(16384)]
        self.succeed(import_text(self.ops, line))
        self.refuse(import_text(self.ops, "".join(lines)), "move the cluster to a new authority")

    def test_the_records_of_a_revoked_member_are_endorsed_and_printed(self):
        app = self.start("app-1", "store:app/*", join=self.ops)
        reader, web = self.start("reader-1", "store-read", join=self.ops), self.start("web-1", "none", join=self.ops)
        until_joined(self.ops, app, reader, web)
        self.succeed(app.run("kv", "set", "app/flag", "on"))
        self.succeed(self.ops.run("kv", "set", "other", "on"))
        for agent in (self.ops, reader):
            agent.until_prints("on", "kv", "get", "app/flag")
        self.assert_needs_force("such as store:app/flag", "app-1", agent=reader)
        self.assert_needs_force("lacks store-read", "app-1", agent=web)
        self.assertRegex(self.succeed(self.revoke("app-1")), "Review them:\n  app/flag\n$")
        self.succeed(self.revoke("reader-1", agent=web))
        self.start("new-1", join=self.ops).until_prints("on", "kv", "get", "app/flag")


if __name__ == "__main__":
    unittest.main()
