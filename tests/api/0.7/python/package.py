"""What the Python package of version 0.7 has gained. Run it with the package installed."""

import faulthandler
import unittest

import selkie

SECONDS = 300  # that all may take
LONG = 100  # for each timeout
STANDALONE = 10  # less than the 15 s for which a member waits without kv_standalone
COMMON = dict(bind="127.0.0.1:0", name="a", failed_after=LONG)


def tenure_of(request):
    try:
        return str(request.tenure)
    except RuntimeError:
        return "none"


class OneMember(unittest.TestCase):
    def start(self, **options):
        cluster = selkie.BlockingCluster(**COMMON, **options)
        cluster.on_request("tenure")(tenure_of)
        return self.enterContext(cluster)

    def test_a_request_to_an_owner_has_a_tenure(self):
        cluster = self.start(tags={"role": "cache"}, owns_among="role=cache")
        tenure = int(cluster.request_owner("key", "tenure", among="role=cache", timeout=LONG))
        self.assertNotEqual(tenure, 0)
        self.assertEqual(cluster.tenure("key"), tenure)
        self.assertEqual(cluster.request("a", "tenure", timeout=LONG), b"none")

    def test_a_tenure_needs_the_option(self):
        cluster = self.start()
        self.assertEqual(cluster.request_owner("key", "tenure", among="", timeout=LONG), b"none")
        self.assertRaises(RuntimeError, cluster.tenure, "key")

    def test_a_member_is_given_by_name_or_address(self):
        cluster = self.start()
        (member,) = cluster.members
        for receiver in member, member.address, "a":
            self.assertEqual(cluster.request(receiver, "tenure", timeout=LONG), b"none")
        with self.assertRaises(selkie.Error) as raised:
            cluster.request("b", "tenure", timeout=LONG)
        self.assertEqual(raised.exception.code, selkie.ErrorCode.UNKNOWN_MEMBER)

    def test_a_standalone_store_does_not_wait_for_a_cluster(self):
        cluster = self.start(kv=True, kv_standalone=True)
        cluster.kv.synced(timeout=STANDALONE)
        self.assertIs(cluster.kv.status.is_synced, True)


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    unittest.main()
