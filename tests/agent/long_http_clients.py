"""The HTTP server and the clients that it meets: load balancers, proxies, browsers, and those that stall."""

import base64
import json
import shutil
import signal
import socket
import subprocess
import time
import unittest

import _agents
from _agents import _selkie, until

TOKEN = "0123456789abcdef"
BASIC = "Authorization: Basic " + base64.b64encode(f":{TOKEN}".encode()).decode()


class Clients(unittest.TestCase):
    def start(self, *flags):
        self.agents = self.enterContext(_agents.Agents())
        (self.agents.folder / "token").write_text(TOKEN)
        flags = [self.agents.folder / flag if flag == "token" else flag for flag in flags]
        self.agent = self.agents.start("--http", "127.0.0.1:0", *flags)
        self.port = int(self.agent.json("info")["http"].rpartition(":")[2])

    def connect(self, request="", is_tcp=True):
        client = self.enterContext(socket.socket(socket.AF_INET if is_tcp else socket.AF_UNIX))
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.connect(("127.0.0.1", self.port) if is_tcp else str(self.agent.socket))
        client.settimeout(_agents.DEADLINE)
        client.sendall(request.encode())
        return client

    def status(self, line, *fields):
        with self.connect("\r\n".join([line, *fields, "", ""])) as client:
            return int(client.recv(100).split()[1])

    def get(self, path, *fields):
        return self.status(f"GET {path} HTTP/1.1", "Host: localhost", *fields)

    def test_the_health_checks_of_load_balancers_pass(self):
        self.start()
        for path in ("/healthz", "/healthz?t=1", "/metrics?t=1"):
            self.assertEqual((self.status(f"GET {path} HTTP/1.0"), self.get(path)), (200, 200), path)
        self.assertEqual(self.status("GET /healthz HTTP/1.1"), 400)
        self.assertEqual(self.status("GET /healthz HTTP/1.0", "Host: a", "Host: b"), 400)

    def test_a_malformed_request_gets_the_reason_of_the_parser(self):
        def answer_to(request):
            with self.connect(request, is_tcp=False).makefile("rb") as stream:
                head, _, body = stream.read().partition(b"\r\n\r\n")
            return int(head.split()[1]), json.loads(body).get("error")

        self.start()
        # Only llhttp refuses the last two.
        for request, statuses, cause in (
            ("GET /v1/\x01 HTTP/1.0\r\n\r\n", {400}, "url|path"),
            ("GET /v1/agent HTTP/1.0\r\nContent-Length: x\r\n\r\n", {400}, "content-length"),
            ("GET /v1/\u00e4 HTTP/1.0\r\n\r\n", {400, 404}, "url|path"),
            ("GET /v1/members HTTP/1.0\n\n", {400, 200}, "crlf"),
        ):
            status, error = answer_to(request)
            self.assertIn(status, statuses, request)
            if status == 400:
                self.assertRegex(error.lower(), cause)

    def test_a_burst_of_clients_that_do_not_block_waits(self):
        self.start()
        clients = [self.enterContext(socket.socket(socket.AF_UNIX)) for _ in range(200)]
        self.agent.signal(signal.SIGSTOP)
        for client in clients:
            client.settimeout(_agents.DEADLINE)  # which makes the socket non-blocking, as in curl and Go
            client.connect(str(self.agent.socket))
            client.sendall(b"GET /v1/agent HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.agent.signal(signal.SIGCONT)
        for client in clients:
            with client:
                self.assertEqual(client.recv(100).split()[1], b"200")

    def test_spaces_after_a_header_do_not_count(self):
        self.start()
        self.assertEqual(self.status("GET /v1/agent HTTP/1.1", "Host: localhost \t"), 200)
        self.start("--http-token", "token")
        self.assertEqual(self.get("/v1/agent", f"Authorization: Bearer {TOKEN}  "), 200)

    def test_other_sites_may_only_link_to_the_web_ui(self):
        self.start()
        for field in ("Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site", "Origin: null", "Origin: http://a.b"):
            self.assertEqual(self.get("/v1/reachability?from=all", field), 403, field)
            self.assertEqual(self.get("/v1/members", field, "Authorization: Bearer anything"), 403, field)
            self.assertEqual(self.get("/", field), 200, field)
        for field in ("Sec-Fetch-Site: same-origin", "Sec-Fetch-Site: none", "Origin: http://localhost"):
            self.assertEqual(self.get("/v1/reachability", field), 200, field)

    def test_other_sites_cannot_use_the_password_that_a_browser_remembers(self):
        self.start("--http-token", "token")
        browser = "User-Agent: Mozilla/5.0"
        self.assertEqual(self.get("/v1/reachability?from=all", BASIC, browser), 403)  # an image, over plain HTTP
        self.assertEqual(self.get("/v1/reachability", BASIC, browser, "X-Requested-With: selkie"), 200)
        self.assertEqual(self.get("/v1/reachability", BASIC, "User-Agent: curl/8"), 200)
        self.assertEqual(self.get("/v1/reachability", f"Authorization: Bearer {TOKEN}", "Origin: http://a.b"), 200)

    def test_the_longest_idle_connections_give_way(self):
        """Without that, the request waits for three timeouts of 4 s."""
        self.start()
        silent = [self.connect("GET /hea" if i % 2 else "") for i in range(200)]
        start = time.monotonic()
        self.assertEqual(self.get("/healthz"), 200)
        self.assertLess(time.monotonic() - start, 4)
        self.assertEqual(silent[0].recv(1), b"")

    def test_a_burst_of_ordinary_clients_is_served(self):
        self.start()
        clients = [self.connect("GET /healthz HTTP/1.0\r\n\r\n") for _ in range(200)]
        self.assertEqual({client.recv(12) for client in clients}, {b"HTTP/1.1 200"})

    def test_stalled_readers_lose_their_slots_and_others_keep_them(self):
        self.start()
        history = json.dumps({"name": "old", "payload": 1000 * "\x01"})  # 6 KB as JSON
        post = f"POST /v1/event HTTP/1.1\r\nContent-Length: {len(history)}\r\n\r\n{history}"
        for _ in range(100):
            with self.connect(post, is_tcp=False) as client:
                self.assertIn(b" 200 ", client.recv(100))
        until(lambda: self.agent.text().count("event old ") == 100, self.agent)
        events = "GET /v1/events?last=%d HTTP/1.1\r\nHost: localhost\r\n\r\n"
        quiet = self.connect(events % 0)
        command = [_selkie.SELKIE, "monitor", "--socket", self.agent.socket, "--json", "--last", "100", "event"]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        pager, follower = (subprocess.Popen([*command, *more], **pipes) for more in ([], ["--follow"]))
        self.addCleanup(follower.kill)
        for process in (pager, follower):
            process.stdout.peek(1)
        stalled = [self.connect(events % 100, is_tcp) for is_tcp in (True, False)]
        others = [self.connect(events % 0) for _ in range(61)]
        for client in (quiet, *stalled, *others):
            self.assertIn(b" 200 ", client.recv(20))
        self.assertEqual(self.get("/v1/events"), 503)
        for _ in stalled:
            until(lambda: b" 200 " in self.connect(events % 0).recv(20), self.agent)
        self.agent.run("event", "new")
        next(line for line in quiet.makefile("rb") if b'"new"' in line)
        self.assertEqual((pager.communicate()[0].count(b"\n"), pager.returncode), (100, 0))
        self.assertRegex(follower.communicate(timeout=30)[1], b"^selkie monitor: fell behind: events were lost")
        self.assertEqual((self.agent.run("leave")[0], self.agent.exit_code()), (0, 0))

    @unittest.skipUnless(shutil.which("nginx"), "there is no nginx")
    def test_events_pass_through_a_plain_nginx_proxy(self):
        self.start()
        folder = self.agents.folder
        paths = " ".join(f"{kind}_temp_path {folder};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        server = f"listen unix:{folder}/nginx.sock; location / {{ proxy_pass http://127.0.0.1:{self.port}; }}"
        (folder / "nginx.conf").write_text(
            f"daemon off; master_process off; pid {folder}/pid; events {{}} "
            f"http {{ access_log off; {paths} server {{ {server} }} }}"
        )
        nginx = self.enterContext(subprocess.Popen(["nginx", "-e", "stderr", "-c", folder / "nginx.conf"]))
        self.addCleanup(nginx.kill)
        self.agent.run("event", "through")
        client = self.enterContext(socket.socket(socket.AF_UNIX))
        until(lambda: client.connect_ex(str(folder / "nginx.sock")) == 0)
        client.settimeout(30)
        client.sendall(b"GET /v1/events?last=1&event=event HTTP/1.1\r\nHost: selkie.example\r\n\r\n")
        next(line for line in client.makefile("rb") if b'"through"' in line)


if __name__ == "__main__":
    unittest.main()
