"""What commands conclude from the replies of members. A mock agent gives the replies of a large or failing site."""

import http.server
import json
import socketserver
import threading
import unittest

import _agents
from _agents import _selkie

END = {"reply": "end"}
WEB = [{"name": "web", "state": "passing"}]


def member(number, name=None, **fields):
    name = f"m{number}" if name is None else name
    return {"name": name, "address": f"10.0.0.{number}:7946", "status": "alive", **fields}


def program(number, name="", port=7000, **fields):
    return member(number, name, address=f"10.0.0.{number}:{port}", program=True, **fields)


def reply(one, kind, answer=None):
    line = {field: one[field] for field in ("name", "address", "program") if field in one}
    return {"reply": kind, **line, **({} if answer is None else {"answer": answer})}


class MockAgent(unittest.TestCase):
    """Set `members`, `results` of a reachability test, and `respond`, which returns the status and lines of a POST."""

    def setUp(self):
        test = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def send_lines(self, status, lines):
                text = "".join(json.dumps(line) + "\n" for line in lines).encode()
                self.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s" % (status, len(text), text))

            def do_GET(self):
                self.send_lines(200, [{"members": test.results if "reachability" in self.path else test.members}])

            def do_POST(self):
                test.posts.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_lines(*test.respond(test.posts[-1]))

        self.posts = []
        self.socket = self.enterContext(_agents.Agents()).folder / "mock.sock"
        server = self.enterContext(socketserver.UnixStreamServer(str(self.socket), Handler))
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.shutdown)

    def command(self, name, *arguments):
        return _selkie.run(name, "--socket", self.socket, *arguments)


class Wait(MockAgent):
    def wait(self, silent, *flags):
        def respond(body):
            asked = [one for one in self.members if one["name"] in body["names"] or not body["names"]]
            lines = [reply(one, "silent") if one in silent else reply(one, "answer", "view") for one in asked]
            return 200, [*lines, END]

        self.respond, self.posts = respond, []
        return self.command("wait", "--timeout", "0", *flags)

    def test_other_members_do_not_answer_in_place_of_a_chosen_one(self):
        for size in 3, 100:
            chosen = [member(number, f"web{number}", services=WEB, tags={"role": "web"}) for number in (201, 202)]
            self.members = [*map(member, range(1, size)), *chosen]
            for flags in (
                ["--service", "web", "--members", "2"],
                ["--service", "web", "--instances", "2"],
                ["--tag", "role=web", "--members", "2"],
                ["--name", "web*", "--members", "2"],
            ):
                self.assertEqual(self.wait([], *flags)[0], 0)
                status, _, err = self.wait(chosen[1:], *flags)
                self.assertEqual(status, 1)
                self.assertIn("web202 does not answer", err)
                self.assertEqual([len(post["names"]) for post in self.posts], [16 if size > 16 else 0])
            self.assertEqual(self.wait(chosen[1:], "--service", "web")[0], 0)

    def test_all_members_are_queried_only_if_a_sample_cannot_decide(self):
        self.members = [member(number, services=WEB) for number in range(1, 41)]
        self.assertEqual(self.wait([], "--service", "web", "--members", "2")[0], 0)
        self.assertEqual([len(post["names"]) for post in self.posts], [16])
        self.members.append(program(1, services=WEB))
        self.assertEqual(self.wait([], "--service", "web", "--members", "41")[0], 0)
        self.assertEqual([len(post["names"]) for post in self.posts], [16, 0])
        self.assertEqual(self.wait(self.members[-1:], "--service", "web", "--members", "41")[0], 1)


class Drain(MockAgent):
    def test_maintenance_warns_of_the_programs_that_a_second_agent_keeps_in_rotation(self):
        second, server = member(1, "second", address="10.0.0.1:7950"), program(1, services=WEB)
        self.respond = lambda _: (200, [{}])
        for others, warns in (
            ([second, server], True),
            ([member(2), server], False),
            ([{**second, "status": "failed"}, server], False),
            ([second, program(1), program(2, services=WEB)], False),
        ):
            self.members = [member(1), *others]
            self.assertEqual("still offer web" in self.command("drain", "--all", "--timeout", "0")[2], warns, others)


class Query(MockAgent):
    def test_a_program_without_an_answer_is_missing_only_if_programs_are_meant(self):
        answer, none = reply(member(1), "answer", "up"), reply(program(1), "none")
        for lines, flags, status in (
            ([none, answer], [], 0),
            ([none, answer], ["--json"], 0),
            ([none, answer], ["--tag", "role"], 1),
            ([none, answer], ["--name", "m1"], 1),
            ([none, answer, reply(program(2), "answer", "up")], [], 1),
            ([answer, reply(program(1), "silent")], [], 1),
            ([answer, reply(member(2), "none")], [], 1),
        ):
            self.respond = lambda _: (200, [*lines, END])
            code, out, _ = self.command("query", "uptime", *flags)
            self.assertEqual((code, "no answer from" in out), (status, status == 1), (lines, flags))


class Reachability(MockAgent):
    def test_a_member_that_fails_during_the_test_counts_once(self):
        self.members = [member(1), member(2, status="failed"), member(3, status="failed")]
        self.results = [member(1, answered=True, misses=[]), member(2, answered=False)]
        status, out, _ = self.command("reachability", "--all")
        self.assertEqual((status, out.count("m2"), out.count("m3")), (1, 1, 1))
        self.assertIn("1 of 3 members", out)


class Rtt(MockAgent):
    def test_it_needs_only_the_reply_of_the_asked_member_and_outlasts_a_busy_agent(self):
        def respond(body):
            if len(self.posts) == 2:
                return 503, [{"error": "too many queries are open"}]
            times = " ".join("1000" for _ in body["payload"].split())
            return 200, [reply(self.members[0], "answer", "other"), reply(self.members[-1], "answer", times)]

        self.members, self.respond = [*map(member, range(1, 21)), program(1)], respond
        status, out, err = self.command("rtt", "--from", "10.0.0.1:7000")
        self.assertEqual((status, len(out.splitlines()), err), (0, 20, ""))


class ForceLeave(MockAgent):
    def force(self, text):
        self.respond, self.posts = lambda _: (200, [{}]), []
        return self.command("force-leave", text)[0], [post["address"] for post in self.posts]

    def test_an_ip_address_is_refused_beside_a_live_agent_at_any_port(self):
        for port in 7946, 8000:
            self.members = [member(1), program(2, "billing", status="failed"), member(2, address=f"10.0.0.2:{port}")]
            self.assertEqual(self.force("10.0.0.2"), (1, []))
            for text in "billing", "10.0.0.2:7000":
                self.assertEqual(self.force(text), (0, ["10.0.0.2:7000"]))

    def test_a_live_program_does_not_protect_a_failed_agent(self):
        self.members = [member(1), program(2, "billing", 7946), member(2, address="10.0.0.2:8000", status="failed")]
        self.assertEqual(self.force("10.0.0.2"), (0, ["10.0.0.2:8000"]))


if __name__ == "__main__":
    unittest.main()
