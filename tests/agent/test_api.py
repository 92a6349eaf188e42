"""The API as other programs use it, also wrongly."""

import json
import os
import socket
import stat
import unittest

import _agents
from _agents import until


class Api(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.agents = cls.enterClassContext(_agents.Agents())
        cls.agent = cls.agents.start("--name", "one", "--election", "db quorum=2")

    def connect(self):
        connection = self.enterContext(socket.socket(socket.AF_UNIX))
        connection.connect(str(self.agent.socket))
        connection.settimeout(_agents.DEADLINE)
        return connection

    def send(self, *parts):
        """What the agent answers before it ends the connection."""
        connection = self.connect()
        try:
            for part in parts:
                connection.sendall(part)
        except BrokenPipeError:
            pass  # it had enough
        answer = b""
        try:
            while part := connection.recv(65536):
                answer += part
        except ConnectionResetError:
            pass
        return answer

    def request(self, method, target, body=b""):
        """Status and JSON."""
        head = f"{method} {target} HTTP/1.1\r\nHost: agent\r\nContent-Length: {len(body)}\r\n\r\n"
        head, _, answer = self.send(head.encode() + body).partition(b"\r\n\r\n")
        return int(head.split()[1]), json.loads(answer)

    def test_errors_have_a_status_and_a_sentence(self):
        long_names = [f"{i:x>200}" for i in range(60)]
        long_text = 100_000 * b"x"
        for method, target, body, status, sentence in (
            ("GET", "/v1/nosuch", b"", 404, "there is no /v1/nosuch"),
            ("DELETE", "/v1/members", b"", 405, "is not allowed: use GET"),
            ("POST", "/v1/join", b"", 400, "the body is empty: a JSON object is expected"),
            ("POST", "/v1/join", b"[]", 400, "is not a JSON object"),
            ("POST", "/v1/join", b'{"seeds": [],}', 400, "line 1, column 14: string or '}' expected near '}'"),
            ("POST", "/v1/join", b'{"seeds": ["a"]\n  "b": 1}', 400, "line 2, column 5"),
            ("POST", "/v1/join", b'{"seed": ["a"]}', 400, 'unknown field "seed": did you mean seeds?'),
            ("POST", "/v1/query", b'{"name": "a", "tag": ["b"]}', 400, "did you mean tags?"),
            ("POST", "/v1/event", b'{"name": "a", "data": "b"}', 400, "there are name, payload"),
            ("GET", "/v1/members?statu=failed", b"", 400, "did you mean status?"),
            ("GET", "/v1/members?status=fail", b"", 400, "did you mean failed?"),
            ("GET", "/v1/agent?status=failed", b"", 400, "/v1/agent takes no parameters"),
            ("GET", "/v1/reachability?form=all", b"", 400, "did you mean from?"),
            ("GET", "/v1/reachability?from=two", b"", 400, "from=all is expected"),
            ("POST", "/v1/leave", b'{"name": "two"}', 400, "/v1/leave takes no body"),
            ("POST", "/v1/join", b"{}", 400, '"seeds" is expected'),
            ("POST", "/v1/join", b'{"seeds": [1]}', 400, "a name or address is expected"),
            ("POST", "/v1/join", b'{"seeds": ["a b:c"]}', 400, "a seed is not host"),
            ("POST", "/v1/join", json.dumps({"seeds": long_names}).encode(), 400, "the limit is 64, with 8191"),
            ("POST", "/v1/join", json.dumps({"seeds": 640 * ["127.0.0.1"]}).encode(), 400, "640, and the limit is 64"),
            ("POST", "/v1/register", b"{}" + 65536 * b" ", 413, "the limit is 65536 bytes"),
            ("POST", "/v1/event", b'{"name": "a", "payload": "%s"}' % long_text, 413, "more than 1,024 bytes"),
            ("POST", "/v1/query", b'{"name": "a", "payload": "%s"}' % long_text, 413, "more than 1,000 bytes"),
            ("POST", "/v1/kv/set", b'{"key": "a", "value": "%s"}' % long_text, 413, "more than 16 KiB"),
            ("POST", "/v1/raise-term", b'{"election": "db", "term": "7"}', 400, '"term" is expected'),
            ("POST", "/v1/raise-term", b'{"election": "db", "term": -1}', 400, '"term" is expected'),
            ("POST", "/v1/raise-term", b'{"election": "db", "term": 9000000000000001}', 400, '"term" is expected'),
            ("POST", "/v1/force-leave", b"{}", 400, '"address" is expected'),
            ("POST", "/v1/force-leave", b'{"address": "127.0.0.1:1"}', 400, "there is no member 127.0.0.1:1"),
            ("PATCH", "/v1/tags", b'{"a": 1}', 400, 'the tag "a" is not valid'),
            ("PATCH", "/v1/tags", b'{"a=b": "1"}', 400, 'the tag "a=b" is not valid'),
            ("PATCH", "/v1/tags", b'{"": "1"}', 400, "is not a tag"),
            ("PATCH", "/v1/tags", b'{"a": "\\n"}', 400, "the tag a has a line break"),
            ("PATCH", "/v1/tags", b'{"a": "\xff"}', 400, "line 1, column 7: unable to decode byte 0xff"),
        ):
            answer = self.request(method, target, body)
            self.assertEqual(answer[0], status, (target, body, answer))
            self.assertIn(sentence, answer[1]["error"])
        self.assertEqual(self.agent.json("tags"), {})

    def test_a_byte_order_mark_is_ignored(self):
        self.assertEqual(self.request("POST", "/v1/event", b'\xef\xbb\xbf{"name": "a"}'), (200, {}))

    def test_members_can_be_filtered(self):
        self.agent.run("tags", "set", "role=web 1+1")
        for query, count in (
            ("status=alive", 1),
            ("status=failed", 0),
            ("status=failed&status=alive", 1),
            ("name=o*", 1),
            ("name=web-*", 0),
            ("tag=role", 1),
            ("tag=role=web*&name=one", 1),
            ("tag=role%3Dweb+1%2b1", 1),
            ("tag=role=db", 0),
            ("", 1),
        ):
            status, answer = self.request("GET", f"/v1/members?{query}")
            self.assertEqual((status, len(answer["members"])), (200, count), query)
        self.agent.run("tags", "delete", "role")

    def test_requests_may_be_fragmented_or_have_trailing_data(self):
        request = b"GET /v1/members HTTP/1.1\r\n\r\n"
        for size in (1, 5):
            parts = [request[i : i + size] for i in range(0, len(request), size)]
            self.assertIn(b"200 OK", self.send(*parts))
        self.assertEqual(self.send(request + request + b"garbage").count(b"200 OK"), 1)

    def test_malformed_requests_are_refused(self):
        self.assertIn(b"400 Bad Request", self.send(b"\x00\xff garbage\r\n\r\n"))
        self.assertIn(b"501 ", self.send(b"EAT /v1/members HTTP/1.1\r\n\r\n"))
        self.assertIn(b"414 ", self.send(b"GET /" + 20000 * b"x" + b" HTTP/1.1\r\n\r\n"))
        self.assertIn(b"431 ", self.send(b"GET / HTTP/1.1\r\n", *(b"A: " + 15000 * b"x" + b"\r\n" for _ in range(5))))
        self.assertIn(b"413 ", self.send(b"POST /v1/join HTTP/1.1\r\nContent-Length: 70000\r\n\r\n" + 70000 * b"x"))
        for _ in range(20):
            self.connect().sendall(b"GET /v1/me")  # and then leaves
        self.assertEqual(self.request("GET", "/v1/agent")[0], 200)

    def test_a_head_request_gets_no_body(self):
        answer, head = (self.send(method + b" /v1/stats HTTP/1.1\r\n\r\n") for method in (b"GET", b"HEAD"))
        length = next(line for line in answer.split(b"\r\n") if line.startswith(b"Content-Length"))
        self.assertTrue(head.startswith(b"HTTP/1.1 200 OK\r\nDate: "))
        self.assertTrue(head.endswith(b"\r\n\r\n"))
        self.assertIn(length, head)

    def test_a_client_that_expects_100_continue_gets_it(self):
        client = self.connect()
        client.sendall(b"POST /v1/event HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 13\r\n\r\n")
        self.assertEqual(client.recv(1000), b"HTTP/1.1 100 Continue\r\n\r\n")
        client.sendall(b'{"name": "a"}')
        self.assertIn(b"200 OK", client.recv(1000))
        client = self.connect()
        client.sendall(b"POST /v1/event HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 99999\r\n\r\n")
        self.assertIn(b"413 ", client.recv(1000))

    def test_other_methods_are_refused_with_those_that_are_possible(self):
        self.assertIn(b"\r\nAllow: GET, HEAD\r\n", self.send(b"DELETE /v1/members HTTP/1.1\r\n\r\n"))
        self.assertIn(b"\r\nAllow: POST\r\n", self.send(b"HEAD /v1/join HTTP/1.1\r\n\r\n"))

    def test_targets_may_name_the_host(self):
        for target in (b"http://agent/v1/members", b"HTTP://agent:80/v1/members?status=alive", b"/v1/%6dembers"):
            self.assertIn(b'"one"', self.send(b"GET " + target + b" HTTP/1.1\r\nHost: agent\r\n\r\n"))
        self.assertIn(b"there is no /:", self.send(b"GET http://agent HTTP/1.1\r\n\r\n"))

    def test_a_half_closed_client_gets_its_response(self):
        """Also if that takes a while: nobody answers this query before the agent has asked itself."""
        body = b'{"name": "a"}'
        client = self.connect()
        client.sendall(b"POST /v1/query HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
        client.shutdown(socket.SHUT_WR)
        answer = b""
        while part := client.recv(65536):
            answer += part
        self.assertIn(b'{"reply":"end"}', answer)

    def test_more_clients_than_it_serves_at_a_time_wait(self):
        idle = [self.connect() for _ in range(100)]
        waiting = self.connect()
        waiting.sendall(b"GET /v1/agent HTTP/1.1\r\n\r\n")
        for connection in idle:
            connection.close()
        self.assertIn(b"200 OK", waiting.recv(65536))

    def test_only_the_owner_may_use_the_socket_if_there_is_no_group(self):
        mode = stat.S_IMODE(os.stat(self.agent.socket).st_mode)
        self.assertIn(mode, (0o600, 0o660))
        self.assertEqual(mode & 0o007, 0)

    def test_a_stale_socket_is_replaced(self):
        agent = self.agents.start(name="dies")
        agent.signal(9)
        agent.exit_code()
        self.assertTrue(agent.socket.exists())
        self.agents.start(name="dies")
        code, _, err = _agents._selkie.run("agent", "--bind", "127.0.0.1:0", "--socket", agent.socket)
        self.assertEqual(code, 1)
        self.assertIn("another agent uses the socket", err)


class Monitors(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def test_monitors_do_not_count_towards_the_connection_limit(self):
        agent = self.agents.start()

        def listen():
            client = self.enterContext(socket.socket(socket.AF_UNIX))
            client.connect(str(agent.socket))
            client.sendall(b"POST /v1/monitor HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}")
            return client, client.recv(1000)

        clients = []
        for _ in range(64):
            client, answer = listen()
            self.assertIn(b"200 OK", answer)
            clients.append(client)
        self.assertIn(b"503 ", listen()[1])
        self.assertEqual(agent.run("members")[0], 0)
        self.assertEqual(agent.run("event", "test")[0], 0)
        clients.pop().close()
        until(lambda: b"200 OK" in listen()[1], agent)

    def test_a_half_closed_client_that_disconnects_frees_its_slot(self):
        """Nothing happens that the agent could tell it."""
        body = b'{"events": ["event:never"]}'
        agent = self.agents.start()
        request = b"POST /v1/monitor HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % len(body) + body

        def is_heard():
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(str(agent.socket))
                client.sendall(request)
                client.shutdown(socket.SHUT_WR)
                return b"200 OK" in client.recv(1000)

        for _ in range(100):
            until(is_heard, agent)


class Leaving(unittest.TestCase):
    def test_all_who_wait_for_the_agent_to_leave_get_an_answer(self):
        with _agents.Agents() as agents:
            first = agents.start()
            second = agents.start(join=first)
            until(lambda: len(first.members()) == len(second.members()) == 2, first, second)
            first.signal(19)  # so that leaving takes a while
            clients = []
            for _ in range(3):
                client = self.enterContext(socket.socket(socket.AF_UNIX))
                client.connect(str(second.socket))
                client.sendall(b"POST /v1/leave HTTP/1.1\r\n\r\n")
                clients.append(client)
            until(lambda: second.members()[second.address] == "left", second)  # all requests came before this one
            clients.pop().close()  # one does not wait
            first.signal(18)
            for client in clients:
                client.settimeout(_agents.DEADLINE)
                self.assertIn(b'"heard": true', client.recv(65536))
            self.assertEqual(second.exit_code(), 0)


if __name__ == "__main__":
    unittest.main()
