"""`selkie kv delete --prefix` and `selkie kv import --replace`."""

import json
import unittest

import _agents
import _kv
import _loopback
from _kv import post, put, request, run, values

JOB = "selkie/jobs/0123456789abcdef/last"
LIMIT = 1 << 20
ENTRY_COST = 96


def setUpModule():
    global agents, one, two
    agents = unittest.enterModuleContext(_agents.Agents())
    flags = ("--kv-size", "1MiB", "--failed-after", "1m")
    one = agents.start(*flags)
    two = agents.start(*flags, join=one)
    _kv.until_synced(one, two)
    post(one, "import", entries=[{"key": JOB, "value": "kept"}], wait=True)


def file_of(entries):
    return json.dumps({"entries": [{"key": key, "value": value} for key, value in entries.items()]}).encode()


def replace(prefix, entries, *flags):
    return run(one, "import", "--replace", prefix, "-", *flags, data=file_of(entries))


class Case(unittest.TestCase):
    def setUp(self):
        self.assertEqual(run(one, "delete", "--prefix", "", "--force", "--wait")[0], 0)

    def fill(self, entries):
        self.assertEqual(run(one, "import", "--wait", "-", data=file_of(entries))[0], 0)

    def assertStore(self, entries):
        self.assertEqual(values(one), {**entries, JOB: "kept"})

    def assertRefused(self, result, code, message):
        self.assertEqual(result[:2], (code, b""), result[2])
        self.assertIn(message, result[2])


class Delete(Case):
    def test_it_deletes_the_prefix_on_all_members_and_nothing_else(self):
        others = {"ban": "", "ban0": "", "bam/1": ""}
        quoted = {f"ban/{number:03}" + '"' * 248: "" for number in range(300)}  # the longest keys in JSON
        self.fill({**others, **quoted, **{f"ban/{number}": "" for number in range(700)}})
        self.assertEqual(run(one, "delete", "--prefix", "ban/", "--wait"), (0, b"deleted 1,000 entries\n", ""))
        self.assertEqual(values(two), {**others, JOB: "kept"})
        self.assertEqual(json.loads(run(one, "delete", "--prefix", "ban/", "--json")[1]), {"deleted": 0})

    def test_a_dry_run_names_the_keys_and_deletes_nothing(self):
        entries = {f"ban/{number:02}": "" for number in range(22)}
        self.fill(entries)
        lines = run(one, "delete", "--prefix", "ban/", "--dry-run")[1].decode().splitlines()
        self.assertEqual(lines[:2], ["would delete 22 entries", "  ban/00"])
        self.assertEqual(lines[-2:], ["  ban/19", "  and 2 more, which --json lists"])
        result = json.loads(run(one, "delete", "--prefix", "ban/", "--dry-run", "--json")[1])
        self.assertEqual(result, {"deleted": 22, "deleted_keys": list(entries)})
        self.assertStore(entries)

    def test_reserved_keys_and_ephemeral_entries_stay(self):
        put(one, "session", "here", ephemeral=True)
        self.addCleanup(post, one, "delete", key="session", ephemeral=True)
        for prefix in ("", "s", "selkie"):
            put(one, "selkie-like")
            code, out, err = run(one, "delete", "--prefix", prefix, "--force")
            self.assertEqual((code, out), (0, b"deleted 1 entry\n"))
            self.assertIn("not deleting 1 reserved entry", err)
            self.assertEqual("not deleting 1 ephemeral entry" in err, prefix != "selkie")
            self.assertStore({"session": "here"})

    def test_mistakes_are_refused(self):
        self.fill({"a": ""})
        for arguments, message in (
            (("--prefix", ""), "add --force"),
            (("--prefix",), "`selkie kv delete --prefix PREFIX` is expected"),
            (("--prefix", "a", "b"), "too many"),
            (("--prefix", "selkie/", "--force"), "reserved"),
            (("--prefix", "a\n"), "the prefix has the control character"),
            (("--prefix", "a", "--ephemeral"), "--ephemeral does not apply to delete --prefix"),
            (("a", "--dry-run"), "--dry-run does not apply to delete"),
        ):
            self.assertRefused(run(one, "delete", *arguments), 2, message)
        self.assertStore({"a": ""})

    def test_the_route_deletes_no_key_unless_all_are_valid(self):
        self.fill({"a": ""})
        for keys in (["a", JOB], ["a", ""], ["a", 1], ["a"] * 257, "a"):
            self.assertEqual(request(one, "/v1/kv/delete", keys=keys)[0], 400, keys)
        for fields in ({"key": "a"}, {"ephemeral": True}):
            self.assertEqual(request(one, "/v1/kv/delete", keys=["a"], **fields)[0], 400, fields)
        self.assertStore({"a": ""})


class Replace(Case):
    def test_the_prefix_becomes_equal_to_the_file_and_common_keys_are_never_deleted(self):
        self.fill({"app/gone": "1", "app/longer": "1", "app/shorter": "11", "apple": "1"})
        put(one, "app/ttl", "1", ttl_s=3600)
        watch = self.enterContext(_kv.start(one, "watch", "app/"))
        self.addCleanup(watch.kill)
        list(iter(watch.stdout.readline, b"synced\n"))
        wanted = {"app/longer": "22", "app/new": "2", "app/shorter": "2", "app/ttl": "1"}
        self.assertEqual(replace("app/", wanted, "--wait"), (0, b"imported 4 entries\ndeleted 1 entry\n", ""))
        self.assertEqual(values(two, "app"), {**wanted, "apple": "1"})
        self.assertIsNone(_kv.entries(two, "app/ttl")[0]["ttl_s"])
        put(one, "app/end")
        changes = list(iter(watch.stdout.readline, b"set app/end\n"))
        self.assertEqual([line for line in changes if line.startswith(b"delete")], [b"delete app/gone\n"])

    def test_a_dry_run_changes_nothing(self):
        self.fill({"app/a": "1", "app/b": "1"})
        wanted = {"app/b": "2", "app/c": "2"}
        report = b"would import 2 entries\nwould delete 1 entry\n  app/a\n"
        self.assertEqual(replace("app/", wanted, "--dry-run"), (0, report, ""))
        result = {"imported": 2, "skipped": 0, "skipped_entries": [], "deleted": 1, "deleted_keys": ["app/a"]}
        self.assertEqual(json.loads(replace("app/", wanted, "--dry-run", "--json")[1]), result)
        self.assertEqual(run(one, "import", "--dry-run", "-", data=file_of(wanted))[1], b"would import 2 entries\n")
        self.assertStore({"app/a": "1", "app/b": "1"})

    def test_a_bad_file_changes_nothing(self):
        self.fill({"app/old": "1"})
        good = {f"app/{number}": "" for number in range(300)}  # more than one request
        large = {f"app/large/{number}": "v" * 16384 for number in range(64)}
        self.assertRefused(replace("app/", {**good, "apple": ""}), 2, 'key apple: a key that begins with "app/"')
        self.assertRefused(replace("app/", {**good, "app/x": 1}), 2, "entry 301, key app/x")
        self.assertRefused(run(one, "import", "--replace", "app/", "-", data=file_of(good)[:-2]), 2, "not valid JSON")
        self.assertRefused(run(one, "import", "--replace", "--force", "app/", agents.folder / "none"), 2, "none")
        for flags in ((), ("--dry-run",)):
            self.assertRefused(replace("app/", large, *flags), 1, "nothing was imported")
        self.assertStore({"app/old": "1"})

    def test_an_empty_prefix_or_file_needs_force(self):
        only_skipped = json.dumps([{"key": JOB, "value": ""}, {"key": "app/a", "value": "", "ephemeral": True}])
        for data in (b"", b"\xef\xbb\xbf\r\n", b"[]", file_of({}), only_skipped.encode()):
            put(one, "app/a", "1")
            self.assertRefused(run(one, "import", "--replace", "app/", "-", data=data), 2, "add --force")
            self.assertStore({"app/a": "1"})
            self.assertIn(b"deleted 1 entry", run(one, "import", "--replace", "--force", "app/", "-", data=data)[1])
            self.assertStore({})
        self.assertRefused(replace("", {"a": ""}), 2, "the prefix is empty")

    def test_reserved_keys_are_neither_written_nor_deleted(self):
        for prefix in ("", "s"):
            put(one, "stray")
            code, out, _ = replace(prefix, {"saved": "1", JOB.replace("last", "job"): ""}, "--force")
            self.assertEqual(code, 0)
            self.assertIn(b"imported 1 entry\ndeleted 1 entry\nskipped 1 entry\n  selkie/jobs/", out)
            self.assertStore({"saved": "1"})

    def test_a_full_store_takes_any_result_that_fits(self):
        def cost(entries):
            return sum(ENTRY_COST + len(key) + len(value) for key, value in entries.items())

        def filling(entries):
            return {**entries, "app/rest": "v" * (LIMIT - cost({**entries, "app/rest": ""}))}

        self.fill(filling({f"app/{number:03}": "v" * (10300 * (number >= 100)) for number in range(199)}))
        self.assertEqual(_kv.status(one)["size"], LIMIT)
        swapped = filling({f"app/{number:03}": "v" * (10300 * (number < 99)) for number in range(199)})
        renamed = {key.replace("app/0", "app/x"): value for key, value in swapped.items()}
        for wanted in (swapped, renamed):
            self.assertRefused(replace("app/", {**wanted, "app/rest": wanted["app/rest"] + "v"}), 1, "nothing was")
            self.assertEqual(replace("app/", wanted)[::2], (0, ""))
            self.assertStore(wanted)


class Unsynced(unittest.TestCase):
    def test_both_commands_wait_for_the_entries_of_the_cluster(self):
        first = agents.start()
        post(first, "import", entries=[{"key": key, "value": ""} for key in ("ban/1", "app/old")], stale=True)
        late = agents.start("--join", _loopback.free_address())
        self.assertIn("the agent is not synced", run(late, "delete", "--prefix", "ban/", "--stale")[2])
        (agents.folder / "app.json").write_bytes(file_of({"app/new": ""}))
        commands = (("delete", "--prefix", "ban/"), ("import", "--replace", "app/", agents.folder / "app.json"))
        running = [self.enterContext(_kv.start(late, *arguments)) for arguments in commands]
        self.assertEqual(late.run("join", first.address)[0], 0)
        for command in running:
            self.assertIn(b"deleted 1 entry", command.communicate(timeout=_agents.DEADLINE)[0])
        self.assertEqual(values(late), {"app/new": ""})


if __name__ == "__main__":
    unittest.main()
