"""Traefik routes by the catalog and by the key-value store."""

import time

import _lab
from _credentials import Authority

CATALOG = "--providers.consulcatalog."
TAGS = [
    "traefik.enable=true",
    "traefik.http.routers.web.rule=Host(`shop.example`) && PathPrefix(`/`)",
    "traefik.http.routers.web.middlewares=mark",
    "traefik.http.middlewares.mark.headers.customresponseheaders.X-Mark=CaseKept",
]
NO_ROUTE = {"404 page not found\n"}


@_lab.needs("traefik")
class Traefik(_lab.Lab):
    def start_traefik(self, *flags):
        private = "--global.checknewversion=false", "--global.sendanonymoususage=false"
        quick = "--providers.providersthrottleduration=100ms"
        self.here.start("traefik", *private, quick, "--entrypoints.web.address=127.0.0.1:8000", *flags)

    def follow_catalog(self, *options):
        options = f"endpoint.address={_lab.API}", "exposedbydefault=false", *options
        self.start_traefik(*(CATALOG + option for option in options))

    def add_instance(self, name, port):
        backend = self.there.serve(name, port)
        check = {"HTTP": f"http://{self.there.ip}:{port}/health", "Interval": "1s"}
        self.there.register(ID=name, Name="web", Port=port, Tags=TAGS, Check=check)
        return backend

    def request(self):
        return self.here.fetch("127.0.0.1:8000", headers={"Host": "shop.example"})

    def answers(self):
        return {response and response.text for response in (self.request() for _ in range(4))}


class Routes(Traefik):
    def follow_instances(self, *options):
        first = self.add_instance("a", 9001)
        self.follow_catalog(*options)
        self.expect({"a"}, self.answers)
        self.assertEqual(self.request().getheader("X-Mark"), "CaseKept")
        self.add_instance("b", 9002)
        self.expect({"a", "b"}, self.answers)
        first.is_healthy = False
        self.expect({"b"}, self.answers)
        self.there.put("agent/service/maintenance/b?enable=true")
        first.is_healthy = True
        self.expect({"a"}, self.answers)
        for name in "ab":
            self.there.put(f"agent/service/deregister/{name}")
        self.expect(NO_ROUTE, self.answers)

    def test_polling_follows_tags_health_and_maintenance(self):
        self.follow_instances("refreshinterval=1s")

    def test_blocking_queries_follow_tags_health_and_maintenance(self):
        self.follow_instances("watch=true", "refreshinterval=1h")

    def test_an_impaired_machine_gets_no_requests_while_another_can_take_them(self):
        self.add_instance("a", 9001)
        self.third.serve("b", 9002)
        self.third.register(ID="b", Name="web", Port=9002, Tags=TAGS)
        self.follow_catalog("watch=true", "refreshinterval=1h")
        self.expect({"a", "b"}, self.answers)
        _lab._agents.pause_twice(self.there.agent)
        self.expect(["b"], lambda: self.here.passing("web"))
        self.expect({"b"}, self.answers)
        self.third.put("agent/service/maintenance/b?enable=true")
        self.expect({"a"}, self.answers)

    def test_routes_in_the_store_are_followed(self):
        url = "kv/traefik/http/services/s/loadbalancer/servers/0/url"
        self.there.serve("one", 9001)
        self.there.serve("two", 9002)
        self.there.put("kv/traefik/http/routers/r/rule", "Host(`shop.example`)")
        self.there.put("kv/traefik/http/routers/r/service", "s")
        self.there.put(url, f"http://{self.there.ip}:9001")
        self.start_traefik(f"--providers.consul.endpoints={_lab.API}")
        self.expect({"one"}, self.answers)
        self.there.put(url, f"http://{self.there.ip}:9002")
        self.expect({"two"}, self.answers)
        self.there.put("kv/traefik/http/routers/?recurse", method="DELETE")
        self.expect(NO_ROUTE, self.answers)

    def assert_served_until(self, condition):
        def is_over():
            self.assertEqual(self.answers(), {"a"})
            return condition()

        _lab.until(is_over)

    def assert_served_for(self, seconds):
        end = time.monotonic() + seconds
        self.assert_served_until(lambda: time.monotonic() > end)

    def test_no_request_fails_while_the_agent_of_traefik_is_cut_off(self):
        self.add_instance("a", 9001)
        self.follow_catalog("refreshinterval=1s")
        self.expect({"a"}, self.answers)
        self.network.filter(*(f"ip {end} {self.here.ip} meta l4proto udp drop" for end in ("saddr", "daddr")))
        self.assert_served_for(25)
        self.assert_served_until(lambda: self.here.agent.json("info")["members"]["failed"] == 2)
        self.network.filter()
        self.assert_served_until(lambda: self.here.passing("web") == ["a"])
        self.assert_served_for(5)


class RestrictedCredentials(Traefik):
    def flags_of(self, machine):
        if machine is self.here:
            self.authority = Authority(self.folder)
        rights = "service:web,store-read" if machine is self.there else "all"
        return "--credential", self.authority.issue(machine.name, rights)

    def test_a_machine_is_routed_to_for_its_own_service_only(self):
        self.add_instance("a", 9001)
        self.follow_catalog("watch=true")
        self.expect({"a"}, self.answers)
        for port in ', "Port": 5432', "":  # without a port, the instance would exist only as a record
            refusal = self.there.fetch(_lab.API, "/v1/agent/service/register", "PUT", f'{{"Name": "db"{port}}}')
            self.assertEqual(refusal.status, 403, refusal.text)
            self.assertIn("service:db", refusal.text)
        self.add_instance("b", 9002)
        self.expect({"a", "b"}, self.answers)
        self.assertEqual(list(self.here.get("catalog/services")), ["web"])


if __name__ == "__main__":
    _lab.main()
