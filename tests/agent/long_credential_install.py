"""`selkie credential install`, with and without a running agent."""

import json
import os
import signal
import subprocess
import unittest

import _status
from _agents import DEADLINE, _selkie, until
from _certified import Authority, CertifiedCase, install, until_joined, write_secret

USER = 54321  # of an agent that does not run as root


class Install(CertifiedCase):
    def setUp(self):
        super().setUp()
        self.path = self.folder / "db-1.credential"

    def install_offline(self, text, path=None, **options):
        return _selkie.run("credential", "install", "--file", path or self.path, input=text, **options)

    def test_the_first_credential_needs_no_agent(self):
        text = self.authority.text("db-1")
        self.assertIn("no agent is running", self.succeed(self.install_offline(text, umask=0)))
        self.assertEqual((self.path.read_text(), self.path.stat().st_mode & 0o777), (text, 0o600))
        self.assertEqual(self.start("db-1").json("info")["credential"]["name"], "db-1")

    def test_the_directory_may_be_named_like_a_key_as_dockers_volumes_are(self):
        text, volume = self.authority.text("db-1"), self.folder / (8 * "0123abcd") / "_data"
        volume.mkdir(parents=True)
        self.succeed(self.install_offline(text, volume / "credential"))
        self.assertEqual((volume / "credential").read_text(), text)
        self.refuse(self.install_offline(text, volume / (8 * "0123abcd")), "not its contents")

    def test_a_credential_works_as_editors_save_it(self):
        text, source = self.authority.text("db-1"), self.folder / "source"
        for encoding in ("utf-8-sig", "utf-8"):
            source.write_bytes(("# for db-1\n\n  " + text.strip()).replace("\n", " \r\n").encode(encoding))
            environment = {**os.environ, "SELKIE_CREDENTIAL": self.path}
            self.succeed(_selkie.run("credential", "install", source, env=environment))
            self.assertEqual(self.path.read_text(), text)

    def test_invalid_input_changes_nothing_and_is_not_repeated(self):
        text = self.authority.issue("db-1").read_text()
        for wrong, message in {
            "": "standard input is empty",
            self.authority.path.read_text(): "must stay off the members",
            text.replace(" all ", " owner "): "it was edited",
            self.ledger.read_text() * 2: "like a ledger",
            text[:100]: "standard input:1: secret",
        }.items():
            result = self.install_offline(wrong)
            self.refuse(result, message, 2)
            self.assertNotRegex(result[2], "[0-9a-f]{16}")
            self.assertEqual(self.path.read_text(), text)

    def test_other_files_are_not_replaced(self):
        for path in (self.key_file(), self.authority.path):
            before = path.read_text()
            self.refuse(self.install_offline(self.authority.text("db-1"), path), "is not a credential")
            self.assertEqual(path.read_text(), before)

    def test_a_running_agent_gets_the_credential_and_keeps_its_authorities(self):
        agent, new = self.start("db-1", "none"), Authority(self.folder, "new")
        first, inode = agent.json("info")["credential"], self.path.stat().st_ino
        self.path.chmod(0o644)
        self.assertIn("the agent has reloaded it", self.succeed(install(agent, new.public())))
        self.assertNotEqual(self.path.stat().st_ino, inode)
        self.assertEqual(self.path.stat().st_mode & 0o777, 0o640)
        second = agent.json("info")["credential"]
        self.assertEqual((second["serial"], len(second["trusted"])), (first["serial"], 2))
        text = new.text("db-1", "store-read")
        result = install(agent, text, "--json")
        self.assertTrue(json.loads(self.succeed(result))["in_use"])
        self.assertIn("kv changed: restart the agent", result[2])
        self.refuse(agent.run("kv", "list"), "restart the agent")
        third = agent.json("info")["credential"]
        self.assertEqual((third["rights"], third["trusted"]), ("store-read", second["trusted"]))
        self.assertEqual(len(self.path.read_text().splitlines()), 4)
        self.assertNotIn(text.split()[1][:32], agent.text())

    def test_the_credential_of_another_cluster_or_member_is_refused(self):
        agent, staging = self.start("db-1"), Authority(self.folder, "staging")
        until_joined(agent, self.start("db-2", join=agent))
        before = self.path.read_text()
        self.refuse(install(agent, staging.text("db-1")), "does not trust")
        self.refuse(self.install_offline(staging.text("db-1")), "does not trust")
        self.refuse(install(agent, self.authority.text("db-2")), "db-2 is another live member")
        self.assertEqual(self.path.read_text(), before)
        self.succeed(install(agent, self.authority.text("db-3")))

    def test_an_agent_with_a_key_gets_an_authority_and_then_a_credential(self):
        config = self.folder / "agent.conf"
        config.write_text(f"name db-1\nkey {self.key_file()}\n")
        agent = self.agents.start("--config", config)
        out = self.succeed(install(agent, self.authority.public(), "--file", self.path))
        self.assertIn(f"does not use it yet: it needs the setting `credential {self.path}`", out)
        config.write_text(f"{config.read_text()}credential {self.path}\n")
        self.succeed(agent.run("reload"))
        settings = config.read_text()
        config.write_text(f"credential {self.path}\nbind 0.0.0.0:0\n")
        for result in (agent.run("reload"), _selkie.run("validate", "--config", config)):
            self.assertIn("first install a credential", result[1] + result[2])
        config.write_text(settings)
        self.succeed(install(agent, self.authority.text("db-1")))
        self.assertEqual(agent.json("info")["credential"]["name"], "db-1")
        self.assertRegex(agent.text(), "added the certificate of db-1 from the authority \\w{16}, which allows all")

    def test_a_refused_credential_leaves_the_old_file_or_none(self):
        config = self.folder / "agent.conf"
        config.write_text(f"key {self.key_file()}\nservice db:5432\n")
        agent = self.agents.start("--config", config)
        config.write_text(f"{config.read_text()}credential {self.path}\n")
        self.refuse(install(agent, self.authority.text("db-1", "none"), "--file", self.path), "service:db")
        self.assertFalse(self.path.exists())
        self.succeed(install(agent, self.authority.text("db-1"), "--file", self.path))
        before = self.path.read_text()
        self.path.chmod(0o644)
        self.refuse(install(agent, self.authority.text("db-1", "service:web")), "service:db")
        self.assertEqual((self.path.read_text(), self.path.stat().st_mode & 0o777), (before, 0o644))
        self.assertNotIn("reload-failed", _status.findings(agent))

    def test_a_hangup_does_not_leave_a_refused_file(self):
        config = self.folder / "agent.conf"
        config.write_text("service db:5432\n")
        agent = self.start("db-1", "all", "--config", config)
        before, source = self.path.read_text(), self.authority.issue("db-1", "none", file="source")
        config.unlink()
        os.mkfifo(config)  # holds up the reload
        command = [_selkie.SELKIE, "credential", "install", source, "--socket", agent.socket]
        pipe = self.enterContext(config.open("r+b", buffering=0))  # a reload waits only if there is a writer
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
            until(lambda: self.path.read_text() != before or process.poll() is not None)
            process.send_signal(signal.SIGHUP)
            config.unlink()
            config.write_text("service db:5432\n")  # for the reload of the restored file
            pipe.write(b"service db:5432\n")
            pipe.close()
            process.wait(DEADLINE)
        self.assertEqual(self.path.read_text(), before)

    def test_a_revoked_credential_is_refused_with_and_without_an_agent(self):
        old, agent = self.authority.text("db-1"), self.start("db-1", "all", "--kv", "off")
        self.succeed(self.authority.revoke(agent, "db-1", "--keep", self.path))
        before = self.path.read_text()
        self.refuse(install(agent, old), "is revoked: issue a new one")
        self.succeed(agent.run("leave"))
        agent.exit_code()
        self.refuse(self.install_offline(old), "is revoked: issue a new one")
        self.assertEqual(self.path.read_text(), before)

    def test_a_revoked_agent_moves_to_a_new_authority(self):
        ops, new = self.start("ops-1"), Authority(self.folder, "new")
        agent = self.start("db-1", join=ops)
        until_joined(ops, agent)
        self.succeed(self.authority.revoke(ops, "db-1"))
        until(lambda: agent.json("info")["credential"]["revoked"], agent)
        self.succeed(install(ops, new.public()))
        self.refuse(install(agent, new.text("db-1")), "first install the output of `selkie authority public`")
        self.assertIn("now install a new credential", self.succeed(install(agent, new.public())))
        self.assertIn("the agent has reloaded it", self.succeed(install(agent, new.text("db-1"))))
        until_joined(ops, agent)

    def test_a_date_in_the_future_draws_a_warning(self):
        self.assertEqual(self.install_offline(self.authority.text("db-1"))[2], "")
        self.ledger.write_text(f"certificate db-1 {4102444800 * 10**6} all {'0' * 256}\n")
        self.refuse(self.install_offline(self.authority.text("db-1")), "dated 2100-01-01T00:00:00Z, in the future", 0)

    def make_state_directory(self):
        """As systemd makes it for the packaged unit."""
        if os.geteuid() != 0:
            self.skipTest("only root can install for another user")
        self.folder.chmod(0o755)
        directory = self.folder / "state"
        directory.mkdir(0o700)
        os.chown(directory, USER, USER)
        return directory

    def test_root_creates_the_file_for_the_owner_of_the_directory(self):
        path = self.make_state_directory() / "credential"
        for _ in range(2):
            self.succeed(self.install_offline(self.authority.text("db-1"), path))
            self.assertEqual((path.stat().st_uid, path.stat().st_gid, path.stat().st_mode & 0o777), (USER, USER, 0o600))

    def test_root_hands_over_a_file_that_it_has_created_there(self):
        path = write_secret(self.make_state_directory() / "credential", self.authority.public())
        self.succeed(self.install_offline(self.authority.text("db-1"), path))
        self.assertEqual(path.stat().st_uid, USER)

    def test_root_follows_no_link_of_that_user_to_a_file_of_root(self):
        path = self.make_state_directory() / "credential"
        path.symlink_to(self.path)
        os.lchown(path, USER, USER)
        self.refuse(self.install_offline(self.authority.text("db-1"), path), "Permission denied")
        self.assertFalse(self.path.exists())

    def test_in_a_directory_of_root_the_file_belongs_to_the_user_of_the_agent(self):
        state, config = self.make_state_directory(), self.folder / "agent.conf"
        config.write_text("name db-1\n")
        config.chmod(0o644)
        program = _selkie.copy_for_others(self.folder)
        flags = ("--socket", state / "sock", "--bind", "127.0.0.1:0", "--config", config)
        agent = self.enterContext(subprocess.Popen([program, "agent", *flags], user=USER, stdout=subprocess.DEVNULL))
        self.addCleanup(agent.kill)
        until(lambda: _selkie.run("info", *flags[:2])[0] == 0)
        write_secret(config, f"credential {self.path}\n").chmod(0o644)
        text = self.authority.text("db-1")
        result = _selkie.run("credential", "install", *flags[:2], "--file", self.path, input=text)
        self.assertIn("the agent has reloaded it", self.succeed(result))
        self.assertEqual((self.path.stat().st_uid, self.path.stat().st_mode & 0o777), (USER, 0o600))
        os.chown(self.path, 0, 0)
        self.path.chmod(0o644)  # as `sudo tee` leaves it
        self.succeed(_selkie.run("credential", "install", *flags[:2], input=self.authority.text("db-1")))
        self.assertEqual((self.path.stat().st_uid, self.path.stat().st_mode & 0o777), (USER, 0o640))


if __name__ == "__main__":
    unittest.main()
