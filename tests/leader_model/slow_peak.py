"""The cases of lease.pml with four voters and a quorum that is too small. They need the lease of two ticks: with one
tick, no leader could renew it with half of the voters."""

import unittest

from slow_lease import OVERLAP, SECOND_LEADER, ModelTest


class Peak(ModelTest):
    def test_the_peak_protects_four_voters_with_a_quorum_of_two(self):
        model = "PEAK", "RESTARTS=1"
        self.assert_safe(*model)
        self.assert_violates(SECOND_LEADER, *model, "NEVER_A_SECOND_LEADER")
        for defect in ("HALF_ELECTS", "PEAK_IS_NOT_STORED"):
            with self.subTest(defect):
                self.assert_violates(OVERLAP, *model, "ONLY_LEASES", defect)


if __name__ == "__main__":
    unittest.main()
