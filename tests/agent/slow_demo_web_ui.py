"""`selkie demo --web-ui` recovers from each of its failures, and then starts again. One round takes three minutes."""

import signal
import unittest

import _demo
from _agents import until

CHECK_STEPS = [("cat's check fails", "ann bob     dan eve"), ("cat's check passes", "ann bob cat dan eve")]


class Rounds(_demo.Case):
    def test_the_cluster_recovers_from_each_failure_and_keeps_running(self):
        self.start_web_ui("nohup")
        self.demo.send_signal(signal.SIGHUP)  # so the demo ignores it
        for step, answer in _demo.STEPS[1:] + CHECK_STEPS:
            self.assertEqual(self.read_until(_demo.STEP).groups(), (step, answer))
            if len(answer.split()) == 5:
                until(lambda: self.leader() and self.get("status")["healthy"])

        first_login = self.url, self.password
        self.read_login()
        self.assertEqual((self.url, self.password), first_login)
        self.read_until("^eve is killed")
        self.assertEqual([job["state"] for job in self.get("jobs")["jobs"]], ["succeeded"])
        self.stop_web_ui(signal.SIGTERM)


if __name__ == "__main__":
    unittest.main()
