"""No command takes a response that was cut for a whole one. slow_stalled_responses has the responses that stall."""

import re
import unittest

import _broken_responses
from _agents import DEADLINE, _selkie
from _broken_responses import WITH_CREDENTIALS, WITH_KEY, WITHOUT_AGENT, break_points


class Cuts(_broken_responses.BrokenResponses):
    def test_the_table_has_every_command(self):
        commands = set(re.findall(r"(?m)^  ([a-z-]+)", _selkie.run("help")[1].partition("\nTopics")[0]))
        self.assertEqual({row.line.split()[0] for row in WITH_KEY + WITH_CREDENTIALS}, commands - WITHOUT_AGENT)

    def test_a_command_fails_wherever_its_response_is_cut(self):
        faults = []
        for recording in self.record_all():
            whole = self.replay(recording, len(recording.exchanges), 0, stalls=False, timeout=DEADLINE)
            self.assertEqual(whole.status, 0, (recording.row, whole))  # so only the cuts make it fail
            for index, (_, response) in enumerate(recording.exchanges):
                for size in break_points(response):
                    outcome = self.replay(recording, index, size, stalls=False, timeout=DEADLINE)
                    faults.append(self.find_fault(recording, index, size, outcome))
        self.assertNoFault(faults)


if __name__ == "__main__":
    unittest.main()
