"""HTTP checks of Consul's clients follow redirects within their machine."""

import contextlib
import http.server
import shutil
import socket
import ssl
import subprocess
import threading
import unittest
import urllib.parse

import _agents
import _consul_api
from _agents import until
from _consul_api import ask

UNCLEAN = {  # redirects, after their status line
    "short": b"Location: %s\r\nContent-Length: 9\r\n\r\nab",
    "chunked": b"Location: %s\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
    "large": b"Content-Length: 99999999\r\nLocation: %s\r\n\r\n",
    "no-length": b"Content-Length: -1\r\nLocation: %s\r\n\r\n",
    "no-colon": b"Location: %s\r\nnonsense\r\n\r\n",
    "silent": b"Location: %s\r\n\r\n",
}


class Page(http.server.BaseHTTPRequestHandler):
    """/STATUS?LOCATION. /hops/N redirects N times, and /KIND?LOCATION as in UNCLEAN."""

    def do_GET(self):
        self.server.keys.append(self.headers["X-Key"])
        status, _, location = self.path[1:].partition("?")
        if status.startswith("hops/"):
            left = int(status[5:])
            status, location = 307 if left else 200, str(left - 1)
        if status == "long":  # a check's own URL cannot be that long
            status, location = 302, location + 5000 * "x"
        if status in UNCLEAN:
            self.wfile.write(b"HTTP/1.1 302 Found\r\n" + UNCLEAN[status] % location.encode())
            if status == "silent":
                with contextlib.suppress(OSError):
                    self.rfile.read()  # until the client gives up
            return
        self.send_response_only(int(status))
        self.send_header("Content-Length", "0")
        self.send_header("Content-Length", "0")
        self.send_header("Location", urllib.parse.unquote(location))
        self.end_headers()


class Redirects(_consul_api.Case):
    def serve(self, context=None):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page))
        server.socket.listen(64)
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.keys, server.url = [], f"http{'s' if context else ''}://localhost:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return server

    def expect(self, agent, server, passing, failing, **fields):
        """Each check starts in the state that is not expected."""
        fields = {"Interval": "1s", "Header": {"X-Key": ["hunter2"]}, "TLSSkipVerify": True, **fields}
        checks = [{"HTTP": server.url + path, **fields} for path in passing]
        checks += [{"HTTP": server.url + path, "Status": "passing", **fields} for path in failing]
        self.put(agent, "agent/service/register", {"Name": "web", "Checks": checks})
        expected = len(passing) * ["passing"] + len(failing) * ["critical"]
        names = [f"service:web:{number + 1}" for number in range(len(checks))] if len(checks) > 1 else ["service:web"]
        self.until(agent, "agent/checks", lambda got: [got[name]["Status"] for name in names] == expected)

    def check_redirects(self, context):
        agent, server, other = self.start("m0", *_consul_api.EVERYTHING), self.serve(context), self.serve(context)
        by_address = other.url.replace("localhost", "127.0.0.1")
        refusing = self.enterContext(socket.socket())
        refusing.bind(("127.0.0.1", 0))
        too_long = f"/long?{server.url}/503?hunter2"
        passing = ["/301?/200", too_long, f"/302?{other.url}/200", f"/302?{by_address}/200"]
        failing = ["/301?/503", f"/308?{server.url}/503?{1500 * 'x'}", f"/302?{other.url}/503?hunter2"]
        failing += [f"/302?{by_address}/503", f"/302?https://localhost:{refusing.getsockname()[1]}/"]
        self.expect(agent, server, passing, failing)
        self.assertEqual(ask(agent, "agent/checks").text.count("HTTP 503"), 4)
        until(lambda: len(server.keys) > 24)
        self.assertEqual(set(server.keys + other.keys), {"hunter2"})
        self.assertEqual(agent.text().count("passes, but it got a redirect"), 1)
        self.assertNotIn("hunter2", agent.text())
        self.put(agent, "agent/service/deregister/web")
        passing, failing = ([f"/{kind}?/{status}" for kind in UNCLEAN] for status in (200, 503))
        self.expect(agent, server, passing, failing, Interval="1h", Timeout="1h")

    def test_the_page_behind_a_redirect_decides_at_any_name_and_port_of_the_machine(self):
        self.check_redirects(None)

    def make_context(self):
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -keyout k -out c"
        subprocess.run(command.split(), cwd=self.agents.folder, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.agents.folder / "c", self.agents.folder / "k")
        return context

    @unittest.skipUnless(shutil.which("openssl"), "needs openssl")
    def test_the_same_holds_for_https(self):
        self.check_redirects(self.make_context())

    @unittest.skipUnless(shutil.which("openssl"), "needs openssl")
    def test_tls_skip_verify_applies_after_a_redirect_to_https(self):
        agent, secure = self.start("m0", *_consul_api.EVERYTHING), self.serve(self.make_context())
        self.expect(agent, self.serve(), [f"/301?{secure.url}/200"], [f"/301?{secure.url}/502"])

    def test_ten_redirects_are_the_limit(self):
        agent = self.start("m0", *_consul_api.EVERYTHING)
        self.expect(agent, self.serve(), ["/hops/10"], ["/hops/11"])
        self.assertIn("too many redirects", ask(agent, "agent/checks").text)

    def test_the_method_may_be_in_lower_case(self):
        self.expect(self.start("m0", *_consul_api.EVERYTHING), self.serve(), ["/200"], [], Method="get")

    def test_a_redirect_without_a_valid_location_fails(self):
        agent, server = self.start("m0", *_consul_api.EVERYTHING), self.serve()
        invalid = ["/302", "/302?ftp://localhost/200?hunter2", "/302?http://localhost:99999/", "/307?http:///200"]
        self.expect(agent, server, [], [*invalid, "/300?/200", "/304"])
        outputs = ask(agent, "agent/checks").text
        self.assertEqual(outputs.count("without a valid Location"), len(invalid))
        self.assertNotIn("hunter2", outputs + agent.text())

    def test_a_location_with_an_internationalised_name_is_valid(self):
        self.expect(self.start("m0", *_consul_api.EVERYTHING), self.serve(), ["/302?http://b%C3%BCcher.invalid/"], [])

    def test_a_disabled_redirect_fails_and_other_checks_can_accept_one(self):
        agent, server = self.start("m0", *_consul_api.EVERYTHING), self.serve()
        self.expect(agent, server, ["/200"], ["/301?/200"], DisableRedirects=True)
        check = {"id": "native", "http": f"{server.url}/301?/503", "status": "200-399"}
        _agents.request(agent, "POST", "register", {"id": "a", "service": "a:80", "checks": [check]})
        self.until(agent, "agent/checks", lambda checks: checks["native"]["Status"] == "passing")
        self.assertNotIn("got a redirect", agent.text())


if __name__ == "__main__":
    unittest.main()
