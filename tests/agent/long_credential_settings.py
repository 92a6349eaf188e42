"""The setting `credential`: its file, the defaults that follow from it, and what the agent refuses."""

import socket
import unittest

import _agents
from _agents import _selkie, request, until
from _credentials import Authority, write_secret


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        self.authority = Authority(self.folder)
        self.config = self.folder / "agent.conf"

    def start(self, name, rights, settings=""):
        self.file = self.authority.issue(name, rights)
        self.configure(settings)
        return self.agents.start("--config", self.config)

    def configure(self, settings):
        self.config.write_text(f"credential {self.file}\n{settings}\n")

    def refusal(self, *flags):
        """What `selkie validate` prints, which takes the steps of a start."""
        code, out, err = _selkie.run("validate", "--bind", "127.0.0.1:0", "--socket", self.folder / "s", *flags)
        self.assertNotEqual(code, 0, flags)
        return out + err


class KeyOff(Case):
    def test_it_overrides_the_key_of_an_earlier_file(self):
        key = write_secret(self.folder / "cluster.key", _selkie.run("keygen")[1])
        packaged = write_secret(self.folder / "packaged.conf", f"key {key}\n")
        self.file = self.authority.issue("db-1", "none")
        self.configure("")
        agent = self.agents.start("--config", packaged, "--config", self.config)
        for settings, trusts_key in (("key off", False), ("", True)):
            self.configure(settings)
            self.assertEqual(agent.run("reload")[0], 0)
            self.assertEqual(agent.json("info")["credential"]["trusts_key"], trusts_key)

    def test_it_never_leaves_the_packets_in_plaintext(self):
        self.config.write_text("key off\n")
        self.assertIn("agent.conf:1: --key off needs", self.refusal("--trusted-network", "--config", self.config))


class File(Case):
    def test_a_variable_names_a_file_from_windows(self):
        text = self.authority.text("db-1", "service:db")
        file = write_secret(self.folder / "db.credential", "")
        file.write_bytes(text.replace("\n", "\r\n").encode("utf-8-sig"))
        file.chmod(0o644)
        agent = self.agents.start(environment={"SELKIE_CREDENTIAL": str(file)})
        info = agent.json("info")
        self.assertEqual((info["name"], info["encrypted"], info["kv"]), ("db-1", True, None))
        self.assertEqual(info["credential"]["file"], str(file.resolve()))
        self.assertRegex(agent.run("info")[1], r"credential +db-1, allows service:db\n")
        self.assertIn("restrict it with chmod 600", agent.text())

    def test_no_error_repeats_a_secret(self):
        text = self.authority.text("*.web")
        secret = text.split("secret ")[1].split()[0]
        damaged = write_secret(self.folder / "damaged", f"secret {secret}0\n")
        self.assertIn(f"{damaged}:1: secret: expected", self.refusal("--credential", damaged))
        pasted = write_secret(self.folder / "pasted.conf", text)
        for words in (text,), (text * 3,), (secret,), (damaged,), (damaged, "--config", pasted):
            self.assertNotIn(secret[:16], self.refusal("--credential", *words))
        self.assertIn("one file is expected", _selkie.run("agent", "--credential", *text.split())[2])

    def test_a_failed_reload_does_not_log_a_misplaced_token(self):
        agent = self.start("db-1", "all")
        for setting in "http-token", "http-view-token", "credential":
            self.configure(f"{setting} 0123456789abcdef0123")
            self.assertIn(f"{self.config}:2: --{setting}: No such file", agent.run("reload")[2])
        self.assertNotIn("0123456789abcdef", agent.text())

    def test_revocations_have_a_place_with_and_without_a_snapshot(self):
        file = self.authority.issue("db-1")
        for flags, name in (
            ((), "db-1.credential.revocations"),
            (("--snapshot", self.folder / "snapshot"), "snapshot.revocations"),
            (("--revocations-file", self.folder / "missing/file"), "missing/file"),
        ):
            agent = self.agents.start("--credential", file, *flags)
            self.assertTrue(agent.json("info")["credential"]["revocations_file"].endswith(f"/{name}"))
            self.assertEqual("A restart will lose the revocations" in agent.text(), name == "missing/file")
        self.assertIn("for another setting", self.refusal("--credential", file, "--revocations-file", file))


class Settings(Case):
    def test_a_member_of_a_group_takes_the_first_label_of_its_host_name(self):
        file = self.authority.issue("*.web", "service:web")
        label = socket.gethostname().split(".")[0].lower()
        for flags, name in ((), f"{label}.web"), (("--name", "a"), "a.web"), (("--name", "b.web"), "b.web"):
            self.assertEqual(self.agents.start("--credential", file, *flags).json("info")["name"], name)
        self.assertIn("the credential is for *.web", self.refusal("--credential", file, "--name", "a.db"))

    def test_a_setting_beyond_the_credential_fails_the_start_and_the_reload(self):
        agent = self.start("web-1", "service:web,tag:zone=*")
        for setting, message in {
            "name db-1": "the credential is for web-1",
            "service db:5432": "lacks the right service:db",
            "tag role=db": "lacks the right tag:role=db",
            "election db quorum=1": "lacks the right vote:db",
            "kv on": "lacks the right store-read",
            "on kv:a=/bin/true": "lacks the right store-read",
            "unencrypted accept": "only while it has --key",
        }.items():
            self.configure(f"{setting}\nservice web:80\ntag zone=a")
            status, answer = request(agent, "POST", "reload")
            self.assertEqual(status, 403, answer)
            for text in answer["error"], self.refusal("--config", self.config):
                self.assertIn(message, text)
                self.assertIn(f"{self.config}:2: ", text)
        self.assertEqual(agent.json("members")["members"][0]["services"], [])

    def test_one_reload_exchanges_the_rights_and_the_settings(self):
        agent = self.start("a", "service:a,tag:x=1,vote:a", "service a:1\ntag x=1\nelection a quorum=2")
        self.authority.issue("a", "service:b,tag:x=2,vote:b")
        self.configure("service b:1\ntag x=2\nelection b quorum=2")
        self.assertEqual(request(agent, "POST", "reload"), (200, {"waiting_for_restart": [], "warnings": []}))
        member = agent.json("members")["members"][0]
        self.assertEqual((member["tags"], [each["id"] for each in member["services"]]), ({"x": "2"}, ["b:1"]))

    def test_a_registration_beyond_the_new_rights_rolls_the_reload_back(self):
        agent = self.start("a", "service:*,tag:x=1", "service a:1\ntag x=1")
        self.assertEqual(request(agent, "POST", "register", {"service": "db:1"})[0], 200)
        self.authority.issue("a", "service:b")
        self.configure("service b:1")
        self.assertIn("lacks the right service:db", agent.run("reload")[2])
        member = agent.json("members")["members"][0]
        self.assertEqual((member["tags"], {each["id"] for each in member["services"]}), ({"x": "1"}, {"a:1", "db:1"}))
        self.assertEqual(agent.json("info")["credential"]["rights"], "service:*,tag:x=1")

    def test_a_reload_cannot_leave_the_agent_without_a_key_and_a_credential(self):
        agent = self.start("a", "all")
        self.config.write_text("tag a=b\n")
        self.assertIn("add --key", agent.run("reload", "--force")[2])
        self.assertEqual(request(agent, "POST", "reload", {"force": "yes"})[0], 400)


class Refusals(Case):
    def test_each_route_and_command_names_the_right_that_it_lacks(self):
        voter = self.agents.start("--credential", self.authority.issue("db-1"), "--election", "db quorum=1")
        web = self.start("web-1", "service:web,store-read", f"join {voter.address}")
        until(lambda: request(web, "GET", "leader?election=db")[1].get("leader"), web)
        run = {"name": "backup", "id": "0123456789abcdef", "started_ms": 1}
        for method, route, body, right in (
            ("POST", "event", {"name": "deploy"}, "event:deploy"),
            ("POST", "query", {"name": "load"}, "event:load"),
            ("PATCH", "tags", {"role": "db"}, "tag:role=db"),
            ("POST", "register", {"service": "db:5432"}, "service:db"),
            ("POST", "deregister", {"service": "db"}, "service:db"),
            ("POST", "deregister", {"service": "db", "lost": True}, "service:db"),
            ("POST", "transfer", {"election": "db"}, "operate"),
            ("POST", "raise-term", {"election": "db", "term": 9}, "operate"),
            ("POST", "jobs/announce", {"name": "backup"}, "job:backup"),
            ("POST", "jobs/call?key=backup", run, "job:backup"),
            ("POST", "jobs/start", run, "job:backup"),
            ("POST", "jobs/forget", {"name": "backup", "stale": True}, "job:backup"),
            ("GET", "reachability?from=all", None, "operate"),
        ):
            with self.subTest(route):
                status, answer = request(web, method, route, body)
                self.assertEqual(status, 403, answer)
                self.assertRegex(answer["error"], f"lacks the right {right}$")
        mark = self.folder / "ran"
        for words, message in (
            (("run", "--one", "backup", "touch", mark), "backup does not run: .* lacks the right job:backup"),
            (("register", "db:5432", "--", "touch", mark), "lacks the right service:db"),
            (("keys",), "no shared key to rotate"),
        ):
            with self.subTest(words[0]):
                code, _, err = web.run(*words)
                self.assertEqual((code, mark.exists()), (1, False), err)
                self.assertRegex(err, message)
        for action in ((), ("use", "5d1f"), ("remove", "5d1f")):
            self.assertEqual(voter.run("keys", *action)[2].count("no shared key"), 1, action)


if __name__ == "__main__":
    unittest.main()
