"""The verdicts of HTTPS and gRPC checks. All servers are on the loopback interface of the test's own namespace.

The verdicts of `Servers` and `Authorities` are those of version 0.8 with Debian 12's curl, except where marked. To
confirm that, name that program in SELKIE_CURL_AGENT; the reasons are not compared then."""

import itertools
import json
import os
import pathlib
import queue
import random
import re
import resource
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import types
import unittest
import warnings

import _network
import _tls
from _grpc import SERVING, fields, frame
from _network import _agents, _selkie
from _tls import AUTHORITY, DATA, END_HEADERS, END_STREAM, HEADERS, LOOPBACK, closing, endless, head

CURL_AGENT = os.environ.get("SELKIE_CURL_AGENT")
PASSES, UNTRUSTED, WRONG_NAME = None, "the certificate is not trusted", "the certificate is not valid for this name"
STATUS_200 = b"HTTP/1.1 200 OK\r\n"
OK = STATUS_200 + b"Content-Length: 0\r\n\r\n"
GRPC_HEAD = head(200, END_HEADERS, content_type="application/grpc")
GRPC_OK = GRPC_HEAD + frame(DATA, 0, 1, b"\0\0\0\0\2" + SERVING)
GRPC_OK += frame(HEADERS, END_HEADERS | END_STREAM, 1, fields(grpc_status="0"))
TLS_1_2 = {"maximum_version": ssl.TLSVersion.TLSv1_2}
AS_IN_CONSUL = {"status": "200-399", "warning_status": "429"}  # such a check follows redirects
request, until = _agents.request, _agents.until


def setUpModule():
    global FOLDER, CA, GOOD
    assert "SELKIE_TEST_NETWORK" in os.environ, "run this file as a program: it needs namespaces of its own"
    if not shutil.which("openssl"):
        raise unittest.SkipTest("needs openssl")
    _network.run("ip", "link", "set", "lo", "up")
    for name in "CURL_CA_BUNDLE", "SSL_CERT_FILE", "SSL_CERT_DIR":
        os.environ.pop(name, None)
    FOLDER = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    CA = _tls.certify(FOLDER / "ca", AUTHORITY)
    names = "IP:::1,DNS:shop.test,DNS:*.wild.test,DNS:a*.part.test,DNS:*.top,DNS:dot.test."
    GOOD = _tls.certify(FOLDER / "good", f"{LOOPBACK},{names}", CA, common_name="common.test")


def resident_mib(agent, field="VmRSS"):
    return int(re.search(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{agent.process.pid}/status").read_text())[1]) / 1024


def descriptors(agent):
    return len(os.listdir(f"/proc/{agent.process.pid}/fd"))


class Case(unittest.TestCase):
    numbers = itertools.count()

    def setUp(self):
        """The test's own mount namespace gets an /etc without authorities."""
        self.agents = self.enterContext(_agents.Agents())
        self.etc = self.agents.folder / "etc"
        (self.etc / "ssl/certs").mkdir(parents=True)
        for name in "passwd", "group", "ld.so.cache", "ssl/openssl.cnf":
            shutil.copy(f"/etc/{name}", self.etc / name)
        (self.etc / "nsswitch.conf").write_text("hosts: files\n")
        (self.etc / "host.conf").write_text("multi on\n")
        (self.etc / "hosts").write_text("127.0.0.1 shop.test other.test\n")
        _network.run("mount", "--bind", self.etc, "/etc")
        self.addCleanup(_network.run, "umount", "--lazy", "/etc")

    def start(self, **variables):
        self.agent = self.agents.start(environment=variables, program=CURL_AGENT or _selkie.SELKIE)

    def certify(self, *arguments, **options):
        return _tls.certify(FOLDER / f"c{next(self.numbers)}", *arguments, **{"by": CA, **options})

    def serve_plain(self, *responses, host="127.0.0.1", port=0):
        server = _tls.Server(None, *responses or [OK], host=host, port=port)
        self.addCleanup(server.close)
        return server

    def serve(self, *responses, certificate=None, host="127.0.0.1", port=0, **options):
        server = self.serve_plain(*responses, host=host, port=port)
        server.context = _tls.context_for(certificate or GOOD, **options)
        return server

    def serve_http2(self, *responses, **options):
        return self.serve(*responses, protocols=["h2"], **options)

    def register(self, port, at="https://127.0.0.1", count=1, host=None, offered=80, **options):
        """Returns the name of a service whose checks run once."""
        if host:
            options["headers"] = {"Host": [host], **options.get("headers", {})}
        name, kind = f"s{next(self.numbers)}", at.split(":")[0].removesuffix("s")
        check = {kind: f"{at.removeprefix('tcp:')}:{port}", "failures": 1, "every_s": 3600, "timeout_s": 60, **options}
        definition = {"service": f"{name}:{offered}", "checks": count * [check]}
        response = request(self.agent, "POST", "register", definition)
        self.assertEqual(response[0], 200, response)
        return name

    def instance(self, name):
        return next(one for one in request(self.agent, "GET", "services")[1]["services"] if one["name"] == name)

    def until_verdict(self, reason, name):
        until(lambda: all(check["status"] != "starting" for check in self.instance(name)["checks"]), self.agent)
        instance = self.instance(name)
        self.assertEqual(request(self.agent, "POST", "deregister", {"service": name})[0], 200)
        have_passed = {check["status"] == "passing" for check in instance["checks"]}
        self.assertEqual(have_passed, {reason is PASSES}, instance["reason"])
        if reason and not CURL_AGENT:
            self.assertRegex(instance["reason"], reason)

    def expect(self, reason, server, *arguments, **options):
        self.until_verdict(reason, self.register(server.port, *arguments, **options))


class CaseWithAgent(Case):
    def setUp(self):
        super().setUp()
        self.start(CURL_CA_BUNDLE=CA)


class Servers(CaseWithAgent):
    def test_versions_ciphers_and_keys(self):
        rsa, weak = self.certify(key="rsa:2048"), self.serve(certificate=self.certify(key="rsa:1024"))
        self.expect(PASSES, self.serve(minimum_version=ssl.TLSVersion.TLSv1_3))
        self.expect(PASSES, self.serve(**TLS_1_2))
        self.expect(PASSES, self.serve(curve="secp384r1"))
        self.expect(PASSES, self.serve(certificate=rsa))
        self.expect(PASSES, self.serve(certificate=rsa, ciphers="AES128-SHA", **TLS_1_2))
        self.expect("key too weak", weak)
        self.expect(PASSES, weak, verify_tls=False)
        with warnings.catch_warnings(action="ignore"):
            old = self.serve(minimum_version=ssl.TLSVersion.TLSv1, maximum_version=ssl.TLSVersion.TLSv1)
        self.expect("the TLS handshake failed", old)
        self.expect("the response is not TLS", self.serve_plain())

    def test_a_certificate_must_be_current_trusted_and_for_servers(self):
        for reason, certificate in (
            ("certificate has expired", self.certify(days=0)),
            ("self-signed certificate", self.certify(by=None)),
            ("unable to get local issuer", self.certify(by=self.certify(AUTHORITY, by=None))),
            (UNTRUSTED, self.certify(by=self.certify(AUTHORITY, by=None, common_name=CA.name))),
            ("certificate purpose", self.certify(f"{LOOPBACK}\nextendedKeyUsage=clientAuth")),
        ):
            self.expect(reason, self.serve(certificate=certificate))
            self.expect(PASSES, self.serve(certificate=certificate), verify_tls=False)

    def test_a_chain_leads_only_through_authorities(self):
        for reason, middle in (PASSES, self.certify(AUTHORITY)), (UNTRUSTED, GOOD):
            chain = self.certify(by=middle)
            chain.write_text(chain.read_text() + middle.read_text())
            self.expect(reason, self.serve(certificate=chain))

    def test_the_host_header_names_the_server_only_instead_of_an_address(self):
        server = self.serve()
        self.expect(PASSES, server)
        self.expect(PASSES, server, "https://shop.test", host="no.test")
        self.expect(PASSES, server, "https://localhost", host="A.wild.test.:8")
        self.assertEqual(server.names, [None, "shop.test", "a.wild.test"])
        self.expect(WRONG_NAME, server, "https://other.test", host="shop.test")
        self.expect(WRONG_NAME, server, "https://localhost")
        self.expect(WRONG_NAME, self.serve(host="127.0.0.2"), "https://127.0.0.2")
        self.expect(WRONG_NAME, server, "https://localhost", host="127.1")
        self.expect(PASSES, self.serve(host="::1"), "https://[::1]")
        self.expect(PASSES, self.serve(host="::1"), "https://localhost", host="shop.test")  # 127.0.0.1 refuses

    def test_alternative_names(self):
        server = self.serve()
        for host in "a.b.wild.test", "wild.test", "ab.part.test", "a.top", "shop.tes", "common.test", ".test", ":80":
            self.expect(WRONG_NAME, server, host=host)
        self.assertFalse(any(server.requests))  # a header may be a secret
        for host in "shop.test", "a_b.wild.test", "dot.test":
            self.expect(PASSES, server, host=host)

    def test_the_common_name_counts_only_without_alternative_hosts(self):
        for reason, host, common_name, alternative in (
            (PASSES, "shop.test", "SHOP.test", "email:a@shop.test"),
            (PASSES, "a.shop.test", "*.shop.test", None),
            (PASSES, "127.0.0.1", "127.0.0.1", None),
            (WRONG_NAME, "127.0.0.1", "*.0.0.1", None),
            (WRONG_NAME, "shop.test", "shop.test/CN=other.test", None),
            (WRONG_NAME, "shop.test", "shop.test", "IP:127.0.0.1"),
            (WRONG_NAME, "127.0.0.1", "127.0.0.1", "DNS:127.0.0.1"),
        ):
            certificate = self.certify(f"subjectAltName={alternative}" if alternative else "", common_name=common_name)
            self.expect(reason, self.serve(certificate=certificate), host=host)

    def test_a_server_may_ask_for_a_certificate_but_not_require_it(self):
        def ask_later(stream):
            stream.verify_client_post_handshake()
            stream.sendall(OK)

        self.expect(PASSES, self.serve(verify_mode=ssl.CERT_OPTIONAL))
        self.expect(PASSES, self.serve(ask_later, verify_mode=ssl.CERT_OPTIONAL, post_handshake_auth=True))
        self.expect("certificate required|connection reset", self.serve(verify_mode=ssl.CERT_REQUIRED))

    def test_a_server_may_renegotiate(self):
        words = f"openssl s_server -tls1_2 -accept 127.0.0.1:443 -cert {GOOD} -key {GOOD}.key -state".split()
        log = self.agents.folder / "server"
        output = self.enterContext(log.open("w"))
        server = self.enterContext(subprocess.Popen(words, 0, stdin=subprocess.PIPE, stdout=output, stderr=output))
        self.addCleanup(server.kill)
        until(lambda: "ACCEPT" in log.read_text())
        name = self.register(443)
        until(lambda: "GET /" in log.read_text())
        server.stdin.write(b"r\n")
        until(lambda: "write hello request" in log.read_text())
        server.stdin.write(OK)
        self.until_verdict(PASSES, name)

    def test_responses_in_http1(self):
        moved = b"HTTP/1.1 302 Found\r\nLocation: /a\r\n\r\n"
        self.expect(PASSES, self.serve(closing(STATUS_200 + b"\r\nok")))
        self.expect(PASSES, self.serve(STATUS_200 + b"nonsense\r\n\r\n"))
        self.expect(PASSES, self.serve(STATUS_200 + b"A: " + 60000 * b"x" + b"\r\n\r\n"))
        self.expect(PASSES, self.serve(b"HTTP/1.1 103 Early Hints\r\n\r\n" + OK))
        self.expect(PASSES, self.serve(endless(STATUS_200 + b"\r\n", b"x")))
        self.expect(PASSES, self.serve(closing(STATUS_200 + b"healthy\n")))
        self.expect("HTTP 302", self.serve(moved, OK))
        self.expect("closed the connection without a response", self.serve(closing(STATUS_200)))
        self.expect("the response is not HTTP", self.serve(closing(b"hello\n")))

    def test_responses_in_http2(self):
        large = head(200, 0) + 2 * frame(_tls.CONTINUATION, 0, 1, 120 * fields(a=120 * "x"))
        self.expect(PASSES, self.serve_http2(head(200)))
        self.expect(PASSES, self.serve_http2(head(200), **TLS_1_2))
        self.expect(PASSES, self.serve_http2(head(103, END_HEADERS) + head(200)))
        self.expect(PASSES, self.serve_http2(head(200, END_HEADERS)))
        self.expect(PASSES, self.serve_http2(large + frame(_tls.CONTINUATION, END_HEADERS, 1)))
        self.expect(PASSES, self.serve_http2(endless(head(200, END_HEADERS), frame(DATA, 0, 1, bytes(1000)))))
        self.expect("HTTP 503", self.serve_http2(head(503)))
        no_status = frame(HEADERS, END_HEADERS, 1) + frame(DATA, END_STREAM, 1, OK)
        self.expect("not valid HTTP/2", self.serve_http2(no_status))
        self.expect("HTTP 503", self.serve_http2(head(302, location="/a"), head(503)), **AS_IN_CONSUL)
        self.expect("closed the HTTP/2 stream", self.serve_http2(_tls.reset(2)))

    def test_a_request_is_repeated_if_the_server_asks_for_that(self):
        refused_stream, http1_required = _tls.reset(7), _tls.reset(13)
        self.expect(PASSES, self.serve_http2(refused_stream, head(200)))
        if not CURL_AGENT:
            self.expect(PASSES, self.serve_http2(frame(_tls.GOAWAY, 0, 0, bytes(8)), head(200)))
        self.expect(PASSES, self.serve(http1_required, OK, protocols=["h2", "http/1.1"]))
        self.expect("keeps refusing", self.serve_http2(refused_stream))

    def test_a_request_in_http2_has_its_method_and_headers(self):
        server = self.serve_http2(head(200, content_length="5"))
        headers = {"X-Key": ["a: b", "c"], "X-Empty": [""], "Keep-Alive": ["1"], "User-Agent": ["mine"]}
        self.expect(PASSES, server, method="HEAD", host="shop.test", headers=headers)
        expected = [(":method", "HEAD"), (":path", "/"), (":scheme", "https"), (":authority", "shop.test")]
        expected += [("x-key", "a: b"), ("x-key", "c"), ("x-empty", ""), ("user-agent", "mine"), ("accept", "*/*")]
        self.assertCountEqual(_tls.decode_fields(server.requests[0]), expected)

    def test_grpc_needs_no_alpn(self):
        self.expect(PASSES, self.serve_http2(GRPC_OK), "grpcs://127.0.0.1")
        self.expect(PASSES, self.serve(GRPC_OK), "grpcs://127.0.0.1")


class ServerNames(CaseWithAgent):
    def test_the_name_is_sent_and_verified_and_the_host_header_stays(self):
        server, address = self.serve(host="127.0.0.2"), "https://127.0.0.2"  # which the certificate lacks
        self.expect(PASSES, server, address, tls_server_name="shop.test")
        self.assertEqual(server.names, ["shop.test"])
        self.assertIn(b"Host: 127.0.0.2:", server.requests[0])
        self.expect(WRONG_NAME, server, address, host="shop.test", tls_server_name="other.test")

    def test_consuls_definitions_have_the_name_where_it_applies(self):
        address, wrong = f"127.0.0.1:{self.serve().port}", {"tls_server_name": "other.test"}
        for reason, check in (
            (WRONG_NAME, {"http": f"https://{address}", **wrong}),
            (WRONG_NAME, {"grpc": address, "grpc_use_tls": True, **wrong}),
            (PASSES, {"tcp": address, **wrong}),
            (PASSES, {"http": f"https://{address}", "tls_server_name": ""}),
            (PASSES, {"http": f"https://{address}", "TLSServerName": None}),
        ):
            text = json.dumps({"name": "web", "port": 80, "check": {"status": "warning", "timeout": "1m", **check}})
            self.assertEqual(_selkie.run("register", "--socket", self.agent.socket, "-", input=text)[0], 0)
            until(lambda: self.instance("web")["checks"][0]["status"] != "warning", self.agent)
            self.until_verdict(reason, "web")


class LargePages(CaseWithAgent):
    def test_a_page_of_a_megabyte_is_read_to_its_end(self):
        """Only a client that has read all before it answers the PING. The server waits for no larger window."""
        ping, answers = frame(_tls.PING, 0, 0, b"the end?"), queue.Queue()

        def respond(stream):
            received = b""
            try:
                stream.sendall(head(200, END_HEADERS) + 2000 * frame(DATA, 0, 1, bytes(500)) + ping)
                while b"the end?" not in received and (more := stream.recv(4096)):
                    received += more
                stream.sendall(frame(DATA, END_STREAM, 1))
            finally:
                answers.put(b"the end?" in received)

        def is_read():
            self.expect(PASSES, server)
            return answers.get()

        server = self.serve_http2(respond)
        until(is_read)  # on a busy machine, a check may stop waiting for the body


class RedirectsToHttps(CaseWithAgent):
    def expect_behind(self, reason, port, address="127.0.0.1", **options):
        host = f"[{address}]" if ":" in address else address
        moved = f"HTTP/1.1 301 Moved\r\nContent-Length: 0\r\nLocation: https://{host}:{port}/a\r\n\r\n".encode()
        self.expect(reason, self.serve_plain(moved, host=address), f"http://{host}", **AS_IN_CONSUL | options)

    def test_an_error_of_the_server_fails_the_check(self):
        self.expect_behind(PASSES, self.serve().port)
        self.expect_behind("HTTP 502", self.serve(OK.replace(b"200", b"502")).port)
        self.expect_behind("HTTP 503", self.serve_http2(head(302, location="/b"), head(503), host="::1").port, "::1")
        self.expect_behind(PASSES, self.serve_http2(head(503)).port, status="200-299,300-399")  # it follows none
        self.assertNotIn("passes, but", self.agent.text())

    def test_so_does_a_server_that_hangs(self):
        for server in self.serve(b""), self.serve_http2(b""):
            moved = b"HTTP/1.1 301 Moved\r\nLocation: https://127.0.0.1:%d\r\n\r\n" % server.port
            port = self.serve_plain(closing(moved)).port
            name = self.register(port, "http://127.0.0.1", timeout_s=1, every_s=1, **AS_IN_CONSUL)
            until(lambda: server.requests and "timed out after" in str(self.instance(name)["reason"]), self.agent)

    def test_a_missing_location_fails_in_http2_but_a_long_one_does_not(self):
        self.expect_behind("HTTP 302 without a valid Location", self.serve_http2(head(302)).port)
        self.expect_behind(PASSES, self.serve_http2(head(302, location="/" + 5000 * "x")).port)

    def test_a_late_handshake_leaves_the_server_its_whole_timeout(self):
        """The agent's thread waits 5 s for its authorities, and the server needs 2 s. The timeout is 6 s."""

        def respond(stream):
            time.sleep(2)
            stream.sendall(OK)

        bundle = self.etc / "bundle"
        os.mkfifo(bundle)
        self.start(CURL_CA_BUNDLE=bundle)
        writer = threading.Timer(5, bundle.write_text, [CA.read_text()])
        writer.daemon = True
        writer.start()
        self.expect_behind(PASSES, self.serve(respond).port, timeout_s=6)

    def test_a_hang_after_a_slow_redirect_is_not_taken_for_a_pause_of_the_agent(self):
        def redirect(stream):
            time.sleep(0.7)
            stream.sendall(b"HTTP/1.1 301 Moved\r\nLocation: https://127.0.0.1:%d\r\n\r\n" % hung.port)

        def first_run_fails():
            name = self.register(self.serve_plain(redirect).port, "http://127.0.0.1", timeout_s=2, **AS_IN_CONSUL)
            time.sleep(4)
            return self.instance(name)["checks"][0]["status"] == "critical"

        hung = self.serve(b"")
        until(first_run_fails, self.agent)  # on a busy machine, the agent can really pause

    def test_slow_redirects_extend_the_timeout_only_once(self):
        def redirect(stream):
            time.sleep(1)
            stream.sendall(head(302, location="/a"))

        server = self.serve_http2(redirect)
        self.expect_behind(PASSES, server.port, timeout_s=4)
        self.assertLessEqual(len(server.requests), 9)  # two timeouts, instead of all ten redirects

    def test_any_other_failure_counts_too(self):
        self.expect_behind("HTTP 404", self.serve_http2(head(404)).port)
        self.expect_behind(UNTRUSTED, self.serve(certificate=self.certify(by=None)).port)
        self.expect_behind("connection refused, after a redirect to port 8443", 8443)
        self.expect_behind("connection refused", 443, offered=443)

    def test_at_the_port_of_a_proxy_only_an_error_of_the_server_counts(self):
        self.expect_behind(PASSES, 443)
        proxy = self.serve_http2(head(502), port=443)
        self.expect_behind("HTTP 502", 443)
        for response in head(401), head(404), head(429), head(302, location="/a"):
            proxy.responses[:] = [response]
            self.expect_behind(PASSES, 443)
        proxy.context = _tls.context_for(GOOD, verify_mode=ssl.CERT_REQUIRED)
        self.expect_behind(PASSES, 443)
        proxy.context = _tls.context_for(self.certify(by=None))
        self.expect_behind(PASSES, 443)
        for cause in "HTTP 404", UNTRUSTED, "connection refused":
            until(lambda: f"redirect to HTTPS, where it cannot check ({cause}" in self.agent.text(), self.agent)

    def test_only_the_addresses_and_names_of_the_machine_are_followed(self):
        _network.run("ip", "address", "add", "192.0.2.1/32", "dev", "lo")
        self.addCleanup(_network.run, "ip", "address", "del", "192.0.2.1/32", "dev", "lo")
        with (self.etc / "hosts").open("a") as hosts:
            hosts.write("192.0.2.1 own.test\n192.0.2.2 far.test\n")
        failing = self.serve_plain(OK.replace(b"200", b"503"), host="192.0.2.1")
        for reason, hosts in ("HTTP 503", ["192.0.2.1", "own.test"]), (PASSES, ["192.0.2.2", "far.test", "no.test"]):
            for host in hosts:
                moved = f"HTTP/1.1 302 Found\r\nContent-Length: 0\r\nLocation: http://{host}:{failing.port}/\r\n\r\n"
                self.expect(reason, self.serve_plain(moved.encode()), "http://127.0.0.1", **AS_IN_CONSUL)
        until(lambda: self.agent.text().count("does not lead to the same machine") == 3, self.agent)

    def test_a_filtered_port_does_not_take_the_whole_timeout(self):
        filtered = self.serve(port=443)
        self.addCleanup(_network.drop)
        _network.drop(f"tcp dport {filtered.port}")
        began = time.monotonic()
        self.expect_behind(PASSES, filtered.port, timeout_s=60)
        self.assertLess(time.monotonic() - began, 50)

    def test_their_handshakes_are_spread_across_the_interval(self):
        count, every_s, server = 20, 40, self.serve()
        moved = b"HTTP/1.1 301 Moved\r\nLocation: https://127.0.0.1:%d\r\n\r\n" % server.port
        began = time.monotonic()
        self.register(self.serve_plain(closing(moved)).port, "http://127.0.0.1", count, every_s=every_s, **AS_IN_CONSUL)
        until(lambda: len(server.requests) > count, self.agent)
        self.assertLess(time.monotonic() - began, every_s - 1, "no second run has moved forward")

    def test_a_redirect_whose_body_outlasts_the_timeout_passes(self):
        moved = b"HTTP/1.1 301 Moved\r\nLocation: https://127.0.0.1:%d\r\n\r\n" % self.serve(port=443).port
        name = self.register(self.serve_plain(moved).port, "http://127.0.0.1", timeout_s=0.2, every_s=1, **AS_IN_CONSUL)
        until(lambda: self.instance(name)["checks"][0]["status"] == "passing", self.agent)

    def test_a_timeout_before_the_request_passes(self):
        filtered, names = self.serve(port=443), []
        self.addCleanup(_network.drop)
        _network.drop(f"tcp dport {filtered.port}")
        for server in filtered, self.serve_plain(b""):  # one never connects, and one never ends the handshake
            moved = b"HTTP/1.1 301 Moved\r\nLocation: https://127.0.0.1:%d\r\n\r\n" % server.port
            port = self.serve_plain(closing(moved)).port
            names.append(self.register(port, "http://127.0.0.1", timeout_s=1, every_s=1, **AS_IN_CONSUL))
        for name in names:
            until(lambda: self.instance(name)["checks"][0]["status"] == "passing", self.agent)


class Authorities(Case):
    def directory_with(self, authority, directory):
        directory.mkdir(exist_ok=True)
        shutil.copy(authority, directory / "a.pem")
        _network.run("openssl", "rehash", directory)
        return directory

    def test_variables_choose_the_file_and_the_directories(self):
        names = "bundle file directory system-file system-directory".split()
        authorities = {name: self.certify(AUTHORITY, by=None) for name in names}
        servers = {name: self.serve(certificate=self.certify(by=authorities[name])) for name in names}
        self.directory_with(authorities["system-directory"], self.etc / "ssl/certs")
        shutil.copy(authorities["system-file"], self.etc / "ssl/certs/ca-certificates.crt")
        directories = {"SSL_CERT_DIR": f"/none:{self.directory_with(authorities['directory'], self.etc / 'own')}"}
        file, bundle = {"SSL_CERT_FILE": authorities["file"]}, {"CURL_CA_BUNDLE": authorities["bundle"]}
        for variables, trusted in (
            ({"CURL_CA_BUNDLE": ""}, "system-file system-directory"),
            (file, "file system-directory"),
            (directories, "system-file directory"),
            (file | directories, "system-file directory" if CURL_AGENT else "system-file directory file"),
            (file | directories | bundle, "bundle system-directory"),
        ):
            self.start(**variables)
            for name in names:
                with self.subTest(name, variables=variables):
                    self.expect(PASSES if name in trusted.split() else UNTRUSTED, servers[name])

    def test_each_run_uses_the_current_file(self):
        bundle, middle = self.etc / "bundle", self.certify(AUTHORITY)
        own = self.certify(by=middle)
        server = self.serve(certificate=own)
        self.start(CURL_CA_BUNDLE=bundle)
        self.expect(f"authorities in {bundle}: no such file", server)
        self.expect(PASSES, server, verify_tls=False)
        for reason, source in (PASSES, middle), (UNTRUSTED, CA), ("no certificate", self.etc / "hosts"), (PASSES, own):
            shutil.copy(source, bundle)
            self.expect(reason, server, count=2)
        bundle.unlink()
        self.expect("no such file" if CURL_AGENT else PASSES, server)

    def test_each_run_uses_the_current_directory(self):
        server, replacement = self.serve(), self.certify(AUTHORITY, by=None, common_name=CA.name)
        self.start(CURL_CA_BUNDLE=self.certify(AUTHORITY, by=None))
        self.expect(UNTRUSTED, server)
        directory = self.directory_with(CA, self.etc / "ssl/certs")
        self.expect(PASSES, server)
        shutil.copy(replacement, directory / "a.pem")
        self.expect(UNTRUSTED, server)


class Machines(Case):
    def test_the_files_of_other_distributions_are_found(self):
        server = self.serve()
        self.start()
        self.expect("install ca-certificates", server)
        red_hat = "pki/tls/certs/ca-bundle.crt", "pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
        for path in (self.etc / name for name in (*red_hat, "ssl/ca-bundle.pem", "ssl/cert.pem")):
            path.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(CA, path)
            self.expect(PASSES, server)
            path.unlink()
            self.expect(PASSES, server)  # a deleted file keeps its authorities
            until(lambda: re.search(f"warning .*{path.name}", self.agent.text()), self.agent)
            self.start()

    def test_an_emptied_file_keeps_its_authorities_with_one_warning_each_time(self):
        bundle, server, expired = self.etc / "bundle", self.serve(), self.serve(certificate=self.certify(days=0))
        self.start(SSL_CERT_FILE=bundle)
        for count, damaged in enumerate(("", CA.read_text()[:100]), 1):
            shutil.copy(CA, bundle)
            self.expect(PASSES, server)
            bundle.write_text(damaged)
            self.expect(PASSES, server, count=3)
            self.expect("HTTP 503", self.serve_http2(head(503)))
            self.expect("has expired", expired)
            until(lambda: len(re.findall(f"warning .*{bundle}", self.agent.text())) == count, self.agent)

    def test_a_hundred_checks_parse_the_authorities_once(self):
        def cpu_seconds_of(count):
            stat = pathlib.Path(f"/proc/{self.agent.process.pid}/stat")
            before = sum(map(int, stat.read_text().split()[13:17]))  # with those of children
            self.expect(PASSES, self.serve(), count=count)
            return (sum(map(int, stat.read_text().split()[13:17])) - before) / os.sysconf("SC_CLK_TCK")

        (self.etc / "bundle").write_text(500 * CA.read_text())
        self.start(CURL_CA_BUNDLE=self.etc / "bundle")
        first = cpu_seconds_of(1)
        self.assertLess(cpu_seconds_of(100), 20 * first)

    def test_a_hundred_slow_calls_take_little_memory(self):
        """The worst case: all are in the handshake together, and then all wait for their responses."""
        everyone, context = threading.Barrier(100), _tls.context_for(GOOD, protocols=["h2"])

        def shake_hands(client, **options):
            client.recv(1, socket.MSG_PEEK)
            everyone.wait()
            return context.wrap_socket(client, **options)

        def respond(stream):
            everyone.wait()
            stream.sendall(GRPC_OK)

        server = self.serve_plain(respond)
        server.context = types.SimpleNamespace(wrap_socket=shake_hands)
        self.start(CURL_CA_BUNDLE=CA)
        self.expect(PASSES, self.serve_http2(GRPC_OK), "grpcs://127.0.0.1")
        mib = resident_mib(self.agent, "RssAnon")
        self.expect(PASSES, server, "grpcs://127.0.0.1", count=100)
        if _selkie.QUICK:  # sanitizers keep freed memory
            # From version 3.5 on, the system's OpenSSL also makes a post-quantum key of 12 KiB for each handshake.
            ml_kem_mib = 1.25 if ssl.OPENSSL_VERSION_INFO >= (3, 5) else 0
            self.assertLess(resident_mib(self.agent, "RssAnon") - mib, 6.5 + ml_kem_mib)

    def test_a_file_that_hangs_stops_neither_the_loop_nor_the_exit(self):
        os.mkfifo(self.etc / "bundle")
        self.start(CURL_CA_BUNDLE=self.etc / "bundle")
        self.expect("timed out in the TLS handshake", self.serve(), count=3, timeout_s=1, every_s=1)
        self.expect(PASSES, self.serve_plain(), "http://127.0.0.1")
        self.register(self.serve().port)
        self.agent.process.terminate()
        self.assertEqual(self.agent.exit_code(), 0)


class BadServers(CaseWithAgent):
    def test_a_silent_server_times_out(self):
        start_of_record = b"\x16\3\3\0\x50\2"
        for response in b"", start_of_record:
            self.expect("timed out in the TLS handshake", self.serve_plain(response), timeout_s=1, every_s=1)
        for server in self.serve(b""), self.serve_http2(b""):
            self.expect("timed out", server, timeout_s=1, every_s=1)

    def test_endless_responses_fail_before_the_timeout_in_bounded_memory(self):
        garbage, hello_request = random.Random(1).randbytes(5000), b"\x16\3\3\0\4" + bytes(4)
        repeated_header = b"\x88\x40\1a\x7e" + 126 * b"b" + 16000 * b"\xbe"  # each last byte repeats 127 bytes
        self.expect(PASSES, self.serve())
        open_files, mib = descriptors(self.agent), resident_mib(self.agent)
        for reason, server in (
            ("the response is not TLS", self.serve_plain(endless(b"", garbage))),
            ("over 256 KiB", self.serve_plain(endless(b"", hello_request))),
            ("handshake failed: the server has closed", self.serve_plain(closing(b""))),
            ("TLS failed after the handshake", self.serve(lambda stream: os.write(stream.fileno(), garbage))),
            ("over 64 KiB of headers", self.serve(endless(STATUS_200, b"A: b\r\n"))),
        ):
            self.expect(reason, server, count=16)
        for reason, response in (
            ("too many HTTP/2 frames", endless(b"", frame(_tls.PING, 0, 0, bytes(8)))),
            ("too many HTTP/2 frames", endless(b"", frame(_tls.SETTINGS, 0, 0))),
            ("too large", endless(b"", frame(99, 0, 0, bytes(16000)))),
            ("HTTP/2|gRPC", endless(frame(HEADERS, 0, 1), frame(_tls.CONTINUATION, 0, 1))),
            ("too large|not gRPC", frame(HEADERS, END_HEADERS, 1, repeated_header)),
            ("not valid HTTP/2|another protocol", endless(b"", garbage)),
        ):
            self.expect(reason, self.serve_http2(response), count=16)
            self.expect(reason, self.serve_plain(response), "grpc://127.0.0.1", count=16)
        until(lambda: descriptors(self.agent) <= open_files, self.agent)
        if _selkie.QUICK:  # sanitizers keep freed memory
            self.assertLess(resident_mib(self.agent, "VmHWM") - mib, 8)

    def test_stalled_handshakes_delay_no_other_check(self):
        silent = self.serve_plain(b"")
        self.register(silent.port, count=127, timeout_s=600)
        until(lambda: len(silent.requests) == 127)
        self.expect(PASSES, self.serve())

    def test_checks_can_be_removed_at_any_step(self):
        server = self.serve_http2(head(200))
        for delay_ms in range(30):
            name = self.register(server.port, count=8)
            time.sleep(delay_ms / 1000)
            request(self.agent, "POST", "deregister", {"service": name})
        self.expect(PASSES, server)
        self.register(server.port, count=100)
        self.agent.process.terminate()
        self.assertEqual(self.agent.exit_code(), 0)


class Addresses(CaseWithAgent):
    def setUp(self):
        super().setUp()
        self.addCleanup(_network.drop)

    def name_addresses(self, *addresses):
        (self.etc / "hosts").write_text("".join(f"{address} shop.test\n" for address in addresses))
        return [found[4][0] for found in socket.getaddrinfo("shop.test", 1, type=socket.SOCK_STREAM)]

    def test_all_kinds_try_the_next_address_if_the_first_drops_packets(self):
        first, _, last = self.name_addresses("127.0.0.2", "127.0.0.3", "127.0.0.4")  # the second refuses
        _network.drop(f"ip daddr {first}")
        for scheme, server in (
            ("tcp:", self.serve_plain(host=last)),
            ("http://", self.serve_plain(host=last)),
            ("grpc://", self.serve_plain(GRPC_OK, host=last)),
            ("https://", self.serve(host=last)),
            ("grpcs://", self.serve_http2(GRPC_OK, host=last)),
        ):
            self.expect(PASSES, server, f"{scheme}shop.test", timeout_s=10)

    def test_many_addresses_of_one_family_do_not_hide_the_other(self):
        self.assertEqual(self.name_addresses(*9 * ["::1"], "127.0.0.1").index("127.0.0.1"), 9)
        self.expect(PASSES, self.serve_plain(), "tcp:shop.test")

    def test_a_slow_first_address_can_still_win(self):
        first, second = self.name_addresses("127.0.0.2", "127.0.0.3")
        _network.drop(f"ip daddr {first}", f"ip daddr {second}")
        name = self.register(self.serve_plain(host=first).port, "tcp:shop.test")
        until(lambda: self.count_connecting() == 2)
        _network.drop()
        self.until_verdict(PASSES, name)

    def count_connecting(self):
        return [line.split()[3] for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()].count("02")

    def test_further_addresses_stay_within_the_budget_of_descriptors(self):
        self.name_addresses(*(f"127.0.1.{number}" for number in range(1, 9)))
        _network.drop("ip daddr 127.0.1.0/24")
        resource.prlimit(self.agent.process.pid, resource.RLIMIT_NOFILE, (100, 100))
        for _ in range(2):  # the second round needs all that the first has returned
            name = self.register(80, "tcp:shop.test", count=20)
            until(lambda: self.count_connecting() >= 50)
            time.sleep(1)  # for four more addresses each
            self.assertEqual(self.count_connecting(), 50)
            request(self.agent, "POST", "deregister", {"service": name})
            until(lambda: self.count_connecting() == 0)


if __name__ == "__main__":
    _network.main()
