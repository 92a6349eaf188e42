"""An agent hangs until the others report its failure. It comes back, and reports none."""

import signal
import unittest

import _network
from _agents import until

WATCHED = 5  # seconds: a suspicion from the pause would end by then


class Hang(unittest.TestCase):
    def test_a_process_that_is_stopped(self):
        with _network.Network() as network:
            network.start(5)
            network.agree("all joined")
            hanging, *others = network.members
            reports = _network.Reports(others)
            hanging.process.send_signal(signal.SIGSTOP)
            self.assertEqual(others[0].run("event", "test"), (0, "", ""))
            until(lambda: len(reports.failures()) == len(others), *others)
            self.assertEqual(reports.failed(), {"10.0.0.1:7946"})

            reports = _network.Reports(others)
            hanging.process.send_signal(signal.SIGCONT)
            network.agree("it is back")
            self.assertEqual(_network.watch(others, WATCHED), [])
            network.agree("all still agree")
            self.assertEqual(reports.failures(), [])
            self.assertIn("this process did not run for a while", hanging.log.read_text())  # text() omits it
            self.assertNotIn(" failed", hanging.text())


if __name__ == "__main__":
    _network.main()
