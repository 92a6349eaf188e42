"""A small question has a small cost, however large the catalog is. Costs are compared within one run."""

import contextlib
import fnmatch
import unittest

import _agents
import _bulk
import _consul_api
from _agents import request, until

COUNT = 500


def cpu_ms_of(agent, action):
    """The lowest of a few runs, because the agent has other work too."""
    times = []
    for _ in range(5):
        before = _bulk.cpu_ms(agent)
        action()
        request(agent, "GET", "absent")  # the agent has finished, and the kernel has counted that
        times.append(_bulk.cpu_ms(agent) - before)
    return min(times)


def fetch(agent, path):
    with contextlib.closing(_agents.Connection(agent)) as connection:
        connection.request("GET", f"/v1/{path}")
        return connection.getresponse().read()


class Cost(_consul_api.Case):
    def start_large(self, *flags):
        config = self.agents.folder / "large.conf"
        config.write_text("".join(f"service s{n}:80 id=i{n} meta=version=1 check-ttl=1h\n" for n in range(COUNT)))
        return self.start("large", "--config", config, *flags)

    def start_with_one_large_service(self, *flags):
        config = self.agents.folder / "web.conf"
        config.write_text("".join(f"service web:{1000 + n} id=i{n}\n" for n in range(4 * COUNT)))
        return self.start("large", "--config", config, *flags)

    def test_a_filtered_list_and_a_drain_do_not_describe_other_services(self):
        large = self.start_large()
        small = self.start("small", "--service", "web:80", join=large)
        until(lambda: len(request(small, "GET", "services")[1]["services"]) == COUNT + 1, small)
        for agent in (large, small):
            whole = cpu_ms_of(agent, lambda: fetch(agent, "services"))
            for query in ("name=s7", "name=*b", "member=small"):
                self.assertLess(cpu_ms_of(agent, lambda: fetch(agent, f"services?{query}")), whole / 6, query)
        self.assertLess(cpu_ms_of(small, lambda: self.assertEqual(small.run("drain", "web")[0], 0)), whole)

    def test_lookups_and_commands_do_not_describe_the_instances_that_they_do_not_show(self):
        agent = self.start_with_one_large_service("--election", "db quorum=1")
        until(lambda: agent.leader_of("db"), agent)
        whole = cpu_ms_of(agent, lambda: fetch(agent, "members"))
        self.assertLess(cpu_ms_of(agent, lambda: fetch(agent, "owners?key=a")), whole / 4)
        for command in "owner a", "leader db", "leader --all", "wait --members 1", "rtt":
            cost = cpu_ms_of(agent, lambda: self.assertEqual(agent.run(*command.split())[0], 0))
            self.assertLess(cost, whole / 2, command)

    def test_a_drain_does_not_fetch_the_instances_of_its_own_service(self):
        agent = self.start_with_one_large_service()
        whole = cpu_ms_of(agent, lambda: fetch(agent, "services"))
        self.assertLess(cpu_ms_of(agent, lambda: self.assertEqual(agent.run("drain", "id=i7")[::2], (0, ""))), whole)
        self.assertLess(cpu_ms_of(agent, lambda: self.assertEqual(agent.run("undrain", "--all")[0], 0)), whole)

    def test_the_parameter_services_changes_only_that_field(self):
        agent = self.start("one", "--election", "db quorum=1", "--service", "web:80")
        until(lambda: agent.leader_of("db"), agent)
        for path, member_of, is_default in (
            ("members?name=one", lambda response: response["members"][0], True),
            ("leader?election=db", lambda response: response["leader"], True),
            ("elections?", lambda response: response["elections"][0]["leader"], True),
            ("owners?key=a", lambda response: response["owners"][0], False),
        ):
            suffixes = "", "&services=true", "&services=false"
            plain, full, brief = (member_of(request(agent, "GET", path + suffix)[1]) for suffix in suffixes)
            for member in plain, full, brief:
                member.pop("since", None)  # it is computed from two clocks, and can differ by a millisecond
            self.assertEqual(plain, full if is_default else brief, path)
            self.assertEqual([instance["name"] for instance in full.pop("services")], ["web"], path)
            self.assertEqual(full, brief, path)
            self.assertEqual(request(agent, "GET", f"{path}&services=maybe")[0], 400, path)
        self.assertIn("services", agent.json("owner", "a")["owners"][0])
        self.assertIn("services", agent.json("leader", "db")["leader"])

    def test_only_names_has_each_service_of_the_full_list_once(self):
        own = "--service=web:80", "--service=web:81", "--service=db:80 check-ttl=1h"
        agent, _ = self.cluster(own, ["--service=WEB:80", "--service=z:1"])
        until(lambda: len(request(agent, "GET", "services")[1]["services"]) == 5, agent)
        for query in "stale=true", "self=true", "state=passing", "state=starting", "state=lost", "name=w*", "member=m1":
            names = {instance["name"].lower() for instance in request(agent, "GET", f"services?{query}")[1]["services"]}
            response = request(agent, "GET", f"services?{query}&only_names=true")[1]
            self.assertEqual([name.lower() for name in response.pop("names")], sorted(names), query)
            self.assertEqual(response, {})

    def test_the_consul_api_lists_own_instances_as_cheaply_as_the_catalog(self):
        agent = self.start_large()
        self.until(agent, "health/node/large", lambda checks: len(checks) == COUNT + 1)

        def cost(path):
            return cpu_ms_of(agent, lambda: self.assertEqual(_consul_api.ask(agent, path).status, 200))

        self.assertLess(cost("agent/services"), 3 * cost("catalog/node/large"))
        self.assertLess(cost("agent/checks"), 3 * cost("health/node/large"))

    def test_a_pattern_selects_the_same_services_on_all_members(self):
        names = "a", "we", "Web", "web-1", "web2", "web_x", "wf", "z"
        offers = [f"--service={name}:{port}" for name in names for port in (80, 81)]
        agent, _ = self.cluster(offers, offers)
        until(lambda: len(request(agent, "GET", "services")[1]["services"]) == 2 * len(offers), agent)
        for pattern in ("", "web", "WEB", "web*", "w?", "*b*", "[aw]e*", "w", "z", "zz", "a*", 100 * "w"):
            listed = request(agent, "GET", f"services?name={pattern.replace('?', '%3F')}")[1]["services"]
            matches = [name for name in names if fnmatch.fnmatchcase(name.lower(), pattern.lower())]
            expected = [(member, name) for member in ("m0", "m1") for name in matches for _ in range(2)]
            self.assertCountEqual([(each["member"], each["name"]) for each in listed], expected, pattern)


if __name__ == "__main__":
    unittest.main()
