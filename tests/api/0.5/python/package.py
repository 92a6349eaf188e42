"""What the Python package of version 0.5 has gained. Run it with the package installed."""

import faulthandler
import unittest

import selkie

SECONDS = 300  # that all may take


class Names(unittest.TestCase):
    def test_options_and_fields(self):
        self.assertEqual(selkie.ChangeKind.IMPAIRMENT, "impairment")
        with selkie.BlockingCluster(bind="127.0.0.1:0", never_impaired=True, kv=True) as cluster:
            (member,) = cluster.members
            self.assertIs(member.is_impaired, False)
            self.assertEqual(cluster.kv.status.reserved_size, 0)
            self.assertIs(cluster.kv.status.waits_for_orphans, False)


if __name__ == "__main__":
    faulthandler.dump_traceback_later(SECONDS, exit=True)
    unittest.main()
