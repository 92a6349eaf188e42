"""No command hangs or succeeds if its agent freezes during a response. The timeouts run in real time."""

import concurrent.futures
import unittest

import _broken_responses
from _broken_responses import break_points

AT_ONCE = 80  # they all sleep

# All limits leave a margin for a busy machine. A command can wait for several responses in turn, or a minute for one.
LIMIT_S = 130

# The commands that have a timeout: the flags that set it unless the row does, and the limit.
WITH_TIMEOUT = {
    "wait": ([], 25),
    "drain": (["--timeout", "2s"], 25),
    "undrain": (["--timeout", "2s"], 25),
    "query": (["--timeout", "1s"], 14),  # less than the default timeout for one response
    "join": (["--wait", "2s"], 14),
}


class Stalls(_broken_responses.BrokenResponses):
    def stall(self, recording, index, size):
        flags, timeout = WITH_TIMEOUT.get(recording.words[0], ([], LIMIT_S))
        recording = recording._replace(words=recording.words + flags)
        outcome = self.replay(recording, index, size, stalls=True, timeout=timeout)
        return self.find_fault(recording, index, size, outcome)

    def test_a_command_fails_in_time_wherever_its_response_stalls(self):
        cases = [
            (recording, index, size)
            for recording in self.record_all()
            for index, (_, response) in enumerate(recording.exchanges)
            for size in break_points(response)[1:]
        ]
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            self.assertNoFault(list(pool.map(lambda case: self.stall(*case), cases)))

    def test_leave_gives_up_when_the_agent_stops_answering_other_requests(self):
        routes = []

        def freeze_at_the_leave(connection, message):
            routes.append(_broken_responses.route_of(message))
            if len(routes) == 1:
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")

        outcome = self.run_command(["leave"], freeze_at_the_leave, 60)
        self.assertEqual((outcome.status, routes), (1, ["GET /v1/agent", "POST /v1/leave", "GET /v1/agent"]))
        self.assertIn("the agent does not respond", outcome.errors)


if __name__ == "__main__":
    unittest.main()
