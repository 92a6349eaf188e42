"""`selkie join` says what became of the hosts."""

import http.server
import json
import socketserver
import threading
import unittest

import _agents
import _loopback
from _agents import _selkie

NO_NAME = 64 * "x" + ".invalid"  # too long for the system to ask a name server
END = {"reply": "end"}


class LateNames(http.server.BaseHTTPRequestHandler):
    """An agent that joined "host". It hears the name of a member there when it is asked for the third time."""

    protocol_version = "HTTP/1.1"
    asked = 0
    views = ()  # of this agent and of that member
    lists_nameless = True  # an agent with a credential does not

    def do_GET(self):
        if self.path == "/v1/agent":
            alive = 2 if self.lists_nameless else 1
            return self.answer({"members": {"alive": alive}, "seeds": [{"seed": "host", "member": True}]})
        LateNames.asked += 1
        member = {"address": "10.0.0.1:7946", "status": "alive", "name": "one" if self.asked > 2 else ""}
        failed = {"address": "10.0.0.2:7946", "status": "failed", "name": ""}
        own = {"address": "10.0.0.9:7946", "status": "alive", "name": "own"}
        return self.answer({"members": [own, member, failed] if member["name"] or self.lists_nameless else [own]})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.path != "/v1/query":
            return self.answer({})
        replies = zip(("10.0.0.9:7946", "10.0.0.1:7946"), self.views)
        return self.answer(*({"reply": "answer", "address": at, "answer": view} for at, view in replies), END)

    def answer(self, *lines):
        body = "".join(json.dumps(line) + "\n" for line in lines).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Join(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.agent = self.agents.start("--profile", "local")

    def join(self, *words):
        return self.agent.run("join", *words)

    def test_one_of_several_hosts_is_enough(self):
        other = self.agents.start("--profile", "local")
        self.assertEqual(self.join(NO_NAME, other.address), (0, "joined: the cluster has 2 members\n", ""))
        self.assertEqual(self.join(f"{other.address},{NO_NAME}"), (0, "joined: the cluster has 2 members\n", ""))

    def test_the_agent_itself(self):
        code, out, err = self.join("--wait", "300ms", self.agent.address)
        self.assertEqual((code, out), (1, ""))
        self.assertIn(f"{self.agent.address} is the address of this agent itself", err)

    def test_a_name_without_an_address_ends_the_wait(self):
        code, out, err = self.join("--wait", "1h", NO_NAME)
        self.assertEqual((code, out), (1, ""))
        self.assertIn(f"cannot resolve {NO_NAME}", err)

    def test_names_and_tags_are_known_afterwards(self):
        """So that `selkie query --tag` can follow. If the other members have the same view, no name will come."""
        path = self.agents.folder / "late.sock"
        server = self.enterContext(socketserver.ThreadingUnixStreamServer(str(path), LateNames))
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(server.shutdown)
        for views, lists_nameless, requests in (("a", "b"), True, 3), (("a", "a"), True, 1), (("a",), False, 3):
            LateNames.views, LateNames.lists_nameless, LateNames.asked = views, lists_nameless, 0
            joined = _selkie.run("join", "--socket", path, "host")
            self.assertEqual(joined, (0, "joined: the cluster has 2 members\n", ""))
            self.assertEqual(LateNames.asked, requests)


class PublishedPort(unittest.TestCase):
    def test_a_seed_without_a_port_is_asked_at_the_bound_and_at_the_advertised_port(self):
        """Nothing forwards the advertised port, so the seed answers, but cannot reach the agent."""
        parts = _loopback.HOST.split(".")
        seed_host = "127.{}.{}.{}".format(int(parts[1]) + 64, *parts[2:])  # as much ours as HOST
        agents = self.enterContext(_agents.Agents())
        for index in range(2):
            ports = bound, advertised = _loopback.free_port(), _loopback.free_port()
            seed = agents.start(bind=f"{seed_host}:{ports[index]}")
            flags = ("--advertise", f"{_loopback.HOST}:{advertised}", "--join", seed_host)
            agent = agents.start(*flags, bind=f"{_loopback.HOST}:{bound}")
            _agents.until(lambda agent=agent: "set `advertise`" in agent.text(), agent, seed)


if __name__ == "__main__":
    unittest.main()
