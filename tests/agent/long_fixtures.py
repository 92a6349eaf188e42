"""The fixtures hide the warning that a slow machine causes, and never the report of a sanitizer."""

import signal
import time
import unittest

from _agents import Agents, _selkie, until


class Logs(unittest.TestCase):
    def test_the_errors_of_a_program_lack_only_the_warning_about_a_pause(self):
        agent = self.enterContext(Agents()).start()
        agent.signal(signal.SIGSTOP)
        time.sleep(4)  # the fault itself
        agent.signal(signal.SIGCONT)
        until(lambda: _selkie.PAUSE in agent.log.read_text(), agent)
        script = f"grep '{_selkie.PAUSE}' {agent.log} >&2; echo refused >&2"
        self.assertEqual(_selkie.run("-c", script, program="sh"), (0, "", "refused\n"))

    def test_a_report_in_the_log_of_a_killed_agent_fails_the_test(self):
        with self.assertRaisesRegex(AssertionError, "heap-use-after-free"), Agents() as agents:
            with open(agents.start().log, "a") as log:
                print("==7==ERROR: AddressSanitizer: heap-use-after-free", file=log)
        self.assertFalse(agents.folder.exists())


if __name__ == "__main__":
    unittest.main()
