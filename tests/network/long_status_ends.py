"""`selkie status` says "Healthy" only when it knows, and a problem ends with its cause. Time is virtual."""

import unittest

import _network
from _network import _agents, _selkie
from _virtual_cluster import Cluster

from _credentials import write_secret  # isort: skip (_network extends the path)
from _status import findings, problems  # isort: skip


def texts(agent):
    return {kind: finding["text"] for kind, finding in findings(agent).items()}


class Starts(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self)

    def start_alone(self, *flags):
        environment = self.cluster.clock.environment("lone")
        agent = self.cluster.agents.start(*flags, bind="127.0.0.1", environment=environment)
        agent.clock = self.cluster.clock
        return agent

    def test_a_lone_agent_waits_15_seconds_for_a_cluster(self):
        agent = self.start_alone()
        for _ in range(14):
            self.assertEqual(findings(agent)["agent-starting"]["severity"], "notice")
            self.assertNotIn("healthy", findings(agent))
            self.cluster.run(1)
        self.cluster.run(2)
        self.assertEqual(agent.run("status"), (0, "Healthy: this agent is the only member.\n", ""))

    def test_a_lone_agent_says_that_its_seed_leads_to_itself(self):
        """As on a renamed clone, whose /etc/hosts still has the name of the original."""
        agent = self.start_alone("--join", "127.0.0.1:7946")
        self.cluster.run(16)
        expected = "Healthy: this agent is the only member, and its seed 127.0.0.1:7946 leads to this agent itself."
        self.assertEqual(texts(agent), {"healthy": expected})


class Repairs(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self)
        self.settings = self.cluster.agents.folder / "agent.conf"
        self.settings.write_text("tag rack=1\n")
        self.machines = self.cluster.add(2) + self.cluster.add(1, "--config", self.settings)
        self.first, self.second, self.third = self.machines
        self.cluster.start(*self.machines)
        self.cluster.run(20)

    def expect_no_problem_within(self, seconds):
        self.cluster.run(seconds)
        self.assertEqual([problems(machine.agent) for machine in self.machines], [{}, {}, {}])

    def test_the_problem_of_another_machine_ends_with_its_repair(self):
        self.settings.write_text("servce web:80\n")
        _agents.request(self.third.agent, "POST", "reload")
        self.cluster.run(11)
        self.assertEqual(list(problems(self.first.agent)), ["member-problem"])
        self.settings.write_text("tag rack=1\n")
        _agents.request(self.third.agent, "POST", "reload")
        self.expect_no_problem_within(3)

    def restart_with_key(self, key):
        self.cluster.stop(self.third)
        self.third.key = key
        self.third.start()

    def use_wrong_key(self):
        self.restart_with_key(write_secret(self.cluster.agents.folder / "wrong.key", _selkie.run("keygen")[1]))
        for _ in range(120):  # until the seeds have published the problem, which takes 51 packets
            self.cluster.run(10)
            if "member-problem" in problems(self.first.agent):
                return
        self.fail("the wrong key is no problem")

    def test_foreign_packets_end_when_their_sender_has_joined(self):
        self.use_wrong_key()
        self.restart_with_key(self.cluster.key)
        self.expect_no_problem_within(5)

    def test_foreign_packets_of_a_stopped_sender_say_when_they_end(self):
        self.use_wrong_key()
        self.cluster.stop(self.third)
        self.cluster.start(*self.cluster.add(1))  # the join of another machine proves nothing
        self.cluster.run(30)
        text = texts(self.first.agent)["foreign-packets"]
        seconds = int(text.partition("Unless that recurs, this ends in ")[2].removesuffix(" s."))
        self.cluster.run(seconds - 1)
        self.assertIn("foreign-packets", findings(self.first.agent))
        self.cluster.run(2)
        self.assertNotIn("foreign-packets", findings(self.first.agent))

    def test_a_starting_instance_replaces_healthy_on_all_machines(self):
        self.first.request("register", service="web:80")
        self.second.request("register", service="web:80", check="tcp", check_grace_s=60)
        self.expect_no_problem_within(2)
        for machine in self.machines:
            self.assertEqual(texts(machine.agent), {"instances-starting": "web is starting on m2."})
        self.second.request("deregister", service="web")
        self.cluster.run(2)
        self.assertEqual(list(findings(self.third.agent)), ["healthy"])


if __name__ == "__main__":
    _network.main()
