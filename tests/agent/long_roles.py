"""A server with an ID for each of its roles always fails a check. That is a problem only if a role is missing."""

import contextlib
import re
import unittest

import _consul_api
from _agents import Connection, request, until
from _status import until_finding, until_healthy

ROLES = "primary", "replica"


def read_metrics(agent):
    with contextlib.closing(Connection(agent)) as connection:
        connection.request("GET", "/v1/metrics")
        return connection.getresponse().read().decode()


def ids_in_other_role(agent):
    metrics = read_metrics(agent)
    return re.findall(r'^selkie_instance_in_other_role{service="\w+",id="(.*)"} 1$', metrics, re.M)


def listed_in_other_role(agent):
    """The members and IDs, from the list of services and from that of members."""
    services = request(agent, "GET", "services?stale=true")[1]["services"]
    members = agent.json("members")["members"]
    of_members = [{**one, "member": member["name"]} for member in members for one in member["services"]]
    return [{(one["member"], one["id"]) for one in each if one.get("in_other_role")} for each in (services, of_members)]


class Roles(_consul_api.Case):
    def register(self, agent, name, status, **fields):
        check = {"TTL": "1h", "Status": status}
        self.put(agent, "agent/service/register", {"Name": "db", "ID": name, "Port": 5432, "Check": check, **fields})

    def become(self, agent, actual):
        for role in ROLES:
            self.put(agent, f"agent/check/{'pass' if role == actual else 'fail'}/service:{role}")

    def assert_undrain_fails(self, agent, instances):
        code, _, error = agent.run("undrain", instances, "--timeout", "1s")
        self.assertEqual(code, 1)
        self.assertIn("does not pass its health checks", error)

    def test_a_replica_excuses_a_voter_only_in_the_election_of_its_service(self):
        flags = ("--election", "db quorum=2 service=primary.db", "--election", "vip quorum=2 service=lb")
        first, second = agents = self.cluster(flags, flags)
        for agent in agents:
            for role in ROLES:
                self.register(agent, role, "critical", Tags=[role])
            self.become(agent, "primary" if agent is first else "replica")
        self.register(first, "lb", "passing", Name="lb", Port=80)
        until(lambda: second.leader_of("db") and second.leader_of("vip"), *agents)

        def excuses(agent):
            return dict(re.findall(r'(?m)^selkie_election_in_other_role{election="(\w+)"} (.)$', read_metrics(agent)))

        until(lambda: excuses(second) == {"db": "1", "vip": "0"}, second)
        self.assertEqual(excuses(first), {"db": "0", "vip": "0"})

    def test_only_a_dead_server_or_a_missing_role_is_a_problem(self):
        first, second, third = agents = self.cluster((), (), ())
        for agent in agents:
            for role in ROLES:
                self.register(agent, role, "critical", Tags=[role])
            self.become(agent, "primary" if agent is first else "replica")
        for agent, other_role in (first, "replica"), (second, "primary"), (third, "primary"):
            until(lambda: ids_in_other_role(agent) == [other_role], agent)
        until_healthy(*agents)

        self.become(third, None)
        self.assertNotIn("tag", until_finding(first, "SelkieServiceFails", "db is failing its health checks on m2."))
        self.assertEqual(ids_in_other_role(third), [])
        self.assert_undrain_fails(third, "--all")

        for agent in first, third:
            self.become(agent, "replica")
        until_finding(second, "SelkieServiceFails", "db is failing", "m0", "m1", "m2", "the tag primary (db).")
        self.assertEqual(ids_in_other_role(second), [])
        for instances in "--all", "db", "primary":  # the maintenance of a replica needs no primary
            self.assertEqual(third.run("drain", instances)[0], 0)
            self.assertEqual(third.run("undrain", instances)[0], 0)

    def test_the_lists_and_the_status_follow_a_failover(self):
        first, second = agents = self.cluster((), ())
        for agent, actual, zone in zip(agents, ROLES, ("east", "west")):
            for role in ROLES:
                self.register(agent, role, "critical", Tags=[zone, role])
                # Another service has the same tags, and keeps its roles.
                status = "passing" if role == actual else "critical"
                self.register(agent, f"cache-{role}", status, Name="cache", Port=6379, Tags=[role])
            self.become(agent, actual)
        of_cache = {("m0", "cache-replica"), ("m1", "cache-primary")}
        until(lambda: listed_in_other_role(second) == 2 * [of_cache | {("m0", "replica"), ("m1", "primary")}], second)
        second.until_prints(r"(?m)^m0 .* id=primary, db:5432 id=replica in another role", "members")
        second.until_prints(r"(?m)^db +failing +m0 .* in another role; TTL check: reported a failure$", "services")

        self.become(first, None)
        until_finding(second, "SelkieServiceFails", "the tag primary (db).")
        self.assertEqual(listed_in_other_role(second), 2 * [of_cache])
        self.become(second, "primary")
        until_finding(second, "SelkieServiceFails", "the tag replica (db).")

    def assert_log_names(self, actual):
        """Each role needs its own cluster: records lag behind member data, and may still show the previous role."""
        first, second = self.cluster((), ())

        def until_logged(change):
            for agent in first, second:
                until(lambda: re.findall(r" service db:5432 (.*)", agent.text())[-1:] == [change], agent)

        for role in ROLES:
            self.register(first, role, "critical", Tags=[role])
        self.become(first, actual)
        until_logged(f"passing, id={actual}")
        self.become(first, None)
        until_logged(f"failing, id={actual}")

    def test_the_log_names_a_primary_that_passes_and_fails(self):
        self.assert_log_names("primary")

    def test_the_log_names_a_replica_that_passes_and_fails(self):
        self.assert_log_names("replica")

    def test_the_list_names_the_machine_whose_reasons_do_not_all_fit_into_its_answer(self):
        first, second = self.cluster((), ())
        for number in range(260):  # their IDs alone have about 64 KiB
            self.register(first, f"{number:0250}", "critical")
        second.until_prints(r"(?s)not checked yet.*see `selkie services` on m0", "services")
        self.assertNotIn("see `", first.run("services")[1])

    def test_a_failing_instance_that_is_no_role_is_a_problem(self):
        (agent,) = self.cluster(())
        self.register(agent, "server", "passing", Tags=["eu"])
        self.register(agent, "worker", "passing", Tags=["eu"], Port=0)
        self.register(agent, "shop", "passing", Tags=["eu"], Name="shop", Port=80)
        for difference in {"Name": "shop"}, {"Port": 5433}, {"Port": 0}, {"Address": "127.0.0.99"}, {"Tags": []}:
            with self.subTest(difference):
                self.register(agent, "broken", "critical", **{"Tags": ["eu"], **difference})
                until_finding(agent, "SelkieServiceFails", "on m0")
                self.assertEqual(ids_in_other_role(agent), [])
                self.assert_undrain_fails(agent, "broken")
        self.register(agent, "broken", "critical", Tags=["EU"])
        until_healthy(agent)


if __name__ == "__main__":
    unittest.main()
