"""The store of agents with credentials: rights, authors and endorsements."""

import json
import os
import pty
import select
import shutil
import subprocess
import unittest
import urllib.request

import _loopback
import _manual
from _agents import DEADLINE, _selkie, request, until
from _certified import CertifiedCase, until_joined


def kv(agent, *words, **options):
    return _selkie.run("kv", "--socket", agent.socket, *words, **options)


def entries(agent, *flags):
    status, output, errors = kv(agent, "list", "--json", *flags)
    assert status == 0, errors
    return {entry["key"]: entry for entry in json.loads(output)["entries"]}


def read_until(descriptor, text):
    output = ""
    while text not in output:
        assert select.select([descriptor], [], [], 60)[0], output
        output += os.read(descriptor, 4096).decode()
    return output


class StoreWithCredentials(CertifiedCase):
    def start_pair(self, rights, *flags):
        ops = self.start("ops", "all", *flags)
        web = self.start("web", rights, join=ops)
        until_joined(ops, web)
        return ops, web

    def watch(self, agent, *flags, stdout):
        watcher = self.enterContext(
            subprocess.Popen([_selkie.SELKIE, "kv", "watch", "--socket", agent.socket, *flags], stdout=stdout)
        )
        self.addCleanup(watcher.kill)
        return watcher

    def test_a_refused_write_names_the_right_and_changes_nothing(self):
        ops, web = self.start_pair("store:flags/*")
        self.succeed(kv(ops, "set", "--wait", "ban/1", "ssh"))
        self.succeed(kv(web, "set", "--wait", "flags/a", "on"))
        self.succeed(kv(web, "set", "--ephemeral", "members/web/load", "1"))
        self.refuse(kv(web, "set", "ban/1", "none"), "lacks the right store:ban/1")
        self.refuse(kv(web, "delete", "ban/1"), "lacks the right store:ban/1")
        for route, body in (
            ("set", {"key": "ban/1", "value": ""}),
            ("set", {"key": "ban/1", "value": "", "ephemeral": True}),
            ("delete", {"keys": ["flags/a", "ban/1"]}),
            ("import", {"entries": [{"key": "flags/a", "value": "off"}, {"key": "ban/1", "value": ""}]}),
        ):
            status, answer = request(web, "POST", f"kv/{route}", body)[:2]
            self.assertEqual(status, 403, answer)
            self.assertIn("store:ban/1", answer["error"])
        self.assertEqual(entries(web)["flags/a"]["value"], "on")

        blind = self.start("blind", "service:web", join=ops)
        code, _, err = kv(blind, "get", "flags/a")
        self.assertEqual((code, "lacks the right store-read" in err), (5, True), err)
        self.assertEqual(request(blind, "GET", "kv")[0], 403)

    def test_a_refused_change_of_a_prefix_changes_nothing_and_its_dry_run_fails_too(self):
        ops, web = self.start_pair("store:app/a/*")
        allowed = [{"key": f"app/a/{number}", "value": ""} for number in range(300)]  # more than one request
        self.succeed(kv(ops, "import", "--wait", "-", input=json.dumps([*allowed, {"key": "app/b/old", "value": ""}])))
        until(lambda: len(entries(web)) == 301, web)
        for words, key, missing in (
            (("import", "--replace", "app/a", "-"), "app/another", "app/another"),
            (("import", "--replace", "app/", "-"), "app/a/new", "app/b/old"),
            (("delete", "--prefix", "app/"), "", "app/b/old"),
        ):
            for flags in (("--dry-run",), ()):
                file = json.dumps([{"key": key, "value": ""}])
                self.refuse(kv(web, *words, *flags, input=file), f"lacks the right store:{missing}")
                self.assertEqual(len(entries(web)), 301)
        self.assertEqual(self.succeed(kv(web, "delete", "--prefix", "app/a/")), "deleted 300 entries\n")

    def test_only_readers_of_the_store_get_the_log_lines_with_its_keys(self):
        blind, reader, address = self.folder / "blind", self.folder / "reader", _loopback.free_address()
        sockets = "--client-socket", f"{blind} allow=service:web", "--client-socket", f"{reader} allow=store-read"
        ops, web = self.start_pair("store:*", *sockets, "--http", address)
        until(lambda: ops.json("info")["kv"]["synced"], ops)
        live = self.enterContext(urllib.request.urlopen(f"http://{address}/v1/events?last=100", timeout=DEADLINE))
        self.succeed(kv(web, "set", "--wait", "customers/acme", "1"))
        until(lambda: "customers/acme" in ops.text(), ops)
        for socket, sees_key in ((ops.socket, True), (reader, True), (blind, False)):
            log = self.succeed(_selkie.run("monitor", "--socket", socket, "--last", "100", "log"))
            self.assertEqual("customers/acme" in log, sees_key, socket)
        self.succeed(ops.run("event", "the-end"))
        while b"the-end" not in (line := live.readline()):
            self.assertRegex(line, b"^(?!.*customers/acme).*\n")

    def test_listings_watches_handlers_and_the_log_name_the_author(self):
        received = self.folder / "received"
        ops, web = self.start_pair("store:*", "--on", f"kv=/bin/sh -c 'cat >>{received}'")
        terminal, other_end = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, other_end)
        self.watch(ops, stdout=other_end)
        pipe = self.watch(ops, stdout=subprocess.PIPE).stdout.fileno()
        read_until(terminal, "synced")
        read_until(pipe, "synced\n")

        self.succeed(kv(web, "set", "--wait", "a", "top-secret"))
        read_until(terminal, "web: set a top-secret")
        self.assertEqual(read_until(pipe, "\n"), "set a top-secret\n")
        table = [line.split() for line in self.succeed(kv(ops, "list")).splitlines()]
        self.assertEqual(table, [["KEY", "MEMBER", "TTL", "AUTHOR", "VALUE"], ["a", "-", "-", "web", "top-secret"]])
        self.assertEqual(json.loads(self.succeed(kv(ops, "export")))["entries"], [{"key": "a", "value": "top-secret"}])
        listing = self.succeed(kv(ops, "list", "--json"))

        self.succeed(kv(web, "delete", "a"))
        read_until(terminal, "web: delete a")
        deleted = '{"kind":"delete","key":"a","ephemeral":false,"member":null,"author":"web"}'
        until(lambda: received.exists() and deleted in received.read_text(), ops)
        self.succeed(kv(ops, "import", "-", input=listing))
        self.assertEqual(entries(ops)["a"]["author"], "ops")

        many = [{"key": f"many/{i}", "value": "top-secret"} for i in range(200)]
        self.succeed(kv(ops, "import", "-", input=json.dumps(many)))
        until(lambda: "too many changes to log" in ops.text(), ops)
        self.assertIn("store: web set a", ops.text())
        self.assertIn("store: web deleted a", ops.text())
        self.assertLess(ops.text().count("store: ops set"), 45)
        self.assertNotIn("top-secret", ops.text())

    def test_orphans_are_listed_and_reach_new_members_once_they_are_endorsed(self):
        ops, web = self.start_pair("store:*")
        reader = self.start("reader", "store:many/0", join=ops)
        until_joined(ops, web, reader)
        self.succeed(kv(web, "import", "-", input=json.dumps([{"key": f"many/{i}", "value": "1"} for i in range(300)])))
        self.succeed(kv(web, "delete", "--wait", "gone"))
        self.succeed(kv(ops, "set", "--wait", "own", "1"))
        self.assertEqual(self.succeed(kv(ops, "endorse")), "no record needs an endorsement\n")
        page = request(ops, "POST", "kv/endorse", {"dry_run": True, "signer": "ops"})[1]
        self.assertEqual(([record["key"] for record in page["records"]], page["next"]), (["own"], None))
        for body in ({"after": 1}, {"signer": 1}, {"before": 1}, {"signer": "a", "before": "1"}, {"dry_run": 1}):
            self.assertEqual(request(ops, "POST", "kv/endorse", body)[0], 400)

        revocation = self.succeed(_selkie.run("revoke", "web", "--print", "--authority", self.authority.path))
        self.assertEqual(request(ops, "POST", "revoke", {"text": revocation})[0], 200)
        until(lambda: len(entries(reader, "--orphans")) == 300, reader)
        self.assertIn("web,orphan", kv(ops, "list", "--orphans")[1])
        self.assertIn("some deletes are orphans too", kv(ops, "list", "--orphans")[2])
        self.assertIn("selkie_kv_orphans 301\n", self.succeed(ops.run("stats", "--prometheus")))
        self.assertIn("would endorse the delete of gone by web\n", self.succeed(kv(ops, "endorse", "--dry-run")))
        newcomer = self.start("newcomer", "store-read", join=ops)
        self.assertEqual(list(entries(newcomer)), ["own"])
        until(lambda: len(request(newcomer, "GET", "agent")[1]["kv"]["orphan_holders"]) == 2, newcomer)
        for action in "export", "endorse":
            status, _, errors = kv(newcomer, action)
            self.assertEqual(status, 0, errors)
            self.assertRegex(errors, r"warning: (ops|reader) \(and 1 more\) has orphans")

        result = kv(reader, "endorse", "--wait")
        self.refuse(result, "lacks the right for 300 of the records")
        self.refuse(result, "set or delete these keys there")
        self.assertIn("endorsed many/0 by web\nmay not endorse many/1 by web\n", result[1])
        self.assertEqual(len(json.loads(self.succeed(kv(ops, "endorse", "--wait", "--json")))["records"]), 300)
        for line in _manual.block("docs/kv.md", "selkie kv list --orphans").splitlines():
            self.assertIn(self.succeed(kv(ops, *line.split()[2:])), ("", "no record needs an endorsement\n"))
        self.assertEqual(len(entries(newcomer)), 301)
        self.assertEqual(entries(reader, "--orphans"), {})
        self.assertIn("web,endorser=ops", self.succeed(kv(newcomer, "list", "many/1")))

    def rebuild_the_only_writer(self, *flags):
        holder = self.start("db", "store-read", *flags)
        ops = self.start("ops", "all", join=holder)
        until_joined(holder, ops)
        self.succeed(kv(ops, "set", "--wait", "config", "1"))
        self.succeed(ops.run("leave"))
        ops.exit_code()
        revocation = self.succeed(_selkie.run("revoke", "ops", "--print", "--authority", self.authority.path))
        revoke = ("revoke", "--import", "--socket", holder.socket)
        recovery = "`selkie kv merge FILE` with a copy of that member's --kv-file, and then `selkie kv endorse`"
        self.refuse(_selkie.run(*revoke, input=revocation), recovery)
        self.assertIn(recovery, self.succeed(_selkie.run(*revoke, "--force", input=revocation)))
        rebuilt = self.start("ops-2", "all", join=holder)
        for action in "export", "endorse":
            result = kv(rebuilt, action)
            self.refuse(result, "is not synced: it is empty, and db has orphans")
            self.refuse(result, recovery)
        until(lambda: request(rebuilt, "GET", "targets")[0] == 200, rebuilt)
        return holder, rebuilt

    def check_recovery(self, holder, rebuilt):
        until(lambda: not request(rebuilt, "GET", "agent")[1]["kv"]["orphan_holders"], rebuilt)
        self.assertEqual(kv(rebuilt, "export")[::2], (0, ""))
        self.assertEqual(list(entries(self.start("new", "store-read", join=holder))), ["config"])

    def test_a_rebuilt_writer_recovers_its_entries_from_the_file_of_a_reader(self):
        holder, rebuilt = self.rebuild_the_only_writer("--kv-file", self.folder / "kv")
        shutil.copy(self.folder / "kv", self.folder / "kv.copy")
        for line in _manual.block("docs/troubleshooting.md", "selkie kv merge").chain:
            self.succeed(kv(rebuilt, *line.replace("/var/lib/selkie", str(self.folder)).split()[2:]))
        self.check_recovery(holder, rebuilt)

    def test_a_rebuilt_writer_recovers_its_entries_from_the_export_of_a_reader(self):
        holder, rebuilt = self.rebuild_the_only_writer()
        self.succeed(kv(rebuilt, "import", "--stale", "-", input=self.succeed(kv(holder, "export"))))
        self.check_recovery(holder, rebuilt)

    def test_an_agent_without_a_certificate_cannot_endorse(self):
        self.refuse(kv(self.agents.start(), "endorse"), "no certificate")

    def test_a_merge_of_unsigned_records_names_the_missing_right(self):
        plain = self.agents.start("--kv-file", self.folder / "unsigned")
        self.succeed(kv(plain, "set", "ban/1", "ssh"))
        self.succeed(plain.run("leave"))
        plain.exit_code()
        self.refuse(kv(self.start("web", "store:flags/*"), "merge", self.folder / "unsigned"), "right store:ban/1")


if __name__ == "__main__":
    unittest.main()
