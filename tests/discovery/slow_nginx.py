"""The script of contrib/nginx, when the agent beside nginx is dead or cut off, and when instances change."""

import contextlib
import shutil
import signal
import time
import unittest
import urllib.request

import _nginx
import _recipes
from _containers import WebServers, _namespaces, _network
from _network import _agents
import _dns  # after _network, which finds it in tests/agent

OUTAGE_S = 40  # longer than nginx's timeouts and caches for DNS
PER_SECOND = 20


class Nginx(unittest.TestCase):
    def setUp(self):
        for program in ("nginx", "dig"):
            if shutil.which(program) is None:
                self.skipTest(f"there is no {program}")
        self.network = self.enterContext(_network.Network())
        self.servers = self.enterContext(WebServers())
        self.namespace = self.network.add_host("10.0.0.1/24")
        self.webs = {f"10.0.0.{n}:{8080 + n}": self.start_web(f"10.0.0.{n}", 8080 + n) for n in (2, 3, 4)}
        self.instances = set(self.webs)
        self.start_agent()
        self.nginx = _nginx.Nginx(self, self.network.agents.folder, self.namespace)
        self.nginx.start(self.instances)

    def start_web(self, host, port):
        namespace = self.network.add_host(f"{host}/24")
        self.servers.start(namespace, host, port)
        return self.network.start_member(namespace, "--service", f"web:{port}", "--join", "10.0.0.2")

    def start_agent(self):
        flags = "--dns", "127.0.0.1:8600", "--join", "10.0.0.2,10.0.0.3"
        self.agent = self.network.start_member(self.namespace, *flags, name="lb")

    def cut_gossip(self):
        self.network.filter(*(f'{port} "{self.namespace}" meta l4proto udp drop' for port in ("iifname", "oifname")))

    def until_dns_answers(self, *answer):
        query = _dns.ask, "127.0.0.1:8600", "web.service.selkie"
        _agents.until(lambda: _namespaces.call(self.namespace, *query) == answer)

    def until_nginx_uses(self, instances):
        def get():
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:81") as response:
                return response.read().decode()

        _agents.until(lambda: {_namespaces.call(self.namespace, get) for _ in range(9)} == instances)

    @contextlib.contextmanager
    def no_request_fails(self):
        with _recipes.Load(f"/run/netns/{self.namespace}", "127.0.0.1:81", PER_SECOND, "--reconnect") as load:
            yield
        print(f"{self.id()}: {load.answers}")
        self.assertEqual(set(load.answers) - self.instances, set())
        self.assertGreaterEqual(sum(load.answers.values()), PER_SECOND)

    def test_no_request_fails_while_the_agent_is_dead_or_restarts(self):
        with self.no_request_fails():
            self.network.kill(self.agent)
            time.sleep(OUTAGE_S)
            for number in (signal.SIGTERM, signal.SIGKILL):
                self.start_agent()
                self.until_dns_answers("NOERROR", 3)
                self.agent.signal(number)
                self.agent.exit_code()
            self.start_agent()
            drained = min(self.instances)  # the script still works
            self.assertEqual(self.webs[drained].run("drain", "web")[0], 0)
            self.until_nginx_uses(self.instances - {drained})

    def test_after_a_reboot_nginx_has_its_servers_before_the_agent_has_joined(self):
        self.nginx.kill()
        self.network.kill(self.agent)
        self.cut_gossip()
        self.start_agent()
        self.nginx.start(self.instances)
        with self.no_request_fails():
            time.sleep(18)  # the agent stops joining after 15 s, and the script has then got an answer too
            self.until_dns_answers("SERVFAIL", 0)
            self.assertEqual(self.nginx.servers(), self.instances)
            self.network.filter()
            self.until_dns_answers("NOERROR", 3)

    def test_nginx_keeps_its_servers_while_gossip_is_cut(self):
        with self.no_request_fails():
            self.cut_gossip()
            _agents.until(lambda: list(self.agent.members().values()).count("failed") == 3)
            self.until_dns_answers("NOERROR", 3)
            self.nginx.until_upstream_has(self.instances)
            self.until_nginx_uses(self.instances)

    def test_no_request_fails_when_a_machine_crashes(self):
        crashed = max(self.instances)
        with self.no_request_fails():
            self.until_nginx_uses(self.instances)
            # Connections that are open still finish: no proxy can save a request that the machine has accepted.
            self.network.filter(f'oifname "{self.webs[crashed].namespace}" tcp flags syn drop')
            self.network.kill(self.webs[crashed])
            self.nginx.until_upstream_has(self.instances - {crashed})


if __name__ == "__main__":
    _network.main()
