"""Each feature does in its scene what it is for, with any seed, and the same each time for one seed."""

import unittest

import _page

LINES = [
    r"a suspicion takes 55 bytes",
    r"one that hears nobody: awareness [2-8], of another [0-3]",
    r"m6 is suspect, says m\d",
    r"m6 objected",
    r"m6 is suspect, says m\d",
    r"m6 failed",
    r"m6 is forgotten",
    r"broadcasts: taken all, waiting 2, and later 0; sent 2, replaced 1",
    r"two that lost each other, not announcing: apart for an hour",
    r"two that lost each other, announcing while idle: together after \d{1,5} ms",
    r"rejoined, with the next packet: probes again after [1-9]\d{0,6} us",
    r"rejoined, at once: probes again after 0 us",
    r"20 pauses, not told of: others accused [1-9]\d* times",
    r"20 pauses, told of: others accused 0 times",
    r"evicted: success; all know after \d{1,5} ms, and again: no active member has this exact identity",
    r"9 active: an update goes out 6 times, a suspect has 5000 ms",
    r"99 active: an update goes out 8 times, a suspect has 8415 ms",
    r"999 active: an update goes out 12 times, a suspect has 12039 ms",
    r'm4 has "role=web zone=a"',
    r'm4 has "role=web zone=b"',
    r"data: success",
    r"left: told after \d{1,2} more gossips, all know \d{1,5} ms later",
    r"ping_sent +[1-9]\d*  ping packets sent",
]


class Guide(_page.Page, unittest.TestCase):
    program = "guide"

    def test_each_scene_holds_with_any_seed(self):
        self.assert_prints(range(1, 5), LINES)

    def test_it_says_the_same_for_the_same_seed(self):
        self.assertEqual(self.run_with(3), self.run_with(3))


if __name__ == "__main__":
    unittest.main()
