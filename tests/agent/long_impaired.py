"""An agent that keeps pausing becomes impaired: what the readers, commands and handlers of all agents then show."""

import json
import re
import signal
import unittest

import _agents
import _consul_api
import _dns
import _jobs
import _status
import long_readers
from _agents import request, until
from long_readers import TABLE, count_in_dns, observe


def list_impaired(agent):
    return [member["name"] for member in request(agent, "GET", "members")[1]["members"] if member["impaired"]]


def count_ports(agent, name):
    return _dns.ask(agent.json("info")["dns"][0], name, _dns.SRV)[1]


def list_passing(answer):
    return [entry["Node"]["Node"] for entry in answer.json]


class Impaired(unittest.TestCase):
    maxDiff = None

    def start(self, name, *flags, **options):
        return self.agents.start("--name", name, *_jobs.PATIENT, *long_readers.SERVES, *flags, **options)

    def setUp(self):
        self.agents = self.enterContext(_agents.Agents())
        self.calls = self.agents.folder / "calls"
        script = self.agents.folder / "handler"
        script.write_text(f'echo "$1 $SELKIE_EVENT $SELKIE_MEMBER_NAME" >>{self.calls}\n')
        handlers = "--on", f"*,service=sh {script} old", "--on", f"member-impairment=sh {script} new"
        self.reader = self.start("reader", "--never-impaired", *handlers)
        services = "--service", "web:80,alone:81,db:82", "--election", "db quorum=1 service=db"
        self.sick = self.start("sick", *services, join=self.reader)
        self.exempt = self.start("exempt", "--never-impaired", "--service", "web:83,db:84", join=self.reader)

    def check_table(self):
        needed = {**TABLE["is on an impaired member, and needed"], "`selkie owner`": "yes"}
        until(lambda: observe(self.reader, "alone") == needed, self.reader)
        row, both = TABLE["is on an impaired member, and left out"], observe(self.reader, "web")
        for reader in "`selkie services`", "targets", "Consul API":  # the members are sorted by name
            self.assertEqual(both[reader], f"passing,{row[reader]}", reader)
        self.assertEqual(both["last event"], row["last event"])
        self.assertEqual(self.reader.run("wait", "--service", "web", "--instances", "2", "--timeout", "10s")[0], 0)
        for key in "abcdefgh":
            self.assertIn("exempt", self.reader.run("owner", "--service", "web", key)[1])

    def check_commands(self, agent):
        self.assertRegex(agent.run("members")[1], r"IMPAIRED\n(.*\n)*sick .* yes\n")
        self.assertRegex(agent.run("why", "sick")[1], r"(?s)^sick .*, impaired .*member-impairment \S+: impaired")
        self.assertRegex(agent.run("monitor", "--last", "1000")[1], r"member-impairment sick \S+: impaired\n")
        self.assertRegex(agent.text(), r"sick \S+ impaired\n")
        self.assertRegex(agent.run("info")[1], rf"\nimpaired +{'yes' if agent is self.sick else 'no'}\n")
        marked = [line.split()[:3] for line in agent.run("services")[1].splitlines() if "member is impaired" in line]
        self.assertEqual(marked, [["db", "passing", "sick"], ["web", "passing", "sick"]])
        member = json.loads(agent.run("members", "--json", "--name", "sick")[1])["members"][0]
        self.assertEqual([one["name"] for one in member["services"] if one["left_out"]], ["db", "web"])
        metrics = agent.run("stats", "--prometheus")[1]
        self.assertIn(f'\nselkie_member_impaired{{name="sick",address="{self.sick.address}"}} 1\n', metrics)
        self.assertEqual(metrics.count("\nselkie_member_impaired{"), 1)
        self.assertIn('\nselkie_service_passing_instances{service="web"} 2\n', metrics)

    def check_return(self):
        """A change of another member ends the reads about the impaired one."""
        before = _consul_api.ask(self.reader, "health/node/sick")
        waiting = _consul_api.send(self.reader, f"health/node/sick?index={before.index}")
        _consul_api.until_waiting(self.reader, 1)
        self.assertEqual(self.exempt.run("drain", "web")[0], 0)
        for answer, expected in (before, ["db", "web"]), (_consul_api.receive(waiting), ["db"]):
            self.assertEqual([one["ServiceName"] for one in answer.json if one["Status"] == "critical"], expected)
        self.assertEqual(list_passing(_consul_api.ask(self.reader, "health/service/web?passing")), ["sick"])

    def test_a_member_that_keeps_pausing_leaves_the_rotation_where_others_replace_it(self):
        reader, path = self.reader, "health/service/web?passing"
        before = until(lambda: (got := _consul_api.ask(reader, path)).status == 200 and len(got.json) == 2 and got)
        until(lambda: self.calls.exists() and self.calls.read_text().count("service-passing") == 5, reader)
        waiting = _consul_api.send(reader, f"{path}&index={before.index}")
        _agents.pause_twice(self.sick, self.exempt)
        for agent in self.agents.all:
            until(lambda: list_impaired(agent) == ["sick"], agent)
        self.assertEqual(list_passing(_consul_api.receive(waiting)), ["exempt"])
        _status.until_finding(reader, "SelkieAgentImpaired", "sick is impaired")
        for agent in self.agents.all:
            until(lambda: set(agent.members().values()) == {"alive"}, agent)
            until(lambda: count_ports(agent, "web.service.selkie") == 1, agent)
            self.assertEqual(count_in_dns(agent, "alone"), 1)
            self.check_commands(agent)
        until(lambda: count_ports(reader, "db.leader.selkie") == 1, reader)
        self.check_table()
        until(lambda: "new member-impairment sick" in self.calls.read_text(), reader)
        self.assertNotRegex(self.calls.read_text(), "old (member-(impairment|update)|service-(failing|removed))")
        self.check_return()


class Unresponsive(unittest.TestCase):
    def test_an_unresponsive_member_leaves_the_rotation_without_an_event_and_returns_at_once(self):
        agents, flags = self.enterContext(_agents.Agents()), ("--failed-after", "30s", *long_readers.SERVES)
        reader = agents.start("--name", "reader", *flags)
        agents.start("--name", "other", *flags, "--service", "web:80", join=reader)
        sick = agents.start("--name", "sick", *flags, "--service", "web:81,alone:82", join=reader)
        until(lambda: observe(reader, "web").get("targets") == "passing,passing", reader)
        events = len(reader.run("monitor", "--json", "--last", "1000")[1].splitlines())
        sick.signal(signal.SIGSTOP)
        until(lambda: count_ports(reader, "web.service.selkie") == 1, reader)
        row, both = TABLE["is on an unresponsive member, and left out"], observe(reader, "web")
        for name in "`selkie services`", "targets", "Consul API":
            self.assertEqual(both[name], f"passing,{row[name]}", name)
        self.assertEqual(observe(reader, "alone"), TABLE["is on a suspect member"])
        self.assertNotEqual(reader.run("wait", "--service", "web", "--instances", "2", "--timeout", "0")[0], 0)
        self.assertTrue(any("sick" in reader.run("owner", "--service", "web", str(key))[1] for key in range(30)))
        self.assertIn('selkie_service_passing_instances{service="web"} 2', reader.run("stats", "--prometheus")[1])
        sick.signal(signal.SIGCONT)
        until(lambda: count_ports(reader, "web.service.selkie") == 2, reader)
        later = reader.run("monitor", "--json", "--last", "1000")[1].splitlines()[events:]
        self.assertEqual([line for line in later if re.search("service-|member-(update|impair)", line)], [])


class AllMachines(unittest.TestCase):
    def test_pauses_of_all_machines_leave_at_least_half_in_rotation_and_soon_all(self):
        agents = self.enterContext(_agents.Agents())
        flags = *_jobs.PATIENT, *long_readers.SERVES
        first = agents.start(*flags, "--service", "web:80")
        for port in 81, 82, 83:
            agents.start(*flags, "--service", f"web:{port}", join=first)
        until(lambda: all(count_ports(agent, "web.service.selkie") == 4 for agent in agents.all), *agents.all)
        _agents.pause_twice(*agents.all)

        def is_over():
            counts = [count_ports(agent, "web.service.selkie") for agent in agents.all]
            self.assertGreaterEqual(min(counts), 2)
            blames_network = any("the network is the likely cause" in agent.text() for agent in agents.all)
            return blames_network and min(counts) == 4 and not any(map(list_impaired, agents.all))

        until(is_over, *agents.all)


if __name__ == "__main__":
    unittest.main()
