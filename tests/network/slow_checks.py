"""Named checks, TTL checks and HTTPS checks. All servers are mocks on a host that has no route to anywhere."""

import http.server
import shlex
import shutil
import signal
import ssl
import threading
import time
import unittest

import _manual
import _network
from _namespaces import call as at
from _network import _agents

LINK_LOCAL = "169.254.7.7"  # an address of the host's own loopback interface
SECRET = "hunter2"
request, until = _agents.request, _agents.until


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self)
        self.server.may_answer.wait()
        self.send_response(self.server.status)
        self.send_header("Location", "/elsewhere")
        self.end_headers()
        self.wfile.write(SECRET.encode())
        while self.path == "/endless":
            time.sleep(0.2)
            self.wfile.write(b".")

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    def __init__(self, port, context):
        super().__init__(("0.0.0.0", port), Page)
        self.status, self.requests, self.connections, self.may_answer = 200, [], 0, threading.Event()
        self.context = context
        self.may_answer.set()

    def finish_request(self, connection, address):
        self.connections += 1
        with self.context.wrap_socket(connection, server_side=True) if self.context else connection as stream:
            super().finish_request(stream, address)

    def handle_error(self, *_):
        pass


class Case(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.folder = self.network.agents.folder
        self.host = self.network.add_host("10.0.0.1/24")
        (self.folder / "hosts").write_text(f"10.0.0.1 shop.test other.test\n{LINK_LOCAL} near.test\n")
        _network.run("mount", "--bind", self.folder / "hosts", "/etc/hosts")  # in the test's own mount namespace
        self.addCleanup(_network.run, "umount", "/etc/hosts")

    def start(self, *flags, **environment):
        self.agent = self.network.start_member(self.host, *flags, name="agent", environment=environment)

    def serve(self, port, context=None):
        server = at(self.host, Server, port, context)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def register(self, name, *checks, status=200):
        checks = [{"failures": 1, "every_s": 1, **check} for check in checks]
        response = request(self.agent, "POST", "register", {"service": f"{name}:80", "checks": checks})
        self.assertEqual(response[0], status, response)
        return str(response[1])

    def instances(self):
        return {one["name"]: one for one in request(self.agent, "GET", "services")[1]["services"]}

    def until_passes(self, name):
        until(lambda: self.instances()[name]["health"] == "passing", self.agent)

    def until_fails(self, name, reason):
        until(lambda: (one := self.instances()[name])["health"] == "failing" and reason in one["reason"], self.agent)


class Named(Case):
    def test_a_request_has_its_method_and_headers_and_a_failure_quotes_no_secret(self):
        server = self.serve(80)
        server.status = 500
        self.start()
        headers = {"X-Key": [SECRET, "b"], "host": ["x.test"], "User-Agent": ["mine"]}
        self.register("a", {"http": f"http://shop.test/a?{SECRET}", "method": "HEAD", "headers": headers})
        self.until_fails("a", "http://shop.test:80/a: HTTP 500")
        seen = server.requests[0]
        self.assertEqual((seen.command, seen.path), ("HEAD", f"/a?{SECRET}"))
        for name, values in headers.items():
            self.assertEqual(seen.headers.get_all(name), values)
        request(self.agent, "POST", "register", {"service": "b:80", "check_path": "/", "check_failures": 1})
        self.until_fails("b", "HTTP 500")
        self.assertNotIn(SECRET, str(self.instances()) + self.agent.text())

    def test_a_warning_stays_in_rotation_and_a_failing_check_keeps_its_interval(self):
        server = self.serve(80)
        server.status, start = 500, time.monotonic()
        self.start()
        self.register("a", {"http": "http://:80/", "warning_status": "429", "successes": 2})
        until(lambda: len(server.requests) >= 4)
        self.assertGreater(time.monotonic() - start, 2.9)
        server.status, failures = 429, len(server.requests)
        until(lambda: self.instances()["a"]["health"] != "failing")
        self.assertGreaterEqual(len(server.requests), failures + 1)
        self.assertEqual(self.instances()["a"]["checks"][0]["status"], "warning")

    def test_a_program_reports_its_status_as_the_manual_shows(self):
        self.start("--" + _manual.block("docs/health-checks.md", "service mailer:").strip().replace(" ", "=", 1))
        self.assertEqual(self.instances()["mailer"]["health"], "starting")
        _, *words = shlex.split(_manual.block("docs/health-checks.md", "selkie report mailer"))
        self.assertEqual(self.agent.run(*words)[0], 0)
        self.until_passes("mailer")
        self.agent.run("report", "mailer", "failing", "--output", SECRET)
        self.until_fails("mailer", "reported a failure")
        self.assertNotIn(SECRET, self.agent.text())

    def test_registering_again_keeps_a_state_but_extends_no_ttl(self):
        def register_again():
            self.register("a", {"id": "t", "ttl_s": 3, "initial_status": "passing", "notes": str(time.time())})
            return self.instances()["a"]["health"] == "failing"

        self.start()
        self.assertFalse(register_again())
        until(register_again)
        self.assertTrue(register_again())

    def test_an_instance_that_keeps_failing_is_removed(self):
        self.serve(80)
        self.start()
        self.register("good", {"tcp": ":80", "remove_after_s": 1})
        self.register("refused", {"tcp": ":81", "every_s": 3600, "remove_after_s": 1})
        self.register("silent", {"ttl_s": 1, "remove_after_s": 1})
        until(lambda: list(self.instances()) == ["good"], self.agent)

    def test_a_pause_of_the_agent_does_not_expire_a_report_that_came_in_time(self):
        self.start()
        self.register("a", {"id": "t", "ttl_s": 2, "initial_status": "passing"})
        self.agent.signal(signal.SIGSTOP)
        threading.Timer(3, self.agent.signal, (signal.SIGCONT,)).start()
        self.assertEqual(request(self.agent, "POST", "report", {"service": "a", "status": "passing"})[0], 200)
        self.assertNotIn("TTL expired", self.agent.text())

    def test_an_agent_runs_at_most_1024_named_checks(self):
        self.start()
        for name in "abcdefgha":  # a replacement needs no room
            self.register(name, *[{"ttl_s": 600}] * 128)
        self.assertIn("at most 1024", self.register("i", {"ttl_s": 600}, status=400))
        self.register("a", {"ttl_s": 600})
        self.register("i", {"ttl_s": 600})

    def test_no_name_leads_a_check_to_a_link_local_address(self):
        _network.run("ip", "-n", self.host, "address", "add", f"{LINK_LOCAL}/32", "dev", "lo")
        server = self.serve(80)
        self.start()
        self.assertIn("not an IP address", self.register("hex", {"http": "http://0xa9fe0707/"}, status=400))
        checks = [{"tcp": "near.test:80"}, {"http": "http://near.test/"}, {"http": "https://near.test:80/"}]
        for number, check in enumerate(checks):
            self.register(f"s{number}", check)
            self.until_fails(f"s{number}", "link-local")
        request(self.agent, "POST", "register", {"service": "host:near.test:80", "check": "tcp", "check_failures": 1})
        self.until_fails("host", "link-local")
        own = {"service": f"own:{LINK_LOCAL}:80", "check": "tcp", "check_failures": 1}
        request(self.agent, "POST", "register", own)
        self.until_fails("own", "link-local")
        self.assertEqual(server.connections, 0)


@unittest.skipUnless(shutil.which("openssl"), "no openssl here")
class Https(Case):
    def setUp(self):
        super().setUp()
        self.certificate, key = self.folder / "certificate", self.folder / "key"
        words = "req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=shop.test".split()
        words += "-addext", "subjectAltName=DNS:shop.test,DNS:pay.example.com"
        _network.run("openssl", *words, "-keyout", key, "-out", self.certificate)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, key)
        self.server = self.serve(443, context)
        self.serve(8443, context)

    def test_certificates_are_verified_unless_that_is_turned_off(self):
        checks = {
            "name": "https://shop.test/",
            "off": "https://other.test/ verify-tls=no",
            "other": "https://other.test/ host=shop.test failures=1",
        }
        flags = [flag for name in checks for flag in (f"--service={name}:1", f"--check={name}={checks[name]}")]
        flags += ["--" + _manual.block("docs/health-checks.md", "service pay:").strip().replace(" ", "=", 1)]
        proxy = "http://127.0.0.1:1"
        self.start(*flags, CURL_CA_BUNDLE=str(self.certificate), https_proxy=proxy)
        for name in "name", "pay", "off":
            self.until_passes(name)
        self.until_fails("other", "https://other.test:443/: the certificate is not valid for this name")

    def test_the_server_gets_the_request_verbatim(self):
        self.server.may_answer.clear()
        self.server.status = 302
        self.start()
        path, headers = f'/[1-2]/../{{a,b}}?"\\{SECRET}', {"X-Key": [f'{SECRET}" \\'], "X-Empty": [""]}
        check = {"http": f"https://shop.test{path}", "headers": headers, "verify_tls": False, "timeout_s": 60}
        self.register("a", {**check, "method": "HEAD", "status": "302", "every_s": 600})
        until(lambda: self.server.requests)
        self.server.may_answer.set()
        self.until_passes("a")
        (seen,) = self.server.requests  # the redirect is not followed
        self.assertEqual((seen.command, seen.path), ("HEAD", path))
        self.assertEqual({name: seen.headers.get_all(name) for name in headers}, headers)

    def test_only_the_status_decides(self):
        self.start()
        self.register("endless", {"http": "https://localhost/endless", "verify_tls": False, "timeout_s": 3})
        self.until_passes("endless")
        self.server.status = 503
        self.until_fails("endless", "HTTP 503")
        self.assertNotIn(SECRET, str(self.instances()))
        self.agent.signal(signal.SIGTERM)  # during a check
        self.assertEqual(self.agent.exit_code(), 0)

    def test_the_number_of_tls_checks_is_bounded(self):
        check = {"http": "https://:1/", "every_s": 600}
        self.start()
        for _ in range(2):
            self.register("a", *[check] * 100)
        self.assertIn("128 of them over TLS", self.register("b", *[check] * 29, status=400))
        self.register("a", check)
        self.register("b", *[check] * 29)


if __name__ == "__main__":
    _network.main()
