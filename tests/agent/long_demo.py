"""The demo exits with an explanation if an agent runs, but never responds. test_demo.py has its other tests."""

import unittest

from _agents import _selkie


class SilentAgent(unittest.TestCase):
    def test_the_demo_gives_up_and_prints_the_agents_error(self):
        """With the lowest limit at which an agent starts, it has no descriptor left to accept a connection."""
        for limit in range(8, 64):
            code, _, err = _selkie.run("-c", f'ulimit -n {limit} && exec "$0" demo', _selkie.SELKIE, program="sh")
            self.assertEqual(code, 1, err)
            if "cannot accept a connection" in err:
                break
        self.assertRegex(err, r"\Aselkie demo: ann failed to start: .*cannot accept .*too many open files\n\Z")


if __name__ == "__main__":
    unittest.main()
