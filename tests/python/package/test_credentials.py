"""Members with credentials: names, rights, revocations, and the migration from a key."""

import os
import pathlib
import tempfile
from unittest import mock

import selkie
from _cases import Case, address_of, main, next_of, until
from _credentials import Authority


class Credentials(Case):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.directory = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        self.authority = Authority(self.directory)

    async def start_as(self, name, rights, seed=None, **options):
        cluster = await self.start(seed, credential=self.authority.text(name, rights), **options)
        if seed is not None:
            await until(lambda: seed.find_member(name))
        return cluster

    async def test_everything_has_the_name_of_its_sender(self):
        db = await self.start_as("db-1", "store-read", kv=True)
        names = {}

        def note(incoming):
            names[type(incoming)] = incoming.certified_name

        for register in (db.on_event, db.on_query, db.on_message, db.on_request):
            register()(note)
        ops = await self.start_as("ops-1", "all", db, kv=True)
        ops.send_event("deploy")
        ops.send(address_of(db), "hello")
        await ops.request(address_of(db), "get", timeout=60)
        async for _ in ops.query("load", names="db-1", timeout=60):
            pass
        ops.kv["flag"] = "on"
        await until(lambda: len(names) == 4 and "flag" in db.kv)
        self.assertEqual(set(names.values()), {"ops-1"})
        self.assertEqual([(entry.author, entry.is_orphan) for entry in db.kv.entries()], [("ops-1", False)])
        self.assertEqual([member.certified_name for member in db.members], ["db-1", "ops-1"])
        self.assertEqual(ops.find_credential(address_of(db)).rights, "store-read")

        db.revoke(self.authority.revocation("ops-1"))
        await until(lambda: db.kv.status.orphans == 1 and db.kv.entries()[0].is_orphan)
        await until(lambda: db.find_member("ops-1").status is selkie.Status.LEFT)

    async def test_errors_name_the_missing_right(self):
        web = await self.start_as("web-1", "service:web,store-read", kv=True)
        web.set_instance("web", 80)
        for right, call in {
            "service:db": lambda: web.set_instance("db", 5432),
            "tag:role=db": lambda: web.set_tag("role", "db"),
            "event:deploy": lambda: web.send_event("deploy"),
            "vote:db": lambda: web.join_election("db", quorum=1),
            "store:flag": lambda: web.kv.set("flag", "on"),
            "store:ban": lambda: web.kv.delete("ban"),
        }.items():
            with self.subTest(right), self.fails("NOT_ALLOWED") as caught:
                call()
            self.assertEqual(caught.exception.missing_right, right)
            self.assertEqual(str(caught.exception), f"the credential lacks the right {right}")
        with self.fails("NOT_ALLOWED") as caught:
            await self.start_as("web-2", "service:web", kv=True)
        self.assertIn("store-read", str(caught.exception))

    async def test_a_revocation_is_kept_in_a_file_or_by_the_program(self):
        stolen, file = self.authority.text("web-1", "all"), self.directory / "revocations"
        ops = await self.start_as("ops-1", "all")
        db = await self.start_as("db-1", "all", ops, revocations_file=file)
        ops.revoke(self.authority.revocation("web-1"))
        revocation = await next_of(db, selkie.Revocation)
        self.assertEqual((revocation.name, revocation.line), ("web-1", file.read_text()))
        for options in ({"revocations_file": file}, {"revocations": revocation.line}):
            web = await self.start(credential=stolen, **options)
            self.assertTrue(web.find_credential().is_revoked)
        with self.fails("REVOKED"):
            web.send_event("deploy")
        web.set_credential(self.authority.text("web-1", "all"))
        self.assertFalse(web.find_credential().is_revoked)

    async def test_a_revocation_is_kept_beside_the_credential_by_default(self):
        path = self.directory / "credential"
        path.touch(0o600)
        path.write_text(self.authority.text("web-1", "all"))
        web = await self.start(credential_file=path)
        web.revoke(self.authority.revocation("web-1"))
        await web.stop()
        self.assertTrue((await self.start(credential_file=path)).find_credential().is_revoked)

    async def test_files_stay_in_the_directory_of_the_start(self):
        home, elsewhere = self.directory / "home", self.directory / "elsewhere"
        for directory in (home, elsewhere):
            directory.mkdir()
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(home)
        db = await self.start_as("db-1", "all", revocations_file="revocations", snapshot="snapshot")
        os.chdir(elsewhere)
        self.authority.text("web-1", "all")
        db.revoke(self.authority.revocation("web-1"))
        revocation = await next_of(db, selkie.Revocation)
        await db.stop()
        self.assertEqual(os.listdir(elsewhere), [])
        self.assertEqual((home / "revocations").read_text(), revocation.line)
        self.assertTrue((home / "snapshot").exists())

    async def test_a_member_starts_in_a_directory_without_a_usable_path(self):
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.directory)
        file = self.authority.issue("db-1", "all")
        pathlib.Path("key").write_text(f"{selkie.keygen()}\n")
        with mock.patch("os.getcwdb", return_value=bytes(self.directory / "unreachable")):
            await self.start(key_file="key")
        with tempfile.TemporaryDirectory() as removed:
            os.chdir(removed)
        await self.start(credential_file=file)

    async def test_running_members_migrate_from_a_key(self):
        key = selkie.keygen()
        first = await self.start(name="first", keys=key)
        second = await self.start(first, name="second", keys=key)
        first.on_request()(lambda request: f"{request.certified_name}")
        self.assertIsNone(first.find_credential())
        self.assertEqual(await second.request(address_of(first), "who", timeout=60), b"None")
        for cluster in (first, second):
            cluster.set_credential(self.authority.public())
        for cluster, name in ((first, "first"), (second, "second")):
            cluster.set_credential(self.authority.text(name, "all"))
        await until(lambda: first.find_credential(address_of(second)) and second.find_credential(address_of(first)))
        self.assertTrue(first.find_credential().trusts_key)
        for cluster in (first, second):
            cluster.remove_key(key)
        await until(lambda: "\nselkie_members_trusting_key 0\n" in first.metrics())
        self.assertEqual(await second.request(address_of(first), "who", timeout=60), b"second")
        with self.fails("INSECURE"):
            first.set_credential(None)

    async def test_bad_input_is_refused(self):
        for options in ({"credential": "", "credential_file": "a"}, {"revocations": "", "revocations_file": "a"}):
            self.assertRaisesRegex(ValueError, "exclude each other", self.make, **options)
        with self.fails("BAD_CREDENTIAL"):
            await self.start(credential_file=self.directory / "absent")
        web = await self.start_as("web-1", "all")
        with self.fails("BAD_CREDENTIAL") as caught:
            web.set_credential("secret 1")
        self.assertIn("expected 128 hexadecimal digits", str(caught.exception))
        with self.fails("BAD_CREDENTIAL"):
            web.revoke("revocation web-1")


if __name__ == "__main__":
    main()
