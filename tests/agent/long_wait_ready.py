"""`selkie wait --ready` succeeds on each machine that is as it should be, changes nothing, and says what is missing.
timed/slow_long_lease.py uses it in rolling restarts."""

import http.server
import json
import os
import signal
import socketserver
import threading
import time
import unittest

import _agents
import _loopback
from _agents import _selkie, until
from _registration import instances

IS_REPLICA = "db=every=1s failures=1 sh -c 'test $SELKIE_SERVICE_TAGS = replica'"
ROLES = ("--service", "db:1 id=p tag=primary", "--service", "db:1 id=r tag=replica", "--check", IS_REPLICA)


def stopped_server(name):
    return "--service", f"{name}:1", "--check", f"{name}=false"


class Ready(unittest.TestCase):
    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())

    def assert_becomes_ready(self, agent):
        code, _, err = agent.run("wait", "--ready", "--timeout", f"{_agents.DEADLINE}s")
        self.assertEqual((code, err), (0, ""))

    def until_missing(self, agent, what):
        def is_reported():
            code, out, err = agent.run("wait", "--ready", "--timeout", "1s")
            self.assertEqual((code, out, err.count("\n")), (1, "", 1), err)
            self.assertNotIn("done, but", err)
            return what in err

        until(is_reported, agent)

    def test_one_command_suits_all_machines(self):
        seed = self.agents.start()
        replica = self.agents.start(*ROLES, join=seed)
        drained = self.agents.start(*stopped_server("web"), join=seed)
        in_maintenance = self.agents.start(*stopped_server("mail"), join=seed)
        without_store = self.agents.start("--kv", "off", join=seed)
        without_leader = self.agents.start("--election", "db quorum=2", join=seed)
        alone = self.agents.start()
        crashed = self.agents.start(join=seed)
        self.assertEqual(seed.run("wait", "--members", 7)[0], 0)
        self.assertEqual(drained.run("drain", "web")[0], 0)
        self.assertEqual(in_maintenance.run("drain", "--all")[0], 0)
        crashed.signal(signal.SIGKILL)
        for agent in seed, replica, drained, in_maintenance, without_store, without_leader, alone:
            self.assert_becomes_ready(agent)
        self.assertEqual([instances(seed)[name] for name in ("web:1", "mail:1")], ["draining", "draining"])

    def test_it_waits_for_the_cluster_and_for_all_successes_of_a_check(self):
        address, passed = _loopback.free_address(), self.agents.folder / "passed"
        passed.mkdir()  # a first run that succeeds would be enough
        check = f"web=every=1s successes=3 mkdir {passed}"  # passes once after each rmdir, as in a crash loop
        server = self.agents.start("--join", address, "--service", "web:1", "--check", check)
        self.until_missing(server, "join")
        self.agents.start(bind=address)
        self.until_missing(server, "web:1 does not pass")
        passed.rmdir()
        self.assertEqual(server.run("wait", "--ready", "--timeout", "2s")[0], 1)

    def test_it_waits_for_a_service_that_registers_itself_as_its_help_says(self):
        self.assertRegex(" ".join(_selkie.run("wait", "--help")[1].split()), "After a reboot, .* --service and --name")
        other = self.agents.start("--service", "web:1")
        rebooted = self.agents.start("--name", "web-2", join=other)
        self.assert_becomes_ready(rebooted)
        wait = "wait", "--ready", "--service", "web", "--name", "web-2"
        self.assertEqual(rebooted.run(*wait, "--timeout", "0")[0], 1)
        self.assertEqual(rebooted.run("register", "web:2")[0], 0)
        self.assertEqual(rebooted.run(*wait)[0], 0)

    def test_the_time_for_reading_files_does_not_count(self):
        """A late key stands in for a large store. The 3.2 s in which a voter gives no vote begin only afterwards."""
        key = self.agents.folder / "key"
        os.mkfifo(key, 0o600)
        agent = _agents.Agent(self.agents.folder, "late", "--key", key)
        self.agents.all.append(agent)
        with open(key, "w") as pipe:
            time.sleep(1.5)
            pipe.write(_selkie.run("keygen")[1])
            began = time.monotonic()
        self.assert_becomes_ready(agent)
        self.assertGreater(time.monotonic() - began, 3.7)

    def test_it_waits_for_each_live_member(self):
        first = self.agents.start("--failed-after", "1h")
        self.agents.start("--failed-after", "1h", join=first)
        paused = self.agents.start("--failed-after", "1h", join=first)
        address = paused.address
        self.assert_becomes_ready(first)
        paused.signal(signal.SIGSTOP)
        self.until_missing(first, f"{address} does not answer")
        paused.signal(signal.SIGCONT)
        self.assert_becomes_ready(first)

    def test_it_waits_for_the_store(self):
        """A real agent serves its catalog with an unsynced store only for a moment, or if the store is large."""
        info = {"uptime_s": 5, "kv": {"synced": False, "unsynced_reason": "it is catching up"}}

        class CatchingUp(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = json.dumps(info if self.path == "/v1/agent" else []).encode()
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

        socket = self.agents.folder / "agent.sock"
        server = self.enterContext(socketserver.UnixStreamServer(str(socket), CatchingUp))
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.shutdown)
        code, _, err = _selkie.run("wait", "--ready", "--timeout", "0", "--socket", socket)
        self.assertEqual(code, 1)
        self.assertIn("it is catching up", err)


if __name__ == "__main__":
    unittest.main()
