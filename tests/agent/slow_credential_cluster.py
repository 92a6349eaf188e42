"""Agents with credentials: restricted and revoked members, and the passes of a migration."""

import signal
import unittest
import urllib.error
import urllib.request

import _agents
import _dns
from _agents import _selkie, request, until
from _credentials import Authority, write_secret
from _loopback import free_address

HANDLER = '#!/bin/sh\necho "$SELKIE_EVENT $SELKIE_CERTIFIED_NAME" >>"$0.out"\n'


def members(agent):
    return {each["name"]: each for each in agent.json("members")["members"] if each["status"] == "alive"}


def health(agent):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://{agent.json('info')['http']}/healthz") as response:
            return response.status
    except urllib.error.HTTPError as error:
        with error:
            return error.code


class Case(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.folder = self.agents.folder
        self.authority = Authority(self.folder)

    def start(self, name, rights, *flags, **options):
        file = self.authority.issue(name, rights)
        return self.agents.start("--profile", "local", "--credential", file, *flags, **options)

    def stop(self, agent):
        agent.signal(signal.SIGKILL)
        agent.exit_code()

    def import_revocation(self, agent, name):
        code, line, err = _selkie.run("revoke", name, "--print", "--authority", self.authority.path)
        self.assertEqual(code, 0, err)
        _selkie.run("revoke", "--import", "--force", "--socket", agent.socket, input=line)


class Restricted(Case):
    def test_a_member_with_one_service_works_and_logs_no_problem(self):
        ops = self.start("ops", "all", "--propagation-every", "1s")
        flags = "--name", "a", "--service", "web:80", "--dns", "127.0.0.1:0", "--propagation-every", "1s"
        web = self.start("*.web", "service:web", *flags, join=ops)
        self.assertEqual(until(lambda: members(ops).get("a.web"), ops)["certified_name"], "*.web")
        self.assertRegex(ops.run("members")[1], r"CREDENTIAL\n(.*\n)*a\.web .* \*\.web\n")
        self.assertIn(", credential *.web", ops.run("why", "a.web")[1])
        until(lambda: _dns.ask(web.json("info")["dns"][0], "web.service.selkie") == ("NOERROR", 1), web)
        for words in ("drain", "web"), ("undrain", "web"), ("drain", "--all"), ("undrain", "--all"):
            self.assertEqual(web.run(*words)[0], 0, words)
        self.assertEqual(request(web, "POST", "register", {"service": "web:81", "ttl_s": 1})[0], 200)
        until(lambda: "its TTL has expired" in web.text(), web)
        until(lambda: web.json("info")["propagation"]["latest"], web)
        self.assertEqual(ops.run("run", "--one", "backup", "echo", "here")[:2], (0, "here\n"))
        for agent in ops, web:
            self.assertNotRegex(agent.text(), "(?i)error|right|refused")

    def test_a_job_needs_only_its_own_right(self):
        ops = self.start("ops", "store-read")
        worker = self.start("worker", "job:backup", join=ops)
        until(lambda: "ops" in members(worker), worker)
        self.assertEqual(worker.run("run", "--one", "backup", "--no-overlap", "echo", "here"), (0, "here\n", ""))
        until(lambda: [job["state"] for job in request(ops, "GET", "jobs")[1]["jobs"]] == ["succeeded"], ops)

    def test_handlers_monitors_and_the_log_get_the_certified_name(self):
        handler = self.folder / "handler"
        handler.write_text(HANDLER)
        handler.chmod(0o700)
        web = self.start("web-1", "none", "--on", f"event={handler}", "--on", f"query={handler}")
        ops = self.start("ops", "event:*", join=web)
        until(lambda: "ops" in members(web) and "web-1" in members(ops), web, ops)
        for words in ("event", "deploy"), ("query", "load", "--name", "web-1"):
            code, out, err = ops.run(*words)
            self.assertEqual(code, 0, out + err)
        out = self.folder / "handler.out"
        until(lambda: out.exists() and sorted(out.read_text().splitlines()) == ["event ops", "query ops"], web)
        for text in web.text(), web.run("monitor", "--last", "50")[1]:
            self.assertRegex(text, "event deploy.*, signed by ops\n")
            self.assertRegex(text, "query load.*, signed by ops\n")

    def test_why_names_the_peer_that_reported_a_change(self):
        ops = self.start("ops", "none")
        web = self.start("web-1", "none", join=ops)
        until(lambda: "web-1" in members(ops), ops)
        self.assertEqual(web.run("leave")[0], 0)
        ops.until_prints("member-left .*, first reported by web-1\n", "why", "web-1")

    def test_info_counts_a_refused_peer(self):
        ops = self.start("ops", "all")
        self.import_revocation(ops, self.authority.issue("old").stem)
        self.agents.start("--credential", self.folder / "old.credential", join=ops)
        ops.until_prints("refused handshakes: [1-9]", "info")
        self.assertEqual(list(members(ops)), ["ops"])


class Revoked(Case):
    FLAGS = "--service", "db:1", "--election", "db quorum=1", "--dns", "127.0.0.1:0", "--http", "127.0.0.1:0"

    def state(self, agent):
        leader = request(agent, "GET", "leader?election=db")[1].get("leader")
        code, _, err = agent.run("run", "--one", "backup", "true")
        answer = _dns.ask(agent.json("info")["dns"][0], "db.service.selkie")[0]
        return health(agent), leader is not None, code, "is revoked" in err, answer

    def test_a_revoked_agent_stops_its_work_until_it_has_a_new_credential(self):
        working, revoked = (200, True, 0, False, "NOERROR"), (503, False, 1, True, "SERVFAIL")
        ops = self.start("ops", "store-read")
        db = self.start("db-1", "service:db,vote:db,job:backup", *self.FLAGS, join=ops)
        until(lambda: self.state(db) == working and "db-1" in members(ops), db)
        self.import_revocation(ops, "db-1")
        until(lambda: self.state(db) == revoked, db)
        self.assertRegex(ops.run("members")[1], r"db-1 .* left .* db-1, revoked\n")
        self.assertIn("revoked", db.run("leader", "--all")[1])
        self.assertIn("revoked: install a new one", db.run("info")[1])
        self.assertEqual(db.text().count("answers DNS with SERVFAIL"), 1)
        self.stop(db)
        file = self.folder / "db-1.credential"
        db = self.agents.start("--profile", "local", "--credential", file, *self.FLAGS, name="again", join=ops)
        self.assertIn("answers DNS with SERVFAIL", db.text())
        self.assertEqual(self.state(db), revoked)
        self.assertEqual(request(db, "POST", "register", {"service": "db:2"})[0], 403)
        self.assertEqual(db.run("reload")[0], 0)
        self.authority.issue("db-1", "service:db,vote:db,job:backup")
        self.assertEqual(db.run("reload")[0], 0)
        until(lambda: self.state(db) == working and "db-1" in members(ops), db, ops)


class Migration(Case):
    def setUp(self):
        super().setUp()
        self.key = f"key {write_secret(self.folder / 'cluster.key', _selkie.run('keygen')[1])}\n"
        self.ops = self.start_with_key("ops", "name ops\n")
        self.web = self.start_with_key("web", "name a\nservice web:80\n", join=self.ops)
        self.until_signed({"ops": None, "a": None})
        self.assertEqual(self.ops.run("kv", "set", "flag", "on")[0], 0)

    def start_with_key(self, name, settings, **options):
        config = self.folder / f"{name}.conf"
        config.write_text(settings + self.key)
        agent = self.agents.start("--profile", "local", "--config", config, name=name, bind=free_address(), **options)
        agent.config, agent.settings, agent.file = config, settings, self.folder / f"{name}.credential"
        return agent

    def reload(self, agent, credential, key, **body):
        """Returns the status and the error."""
        write_secret(agent.file, credential)
        agent.config.write_text(agent.settings + key + (f"credential {agent.file}\n" if credential else ""))
        status, answer = request(agent, "POST", "reload", body)
        loses_group = agent is self.web and not credential  # a.web becomes a again
        self.assertEqual(answer.get("waiting_for_restart", []), ["name"] if loses_group else [])
        return status, answer.get("error")

    def refuse(self, agent, credential, key, message):
        status, error = self.reload(agent, credential, key)
        self.assertEqual(status, 409, error)
        self.assertIn(message, error)

    def until_signed(self, expected, trusts_key=None):
        """Waits until both agents see these certified names."""

        def has_arrived(agent):
            seen = {name: (each.get("certified_name"), each.get("trusts_key")) for name, each in members(agent).items()}
            return seen == {name: (certified, certified and trusts_key) for name, certified in expected.items()}

        until(lambda: has_arrived(self.ops) and has_arrived(self.web), self.ops, self.web)

    def test_three_passes_and_the_rollback_need_only_reloads(self):
        done = 200, None
        texts = {self.ops: self.authority.text("ops"), self.web: self.authority.text("*.web", "service:web")}
        for agent in texts:
            self.assertEqual(self.reload(agent, self.authority.public(), self.key), done)
        self.assertEqual(self.reload(self.ops, texts[self.ops], self.key), done)
        self.refuse(self.ops, texts[self.ops], "", "has no credential")
        self.assertEqual(self.reload(self.web, texts[self.web], self.key), done)
        self.until_signed({"ops": "ops", "a.web": "*.web"}, trusts_key=True)
        self.assertIn("*.web, trusts the key", self.ops.run("members")[1])
        self.assertEqual(request(self.web, "GET", "kv/get?key=flag")[0], 403)
        self.refuse(self.ops, texts[self.ops], "", "1 record of the store")
        self.assertEqual(self.ops.run("kv", "endorse")[0], 0)
        for agent, text in texts.items():
            self.assertEqual(self.reload(agent, text, ""), done)
        self.until_signed({"ops": "ops", "a.web": "*.web"}, trusts_key=False)

        self.refuse(self.ops, "", self.key, "does not have the key")
        for agent, text in texts.items():
            self.assertEqual(self.reload(agent, text, self.key), done)
        self.until_signed({"ops": "ops", "a.web": "*.web"}, trusts_key=True)
        for agent in texts:
            self.assertEqual(self.reload(agent, "", self.key), done)
        self.until_signed({"ops": None, "a.web": None})
        self.assertEqual(self.ops.run("kv", "get", "flag")[1].strip(), "on")
        self.assertNotIn(" failed", self.ops.text().replace("reload failed", ""))

    def test_only_force_removes_an_authority_that_a_member_needs(self):
        old = {self.ops: self.authority.text("ops"), self.web: self.authority.text("*.web", "service:web")}
        other = Authority(self.folder, "other")
        for lines in lambda agent: "", old.get:
            for agent in old:
                text = lines(agent) + self.authority.public() + other.public()
                self.assertEqual(self.reload(agent, text, self.key), (200, None))
        self.until_signed({"ops": "ops", "a.web": "*.web"}, trusts_key=True)
        new = other.text("ops")
        self.refuse(self.ops, new, "", "an authority that would no longer be trusted")
        self.ops.signal(signal.SIGHUP)
        until(lambda: self.ops.text().count("reload failed") == 2, self.ops)
        self.assertEqual(self.ops.run("reload", "--force")[0], 0)
        until(lambda: list(members(self.ops)) == ["ops"], self.ops)

    def test_a_revocation_outlasts_a_rollback_on_an_agent_that_started_with_only_a_key(self):
        self.stop(self.web)
        text = self.authority.text("ops")
        self.assertEqual(self.reload(self.ops, text, self.key), (200, None))
        self.import_revocation(self.ops, "ops")
        self.assertIn("revocation ops ", (self.folder / "ops.credential.revocations").read_text())
        (self.folder / "ops.credential.revocations").unlink()
        self.assertEqual(self.reload(self.ops, "", self.key), (200, None))
        self.assertEqual(self.reload(self.ops, self.authority.public(), self.key), (200, None))
        self.assertIn("is revoked", self.reload(self.ops, text, self.key)[1])

    def test_a_revocation_that_is_not_written_yet_outlasts_a_rollback(self):
        self.stop(self.web)
        text = self.authority.text("ops")
        self.assertEqual(self.reload(self.ops, text, self.key), (200, None))
        (self.folder / "ops.credential.revocations").mkdir()
        self.import_revocation(self.ops, "ops")
        self.assertEqual(self.reload(self.ops, "", self.key), (200, None))
        self.assertEqual(self.reload(self.ops, self.authority.public(), self.key), (200, None))
        self.assertIn("is revoked", self.reload(self.ops, text, self.key)[1])


if __name__ == "__main__":
    unittest.main()
