"""gRPC checks, against a real gRPC library and against servers that speak something else."""

import http.server
import shutil
import socket
import socketserver
import ssl
import subprocess
import threading
import time
import unittest

import _consul_api
import _grpc
import _manual
from _agents import _selkie, request, until
from _consul_api import ask
from _registration import instances, stop

needs_openssl = unittest.skipUnless(shutil.which("openssl"), "needs openssl")


class Page(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200, _grpc.SECRET)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


@_grpc.needed
class Grpc(_consul_api.Case):
    def serve_http(self, context=None):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page))
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.handle_error = lambda *_: None
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_port}"

    def expect(self, agent, cases):
        """Each case is a check, and its output or None if it passes. It starts in the other state."""
        checks = [{"Interval": "1h", "Timeout": "1m", **check} for check, _ in cases]
        for number, (check, (_, output)) in enumerate(zip(checks, cases)):
            check.update(CheckID=f"c{number}", Status="passing" if output else "critical")
        self.put(agent, "agent/service/register", {"Name": "web", "Checks": checks})

        def have_changed(found):
            return all(found[check["CheckID"]]["Status"] != check["Status"] for check in checks)

        answer = self.until(agent, "agent/checks", have_changed)
        for check, (_, output) in zip(checks, cases):
            found = answer.json[check["CheckID"]]
            self.assertEqual((found["Status"], found["Type"]), ("critical" if output else "passing", "grpc"), check)
            self.assertIn(output or "", found["Output"], check)
        self.assertNotIn(_grpc.SECRET, answer.text + agent.text())

    def test_only_a_serving_server_passes_and_each_failure_names_its_cause(self):
        server, bare, longest = _grpc.Server(self), _grpc.Server(self, has_health=False), "a.B/c_d-" + 119 * "e"
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        outputs = {"": None, "/": None, f"/{longest}": None, "/later": None, "/sick": "NOT_SERVING"}
        outputs |= {"/empty": "is UNKNOWN", "/unknown": "does not know this service", "/broken": "gRPC status 13"}
        cases = [({"GRPC": server.address + name}, output) for name, output in outputs.items()]
        cases += [
            ({"GRPC": f":{server.port}"}, None),
            ({"GRPC": f"{server.address}/text"}, "no valid message"),
            ({"GRPC": f"{server.address}/hung", "Timeout": "2s", "Interval": "1s"}, "timed out"),
            ({"GRPC": f"127.0.0.1:{silent.getsockname()[1]}", "Timeout": "2s", "Interval": "1s"}, "timed out"),
            ({"GRPC": bare.address}, "has no health service"),
            ({"GRPC": f"127.0.0.1:{closed.getsockname()[1]}"}, "connection refused"),
            ({"GRPC": self.serve_http()}, "speaks another protocol"),
            ({"GRPC": server.address, "GRPCUseTLS": True}, "TLS handshake failed"),
        ]
        self.expect(self.start("m0", *_consul_api.EVERYTHING), cases)
        self.assertIn(longest, server.names)

    def serve_tcp(self, handler):
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler))
        server.daemon_threads, server.handle_error = True, lambda *_: None
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def test_a_server_that_sends_a_content_length_passes(self):
        address = self.serve_tcp(_grpc.WithContentLength)
        self.expect(self.start("m0", *_consul_api.EVERYTHING), [({"GRPC": address}, None)])

    def test_checks_that_start_together_are_spread_over_their_interval(self):
        count, every_s, arrivals = 12, 8, []
        address = self.serve_tcp(lambda *_: arrivals.append(time.monotonic()))
        agent = self.start("m0", *_consul_api.EVERYTHING)
        checks = count * [{"GRPC": address, "GRPCUseTLS": True, "Interval": f"{every_s}s"}]
        self.put(agent, "agent/service/register", {"Name": "web", "Checks": checks})
        until(lambda: len(arrivals) >= 2 * count, agent)
        gaps = [later - earlier for earlier, later in zip(arrivals, arrivals[1:])]
        self.assertLess(max(gaps), 0.6 * every_s)  # between two bursts, the gap is nearly the interval

    @needs_openssl
    def test_tls_verifies_the_certificate_unless_that_is_turned_off(self):
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout k -out c"
        names = "-subj", f"/CN={_grpc.SECRET}", "-addext", "subjectAltName=DNS:localhost,DNS:shop.test"
        folder = self.agents.folder
        subprocess.run([*command.split(), *names], cwd=folder, check=True, capture_output=True)
        server = _grpc.Server(self, key_pair=((folder / "k").read_bytes(), (folder / "c").read_bytes()))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "c", folder / "k")
        line = f"--service=named:{server.address} check=grpc check-https check-host=shop.test"
        agent = self.start("m0", *_consul_api.EVERYTHING, line, environment={"CURL_CA_BUNDLE": str(folder / "c")})
        tls, unverified = {"GRPCUseTLS": True}, {"GRPCUseTLS": True, "TLSSkipVerify": True}
        cases = [
            ({"GRPC": f"localhost:{server.port}", **tls}, None),
            ({"GRPC": server.address, **tls}, "not valid for this name"),
            ({"GRPC": server.address, **unverified}, None),
            ({"GRPC": f"{server.address}/sick", **unverified}, "NOT_SERVING"),
            ({"GRPC": server.address}, "expects TLS"),
            ({"GRPC": self.serve_http(context), **unverified}, "gRPC"),
        ]
        self.expect(agent, cases)
        until(lambda: instances(agent)[f"named:{server.address}"] == "passing", agent)

    def test_settings_and_registrations_follow_the_server_also_after_a_restart(self):
        server = _grpc.Server(self)
        line = _manual.block("docs/health-checks.md", "service orders:").strip().replace("50051", server.address)
        flags = "--" + line.replace(" ", "=", 1), "--service=line:1", f"--check=line=grpc://{server.address}/line"
        flags += "--check-every=1s", "--snapshot", self.agents.folder / "snapshot"
        agent = self.start("m0", *flags)
        words = f"command:{server.address} --check grpc/command".split()
        self.assertEqual(agent.run("register", *words)[0], 0)
        for fields in (
            {"service": "api:127.0.0.1:1", "check": "grpc/api", "check_port": server.port},
            {"service": f"named:{server.address}", "checks": [{"grpc": "grpc:///named"}]},
        ):
            self.assertEqual(request(agent, "POST", "register", fields)[0], 200)
        until(lambda: list(instances(agent).values()) == 5 * ["passing"], agent)
        stop(agent)
        server.answer, server.names = _grpc.NOT_SERVING, set()
        agent = self.start("m0", *flags)
        self.until(agent, "agent/checks", lambda checks: str(checks).count("NOT_SERVING") == 5)
        until(lambda: list(instances(agent).values()) == 5 * ["failing"], agent)
        self.assertEqual(server.names, {"shop.Orders", "line", "command", "api", "named"})

    def test_a_service_name_cannot_carry_other_text(self):
        agent = self.start("m0", *_consul_api.EVERYTHING)
        for name in "a\nFLUSHALL", "a\r\n", "a b", "a every=1s", "a\tb", "a%0a", "a?b", "a#b", "\u00e4", 128 * "a":
            body = {"Name": "a", "Port": 1, "Check": {"GRPC": f"127.0.0.1:1/{name}"}}
            self.assertEqual(ask(agent, "agent/service/register", "PUT", body).status, 400, name)
            for fields in {"check": f"grpc/{name}"}, {"checks": [{"grpc": f"grpc://:1/{name}"}]}:
                self.assertEqual(request(agent, "POST", "register", {"service": "a:1", **fields})[0], 400, name)
        self.assertEqual(instances(agent), {})

    def test_options_that_would_have_no_effect_are_refused(self):
        for flag, reason in (
            ("--service=a:1 check=grpc/a check=grpc/b", "given twice"),
            ("--service=a:1 check=grpc check-path=/", "cannot be used together"),
            ("--service=a:1 check=grpc check-status=200", "need an HTTP check"),
            ("--service=a:1 check=grpc check-verify-tls=no", "check-https"),
            ("--check=a=grpc://localhost", "HOST:PORT"),
            ("--check=a=grpc://:1 method=HEAD", "only applies to HTTP checks"),
        ):
            self.assertIn(reason, _selkie.run("validate", flag)[2], flag)

    def test_the_limits_of_https_checks_apply(self):
        agent = self.agents.start()
        definition = {"service": "a:1", "checks": 129 * [{"grpc": "grpcs://:1"}]}
        self.assertIn("128 of them", request(agent, "POST", "register", definition)[1]["error"])


if __name__ == "__main__":
    unittest.main()
