"""`selkie authority`, and what `selkie credential new` and `selkie revoke --print` do without an agent."""

import concurrent.futures
import fcntl
import os
import pathlib
import re
import resource
import signal
import subprocess
import tempfile
import time
import unittest

from _agents import DEADLINE, _selkie, until

# A sample of the format, which later versions must read.
SAMPLE = "# a comment\nauthority-secret " + "01" * 32 + "02" * 32 + "\n"
SAMPLE_LINE = "authority 8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c " + "02" * 32 + "\n"
FUTURE = 4102444800 * 10**6  # 2100
STEP = 1024  # serials are multiples of it, and so is FUTURE


def number_of(text, keyword):
    return int(re.search(rf"^{keyword} \S+ (\d+) ", text, re.M)[1])


class Offline(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.path, self.ledger = self.folder / "cluster.authority", self.folder / "cluster.authority.log"
        self.environment = {**os.environ, "SELKIE_AUTHORITY": str(self.path), "SELKIE_SOCKET": f"{self.folder}/none"}
        self.succeed("authority", "new", self.path, umask=0)

    def call(self, *arguments, **options):
        return _selkie.run(*arguments, env=self.environment, **options)

    def succeed(self, *arguments, **options):
        code, out, err = self.call(*arguments, **options)
        self.assertEqual((code, err), (0, ""))
        return out

    def refuse(self, status, message, *arguments, **options):
        code, out, err = self.call(*arguments, **options)
        self.assertEqual((code, out), (status, ""), err)
        self.assertIn(message, err)
        return err

    def issue(self, name="db-1"):
        return self.succeed("credential", "new", name, "--allow", "all")

    def append(self, text):
        self.ledger.write_text(self.ledger.read_text() + text)

    def test_an_authority_is_private_and_never_overwritten(self):
        text = self.path.read_text()
        self.assertEqual(self.path.stat().st_mode & 0o777, 0o600)
        self.refuse(1, "never overwritten", "authority", "new")
        self.assertEqual(self.path.read_text(), text)
        self.path.unlink()
        self.refuse(1, "ledger of an earlier authority", "authority", "new")
        self.assertFalse(self.path.exists())

    def test_an_authority_works_as_editors_save_it(self):
        texts = [SAMPLE.replace("\n", end) for end in ("\n", "\r\n", "\r")]
        forms = [text.encode(code) for text in texts for code in ("utf-8-sig", "utf-8")]
        for form in (*forms, SAMPLE.strip().encode(), SAMPLE.replace("t 0", "t\u00a0 0").encode()):
            self.path.write_bytes(form)
            self.assertEqual(self.succeed("authority", "public"), SAMPLE_LINE)
        self.path.chmod(0o644)
        self.assertIn("chmod 600", self.call("authority", "public")[2])

    def test_errors_name_the_cause_and_no_secret(self):
        credential = self.issue()
        errors = [self.refuse(2, "not its contents", "authority", "public", SAMPLE)]
        errors += [self.refuse(2, "too many arguments", "authority", "public", *SAMPLE.split()[-2:])]
        errors += [self.refuse(2, "not its contents", "revoke", "db-1", "--print", "--keep", credential)]
        errors += [self.refuse(2, "not its contents", "revoke", "--import", credential)]
        errors += [self.refuse(2, "not its contents", "credential", "install", credential)]
        cases = {SAMPLE[:-9]: ":2: a", 2 * SAMPLE: ":4: a", "": "no authority", credential: "member's"}
        for text, message in cases.items():
            self.path.write_text(text)
            errors += [self.refuse(2, message, "authority", "public")]
        self.assertNotRegex("".join(errors), "[0-9a-f]{16}")

    def test_names_and_rights_are_checked_before_anything_is_recorded(self):
        before = self.ledger.read_text()
        for message, arguments in {
            "--allow is required": "db-1",
            'unknown right "root"': "db-1 --allow root",
            "either NAME or --group": "db-1 --group web --allow all",
            "not a lower-case host name": "DB_1 --allow all",
            "call a single machine web01.": "web01.lan --allow all",
            "--group a.b: lower-case": "--group a.b --allow all",
            "at most 64 bytes": f"{'a' * 61}.b.c --allow all",
            "--file does not apply to new": "db-1 --allow all --file x",
        }.items():
            self.refuse(2, message, "credential", "new", *arguments.split())
        self.assertEqual(self.ledger.read_text(), before)

    def test_the_ledger_has_all_certificates_and_revocations_and_no_secret(self):
        rights = ("--allow", "service:web, owner", "--allow", "operate")
        group = self.succeed("credential", "new", "--group", "web", *rights)
        plain = self.succeed("credential", "new", "a.example.com", "--allow", "none")
        revocation = self.succeed("revoke", "--group", "web", "--print")
        self.assertRegex(group, r"\ncertificate \*\.web \d+ service:web,owner,operate ")
        lines = [group.splitlines()[1], plain.splitlines()[1], revocation.strip()]
        self.assertEqual(self.ledger.read_text().splitlines()[1:], lines)
        self.assertAlmostEqual(number_of(group, "certificate") / 1e6, time.time(), delta=DEADLINE)

    def test_a_redirected_credential_is_private(self):
        with open(self.folder / "out", "w") as out:
            os.chmod(out.name, 0o644)
            self.call("credential", "new", "a", "--allow", "all", capture_output=False, stdout=out)
        self.assertEqual(os.stat(out.name).st_mode & 0o777, 0o600)

    def test_numbers_rise_above_the_ledger_for_the_same_name_only(self):
        self.append(f"certificate db-1 {FUTURE} all {'0' * 256}")  # an editor has dropped the newline
        self.assertEqual(number_of(self.succeed("revoke", "db-1", "--print"), "revocation"), FUTURE + 1)
        self.assertEqual(number_of(self.issue(), "certificate"), FUTURE + STEP)
        self.assertLess(number_of(self.issue("db-2"), "certificate"), FUTURE)

    def test_a_damaged_line_still_counts_and_stops_no_revocation(self):
        self.append(f"certificate db-1 {FUTURE} all 12")
        code, out, err = self.call("revoke", "db-1", "--print")
        self.assertEqual((code, number_of(out, "revocation")), (0, FUTURE + 1))
        self.assertIn("log:2: this line is damaged", err)

    def test_commands_wait_for_the_lock_and_get_distinct_serials(self):
        with concurrent.futures.ThreadPoolExecutor(4) as pool, open(self.ledger, "a") as held:
            fcntl.lockf(held, fcntl.LOCK_EX)
            results = [pool.submit(self.issue) for _ in range(4)]
            waiter = rf"-> .*:{self.ledger.stat().st_ino} "
            until(lambda: len(re.findall(waiter, pathlib.Path("/proc/locks").read_text())) >= 4 or results[0].done())
            held.write(f"certificate db-1 {FUTURE} all {'0' * 256}\n")
        serials = sorted(number_of(result.result(), "certificate") for result in results)
        self.assertEqual(serials, [FUTURE + STEP * i for i in range(1, 5)])

    def test_nothing_is_printed_that_the_ledger_lacks(self):
        before = self.ledger.read_bytes()

        def limit_files():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (len(before) + 20, len(before) + 20))

        for command in ("credential new a --allow all", "revoke a --print --force"):
            self.refuse(1, "the ledger", *command.split(), preexec_fn=limit_files, stdin=subprocess.DEVNULL)
            self.assertEqual(self.ledger.read_bytes(), before)

    def test_a_ledger_is_never_garbled_and_its_loss_is_reported(self):
        text = self.ledger.read_text()
        self.ledger.write_bytes(text.encode("utf-16"))
        self.refuse(1, "save it as UTF-8", "credential", "new", "a", "--allow", "all")
        self.ledger.write_text(text)
        self.succeed("credential", "new", "first", "--allow", "all")
        self.ledger.write_bytes(self.ledger.read_bytes().replace(b"\n", b"\r"))
        self.succeed("credential", "new", "second", "--allow", "all")
        for name in ("first", "second"):
            self.assertIn("revocation", self.succeed("revoke", name, "--print"))
        self.ledger.unlink()
        self.assertIn("was missing", self.call("credential", "new", "a", "--allow", "all")[2])

    def test_an_authority_from_a_pipe_needs_the_path_of_its_ledger(self):
        secret = self.path.read_text()
        for command in ("credential new a --allow none", "revoke a --print"):
            words = (*command.split(), "--authority", "/dev/stdin")
            self.refuse(1, "add --ledger", *words, input=secret)
            self.refuse(1, "an existing regular file", *words, "--ledger", self.folder / "typo", input=secret)
            self.refuse(1, "not the ledger", *words, "--ledger", self.path, input=secret)
            self.succeed(*words, "--ledger", self.ledger, input=secret)
        self.assertRegex(self.ledger.read_text(), "\ncertificate a .*\nrevocation a ")
        self.assertEqual(self.path.read_text(), secret)

    def test_the_help_says_that_the_public_line_is_confidential(self):
        self.assertRegex(self.succeed("help", "authority"), "public .* confidential")

    def test_links_to_an_authority_share_its_ledger(self):
        (self.folder / "link").symlink_to(self.path)
        self.succeed("credential", "new", "a", "--allow", "all", "--authority", self.folder / "link")
        self.assertIn("certificate a ", self.ledger.read_text())

    def test_an_unknown_name_needs_force_and_revoking_needs_an_agent(self):
        self.refuse(1, "check the name, or add --force", "revoke", "db-1", "--print")
        self.refuse(4, "add --print", "revoke", "db-1", "--force")
        self.assertNotIn("db-1", self.ledger.read_text())
        self.assertIn("revocation db-1 ", self.succeed("revoke", "db-1", "--print", "--force"))

    def test_keep_uses_the_serial_of_a_valid_credential_of_that_name(self):
        kept = self.folder / "kept"
        kept.write_text(self.issue())
        latest = self.issue()
        for keep, credential in ((kept, kept.read_text()), ("latest", latest)):
            code, revocation, err = self.call("revoke", "db-1", "--print", "--keep", keep)
            self.assertEqual((code, "warning: the ledger has another" in err), (0, keep == kept))
            self.assertEqual(number_of(revocation, "revocation"), number_of(credential, "certificate"))
        self.refuse(1, "already revoked", "revoke", "db-1", "--print", "--keep", kept)
        self.refuse(2, 'not of "db-2"', "revoke", "db-2", "--print", "--keep", kept)
        self.refuse(1, "knows a certificate", "revoke", "db-2", "--print", "--keep", "latest")
        self.path.write_text(SAMPLE)
        self.refuse(2, "another authority", "revoke", "db-1", "--print", "--keep", kept)


if __name__ == "__main__":
    unittest.main()
