"""What the Python package of version 0.4 has gained: options, calls, classes and fields. Run it with the package
installed."""

import faulthandler
import logging
import pathlib
import queue
import tempfile
import time
import unittest

import selkie

SECONDS = 300  # that all may take
LONG = 100  # for each timeout
STATE = pathlib.Path(__file__).resolve().parents[1] / "state"
COMMON = dict(bind="127.0.0.1:0", failed_after=LONG, join_timeout=LONG, leave_timeout=1, kv=True)


def until(condition):
    while not (result := condition()):
        time.sleep(0.05)
    return result


class Names(unittest.TestCase):
    def test_classes_constants_and_options(self):
        for kind in (selkie.IncomingQuery, selkie.Revocation):
            self.assertTrue(issubclass(kind, selkie.Notification))
        for code in "KV_SUPERSEDED KV_TOO_FEW_DISKS BAD_CREDENTIAL NOT_ALLOWED REVOKED".split():
            self.assertIsInstance(selkie.ErrorCode[code], selkie.ErrorCode)
        key = selkie.keygen()
        self.assertEqual(bytes.fromhex(str(key)), key)
        selkie.Cluster(keys=key, plaintext="refuse")


class Credentials(unittest.TestCase):
    """The credentials and the revocation are the samples in state/."""

    def test_two_members(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        credential = folder / "credential"
        credential.touch(0o600)
        credential.write_text((STATE / "db-1.credential").read_text())
        files = dict(credential_file=credential, revocations_file=folder / "revoked", kv_file=folder / "kv")
        db = selkie.BlockingCluster(**files, **COMMON)
        web = selkie.BlockingCluster(credential=(STATE / "web-1.credential").read_text(), revocations="", **COMMON)
        revocations = queue.Queue()
        db.on_request()(lambda request: request.certified_name)
        db.on_query()(lambda query: query.certified_name)
        db.on(selkie.Revocation)(revocations.put)
        with db, web:
            (member,) = db.members
            self.assertEqual(web.join([str(member.address)]), selkie.State.JOINED)
            self.assertEqual(web.request(member, "who", timeout=LONG), b"web-1")
            (reply,) = db.query("who", names="db-1", timeout=LONG)
            self.assertEqual((reply.answer, reply.is_truncated), (b"db-1", False))
            self.assertEqual(len(db.owners("key", count=2)), 1)
            self.check_credential(db, web, member)
            self.check_instances(db)
            self.check_store(db, web)
            db.revoke((STATE / "agent.snapshot.revocations").read_text())
            revocation = revocations.get()
            self.assertEqual((revocation.name, revocation.authority), ("web-1", db.find_credential().authority))
            self.assertGreater(revocation.before, web.find_credential().serial)
            until(lambda: revocation.line in (folder / "revoked").read_text() and db.kv.status.orphans == 1)

    def check_credential(self, db, web, member):
        self.assertEqual(member.certified_name, "db-1")
        found = until(lambda: web.find_credential(member))
        self.assertIsInstance(found, selkie.Credential)
        self.assertEqual((found.name, found.rights, found.is_revoked, found.trusts_key), ("db-1", "all", False, False))
        with self.assertRaises(selkie.Error) as refusal:
            web.set_instance("db", 5432)
        self.assertEqual((refusal.exception.code, refusal.exception.missing_right), (selkie.ErrorCode.NOT_ALLOWED, "service:db"))
        db.set_credential((STATE / "db-1.credential").read_text())
        self.assertRaises(selkie.Error, db.remove_key, selkie.keygen())
        self.assertRaises(selkie.Error, db.force_leave, member)

    def check_instances(self, db):
        def own():
            return next(member for member in db.members if member.is_self)

        db.set_instance("db", 5432, host="127.0.0.2", is_passing=True, tags=["a"], weight=2, is_strict=True)
        expected = selkie.Instance("db", "127.0.0.2", 5432, selkie.ServiceState.PASSING, ("a",), 2, True)
        until(lambda: own().instances == (expected,))
        db.join_election("db", quorum=0, service="db")
        self.assertEqual(until(lambda: db.leader_instance("db")), expected)
        db.drain_instance("db", 5432, host="127.0.0.2")
        until(lambda: own().instances[0].state == selkie.ServiceState.DRAINING)
        db.remove_instance("db")
        db.set_maintenance("reboot")
        until(lambda: (own().instances, own().maintenance) == ((), "reboot"))
        db.set_maintenance(None)

    def check_store(self, db, web):
        web.kv.synced(timeout=LONG)
        web.kv["web/a"] = "1"
        web.kv.wait(timeout=LONG, disks=1)
        (entry,) = db.kv.entries("web/")
        self.assertEqual((entry.author, entry.endorser, entry.is_orphan), ("web-1", None, False))
        self.assertEqual((db.kv.exists("web/a"), db.kv.exists("web/b")), (True, False))
        self.assertRaises(selkie.Error, db.kv.merge, STATE / "missing")
        status = db.kv.status
        self.assertEqual((status.is_incomplete, status.is_file_aside), (False, False))
        self.assertIsInstance(status.has_met_member, bool)
        counts = "outdated_members file_aside_members other_limit_links orphans unsigned_records unendorsed_records"
        self.assertEqual({getattr(status, name) for name in counts.split()}, {0})


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    logging.getLogger("selkie").addHandler(logging.NullHandler())
    unittest.main()
