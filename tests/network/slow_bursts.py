"""A leader with 1,000 jobs and a large store keeps its lease while 60 clients ask at once. bench_api has the times."""

import concurrent.futures
import contextlib
import socket
import unittest

import _network
from _network import _agents
from _registration import request

PATHS = ("jobs", "metrics", "kv", "members", "services", "elections", "agent", "stats", "views", "reasons")


class Bursts(unittest.TestCase):
    def ask_at_once(self, agent, path):
        """The status lines."""
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(60)]
            for client in clients:
                client.connect(str(agent.socket))
            for client in clients:
                client.sendall(f"GET /v1/{path} HTTP/1.1\r\n\r\n".encode())
            with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
                return set(pool.map(lambda client: client.makefile("rb").read()[:12], clients))

    def test_the_leader_keeps_its_lease(self):
        network = self.enterContext(_network.Network())
        for number in (1, 2, 3):
            host = network.add_host(f"10.0.0.{number}/24")
            network.start_member(host, "--join", "10.0.0.1", "--lead", "--quorum", "2")
        network.agree("all joined")

        def own_term(agent):
            leader = request(agent, "GET", "leader")[1]["leader"]
            return leader and leader["self"] and leader["term"]

        leader = _agents.until(lambda: next(filter(own_term, network.members), None))
        for number in range(1000):
            request(leader, "POST", "jobs/finish", {"name": f"job {number}", "id": f"{number:016x}"})
            request(leader, "POST", "kv/set", {"key": f"data/{number}", "value": "x" * 1000})
        term = _agents.until(lambda: own_term(leader))
        for path in PATHS:
            self.assertIn(b"HTTP/1.1 200", self.ask_at_once(leader, path), path)
            self.assertEqual(own_term(leader), term, path)


if __name__ == "__main__":
    _network.main()
