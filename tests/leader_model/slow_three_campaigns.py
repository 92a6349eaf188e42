"""The cases of lease.pml with three campaigns, whose state space takes too long before a merge."""

import unittest

from slow_lease import OVERLAP, ModelTest


class ThreeCampaigns(ModelTest):
    def test_leases_never_overlap_and_terms_rise(self):
        self.assert_safe("CAMPAIGNS=3", "RESTARTS=0")

    def test_leases_overlap_if_any_release_frees_a_vote(self):
        self.assert_violates(OVERLAP, "RELEASE_ANY", "ONLY_LEASES", "CAMPAIGNS=3", "RESTARTS=0")

    def test_only_the_release_of_a_recent_leader_ends_an_abstention(self):
        model = "LEASE=1", "EXTENSION=1", "CAMPAIGNS=3", "RESTARTS=1", "NO_TERMS", "ONLY_LEASES"
        self.assert_safe(*model)
        self.assert_violates(OVERLAP, *model, "NO_GENERATION")


if __name__ == "__main__":
    unittest.main()
