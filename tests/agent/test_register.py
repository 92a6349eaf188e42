"""`selkie register` and `selkie deregister`, and their routes."""

import contextlib
import json
import signal
import socket
import time
import unittest
import urllib.error
import urllib.request

from _agents import Connection, _selkie, until
from _registration import Case, instances, request


class Registering(Case):
    def test_a_renewal_that_waits_during_a_pause_of_the_agent_keeps_the_drain(self):
        agent = self.start()
        self.register(agent, "web:80", ttl_s=3600)
        self.assertEqual(request(agent, "POST", "drain", {"service": "web"})[0], 200)
        self.register(agent, "web:80", ttl_s=2, more=True)
        agent.signal(signal.SIGSTOP)
        with contextlib.closing(Connection(agent)) as connection:
            connection.request("POST", "/v1/register", json.dumps({"service": "web:80", "ttl_s": 3600}))
            time.sleep(2.2)  # the pause outlasts the TTL
            agent.signal(signal.SIGCONT)
            self.assertEqual(connection.getresponse().status, 200)
        self.assertEqual(instances(agent), {"web:80": "draining"})

    def test_other_members_see_an_instance_until_it_is_deregistered(self):
        agent = self.start("--service", "web:80")
        other = self.agents.start(join=agent)
        flags = ("--service-tag", "canary", "--service-tag", "v2", "weight=3", "--strict")
        self.assertEqual(agent.run("register", "web:172.17.0.5:8080", *flags), (0, "", ""))
        self.register(agent, "WEB:8081")
        self.register(agent, "db:5432")
        until(lambda: len(instances(other)) == 4, other)
        [found] = (each for each in other.json("services")["services"] if each["address"] == "172.17.0.5:8080")
        self.assertEqual((found["tags"], found["weight"], found["strict"]), (["canary", "v2"], 3, True))
        self.assertEqual(agent.run("reload")[0], 0)
        self.assertEqual(agent.json("deregister", "web"), {"removed": ["web:172.17.0.5:8080", "WEB:8081"]})
        until(lambda: instances(other) == {"web:80": "passing", "db:5432": "passing"}, other)
        self.assertEqual(request(agent, "POST", "deregister", {"service": "web:80"})[0], 404)
        self.assertEqual(request(agent, "POST", "register", {"service": "web:80"})[0], 400)
        self.assertEqual(self.stored(), ["db:5432"])

    def test_every_option_reaches_the_agent(self):
        agent = self.start()
        options = "check-path=/up check-port=1 check-host=a.example check-status=200,404 check-every=3s"
        options += " check-timeout=500ms check-failures=4 check-grace=7s"
        flags = [f"--{option}" for option in options.split()]
        self.assertEqual(agent.run("register", "web:8080", *flags), (0, "", ""))
        self.assertEqual(self.stored(), [f"web:8080 {options}"])

    def test_a_registered_check_decides(self):
        agent = self.start()
        with socket.create_server(("127.0.0.1", 0)) as server:
            name = f"web:{server.getsockname()[1]}"
            self.register(agent, name, check="tcp", check_every_s=0.2, check_failures=1)
            until(lambda: instances(agent) == {name: "passing"}, agent)
        until(lambda: instances(agent) == {name: "failing"}, agent)

    def test_a_registration_expires_unless_it_is_renewed(self):
        agent = self.start()
        self.register(agent, "kept:1", ttl_s=1)
        self.register(agent, "kept:1")
        self.register(agent, "renewed:2", ttl_s=3)
        begin = time.monotonic()
        self.register(agent, "expired:3", ttl_s=3)
        until(lambda: self.register(agent, "renewed:2", ttl_s=3) and "expired:3" not in instances(agent), agent)
        self.assertGreater(time.monotonic() - begin, 2.9)
        until(lambda: self.stored() == ["kept:1", "renewed:2"], agent)
        self.assertNotIn("deregistered renewed", agent.text())
        self.assertEqual(agent.text().count("registered renewed"), 1)

    def test_a_full_member_without_a_store_refuses_and_stores_nothing_more(self):
        agent = self.start("--kv", "off")
        for count in range(200):
            status, answer = request(agent, "POST", "register", {"service": f"web:10.0.0.{count + 1}:80"})
            if status != 200:
                break
        self.assertEqual(status, 400)
        self.assertIn("1,000", answer["error"])
        self.assertGreaterEqual(count, 40)
        self.assertEqual((len(instances(agent)), len(self.stored())), (count, count))

    def test_invalid_requests_change_nothing(self):
        agent = self.start("--http", "127.0.0.1:0")
        ran = self.agents.folder / "ran"
        for fields, message in (
            ({"service": None}, '"service" is expected'),
            ({"service": "web"}, "has no port"),
            ({"service": "web:80 tag=a"}, "port"),
            ({"check": f"touch {ran}"}, "check=tcp is expected"),
            ({"check_path": f"/ check=touch {ran}"}, "percent-encoded"),
            ({"tags": ["a,"]}, "is not a tag"),
            ({"tags": ["a\n"]}, "control characters"),
            ({"id": "a\x7f"}, "control characters"),
            ({"id": "a" * 256}, "255 bytes"),
            ({"meta": {"a": 1}}, "an object of strings"),
            ({"meta": {"a b": ""}}, "a key of"),
            ({"tagged_addresses": {"lan": {"address": "a"}}}, "tagged_addresses"),
            ({"warning_weight": -1}, "warning_weight"),
            ({"remove_after_s": 5}, "no check"),
            ({"tags": "a"}, "a list of strings"),
            ({"tag": ["a"]}, "tags"),
            ({"weight": "1"}, "a whole number"),
            ({"weight": -1}, "weight"),
            ({"strict": 1}, "true or false"),
            ({"check": "tcp", "check_every_s": 1e300}, "seconds"),
            ({"check_failures": 2}, "no check"),
            ({"ttl_s": 0}, "ttl_s"),
            ({"attached": 1}, "true or false"),
            ({"attached": True, "ttl_s": 5}, "together"),
        ):
            with self.subTest(fields):
                status, answer = request(agent, "POST", "register", {"service": "web:80", **fields})
                self.assertEqual(status, 400)
                self.assertIn(message, answer["error"])
        address = request(agent, "GET", "agent")[1]["http"]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for path in ("register", "deregister", "maintenance"):
            with self.assertRaises(urllib.error.HTTPError) as refused:
                opener.open(f"http://{address}/v1/{path}", b'{"service": "web:80"}')
            with refused.exception:
                self.assertEqual(refused.exception.code, 403)
        self.assertEqual((instances(agent), ran.exists(), self.file.exists()), ({}, False, False))

    def test_a_leaving_agent_asks_for_a_retry(self):
        busy = self.agents.folder / "busy"  # keeps the leader's handler running, for which the agent waits
        handler = f"leader:db=sh -c 'while test -e {busy}; do sleep 0.1; done'"
        agent = self.start("--election", "db quorum=1", "--on", handler)
        until(lambda: agent.leader_of("db"), agent)
        self.register(agent, "kept:1")
        busy.touch()
        agent.process.terminate()
        until(lambda: request(agent, "POST", "register", {"service": "kept:1"})[0] == 503, agent)
        self.assertEqual(request(agent, "POST", "deregister", {"service": "kept"})[0], 503)
        self.assertEqual(agent.run("register", "new:1", "--", "echo", "started")[:2], (0, "started\n"))
        busy.unlink()
        self.assertEqual((agent.exit_code(), self.stored()), (0, ["kept:1"]))

    def test_invalid_arguments_need_no_agent(self):
        for words, message in (
            ("web", "has no port"),
            ("web:80 web:81", "-- before a command"),
            ("web:80 --check /bin/true", "check=tcp is expected"),
            ("web:80 --", "a command is expected"),
            ("-- true", "before --"),
            ("web:80 --ttl 5s -- true", "--ttl cannot"),
            ("web:80 --drain-delay 1s", "needs -- COMMAND"),
        ):
            with self.subTest(words):
                code, _, err = _selkie.run("register", "--socket", self.agents.folder / "none", *words.split())
                self.assertEqual(code, 2)
                self.assertIn(message, err)


if __name__ == "__main__":
    unittest.main()
