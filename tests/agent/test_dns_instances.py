"""Instances and leaders in the DNS of real agents."""

import struct
import unittest

import _dns
import _dns_case
from _agents import until
from _dns_case import response


class Instances(_dns_case.Case):
    def test_a_strict_service_whose_instances_all_fail_has_no_answer(self):
        flags = "--service", "db:5432 strict", "--service", "db:5433", "--check", "db=false", "--check-every", "100ms"
        flags += "--dns-fail-open", "db"
        agent, address = self.start(*flags)
        answers = []
        until(lambda: answers.append(_dns.ask(address, "db.service.selkie")) or answers[-1][0] == "NXDOMAIN", agent)
        self.assertLessEqual(set(answers), {("SERVFAIL", 0), ("NXDOMAIN", 0)})

    def test_the_instances_of_another_member_have_their_addresses_tags_and_weights(self):
        agent, address = self.start()
        flags = "--service", "web:8080", "--service", "web:10.1.0.2:8081 tag=canary weight=300"
        self.agents.start("--profile", "local", *flags, join=agent)
        until(lambda: _dns.ask(address, "web.service.selkie") == ("NOERROR", 2), agent)
        answer = response(address, "canary.web.service.selkie", _dns.SRV)
        self.assertEqual(_dns.read(answer)[2], 1)
        self.assertIn(struct.pack(">HH", 300, 8081) + b"\x080a010002\x04addr\x06selkie\0", answer)
        self.assertIn(bytes((10, 1, 0, 2)), response(address, "0a010002.addr.selkie"))

    def test_instances_that_member_data_cannot_hold_resolve(self):
        agent, address = self.start()
        services = "node_exporter:9100 tag=v1.2", "backup:none", "app:app1.internal:80"
        self.agents.start("--profile", "local", *(f"--service={service}" for service in services), join=agent)
        for name in ("v1.2.node_exporter", "backup", "app"):
            until(lambda: _dns.ask(address, f"{name}.service.selkie") == ("NOERROR", 1), agent)
        cname = struct.pack(">HHIH", 5, 1, 0, 15) + b"\x04app1\x08internal\0"
        self.assertIn(cname, response(address, "app.service.selkie"))

    def test_the_name_of_an_election_follows_its_leader(self):
        agent, address = self.start("--dns-ttl", "30s")
        self.assertEqual(_dns.ask(address, "db.leader.selkie"), ("NXDOMAIN", 0))
        flags = "--profile", "local", "--service", "redis:10.1.0.2:6379", "--election", "db quorum=1 service=redis"
        leader = self.agents.start(*flags, "--election", "cron quorum=1", join=agent)
        until(lambda: _dns.ask(address, "db.leader.selkie") == ("NOERROR", 1), agent, leader)
        self.assertIn(struct.pack(">IH4B", 0, 4, 10, 1, 0, 2), response(address, "db.leader.selkie"))
        self.assertIn(struct.pack(">H", 6379) + b"\x080a010002", response(address, "db.leader.selkie", _dns.SRV))
        until(lambda: struct.pack(">IH4B", 0, 4, 127, 0, 0, 1) in response(address, "cron.leader.selkie"), agent)
        self.assertEqual(leader.run("drain", "redis")[0], 0)
        until(lambda: _dns.ask(address, "db.leader.selkie") == ("NXDOMAIN", 0), agent, leader)


if __name__ == "__main__":
    unittest.main()
