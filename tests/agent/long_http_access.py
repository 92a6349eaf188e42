"""The read-only API of `selkie agent --http`, and who may use it."""

import base64
import contextlib
import http.client
import json
import signal
import unittest

import _agents
from _agents import _selkie, until

TOKEN = "0123456789abcdef-XYZ~"


class RemoteClients(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def ask(self, agent, path, method="GET", **fields):
        """Status, head and body."""
        port = agent.json("info")["http"].rpartition(":")[2]
        connection = http.client.HTTPConnection(f"127.0.0.1:{port}", timeout=_agents.DEADLINE)
        with contextlib.closing(connection):
            connection.request(method, path, headers={name.replace("_", "-"): text for name, text in fields.items()})
            answer = connection.getresponse()
            return answer.status, answer.headers, answer.read().decode()

    def write(self, name, text):
        path = self.agents.folder / name
        path.write_text(text)
        return path

    def test_programs_of_this_machine_can_read_and_change_nothing(self):
        agent = self.agents.start("--http", "127.0.0.1:0", "--on", "event=secret-program", "--name", "one")
        status, head, text = self.ask(agent, "/v1/members?name=one")
        self.assertEqual((status, json.loads(text)["members"][0]["name"]), (200, "one"))
        self.assertNotIn("Access-Control-Allow-Origin", head)
        self.assertEqual((head["X-Content-Type-Options"], head["Cache-Control"]), ("nosniff", "no-store"))
        for path in "agent status why?member=one services owners?key=a stats metrics reachability".split():
            status, _, text = self.ask(agent, f"/v1/{path}")
            self.assertEqual(status, 200, path)
            self.assertNotIn("secret", text)
        for method, path in (
            ("POST", "leave"),
            ("POST", "event"),
            ("POST", "monitor"),
            ("POST", "query"),
            ("PATCH", "tags"),
            ("GET", "leave"),
        ):
            status, _, text = self.ask(agent, f"/v1/{path}", method)
            self.assertEqual((status, "control socket" in text), (403, True), path)
        self.assertEqual(self.ask(agent, "/v1/members", "POST")[0], 405)
        self.assertEqual(self.ask(agent, "/v1/nosuch")[0], 404)
        self.assertEqual(agent.members(), {agent.address: "alive"})

    def test_dns_rebinding_is_refused(self):
        agent = self.agents.start("--http", "127.0.0.1:0")
        names = "pages.example:9746", "127.0.0.1.pages.example", "localhost.pages.example", "[pages.example]", ""
        for host in *names, "[::1].pages.example", "localhost:80:80":
            self.assertEqual(self.ask(agent, "/v1/members", Host=host)[0], 403, host)
            self.assertEqual(self.ask(agent, "/metrics", Host=host)[0], 200, host)
        for host in ("localhost", "LOCALHOST:80", "127.0.0.1", "[::1]:9746", "10.0.0.5:80"):
            self.assertEqual(self.ask(agent, "/v1/members", Host=host)[0], 200, host)

    def get_status(self, address, path):
        with contextlib.closing(http.client.HTTPConnection(address, timeout=_agents.DEADLINE)) as connection:
            connection.request("GET", path)
            return connection.getresponse().status

    def test_each_address_has_its_own_rules(self):
        agent = self.agents.start("--http", "0.0.0.0:0", "--http", "127.0.0.1:0")
        info = agent.json("info")
        self.assertNotIn("overridden", agent.text())
        public, local = info["http_addresses"]
        self.assertEqual(info["http"], public)
        self.assertIn(local, agent.run("info")[1])
        public = public.replace("0.0.0.0", "127.0.0.1")
        self.assertEqual([self.get_status(public, path) for path in ("/", "/metrics")], [403, 200])
        self.assertEqual([self.get_status(local, path) for path in ("/", "/metrics", "/v1/kv")], [200, 200, 403])
        agent.signal(signal.SIGTERM)
        self.assertEqual(agent.exit_code(), 0)
        code, _, err = _selkie.run("validate", "--http", ",".join(["127.0.0.1:0"] * 9))
        self.assertEqual((code != 0, "at most 8 addresses" in err), (True, True))

    def test_the_view_token_opens_everything_but_the_store(self):
        view, full = self.write("view", f"view-{TOKEN}"), self.write("full", TOKEN)
        flags = "--http", "0.0.0.0:0", "--http-view-token", view
        paths = "/", "/v1/members", "/v1/jobs", "/v1/kv?stale=true", "/v1/kv/get?key=a", "/v1/kv/watch"
        for agent in (self.agents.start(*flags), self.agents.start(*flags, "--http-token", full)):
            statuses = [self.ask(agent, path, Authorization=f"Bearer view-{TOKEN}")[0] for path in paths]
            self.assertEqual(statuses, [200, 200, 200, 403, 403, 403])
            for fields in ({}, {"Authorization": "Bearer "}):
                self.assertEqual(self.ask(agent, "/v1/members", **fields)[0], 401)
        self.assertEqual(self.ask(agent, "/v1/kv?stale=true", Authorization=f"Bearer {TOKEN}")[0], 200)
        view.write_text(TOKEN)
        self.assertIn("this is the token of --http-token", agent.run("reload")[2])
        view.write_text(f"new-{TOKEN}")
        self.assertEqual(agent.run("reload")[0], 0)
        statuses = [self.ask(agent, "/", Authorization=f"Bearer {word}-{TOKEN}")[0] for word in ("view", "new")]
        self.assertEqual(statuses, [401, 200])

    def test_others_need_a_token(self):
        agent = self.agents.start("--http", "0.0.0.0:0")
        status, _, text = self.ask(agent, "/v1/members")
        self.assertEqual((status, "without --http-token" in text), (403, True))
        self.assertEqual(self.ask(agent, "/healthz")[::2], (200, "ok\n"))

        path = self.write("token", f"{TOKEN}\n")
        agent = self.agents.start("--http", "0.0.0.0:0", "--http-token", path)
        status, head, _ = self.ask(agent, "/v1/members")
        self.assertEqual((status, head["WWW-Authenticate"].split()[0]), (401, "Basic"))
        self.assertEqual(self.ask(agent, "/metrics")[0], 200)

        def basic(pair):
            return f"Basic {base64.b64encode(pair.encode()).decode()}"

        for given in (f"Bearer {TOKEN}", f"bearer  {TOKEN}", basic(f":{TOKEN}"), basic(f"anybody:{TOKEN}")):
            self.assertEqual(self.ask(agent, "/v1/members", Authorization=given, Host="db-1")[0], 200, given)
        for given in (
            f"Bearer {TOKEN[:-1]}",
            f"Bearer {TOKEN}x",
            f"Bearer {TOKEN}{TOKEN}",
            "Bearer",
            "Bearer ",
            TOKEN,
            basic(TOKEN),
            basic(f":{TOKEN}:"),
            basic("a:"),
            f"Bearer {600 * 'x'}",
        ):
            self.assertEqual(self.ask(agent, "/v1/members", Authorization=given)[0], 401, given)

        path.write_text("another-token-of-today")
        agent.run("reload")
        self.assertEqual(self.ask(agent, "/v1/members", Authorization=f"Bearer {TOKEN}")[0], 401)
        self.assertEqual(self.ask(agent, "/v1/members", Authorization="Bearer another-token-of-today")[0], 200)

    def test_invalid_tokens_are_refused(self):
        key = self.write("key", _selkie.run("keygen")[1])
        for text, complaint in (
            ("short", "16 to 200 characters"),
            (201 * "x", "16 to 200 characters"),
            ("two words that are long", "without spaces"),
            (key.read_text(), "this is an encryption key of the cluster"),
        ):
            path = self.write("token", text)
            flags = ("--bind", "127.0.0.1:0", "--socket", self.agents.folder / "a.sock", "--key", key)
            code, out, err = _selkie.run("agent", *flags, "--http", "127.0.0.1:0", "--http-token", path)
            self.assertEqual((code, out), (1, ""))
            self.assertIn(complaint, err)
            self.assertNotIn(text.strip(), err)


class Stream:
    """What a client of /v1/events gets."""

    def __init__(self, agent, query="", **fields):
        self.connection = http.client.HTTPConnection(agent.json("info")["http"], timeout=_agents.DEADLINE)
        headers = {name.replace("_", "-"): text for name, text in fields.items()}
        self.connection.request("GET", f"/v1/events{query}", headers=headers)
        self.response = self.connection.getresponse()
        self.status = self.response.status

    def close(self):
        self.response.close()
        self.connection.close()

    def next(self):
        """Type, id and data of the next event; None at the end."""
        fields = {"event": "message"}
        for line in self.response:
            if line == b"\n":
                return fields["event"], fields.get("id"), json.loads(fields["data"])
            name, _, value = line.decode().rstrip("\n").partition(": ")
            fields[name] = value
        return None

    def next_payload(self):
        kind, number, data = self.next()
        return kind, number, data.get("payload")


class TokenRotation(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.token = self.agents.folder / "token"
        self.token.write_text(TOKEN)
        self.config = self.agents.folder / "agent.conf"

    def start(self, settings):
        self.config.write_text(settings)
        self.agent = self.agents.start("--config", self.config)

    def open(self, token=TOKEN):
        stream = Stream(self.agent, "?event=event:test", Authorization=f"Bearer {token}")
        self.assertEqual(stream.status, 200)
        return self.enterContext(contextlib.closing(stream))

    def gets_events(self, stream):
        """Whether the stream delivers an event that is sent now. Otherwise it has ended."""
        self.assertEqual(self.agent.run("event", "test")[0], 0)
        while (event := stream.next()) is not None and event[0] == "heartbeat":
            pass
        return event is not None

    def test_a_new_token_closes_the_streams_of_the_old_one(self):
        self.start(f"http 127.0.0.1:0\nhttp-token {self.token}\n")
        streams = [self.open() for _ in range(3)]
        self.token.write_text("another-token-of-today")
        self.assertEqual(self.agent.run("reload")[0], 0)
        self.assertEqual([self.gets_events(stream) for stream in streams], [False] * 3)
        self.assertTrue(self.gets_events(self.open("another-token-of-today")))

    def test_a_first_token_closes_the_streams_that_needed_none(self):
        self.start("http 127.0.0.1:0\n")
        stream = self.open("none")
        self.config.write_text(f"http 127.0.0.1:0\nhttp-token {self.token}\n")
        self.assertEqual(self.agent.run("reload")[0], 0)
        self.assertFalse(self.gets_events(stream))

    def test_a_request_that_still_waits_gets_no_response(self):
        self.start(f"http 127.0.0.1:0\nhttp-token {self.token}\nfailed-after 1h\n")
        other = self.agents.start("--failed-after", "1h", join=self.agent)
        until(lambda: len(self.agent.members()) == 2, self.agent)
        other.signal(signal.SIGSTOP)  # so the request waits for 5 s
        connection = http.client.HTTPConnection(self.agent.json("info")["http"], timeout=_agents.DEADLINE)
        self.addCleanup(connection.close)
        connection.request("GET", "/v1/reachability?from=all", headers={"Authorization": f"Bearer {TOKEN}"})
        self.open()  # the agent has read the earlier request by now
        self.token.write_text("another-token-of-today")
        self.agent.signal(signal.SIGHUP)
        self.assertRaises(ConnectionError, connection.getresponse)
        self.agent.signal(signal.SIGTERM)
        self.assertEqual(self.agent.exit_code(), 0)

    def test_streams_go_on_while_the_token_stays(self):
        self.start(f"http 127.0.0.1:0\nhttp-token {self.token}\n")
        stream = self.open()
        self.assertEqual(self.agent.run("reload")[0], 0)
        self.token.write_text("too-short")
        self.assertEqual(self.agent.run("reload")[0], 1)
        self.assertTrue(self.gets_events(stream))


class Events(unittest.TestCase):
    """Server-sent events, as browsers read them."""

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.agent = self.agents.start("--http", "127.0.0.1:0")

    def open(self, *arguments, **fields):
        return self.enterContext(contextlib.closing(Stream(self.agent, *arguments, **fields)))

    def test_events_come_from_before_and_from_now_on(self):
        for payload in "abc":
            self.agent.run("event", "test", payload)
        stream = self.open("?last=2&event=event:test")
        self.assertEqual(stream.response.headers["Content-Type"], "text/event-stream")
        self.assertNotIn("Access-Control-Allow-Origin", stream.response.headers)
        first, second = stream.next_payload(), stream.next_payload()
        self.assertEqual((first[::2], second[::2]), (("past", "b"), ("past", "c")))
        self.agent.run("event", "other")
        self.agent.run("event", "test", "d\nid: 7")
        third = stream.next_payload()
        self.assertEqual(third[::2], ("message", "d\nid: 7"))
        self.assertEqual(len({first[1], second[1], third[1]}), 3)

    def test_a_client_that_reconnects_gets_what_it_missed(self):
        stream = self.open("?event=event:test")
        for payload in "abc":
            self.agent.run("event", "test", payload)
        _, number, _ = stream.next()
        stream.close()
        again = self.open("?event=event:test&last=100", Last_Event_ID=number)
        self.assertEqual([again.next_payload()[2] for _ in "bc"], ["b", "c"])
        for unknown in ("1-0", "nonsense", "-", f"{number}99999", 600 * "1"):
            after_restart = self.open("?event=event:test&last=2", Last_Event_ID=unknown)
            self.assertEqual(after_restart.next()[2]["kind"], "lost", unknown)
            self.assertEqual(after_restart.next_payload()[2], "b", unknown)

    def test_a_heartbeat_comes_when_nothing_happens(self):
        self.assertEqual(self.open("?event=event:never").next(), ("heartbeat", None, {}))

    def test_wrong_requests_are_explained(self):
        for query, complaint in (
            ("?last=x", "not a whole number"),
            ("?last=-1", "not a whole number"),
            ("?event=member-joined", "did you mean member-join?"),
            ("?events=log", "did you mean event?"),
        ):
            stream = self.open(query)
            self.assertEqual(stream.status, 400)
            self.assertIn(complaint, stream.response.read().decode())

    def test_browsers_cannot_lock_out_commands(self):
        streams = [self.open() for _ in range(64)]
        self.assertEqual(self.open().status, 503)
        self.assertEqual(self.agent.run("monitor", "--last", "0"), (0, "", ""))
        streams.pop().close()
        self.agent.run("event", "test")  # the agent notices when it writes
        until(lambda: self.open().status == 200, self.agent)

    def test_streams_end_when_the_agent_stops(self):
        stream = self.open("?event=event:never")
        self.agent.signal(signal.SIGTERM)
        self.assertEqual(self.agent.exit_code(), 0)
        self.assertIsNone(stream.next())


if __name__ == "__main__":
    unittest.main()
