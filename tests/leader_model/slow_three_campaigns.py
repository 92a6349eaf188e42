"""The cases of lease.pml with three campaigns, whose state space takes too long before a merge."""

import unittest

from slow_lease import OVERLAP, ModelTest


class ThreeCampaigns(ModelTest):
    def test_leases_never_overlap_and_terms_rise(self):
        self.assert_safe("CAMPAIGNS=3", "RESTARTS=0")

    def test_leases_overlap_if_any_release_frees_a_vote(self):
        self.assert_violates(OVERLAP, "RELEASE_ANY", "ONLY_LEASES", "CAMPAIGNS=3", "RESTARTS=0")


if __name__ == "__main__":
    unittest.main()
