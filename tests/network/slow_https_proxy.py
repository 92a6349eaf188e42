"""nginx in front of both APIs, as docs/api.md has it. The files and ports exist only in the test's namespaces."""

import base64
import http.client
import os
import pathlib
import shutil
import ssl
import subprocess
import unittest

import _clock
import _manual
import _network
from _command import call
from _network import _agents, _selkie

import _consul_api
from _agents import until

SETTINGS, NGINX, CLIENT = _manual.section("docs/api.md", "HTTPS with nginx")
API, CONSUL = 9747, 8501
STATE = pathlib.Path("/var/lib/selkie")
CERTIFICATE = "/etc/ssl/selkie.crt"
MACHINE = f"""ip link set lo up
echo 127.0.0.1 localhost host1 >/run/hosts
mount --bind /run/hosts /etc/hosts
mount -t tmpfs none /etc/ssl
mount -t tmpfs none /var/lib
mkdir /etc/ssl/private /var/lib/nginx {STATE}
openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=host1 \\
    -addext subjectAltName=DNS:host1 -keyout /etc/ssl/private/selkie.key -out {CERTIFICATE}
umask 077
{_selkie.SELKIE} keygen >{STATE}/http.token
{_selkie.SELKIE} keygen >{STATE}/consul.token
"""


def setUpModule():
    global BEARER, CONSUL_TOKEN
    for program in ("nginx", "openssl", "curl"):
        if not shutil.which(program):
            raise unittest.SkipTest(f"there is no {program}")
    assert "SELKIE_TEST_NETWORK" in os.environ, "the mounts need the namespaces of _network.main"
    call("sh", "-ec", MACHINE)
    BEARER = {"Authorization": "Bearer " + (STATE / "http.token").read_text().strip()}
    CONSUL_TOKEN = {"X-Consul-Token": (STATE / "consul.token").read_text().strip()}


class Proxy(unittest.TestCase):
    def start(self, settings=SETTINGS):
        agents = self.enterContext(_agents.Agents())
        folder = agents.folder
        (folder / "agent.conf").write_text(settings)
        self.agent = agents.start("--name", "host1", "--config", folder / "agent.conf")
        self.nginx_clock = _clock.Clock(folder / "clock")
        kept = "".join(f"env {name};" for name in self.nginx_clock.environment)  # nginx clears its environment
        (folder / "nginx.conf").write_text(
            f"daemon off; master_process off; user root; pid {folder}/pid; {kept} events {{}} http {{ {NGINX} }}"
        )
        environment = {**os.environ, **self.nginx_clock.environment, "FAKETIME_DONT_FAKE_MONOTONIC": "0"}
        command = ["nginx", "-e", "stderr", "-c", folder / "nginx.conf"]
        nginx = self.enterContext(subprocess.Popen(command, env=environment))
        self.addCleanup(nginx.kill)
        until((folder / "pid").exists)
        until(lambda: _consul_api.ask(self.agent, "catalog/nodes").status == 200, self.agent)

    def send(self, port, path, fields, method="GET", body=None):
        context = ssl.create_default_context(cafile=CERTIFICATE)
        connection = http.client.HTTPSConnection("host1", port, context=context, timeout=_agents.DEADLINE)
        self.addCleanup(connection.close)
        connection.request(method, path, body, fields)
        return connection

    def ask(self, *request):
        return _consul_api.receive(self.send(*request))

    def put(self, key, value):
        until(lambda: self.ask(CONSUL, f"/v1/kv/{key}", CONSUL_TOKEN, "PUT", value).status == 200, self.agent)

    def advance_nginx_clock(self, seconds):
        """A request makes nginx look at its timers."""
        self.nginx_clock.set_error(seconds)
        self.assertEqual(self.ask(API, "/healthz", {}).status, 200)

    def test_the_commands_of_the_client_work(self):
        self.start()
        environment = {"PATH": os.environ["PATH"], "CURL_CA_BUNDLE": CERTIFICATE}
        for command in CLIENT.commands:
            self.assertIn('"host1"', call("sh", "-c", command, cwd=STATE, env=environment))

    def test_the_web_ui_takes_the_token_as_a_password(self):
        self.start()
        self.assertIn("Basic", self.ask(API, "/", {}).headers["WWW-Authenticate"])
        password = base64.b64encode(BEARER["Authorization"].replace("Bearer ", ":").encode()).decode()
        for site, status in ("same-origin", 200), ("cross-site", 403):
            fields = {"Authorization": f"Basic {password}", "Sec-Fetch-Site": site}
            self.assertEqual(self.ask(API, "/v1/members", fields).status, status)

    def test_a_client_without_the_token_gets_only_the_metrics(self):
        self.start()
        for port, path, status in (API, "/v1/members", 401), (CONSUL, "/v1/catalog/nodes", 403), (API, "/metrics", 200):
            for fields in {}, {"Authorization": "Bearer not-the-right-token"}:
                self.assertEqual(self.ask(port, path, fields).status, status, path)

    def test_a_client_does_not_get_the_access_of_loopback(self):
        without_tokens = [line for line in SETTINGS.commands if "token" not in line]
        self.start("\n".join([*without_tokens, "consul-anonymous catalog,register,kv:,kv-write:"]))
        requests = (API, "GET", "/v1/members"), (CONSUL, "GET", "/v1/catalog/nodes"), (CONSUL, "PUT", "/v1/kv/a")
        for port, method, path in requests:
            for host in "host1", "localhost", "127.0.0.1", "consul.service.selkie":
                for target in path, f"https://{host}{path}":
                    self.assertEqual(self.ask(port, target, {"Host": host}, method).status, 403, (host, target))

    def test_keys_arrive_unchanged(self):
        self.start()
        self.put("a//b%3Fc", "value")
        self.assertEqual(self.agent.run("kv", "get", "a//b?c")[1].strip(), "value")

    def test_a_report_can_have_a_long_note(self):
        self.start()
        service = '{"Name": "web", "Check": {"TTL": "1h"}}'
        for path, body in ("service/register", service), ("check/fail/service:web?note=" + 60000 * "x", None):
            self.assertEqual(self.ask(CONSUL, f"/v1/agent/{path}", CONSUL_TOKEN, "PUT", body).status, 200)

    def test_streams_deliver_a_change_after_a_day_of_silence(self):
        self.start()
        self.put("flag", "old")
        events, watch = (self.send(API, path, BEARER).getresponse() for path in ("/v1/events", "/v1/kv/watch"))
        self.assertTrue(any(b'"synced"' in line for line in watch))
        self.advance_nginx_clock(24 * _clock.HOUR)
        self.agent.run("event", "new")
        self.put("flag", "new")
        for stream in events, watch:
            self.assertTrue(any(b'"new"' in line for line in stream))

    def test_a_blocking_read_waits_for_a_change(self):
        self.start()
        self.put("flag", "old")
        index = self.ask(CONSUL, "/v1/kv/flag", CONSUL_TOKEN).index
        read = self.send(CONSUL, f"/v1/kv/flag?raw&wait=10m&index={index}", CONSUL_TOKEN)
        _consul_api.until_waiting(self.agent, 1)
        self.advance_nginx_clock(11 * 60)  # beyond the longest wait
        self.put("flag", "new")
        self.assertEqual(_consul_api.receive(read).text, "new")


if __name__ == "__main__":
    _network.main()
