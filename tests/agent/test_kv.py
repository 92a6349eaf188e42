"""`selkie kv` and /v1/kv in a cluster of two: reading, writing, watching, limits, and export and import."""

import base64
import http.client
import json
import os
import pty
import resource
import socket
import subprocess
import types
import unittest

import _agents
import _kv
from _agents import DEADLINE, until
from _kv import entries, post, put, request, run, values

TOKEN = "0123456789abcdef"
BINARY = bytes(range(256)) * 64  # as large as a value can be
HOSTILE = "a\x1b[2J\nb\u202e\x9b"


def setUpModule():
    global agents, one, two
    agents = unittest.enterModuleContext(_agents.Agents())
    (agents.folder / "token").write_text(TOKEN)
    flags = ("--http", "127.0.0.1:0", "--kv-size", "1MiB", "--failed-after", "1m")
    one = agents.start("--name", "one", *flags)
    two = agents.start("--name", "two", *flags, "--http-token", agents.folder / "token", join=one)
    _kv.until_synced(one, two)


class Case(unittest.TestCase):
    def assertRefused(self, result, code, message):
        self.assertEqual(result[:2], (code, b""), result[2])
        self.assertIn(message, result[2])


class Commands(Case):
    def test_a_confirmed_write_is_on_the_other_member(self):
        self.assertEqual(run(one, "set", "--wait", "flags/checkout", "on"), (0, b"", ""))
        self.assertEqual(run(two, "get", "flags/checkout"), (0, b"on", ""))
        entry = {"key": "flags/checkout", "value": "on", "ttl_s": None, "ephemeral": False, "member": None}
        self.assertEqual(json.loads(run(two, "get", "--json", "flags/checkout")[1]), entry)
        self.assertEqual(run(two, "delete", "--wait", "flags/checkout"), (0, b"", ""))
        self.assertRefused(run(one, "get", "flags/checkout"), 1, 'the key "flags/checkout" does not exist')
        post(one, "delete", key="flags/checkout")

    def test_values_are_bytes_and_keys_are_any_text(self):
        key = "bytes/../ \u00e4?a=b&c+%41#"
        for value in (BINARY, b"\x01" * len(BINARY), b"", b"line\n"):
            self.assertEqual(run(one, "set", key, "-", data=value)[0], 0)
            self.assertEqual(run(one, "get", key)[:2], (0, value))
        self.assertEqual(values(one, "bytes/"), {key: "line\n"})
        self.assertEqual(run(one, "set", "--", "offset", "-5")[0], 0)
        self.assertEqual(values(one, "offset"), {"offset": "-5"})

    def test_only_values_that_are_not_text_are_in_base64(self):
        for number, value in enumerate((b"\xff", b"a\0b", "\u00e4".encode())):
            post(one, "set", key=f"base64/{number}", value_base64=base64.b64encode(value).decode())
        found = [(entry.get("value"), entry.get("value_base64")) for entry in entries(one, "base64/")]
        self.assertEqual(found, [(None, "/w=="), (None, "YQBi"), ("\u00e4", None)])

    def test_a_ttl_deletes_the_entry_everywhere_unless_a_write_removes_it(self):
        self.assertEqual(run(one, "set", "--ttl", "3650d", "ttl/long", "x")[0], 0)
        self.assertTrue(0 <= 3650 * 86400 - entries(one, "ttl/long")[0]["ttl_s"] < DEADLINE)
        put(one, "ttl/long", "y")
        put(one, "ttl/short", "x", ttl_s=0.2, wait=True)
        until(lambda: values(one, "ttl/") == values(two, "ttl/") == {"ttl/long": "y"})
        self.assertIsNone(entries(two, "ttl/long")[0]["ttl_s"])

    def test_ephemeral_entries_belong_to_their_members(self):
        self.assertEqual(run(one, "set", "--ephemeral", "--wait", "room/a", "1")[0], 0)
        put(two, "room/a", "2", ephemeral=True, wait=True)
        self.assertRefused(run(one, "get", "room/a"), 1, "has only ephemeral entries")
        self.assertRefused(run(one, "delete", "room/a"), 0, "has only ephemeral entries")
        put(one, "room/a", "shared")
        until(lambda: all(entry["member"]["name"] for entry in entries(one, "room/")[1:]))
        rows = [line.split() for line in run(one, "list", "room/")[1].decode().splitlines()]
        self.assertEqual(rows[:2], [["KEY", "MEMBER", "TTL", "VALUE"], ["room/a", "-", "-", "shared"]])
        self.assertEqual(sorted(rows[2:]), [["room/a", "one", "-", "1"], ["room/a", "two", "-", "2"]])
        self.assertEqual(json.loads(run(one, "export", "room/")[1])["entries"], [{"key": "room/a", "value": "shared"}])
        self.assertEqual(run(one, "delete", "--ephemeral", "--wait", "room/a")[0], 0)
        self.assertEqual([entry["value"] for entry in entries(two, "room/")], ["shared", "2"])

    def test_a_listing_of_many_chunks_is_sorted_and_complete(self):
        keys = [f"many/{number * 7919 % 1000}" for number in range(1000)]
        for start in range(0, len(keys), 250):
            post(one, "import", entries=[{"key": key, "value": key} for key in keys[start:][:250]])
        listed = json.loads(run(one, "list", "--json", "many/")[1])["entries"]
        self.assertEqual([entry["value"] for entry in listed], sorted(keys))
        self.assertEqual(listed, entries(one, "many/"))
        self.assertEqual(json.loads(run(one, "list", "--json", "nothing/")[1]), {"entries": []})

    def test_tables_and_terminals_show_text(self):
        put(one, "hostile/\u202e", HOSTILE)
        post(one, "set", key="hostile/binary", value_base64="YQD/G2I=")
        put(one, "hostile/a b\\", "c \\n\x7f")
        rows = [line.split() for line in run(one, "list", "hostile/")[1].decode("ascii").splitlines()[1:]]
        self.assertEqual(rows.pop(0), [r"hostile/a\x20b\\", "-", "-", "c", r"\\n\x7f"])
        self.assertIn(rb'"c \\n\u007f"', run(one, "export", "hostile/a")[1])
        self.assertEqual(rows[0], ["hostile/binary", "-", "-", r"a\x00\xff\x1bb"])
        self.assertEqual(rows[1:], [[r"hostile/\u{202e}", "-", "-", r"a\x1b[2J\nb\u{202e}\u{9b}"]])
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        subprocess.run(_kv.command(one, "get", "hostile/\u202e"), stdout=theirs, check=True, timeout=DEADLINE)
        shown = b""
        while shown.count(b"\n") < 2:
            shown += os.read(ours, 100)
        self.assertEqual(shown, b"a\\x1b[2J\r\nb\\u{202e}\\u{9b}\r\n")

    def test_watch_prints_the_entries_then_synced_then_changes(self):
        put(one, "watch/b", HOSTILE)
        put(one, "watch/a", "1", wait=True)
        watch = self.enterContext(_kv.start(two, "watch", "watch/"))
        self.addCleanup(watch.kill)
        for change, line in (
            (None, "set watch/a 1"),
            (None, r"set watch/b a\x1b[2J\nb\u{202e}\u{9b}"),
            (None, "synced"),
            (lambda: (put(one, "watcher"), put(one, "watch/a", "2")), "set watch/a 2"),
            (lambda: put(one, "watch/a b", r"c \n"), r"set watch/a\x20b c \\n"),
            (lambda: post(one, "delete", key="watch/b"), "delete watch/b"),
            (lambda: put(two, "watch/a", "3", ephemeral=True), "set@two watch/a 3"),
            (lambda: post(two, "delete", key="watch/a", ephemeral=True), "delete@two watch/a"),
            (lambda: put(two, "watch/c", "4", ttl_s=0.3), "set watch/c 4"),
            (None, "delete watch/c"),
        ):
            if change:
                change()
            self.assertEqual(watch.stdout.readline().decode(), line + "\n")

    def test_the_delete_of_an_ephemeral_entry_names_a_member_whose_address_another_has_taken(self):
        first = agents.start()
        before = agents.start("--name", "mover", join=first)
        _kv.until_synced(first, before)
        put(before, "here", "1", ephemeral=True, wait=True)
        until(lambda: entries(first)[0]["member"]["name"])
        watch = self.enterContext(_kv.start(first, "watch"))
        self.addCleanup(watch.kill)
        self.assertEqual([watch.stdout.readline() for _ in range(2)], [b"set@mover here 1\n", b"synced\n"])
        address = before.address
        before.process.kill()
        before.exit_code()
        agents.start("--name", "other", bind=address, join=first)
        self.assertEqual(watch.stdout.readline(), b"delete@mover here\n")


class Warnings(Case):
    """A command that does not do what it seems to do says so, and still succeeds."""

    def assertWarning(self, arguments, message, **options):
        code, _, err = run(one, *arguments, **options)
        self.assertEqual((code, err.count("\n")), (0, 1), err)
        self.assertRegex(err, f"^selkie kv: warning: .*{message}")

    def assertSilent(self, *arguments, **options):
        self.assertEqual(run(one, *arguments, **options)[::2], (0, ""))

    def test_a_delete_of_a_prefix_points_to_the_flag(self):
        put(one, "missed/a"), put(one, "missed/ab")
        for key in ("missed/", "missed/*"):
            self.assertWarning(("delete", key), 'begin with "missed/" stay: `selkie kv delete --prefix`')
        self.assertEqual(len(values(one, "missed/")), 2)
        self.assertSilent("delete", "missed/a")
        self.assertSilent("delete", "missed/b")

    def test_a_delete_of_an_ephemeral_entry_of_another_member(self):
        put(two, "theirs", ephemeral=True, wait=True)
        put(one, "theirs", ephemeral=True)
        self.assertSilent("delete", "--ephemeral", "theirs")
        self.assertWarning(("delete", "--ephemeral", "theirs"), "this member has no ephemeral entry")
        self.assertSilent("delete", "--ephemeral", "their")

    def test_a_prefix_that_matches_nothing(self):
        put(one, "stars/*/a")
        for action in (("list",), ("export",), ("delete", "--prefix")):
            self.assertWarning((*action, "star*"), "a prefix has no wildcards")
            self.assertSilent(*action, "stars/*")
        watch = self.enterContext(_kv.start(one, "watch", "star*"))
        self.addCleanup(watch.kill)
        self.assertEqual(watch.stdout.readline(), b"synced\n")
        watch.kill()
        self.assertIn(b"a prefix has no wildcards", watch.stderr.read())
        self.assertWarning(("export", "backup.json"), "the export is empty")
        self.assertSilent("list", "nothing/")

    def test_an_export_of_an_agent_that_has_met_no_other_member(self):
        alone = agents.start()
        put(alone, "a", "1")
        code, out, err = run(alone, "export", "--stale")
        self.assertEqual((code, json.loads(out)["entries"]), (0, [{"key": "a", "value": "1"}]))
        self.assertRegex(err, "^selkie kv: warning: .*if the cluster has other members, the export may lack their")
        _kv.until_synced(alone, agents.start(join=alone))
        self.assertEqual(run(alone, "export")[::2], (0, ""))

    def test_an_export_and_a_delete_of_an_agent_that_is_behind(self):
        """A real agent needs a minute to give up a catch-up."""
        agent = types.SimpleNamespace(socket=agents.folder / "behind.sock")
        listener = self.enterContext(socket.socket(socket.AF_UNIX))
        listener.bind(str(agent.socket))
        listener.listen()
        listener.settimeout(DEADLINE)
        for state, reason in (({"catch_ups_cut_short": 1}, "was cut short"), ({"stalled": True}, "too full")):
            for arguments, requests, code, effect in (
                (("export",), 1, 1, "may lack entries"),
                (("export", "--stale"), 2, 0, "may lack entries"),
                (("delete", "--prefix", "a"), 3, 0, "not deleted"),
            ):
                command = self.enterContext(_kv.start(agent, *arguments))
                status = json.dumps({"kv": {**_kv.status(one), **state}})
                for body in ('{"entries":[\n]}\n', *requests * [status]):
                    with listener.accept()[0] as client:
                        client.recv(1000)
                        client.sendall(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
                        client.shutdown(socket.SHUT_WR)
                        while client.recv(1000):  # the body of a request can come after its head
                            pass
                self.assertRegex(command.communicate(timeout=DEADLINE)[1].decode(), f"{reason}.*{effect}")
                self.assertEqual(command.returncode, code)

    def test_a_value_that_names_a_file_as_consul_does(self):
        self.assertWarning(("set", "at", f"@{__file__}"), "not the contents of that file")
        self.assertEqual(values(one, "at"), {"at": f"@{__file__}"})
        self.assertSilent("set", "at", "@daily")

    def test_an_export_of_consul_is_decoded(self):
        texts = {"export/a": "b24=", "export/b": "dHJ1ZQ==", "export/folder/": "", "export/null": None}
        export = [{"key": key, "flags": 0, "value": text} for key, text in texts.items()]
        self.assertSilent("import", "-", data=json.dumps(export, indent="\t").encode())
        self.assertEqual(values(one, "export/"), dict(zip(texts, ("on", "true", "", ""))))

    def test_a_file_of_consul_without_flags(self):
        def listed(*texts):
            return [{"key": f"consul/{number}", "value": text} for number, text in enumerate(texts)]

        for texts in (("SGVsbG8u",), ("AP8=",), ("", "b24=", "dHJ1ZQ==")):
            self.assertWarning(("import", "-"), "Consul.*value_base64", data=json.dumps(listed(*texts)).encode())
            self.assertEqual(list(values(one, "consul/").values()), list(texts))
        export = {"entries": listed("b24=")}
        for plain in (listed("true", "8080", ""), listed("b24=", "on"), listed("b24=", "a b"), export):
            self.assertSilent("import", "-", data=json.dumps(plain).encode())


class Limits(Case):
    def test_commands_refuse_with_the_limit(self):
        for arguments, message in (
            (("set", "k" * 256, "v"), "the key has 256 bytes, and the limit is 255"),
            (("set", "k", "v" * 16385), "the limit of 16384 bytes"),
            (("get", "a\nb"), "control character U+000A"),
            (("list", "\udcff"), "the prefix is not UTF-8"),
            (("delete", "selkie/jobs"), "reserved"),
            (("set", "--ttl", "0", "k", "v"), "--ttl"),
            (("set", "--ttl", "3651d", "k", "v"), "3650d"),
            (("set", "k", "-5"), "put -- before"),
            (("get", "--wait", "k"), "--wait does not apply to get"),
            (("set", "k", "two", "words"), "`selkie kv set KEY VALUE` is expected"),
            (("delte", "k"), "did you mean delete?"),
        ):
            self.assertRefused(run(one, *arguments), 2, message)
        self.assertNotIn("hunter2", run(one, "set", "k", "--hunter2")[2])
        put(one, "k" * 255)

    def test_endless_input_is_refused_at_once(self):
        with open("/dev/zero", "rb") as zeros:
            done = subprocess.run(_kv.command(one, "set", "k", "-"), stdin=zeros, capture_output=True, timeout=DEADLINE)
        self.assertRefused((done.returncode, done.stdout, done.stderr.decode()), 2, "the limit of 16384 bytes")

    def test_an_import_of_endless_zeros_is_refused_at_once(self):
        self.assertRefused(run(one, "import", "/dev/zero"), 2, "zero bytes")

    def test_an_import_without_memory_says_so(self):
        _, data, bss = subprocess.check_output(["size", _agents._selkie.SELKIE]).splitlines()[1].split()[:3]
        allowed = int(data) + int(bss) + 2**21

        def limit():
            if _agents._selkie.BUILD.name not in ("asan", "clang-asan", "tsan"):  # these reserve terabytes
                resource.setrlimit(resource.RLIMIT_DATA, (allowed, allowed))

        options = "allocator_may_return_null=1:max_allocation_size_mb=3:detect_leaks=0"
        done = subprocess.run(
            _kv.command(one, "import", "-"),
            input=b"[" + 300_000 * b"0," + b"0]",
            capture_output=True,
            timeout=DEADLINE,
            env=os.environ | _agents._selkie.sanitizer_options(options),
            preexec_fn=limit,
        )
        self.assertRefused((done.returncode, done.stdout, done.stderr.decode()), 1, "selkie: out of memory")

    def test_an_export_to_a_full_disk_says_so(self):
        for number in range(3):
            put(one, f"full/{number}", 5000 * "x", ttl_s=3600)  # parsing a number clears errno
        with open("/dev/full", "wb") as full:
            command = _kv.command(one, "export", "full/")
            done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
        self.assertEqual((done.returncode, done.stderr), (1, "selkie: standard output: No space left on device\n"))
        with open("/dev/full", "wb") as full:  # after status 1, a script would write its default
            command = _kv.command(one, "get", "full/0")
            done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
        self.assertEqual((done.returncode, done.stderr), (5, "selkie: standard output: No space left on device\n"))
        self.assertEqual(run(one, "delete", "--prefix", "full/")[0], 0)

    def test_the_api_refuses_with_the_limit(self):
        for fields, message in (
            ({"key": ""}, "1 to 255 bytes"),
            ({"key": "k" * 256}, "255"),
            ({"key": "k", "value": "a\0b"}, "value_base64"),
            ({"key": 1}, '"key" is expected'),
            ({"key": "selkie/x"}, "reserved"),
            ({"value": "v" * 16385}, "16384"),
            ({"value": None, "value_base64": "QUFB" * 5462}, "16384"),
            ({"value": None, "value_base64": "Q"}, "not base64"),
            ({"value": None, "value_base64": "QQ==QQ=="}, "not base64"),
            ({"value_base64": "QQ=="}, "either"),
            ({"value": None}, "either"),
            ({"value": True}, "must be a string"),
            *(({"ttl_s": ttl}, "above 0 and up to 315360000") for ttl in (0, -1, 1e30, "1h")),
            ({"wait": "yes"}, "true or false"),
            ({"ephemeral": 1}, "true or false"),
            ({"ttl": 1}, "ttl_s"),
        ):
            status, answer = request(one, "/v1/kv/set", **{"key": "refused", "value": "v", **fields})
            self.assertEqual(status, 400, fields)
            self.assertIn(message, answer["error"])
        self.assertEqual(request(one, "/v1/kv/delete", key="selkie/x")[0], 400)
        for batch in ([{"key": "refused", "value": ""}] * 257, [{"key": "refused", "value": ""}, {}]):
            self.assertEqual(request(one, "/v1/kv/import", entries=batch)[0], 400)
        self.assertEqual(values(one, "refused"), {})
        for target in ("/v1/kv/get", "/v1/kv?key=a", "/v1/kv?stale=1", "/v1/kv/watch?prefix=" + "p" * 256):
            self.assertEqual(request(one, target)[0], 400, target)

    def test_watches_are_limited_and_do_not_block_other_requests(self):
        def open_watch():
            return self.enterContext(_kv.open_stream(one, "/v1/kv/watch?prefix=none/"))

        watches = [open_watch() for _ in range(64)]
        self.assertEqual({watch.status for watch in watches}, {200})
        self.assertRefused(run(one, "watch"), 1, "64 watches, which is the limit")
        watches[0].close()
        until(lambda: open_watch().status == 200)


class Secrets(Case):
    def over_tcp(self, agent, method, target, body=None, **headers):
        connection = http.client.HTTPConnection(request(agent, "/v1/agent")[1]["http"], timeout=DEADLINE)
        self.addCleanup(connection.close)
        connection.request(method, target, body, headers)
        return self.enterContext(connection.getresponse())

    def test_tcp_needs_the_token_on_loopback_and_cannot_write(self):
        put(one, "secret", "hunter2", wait=True)
        bearer = {"Authorization": f"Bearer {TOKEN}"}
        for target in ("/v1/kv?prefix=secret", "/v1/kv/get?key=secret", "/v1/kv/watch?prefix=secret"):
            self.assertEqual(self.over_tcp(one, "GET", target).status, 403)
            self.assertEqual(self.over_tcp(one, "GET", target, **bearer).status, 403)
            self.assertEqual(self.over_tcp(two, "GET", target).status, 401)
            response = self.over_tcp(two, "GET", target, **bearer)
            self.assertIn(b"hunter2", response.readline() if "watch" in target else response.read())
        for action in ("set", "delete", "import", "merge"):
            self.assertEqual(self.over_tcp(two, "POST", f"/v1/kv/{action}", '{"key": "secret"}', **bearer).status, 403)

    def test_values_are_in_no_log_metric_or_history(self):
        put(one, "secret", "hunter2", wait=True)
        self.assertNotIn("hunter2", str(request(one, "/v1/kv/set", key="secret", value="hunter2" * 3000)))
        paths = ("/", "/metrics", "/v1/agent", "/v1/stats")
        texts = [self.over_tcp(one, "GET", path).read().decode() for path in paths]
        for text in (*texts, one.run("monitor", "--last", "2000")[1], one.text(), two.text()):
            self.assertNotIn("hunter2", text)
        self.assertRegex(texts[1], r"(?m)^selkie_kv_limit_bytes 1048576$")
        self.assertRegex(texts[1], r"(?m)^selkie_kv_synced 1$")
        self.assertRegex(texts[1], r"(?m)^selkie_kv_size_bytes [1-9]")
        self.assertIn("use `selkie kv watch`", one.run("monitor", "kv:secret")[2])


class Backup(Case):
    def test_an_export_restores_binary_values_ttls_and_reserved_keys(self):
        source, target = (agents.start(), agents.start())
        job = "selkie/jobs/0123456789abcdef/last"
        post(source, "import", entries=[{"key": job, "value": "old"}], stale=True)
        for number in range(5):  # more than one request holds
            post(source, "set", key=f"binary/{number}", value_base64=base64.b64encode(BINARY).decode())
        put(source, "text/\u00e4\"", HOSTILE + "\U0001f9ad")
        put(source, "ban", "ssh", ttl_s=3600)
        put(source, "presence", ephemeral=True)
        code, export, _ = run(source, "export", "--stale")
        self.assertEqual((code, len(export.splitlines())), (0, 10))
        result = run(target, "import", "--stale", "--wait", "-", data=export)
        self.assertEqual(result, (0, b"imported 8 entries\n", ""))
        before, after = (json.loads(text)["entries"] for text in (export, run(target, "export", "--stale")[1]))
        self.assertTrue(3600 - DEADLINE < after[0].pop("ttl_s") <= before[0].pop("ttl_s"))
        self.assertEqual(after, before)

        other = export.replace(b'"old"', b'"older"').replace(b'"ssh"', b'"smtp"')
        result = json.loads(run(source, "import", "--stale", "--json", "-", data=other)[1])
        skipped = [{"key": job, "reason": "the store has this record of a job already"}]
        self.assertEqual(result, {"imported": 7, "skipped": 1, "skipped_entries": skipped})
        self.assertEqual([values(source)[key] for key in (job, "ban", "presence")], ["old", "smtp", ""])

    def test_import_names_the_reserved_keys_that_nothing_could_delete(self):
        keys = ["selkie/foo", "selkie/jobs/a/last", *(f"selkie/jobs/{n:016}/other" for n in range(20))]
        lines = run(one, "import", "-", data=json.dumps([{"key": key, "value": ""} for key in keys]).encode())[1]
        self.assertIn(b"imported 0 entries\nskipped 22 entries\n  selkie/foo: the key is reserved", lines)
        self.assertIn(b"and 2 more", lines)
        self.assertEqual(values(one, "selkie/"), {})

    def test_import_restores_each_record_of_a_job(self):
        keys = [f"selkie/jobs/{1:016}/{name}" for name in ("job", "seen", "last", "latest", "success")]
        data = json.dumps([{"key": key, "value": "{}"} for key in keys]).encode()
        self.assertEqual(run(agents.start(), "import", "--stale", "-", data=data)[1], b"imported 5 entries\n")

    def test_import_of_missing_keys_counts_the_others_and_names_only_the_surprises(self):
        agent = agents.start("--kv-size", "1MiB")
        present = [{"key": f"present/{number}", "value": ""} for number in range(70)]
        post(agent, "import", entries=present, stale=True)
        backup = [{**entry, "value": 16384 * "v"} for entry in present]  # more than the store can hold
        backup += [{"key": "lost", "value": ""}, {"key": "selkie/foo", "value": ""}]
        lines = run(agent, "import", "--missing", "--force", "--stale", "-", data=json.dumps(backup).encode())[1]
        wanted = rb"imported 1 entry\nkept 70 entries that the store has already\nskipped 1 entry\n  selkie/foo: .*\n"
        self.assertRegex(lines, b"^" + wanted + b"$")

    def test_import_resolves_each_escape_and_refuses_invalid_strings(self):
        data = rb'{ "key" : "escaped\/a", "value":"\"\\\/\b\f\n\r\t' + '\u00e4"}'.encode()
        self.assertEqual(run(one, "import", "-", data=data)[0], 0)
        self.assertEqual(values(one, "escaped/"), {"escaped/a": '"\\/\b\f\n\r\t\u00e4'})
        for rest in rb'"\x"}', b'"\t"}', b'"\xff"}', b'"a', b'"\\', b'"a",}', b'"a","value":"b"}':
            self.assertRefused(run(one, "import", "-", data=b'{"key":"a","value":' + rest), 2, "not valid JSON")

    def test_import_reads_a_file_that_is_larger_than_its_buffer(self):
        listed = [{"key": f"wide/{number}", "value": "\u00e4"} for number in range(100)]
        text = "[" + f",{100_000 * ' '}\n".join(json.dumps(entry, ensure_ascii=False) for entry in listed)
        self.assertRefused(run(one, "import", "-", data=f"{text} x".encode()), 2, "line 100, column 34: not valid JSON")
        self.assertEqual(run(one, "import", "-", data=f"{text}]".encode())[1], b"imported 100 entries\n")

    def test_import_checks_the_free_space_only_for_what_the_entries_add(self):
        agent = agents.start("--kv-size", "1MiB")
        first, second = ([{"key": f"{name}/{n}", "value": 16384 * "v"} for n in range(40)] for name in "ab")
        for _ in range(2):
            self.assertEqual(run(agent, "import", "--stale", "-", data=json.dumps(first).encode())[0], 0)
        result = run(agent, "import", "--stale", "-", data=json.dumps(second).encode())
        self.assertRefused(result, 1, "the entries need")

    def test_import_takes_files_as_editors_and_jq_save_them(self):
        listed = [{"key": "saved/a", "value": "\u00e4\r\n\0\ufeff"}, {"key": "saved/e", "value": "", "ephemeral": True}]
        text = json.dumps({"entries": listed}, indent=2, ensure_ascii=False).replace("\n", "\r\n")
        lines = "".join(json.dumps(entry) + "\n" for entry in listed)
        for data in (text.encode("utf-8-sig"), json.dumps(listed).encode(), lines.encode()):
            (agents.folder / "saved.json").write_bytes(data)
            post(one, "delete", key="saved/a")
            self.assertIn(b"imported 1 entry\nskipped 1", run(one, "import", agents.folder / "saved.json")[1])
            self.assertEqual([entry["value_base64"] for entry in entries(one, "saved/")], ["w6QNCgDvu78="])

    def test_import_writes_nothing_unless_all_is_valid_and_fits(self):
        good = [{"key": f"import/{number}", "value": "hunter2"} for number in range(300)]  # more than one request
        large = [{"key": f"import/large/{number}", "value": "v" * 16384} for number in range(64)]
        for text, code, message in (
            (json.dumps([*good, {"key": "import/x", "value": "v" * 16385}]), 2, "entry 301, key import/x: the value"),
            (json.dumps([*good, good[1]]), 2, "entry 301, key import/1: entry 2 has the same key"),
            (json.dumps([*good, {"key": "a\0b", "value": ""}]), 2, "U+0000"),
            (json.dumps([{"key": "import/x", "flags": 0xE0F69A2BAA414DE0, "value": ""}]), 2, "Consul's flags"),
            (json.dumps([{"key": "import/x", "flags": 0, "value": "o n!"}]), 2, "not base64"),
            (json.dumps(good, indent=0)[:-6], 2, "standard input: line 1200"),
            (json.dumps({"import/x": "on"}), 2, "this is not an export"),
            ("", 2, "the file is empty"),
            (json.dumps(good + large), 1, "below its limit of 1,048,576"),
        ):
            result = run(one, "import", "-", data=text.encode())
            self.assertRefused(result, code, message)
            self.assertNotIn("hunter", result[2])
            self.assertEqual(values(one, "import/"), {})


if __name__ == "__main__":
    unittest.main()
