"""The Consul-compatible API beside a member that skips its own checks, and under the load of many readers."""

import re
import resource
import select
import socket
import subprocess
import time
import unittest

import _certified
import _consul_api
import _dns
from _agents import _selkie, request, until
from _consul_api import ask, port_of, until_waiting

UNCHECKED_MEMBER = _selkie.BUILD / "tests/network/unchecked_member"
LISTENER = "--consul-api", "127.0.0.1:0", *_consul_api.EVERYTHING
WEB = "service:web,store-read"


def register(agent, name, **fields):
    return ask(agent, "agent/service/register", "PUT", {"ID": name, "Name": "web", **fields})


def listed(agent):
    """The instances of web as (node, ID, tags), or None for status 503."""
    answer = ask(agent, "catalog/service/web")
    return answer.status == 200 and [(one["Node"], one["ServiceID"], one["ServiceTags"]) for one in answer.json] or None


def reserved_size(agent):
    return agent.json("info")["kv"]["reserved_size"]


class HostileMember(_certified.CertifiedCase):
    def start_pair(self, *flags):
        reader = self.start("reader", "store-read", *LISTENER, *flags)
        return reader, self.start("web", WEB, *LISTENER, *flags, join=reader)

    def start_unchecked(self, seed, action):
        self.authority.issue("unchecked", WEB)
        words = UNCHECKED_MEMBER, self.folder / "unchecked.credential", "127.0.0.1:0", seed.address, action
        self.addCleanup(self.enterContext(subprocess.Popen(words)).kill)

    def test_only_the_malformed_and_forged_records_are_ignored(self):
        reader, web = self.start_pair()
        self.assertEqual(register(web, "theirs", Port=81, Tags=["a=b"]).status, 200)
        until(lambda: listed(reader), reader)
        self.start_unchecked(reader, "bad-records")
        for agent in reader, web:
            until(lambda: "'valid'" in str(listed(agent)), agent)
            self.assertEqual([one[1:] for one in listed(agent)], [("valid", []), ("theirs", ["a=b"])])
            self.assertEqual(list(ask(agent, "catalog/services").json), ["web"])
        self.assertIn("by unchecked belongs to another member", reader.text())

    def test_a_flood_of_records_leaves_room_for_other_members(self):
        reader, web = self.start_pair("--kv-size", "100000")
        self.start_unchecked(reader, "flood")
        until(lambda: "more than their share" in reader.text() and reserved_size(web) > 45000, reader, web)
        for number in range(20):
            answer = register(web, f"web-{number}", Tags=[500 * "x"])
            self.assertEqual(answer.status, 200, answer.text)
        until(lambda: len(listed(reader) or []) == 20, reader, web)  # without a port, they exist only as records

    def test_an_agent_gets_a_quarter_of_the_reserved_space(self):
        reader, web = self.start_pair("--kv-size", "100000")
        statuses = [register(web, f"web-{number}", Tags=[5000 * "x"]).status for number in range(20)]
        self.assertEqual(statuses, 4 * [200] + 16 * [507])
        other = self.start("other", WEB, *LISTENER, "--kv-size", "100000", join=reader)
        until(lambda: listed(other), other)
        self.assertEqual(register(other, "web", Tags=[5000 * "x"]).status, 200)
        until(lambda: len(listed(reader) or []) == 5, reader)


class Load(_consul_api.Case):
    """5,000 instances of 50 services, and 1,024 readers. Each change ends the wait of a fiftieth of them, and makes the
    agent evaluate all 50 queries."""

    SERVICES, INSTANCES, READERS, CHANGES = 50, 5000, 1024, 50

    def start_owner(self, number, reader):
        config = self.agents.folder / f"{number}.conf"
        numbers = range(number, self.INSTANCES, 5)
        config.write_text("".join(f"service s{i // 5 % self.SERVICES}:{i + 1} id=i{i} meta=a=b\n" for i in numbers))
        return self.agents.start("--name", f"owner{number}", "--config", config, join=reader)

    def start_reader(self, agent, service, index):
        client = self.enterContext(socket.create_connection(("127.0.0.1", port_of(agent))))
        client.sendall(f"GET /v1/health/service/s{service}?index={index} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        return client

    def test_ten_changes_a_second_cause_no_suspicion_and_no_dns_timeout(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
        flags = "--consul-api", "127.0.0.1:0", "--dns", "127.0.0.1:0"
        agent = self.agents.start("--name", "reader", *flags)
        owners = [self.start_owner(number, agent) for number in range(5)]
        self.until(agent, "catalog/nodes", lambda nodes: len(nodes) == 6)
        indexes = [
            self.until(agent, f"health/service/s{i}", lambda got: len(got) == self.INSTANCES // self.SERVICES).index
            for i in range(self.SERVICES)
        ]
        readers = {}
        for number in range(self.READERS):
            service = number % self.SERVICES
            readers[self.start_reader(agent, service, indexes[service])] = service
        until_waiting(agent, self.READERS)
        self.assertEqual(ask(agent, f"health/service/s0?index={indexes[0]}").status, 429)

        logs = [len(one.text()) for one in self.agents.all]
        resolver = self.enterContext(_dns.udp(agent.json("info")["dns"][0]))
        resolver.settimeout(1)  # the shortest timeout of a resolver
        start, self.woken = time.monotonic(), 0
        for number in range(self.CHANGES):
            time.sleep(max(0, start + number / 10 - time.monotonic()))
            self.assertEqual(request(owners[0], "POST", "drain", {"service": f"id=i{5 * number}"})[0], 200)
            resolver.send(_dns.question(f"s{number}.service.selkie"))
            self.assertEqual(_dns.read(resolver.recv(8192))[1], "NOERROR")
            self.renew_readers(agent, readers)
        until(lambda: self.renew_readers(agent, readers) or self.woken >= self.READERS, agent)
        for one, length in zip(self.agents.all, logs):
            self.assertNotRegex(one.text()[length:], "suspect|failed")

        until_waiting(agent, self.READERS)
        for client in readers:
            client.close()
        start = time.monotonic()
        until_waiting(agent, 0)
        self.assertLess(time.monotonic() - start, 5)

    def renew_readers(self, agent, readers):
        """Replaces the readers that have an answer, and counts them."""
        poller = select.poll()
        clients = {client.fileno(): client for client in readers}
        for descriptor in clients:
            poller.register(descriptor, select.POLLIN)
        ready = poller.poll(0)
        for descriptor, _ in ready:
            with clients[descriptor] as client, client.makefile("rb") as stream:
                response = stream.read()
            self.assertTrue(response.startswith(b"HTTP/1.1 200"), response[:300])
            service, index = readers.pop(client), int(re.search(rb"X-Consul-Index: (\d+)", response)[1])
            readers[self.start_reader(agent, service, index)] = service
        self.woken += len(ready)


if __name__ == "__main__":
    unittest.main()
