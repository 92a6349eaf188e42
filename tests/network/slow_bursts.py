"""A leader with 1,000 jobs and a large store keeps its lease while 60 clients ask at once. bench_api has the times."""

import concurrent.futures
import contextlib
import json
import shutil
import socket
import time
import unittest

import _network
from _network import _agents
from _registration import request

import _kv  # noqa: I100  _network adds its directory to the path

PATHS = ("jobs", "metrics", "kv", "members", "services", "elections", "agent", "stats", "views", "versions", "reasons")


class Bursts(unittest.TestCase):
    def ask_at_once(self, agent, path, body=""):
        """The status lines."""
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(60)]
            for client in clients:
                client.connect(str(agent.socket))
            head = f"{'POST' if body else 'GET'} /v1/{path} HTTP/1.1\r\nContent-Length: {len(body)}"
            for client in clients:
                client.sendall(f"{head}\r\n\r\n{body}".encode())
            with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
                return set(pool.map(lambda client: client.makefile("rb").read()[:12], clients))

    def test_the_leader_keeps_its_lease(self):
        network = self.enterContext(_network.Network())
        for number in (1, 2, 3):
            host = network.add_host(f"10.0.0.{number}/24")
            file = network.agents.folder / f"{host}.kv"
            network.start_member(host, "--join", "10.0.0.1", "--election", "db quorum=2", "--kv-file", file)
        network.agree("all joined")

        def own_term(agent):
            leader = agent.leader_of("db")
            return leader and leader["self"] and leader["term"]

        leader = _agents.until(lambda: next(filter(own_term, network.members), None))
        for number in range(1000):
            request(leader, "POST", "jobs/finish", {"name": f"job {number}", "id": f"{number:016x}"})
            request(leader, "POST", "kv/set", {"key": f"data/{number}", "value": "x" * 1000})
        term = _agents.until(lambda: own_term(leader))
        for path in PATHS:
            self.assertIn(b"HTTP/1.1 200", self.ask_at_once(leader, path), path)
            self.assertEqual(own_term(leader), term, path)

        entries = json.dumps([{"key": f"small/{number}", "value": ""} for number in range(50_000)])
        self.assertEqual(_kv.run(leader, "import", "--wait", "-", data=entries.encode())[0], 0)
        file = shutil.copy(network.agents.folder / f"{leader.namespace}.kv", network.agents.folder / "copy")
        term = _agents.until(lambda: own_term(leader))
        began = time.monotonic()
        self.assertEqual(self.ask_at_once(leader, "kv/merge", json.dumps({"path": str(file)})), {b"HTTP/1.1 200"})
        print(f"a merge of 50,000 entries takes {(time.monotonic() - began) / 60:.3f} s")
        self.assertEqual(own_term(leader), term)


if __name__ == "__main__":
    _network.main()
