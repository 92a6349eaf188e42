"""The cache of lab/docs/simulator.md: 1,000 members, some of which crash while they are asked."""

import os
import unittest

import _page

LINES = [
    r"1000 members know each other after \d{2,4} ms",
    r"20 crash, and all 1000 questions are answered: [1-9]\d? values are gone with them",
    r"run [0-9a-f]{16}",
]


@unittest.skipUnless(
    os.path.exists(os.path.join(_page.BUILD, "examples", "simulated_cache")), "built without libsodium"
)
class SimulatedCache(_page.Page, unittest.TestCase):
    page = "lab/docs/simulator.md"
    program = "simulated_cache"
    timeout = None  # its phase has the lowest priority, and its own time limit

    def test_each_question_is_answered_and_a_seed_repeats_its_run(self):
        self.assert_prints([1], LINES)
        self.assertEqual(self.output(7), self.output(7))


if __name__ == "__main__":
    unittest.main()
