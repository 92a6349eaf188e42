"""An agent loses no revocation while it does not trust the authority, however it came by its file of revocations."""

import json
import pathlib
import unittest

import _stalled_disk
from _agents import Connection, request, until
from _certified import Authority, CertifiedCase, revoked_names
from _credentials import write_secret


def setUpModule():
    global STALLED_DISK
    STALLED_DISK = _stalled_disk.build()


class FromTheStart(CertifiedCase):
    STARTS_WITH_CREDENTIAL = True

    def setUp(self):
        super().setUp()
        self.other = Authority(self.folder, "other")
        self.texts = {authority: authority.text("one") for authority in (self.authority, self.other)}
        self.credential, self.config = self.folder / "credential", self.folder / "agent.conf"
        self.file = self.folder.resolve() / "credential.revocations"
        self.key = f"key {self.key_file()}\n"
        self.configure(self.authority)
        if not self.STARTS_WITH_CREDENTIAL:
            self.config.write_text(self.key)
        variables = _stalled_disk.environment(STALLED_DISK, self.file)
        self.agent = self.agents.start("--name", "one", "--config", self.config, environment=variables)
        self.trust(self.authority)

    def configure(self, authority, more=""):
        write_secret(self.credential, self.texts[authority])
        self.config.write_text(f"{self.key}credential {self.credential}\n{more}")

    def trust(self, authority):
        self.configure(authority)
        self.succeed(self.agent.run("reload", "--force"))

    def revoke(self, authority, name, waits=True):
        line = authority.revocation(name)
        if waits:
            self.assertEqual(request(self.agent, "POST", "revoke", {"text": line})[0], 200)
        else:
            connection = Connection(self.agent)
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/revoke", json.dumps({"text": line}))
            until(lambda: name in revoked_names(self.agent), self.agent)
        return line

    def until_file_has(self, *lines):
        until(self.file.is_file, self.agent)
        until(lambda: sorted(self.file.read_text().splitlines(True)) == sorted(lines), self.agent)

    def test_the_lines_of_an_authority_stay_while_another_is_trusted(self):
        first = self.revoke(self.authority, "first")
        self.trust(self.other)
        second = self.revoke(self.other, "second")
        self.trust(self.authority)
        self.assertEqual(revoked_names(self.agent), ["first"])
        self.until_file_has(first, second)

    def test_a_line_that_could_not_be_written_is_kept(self):
        self.file.mkdir()
        first = self.revoke(self.authority, "first")
        self.trust(self.other)
        self.trust(self.authority)
        self.assertEqual(revoked_names(self.agent), ["first"])
        self.trust(self.other)
        self.file.rmdir()
        self.trust(self.other)  # a reload retries at once
        self.until_file_has(first)

    def test_a_line_that_waits_for_the_disk_is_kept(self):
        gate = pathlib.Path(f"{self.file}.gate")
        gate.touch()
        self.addCleanup(gate.unlink, missing_ok=True)
        lines = [self.revoke(self.authority, name, waits=False) for name in ("first", "second")]
        until(pathlib.Path(f"{self.file}.reached").exists, self.agent)
        self.trust(self.other)
        self.trust(self.authority)
        self.assertEqual(revoked_names(self.agent), ["first", "second"])
        self.assertIn("selkie_revocations_file_failing 1\n", self.succeed(self.agent.run("stats", "--prometheus")))
        gate.unlink()
        self.until_file_has(*lines)

    def test_a_reload_to_another_authority_that_fails_keeps_the_revocations(self):
        self.revoke(self.authority, "first")
        self.configure(self.other, "".join(f"tag {key}={'x' * 200}\n" for key in "abcd"))
        self.refuse(self.agent.run("reload", "--force"), "bytes")
        self.assertEqual(revoked_names(self.agent), ["first"])


class AfterAReload(FromTheStart):
    STARTS_WITH_CREDENTIAL = False


if __name__ == "__main__":
    unittest.main()
