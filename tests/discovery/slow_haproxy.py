"""The haproxy and canary recipes of docs/discovery.md, when an agent dies, gossip is cut, or a machine crashes."""

import contextlib
import http.client
import re
import shutil
import subprocess
import time
import unittest

import _manual
import _recipes
from _containers import WebServers, _namespaces, _network
from _network import _agents
import _dns  # after _network, which finds it in tests/agent

OUTAGE_S = 120
ALONE_S = 5  # between the restart of the agent and its first contact, in which haproxy asks several times
SETTLE_S = 3  # longer than `hold nx`, so that haproxy has acted on all answers
PER_SECOND = 10
GOSSIP = "meta l4proto udp"  # haproxy and its agent do not talk through the switch


class Site:
    """haproxy, three web machines, and a machine with all further agents, in the subnet 10.0.`number`.0."""

    def __init__(self, case, number, agent_count=4, haproxy_settings=None):
        self.case, self.number = case, number
        self.folder = case.network.agents.folder
        self.admin_socket = self.folder / f"haproxy-{number}.sock"
        self.snapshot = self.folder / f"lb-{number}.snapshot"
        self.start_balancer(self.add_host(1))
        self.webs = [self.start_web(n) for n in (2, 3, 4)]
        self.instances = {f"{web.host}:8080" for web in self.webs}
        others = self.add_host(5)
        for n in range(agent_count - 4):
            self.start_agent(others, f"other-{n}", "--bind", f":{8000 + n}")
        _agents.until(lambda: len(self.balancer.members()) == agent_count)
        self.start_haproxy(haproxy_settings or _manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg"))
        self.until_haproxy_uses(self.instances)

    def add_host(self, n):
        return self.case.network.add_host(f"10.0.{self.number}.{n}/24")

    def start_agent(self, namespace, name, *flags):
        flags = *flags, "--join", f"10.0.{self.number}.1:7946"
        return self.case.network.start_member(namespace, *flags, name=f"site{self.number}-{name}")

    def start_balancer(self, namespace):
        """As in the recipe, this agent is its own only seed."""
        self.balancer = self.start_agent(namespace, "lb", "--dns", "127.0.0.1:8600", "--snapshot", self.snapshot)

    def start_web(self, n):
        namespace, host = self.add_host(n), f"10.0.{self.number}.{n}"
        self.case.servers.start(namespace, host, 8080)
        (config := self.folder / f"{host}.conf").write_text("service web:8080\n")
        web = self.start_agent(namespace, f"web-{n}", "--config", config)
        web.host, web.config = host, config
        return web

    def start_haproxy(self, settings):
        config = self.folder / f"haproxy-{self.number}.cfg"
        config.write_text(_recipes.HAPROXY_BASE.format(socket=self.admin_socket) + settings)
        namespace = f"--net=/run/netns/{self.balancer.namespace}"
        process = subprocess.Popen(["nsenter", namespace, "haproxy", "-db", "-q", "-f", config])
        self.case.addCleanup(process.wait)
        self.case.addCleanup(process.kill)
        _agents.until(self.does_haproxy_listen)

    def does_haproxy_listen(self):
        """Its socket exists a moment before that."""
        with contextlib.suppress(FileNotFoundError, ConnectionRefusedError):
            return _recipes.haproxy_servers(self.admin_socket) is not None

    def until_haproxy_uses(self, instances):
        with contextlib.suppress(AssertionError):
            return _agents.until(lambda: _recipes.haproxy_uses(self.admin_socket) == instances)
        self.case.assertEqual(_recipes.haproxy_uses(self.admin_socket), instances)

    def load(self, per_second=PER_SECOND):
        return _recipes.Load(f"/run/netns/{self.balancer.namespace}", "127.0.0.1", per_second)

    def resolve_web(self):
        return _namespaces.call(self.balancer.namespace, _dns.ask, "127.0.0.1:8600", "web.service.selkie")

    def count_failed_webs(self):
        members = self.balancer.json("members")["members"]
        return sum("-web-" in member["name"] and member["status"] == "failed" for member in members)


def cut_gossip(agents):
    """The rules that drop gossip between the machines of these agents and all others."""
    ports = "{" + ", ".join(f'"{agent.namespace}"' for agent in agents) + "}"
    return f"iifname {ports} oifname != {ports} {GOSSIP} drop", f"iifname != {ports} oifname {ports} {GOSSIP} drop"


class Haproxy(unittest.TestCase):
    def setUp(self):
        if shutil.which("haproxy") is None:
            self.skipTest("there is no haproxy")
        self.network = self.enterContext(_network.Network())
        self.servers = self.enterContext(WebServers())

    def test_no_request_fails_while_the_agent_is_dead_or_gossip_is_cut(self):
        """Each outage has a site of its own, so that they can last at the same time."""
        dead = Site(self, 1)
        balancer_cut, webs_cut = [Site(self, 2), Site(self, 3, 30)], [Site(self, 4), Site(self, 5, 30)]
        sites = [dead, *balancer_cut, *webs_cut]
        _agents.until(lambda: dead.snapshot.exists() and dead.snapshot.read_bytes().count(b"site1-web-") >= 3)
        with contextlib.ExitStack() as stack:
            loads = [stack.enter_context(site.load()) for site in sites]
            self.network.kill(dead.balancer)
            isolated = [site.balancer for site in balancer_cut] + [web for site in webs_cut for web in site.webs]
            self.network.filter(*cut_gossip(isolated))
            time.sleep(OUTAGE_S)
            failed = {site.number: site.count_failed_webs() for site in sites[1:]}
            self.network.filter(*cut_gossip([dead.balancer]))
            dead.start_balancer(dead.balancer.namespace)
            time.sleep(ALONE_S)
            self.network.filter()
            _agents.until(lambda: dead.resolve_web() == ("NOERROR", 3), dead.balancer)
            time.sleep(SETTLE_S)
            for site in sites:
                _agents.until(lambda site=site: site.count_failed_webs() == 0)
                site.until_haproxy_uses(site.instances)
        print(f"web machines that the agent beside haproxy considered failed, by site: {failed}")
        for site, load in zip(sites, loads):
            errors = sum(count for answer, count in load.answers.items() if answer not in site.instances)
            print(f"site {site.number}: {errors} of {sum(load.answers.values())} requests failed")
        for site, load in zip(sites, loads):
            self.assertEqual(set(load.answers), site.instances, f"site {site.number}")
        # A lone agent among 30 may not have probed all web machines yet.
        self.assertEqual([failed[number] for number in (2, 4, 5)], [3, 3, 3])

    def test_a_crashed_machine_leaves_dns_when_it_fails(self):
        site = Site(self, 1)
        for count, web in enumerate(site.webs[:2], 1):  # two failures do not bring the first machine back
            start = time.monotonic()
            self.network.filter(*(f'oifname "{crashed.namespace}" drop' for crashed in site.webs[:count]))
            self.network.kill(web)
            _agents.until(lambda count=count: site.count_failed_webs() == count)
            self.assertEqual(site.resolve_web(), ("NOERROR", 3 - count))
            print(f"a crashed machine left DNS after {time.monotonic() - start:.1f} s")
        site.until_haproxy_uses({f"{site.webs[2].host}:8080"})

    def test_a_crashed_machine_delays_a_request_by_less_than_the_default_timeout(self):
        def time_request():
            start = time.monotonic()
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1")) as connection:
                connection.request("GET", "/")
                self.assertEqual(connection.getresponse().status, 200)
            return time.monotonic() - start

        site = Site(self, 1)
        self.network.filter(f'oifname "{site.webs[0].namespace}" drop')
        slowest_s = max(_namespaces.call(site.balancer.namespace, time_request) for _ in site.webs)
        self.assertGreater(slowest_s, 1, "no request went to the crashed machine")
        self.assertLess(slowest_s, 4)

    def test_a_canary_gets_a_tenth_of_the_requests_while_it_is_healthy(self):
        recipe = _manual.file("docs/discovery.md", "/etc/haproxy/haproxy.cfg")
        frontend = recipe[recipe.index("frontend web") : recipe.index("backend web\n    ")]
        canary_sections = _manual.block("docs/discovery.md", "frontend web")
        site = Site(self, 1, haproxy_settings=recipe.replace(frontend, canary_sections + "\n"))
        web = site.webs[0]
        canary = f"{web.host}:8081"
        self.servers.start(web.namespace, web.host, 8081)
        canary_settings = _manual.file("docs/discovery.md", "/etc/selkie/conf.d/canary.conf")
        web.config.write_text(web.config.read_text() + canary_settings)
        self.assertEqual(web.run("reload")[0], 0)
        site.until_haproxy_uses(site.instances | {canary})
        with site.load(100) as load:
            _agents.until(lambda: sum(int(s["stot"]) for s in _recipes.haproxy_servers(site.admin_socket)) >= 1000)
        print(load.answers)
        self.assertEqual(set(load.answers), site.instances | {canary})
        for instance, count in load.answers.items():  # for the canary, 5 standard deviations
            self.assertAlmostEqual(count / sum(load.answers.values()), 0.1 if instance == canary else 0.3, delta=0.05)

        with site.load(50) as load:
            (rollback,) = _manual.block("docs/discovery.md", "selkie drain web-canary").commands
            self.assertEqual(web.run(*rollback.split()[1:])[0], 0)
            site.until_haproxy_uses(site.instances)
            self.assertEqual(web.run("undrain", "web-canary")[0], 0)
            site.until_haproxy_uses(site.instances | {canary})
        self.assertEqual(set(load.answers) - {canary}, site.instances)

        self.servers.stop(web.host, 8081)
        self.servers.start(web.namespace, web.host, 8081, warm_up_s=3600)  # it accepts connections, and answers 500
        web.until_prints("failing", "services")
        site.until_haproxy_uses(site.instances)
        with site.load(100) as load:
            time.sleep(2)
        self.assertEqual(set(load.answers), site.instances)

    def test_a_canary_with_a_tag_is_an_ordinary_instance_with_a_name_of_its_own(self):
        site = Site(self, 1)
        web = site.webs[0]
        self.servers.start(web.namespace, web.host, 8081)
        canary = re.search(r"`(service web:\d+ tag=canary .*?)`", (_manual.SOURCE / "docs/discovery.md").read_text())[1]
        web.config.write_text(f"{web.config.read_text()}{canary}\n")
        self.assertEqual(web.run("reload")[0], 0)
        site.until_haproxy_uses(site.instances | {f"{web.host}:8081"})
        answer = _namespaces.call(site.balancer.namespace, _dns.ask, "127.0.0.1:8600", "canary.web.service.selkie")
        self.assertEqual(answer, ("NOERROR", 1))


if __name__ == "__main__":
    _network.main()
