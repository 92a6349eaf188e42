"""The catalog of an agent that gets the members' data, but their instance records late or never."""

import time

import _network

import _consul_api
import _dns
import _kv
from _agents import request, until
from _consul_api import ask
from _network import drop

LARGE = "udp length > 1100"  # the records of these tests need such packets, and gossip does not
READS_OF_A_SERVICE = "health/service", "health/checks", "catalog/service"


def port(agent):
    return agent.address.rpartition(":")[2]


def service_statuses(agent, name):
    statuses = {ask(agent, f"{path}/{name}").status for path in READS_OF_A_SERVICE}
    return statuses | {request(agent, "GET", f"targets?name={name}")[0]}


def list_statuses(agent):
    statuses = {ask(agent, path).status for path in ("catalog/services", "health/state/any")}
    return statuses | {request(agent, "GET", path)[0] for path in ("targets", "targets?name=w*")}


class MissingRecords(_consul_api.Case):
    def setUp(self):
        super().setUp()
        _network.run("ip", "link", "set", "lo", "up")
        drop()

    def start(self, name, *flags, **options):
        """With the default profile, so that no member fails on a busy machine."""
        return self.agents.start("--name", name, "--consul-api", "127.0.0.1:0", *flags, **options)

    def register(self, agent, name):
        self.put(agent, "agent/service/register", {"Name": name, "Port": 80, "Tags": ["t=" + "x" * 3000]})

    def test_a_missing_record_refuses_only_a_service_without_other_instances(self):
        reader, sick = self.cluster(["--dns", "127.0.0.1:0", "--service", "web:81"], [])
        waiter = _consul_api.send(reader, f"health/service/db?index={ask(reader, 'health/service/db').index}")
        _consul_api.until_waiting(reader, 1)
        drop(f"udp sport {port(sick)} {LARGE}")
        began = time.monotonic()
        self.register(sick, "web")
        self.register(sick, "db")
        self.assertEqual(_consul_api.receive(waiter).status, 503)
        self.assertGreater(time.monotonic() - began, 1.9, "a record that is merely on its way fails no read")
        self.assertEqual([service_statuses(reader, name) for name in ("DB", "web", "none")], [{503}, {200}, {200}])
        self.assertEqual(list_statuses(reader), {200})
        self.assertEqual([one["Node"] for one in ask(reader, "catalog/service/web").json], ["m0"])
        self.assertEqual(_dns.ask(reader.json("info")["dns"][0], "db.service.selkie"), ("NOERROR", 1))

        newcomer = self.start("new", join=reader)
        self.assertEqual(list(self.until(newcomer, "catalog/services", lambda _: True).json), ["web"])
        self.assertEqual(service_statuses(newcomer, "db"), {503})
        drop()
        self.until(reader, "health/service/db", len)

    def test_lists_are_refused_without_the_records_of_most_members(self):
        reader, *others = self.cluster(*[[]] * 6)
        for agent in others[:2]:
            self.register(agent, "web")
        self.until(reader, "health/service/web", lambda got: len(got) == 2)
        drop(f"udp dport {port(reader)} {LARGE}")
        for agent, name, status in zip(others[2:], "abc", (200, 200, 503)):
            self.register(agent, name)
            until(lambda: service_statuses(reader, name) == {503}, reader)
            self.assertEqual(list_statuses(reader) | service_statuses(reader, "unknown"), {status}, name)
            self.assertEqual(service_statuses(reader, "web"), {200})
        drop()
        self.until(reader, "catalog/services", lambda got: len(got) == 4)

    def test_a_long_catch_up_is_awaited_while_the_store_grows(self):
        """Records have a random position in a catch-up. A record that never arrives stands for the last."""
        seed, _, sick = self.cluster([], [], [])
        for number in range(250):
            _kv.put(seed, f"large/{number}", "v" * 10000, wait=number == 249)
        drop(f"udp sport {port(sick)} {LARGE}", "udp dport 7946 udp length > 600 limit rate over 120 kbytes/second")
        self.register(sick, "web")
        until(lambda: service_statuses(seed, "web") == {503}, seed)
        reader = self.start("reader", join=seed, bind="127.0.0.1:7946")
        self.until(reader, "catalog/services", lambda _: True)
        self.assertGreater(_kv.status(reader)["size"], 250 * 10000)


if __name__ == "__main__":
    _network.main()
