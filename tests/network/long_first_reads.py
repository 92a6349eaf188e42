"""Reads of the Consul-compatible API while an agent starts or is cut off, in virtual time."""

import select
import signal
import socket
import unittest

import _network
from _virtual_cluster import Cluster

import _kv  # isort: skip (_network extends the path)
from _consul_api import EVERYTHING, ask, metric, receive, send  # isort: skip

PATHS = "health/service/web", "kv/settings"
HELD_MAX = 256


class Reads(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self)
        (self.reader,) = self.cluster.add(1)
        self.others = self.cluster.add(3, "--service", "web:80")

    def send(self, agent, *paths):
        connections = [send(agent, path) for path in paths]
        for connection in connections:
            self.addCleanup(connection.close)
        self.assertEqual(ask(agent, "status/leader").status, 200)  # a listener serves in order
        return connections

    def statuses_after(self, seconds, connections):
        """None stands for a read that is still waiting."""
        self.cluster.clock.run(seconds)
        answered = select.select([connection.sock for connection in connections], [], [], 0)[0]
        return [int(each.sock.recv(12, socket.MSG_PEEK)[9:]) if each.sock in answered else None for each in connections]


class FirstReads(Reads):
    def start_without_files(self, number, *flags):
        """It has no seeds. Its address is not on loopback, so it cannot tell that it is alone."""
        ip = f"10.9.0.{number}"
        _network.run("ip", "address", "replace", f"{ip}/32", "dev", "lo")
        flags += "--name", f"m{number}", "--trusted-network", "--consul-api", "127.0.0.1:0", *EVERYTHING
        return self.cluster.agents.start(*flags, bind=ip, environment=self.cluster.clock.environment(ip))

    def test_the_only_seed_serves_its_own_service_and_denies_no_role(self):
        agent = self.start_without_files(1, "--join", "10.9.0.1", "--service", "db:5432 tag=replica")

        def statuses():
            paths = "services?name=db", "targets?name=db&tag=replica", "targets?name=db&tag=primary", "targets"
            return [_network._agents.request(agent, "GET", path)[0] for path in paths]

        reads = self.send(agent, "health/service/db", "health/service/db?tag=primary")
        self.assertEqual(self.statuses_after(1, reads), [200, None])
        self.assertEqual(statuses(), [200, 200, 503, 503])
        self.assertEqual(agent.run("services", "--name", "db")[0], 0)
        self.assertEqual(self.statuses_after(10, reads), [200, 200])
        self.assertEqual(statuses(), [200] * 4)

    def test_reads_wait_for_a_late_seed_also_if_the_client_half_closes(self):
        self.reader.start()
        reads = self.send(self.reader.agent, *PATHS, "health/service/web?index=0&tag=other")
        reads[0].sock.shutdown(socket.SHUT_WR)
        self.assertEqual(self.statuses_after(3, reads), [None] * 3)
        self.others[0].start()
        self.assertEqual(self.statuses_after(10, reads), [200, 404, 200])
        self.assertEqual([len(receive(read).json) for read in (reads[0], reads[2])], [1, 0])
        self.assertEqual(metric(self.reader.agent, "unavailable_total"), 0)

    def test_reads_fail_after_their_wait_or_25_seconds_after_the_start(self):
        self.reader.start()
        self.cluster.run(5)
        reads = self.send(self.reader.agent, "kv/settings?index=7", "kv/settings?wait=2s", *PATHS)
        self.assertEqual(self.statuses_after(0, reads), [503, None, None, None])
        self.assertEqual(self.statuses_after(1.8, reads), [503, None, None, None])
        self.assertEqual(self.statuses_after(0.2, reads), [503, 503, None, None])
        self.assertEqual(self.statuses_after(17.8, reads), [503, 503, None, None])
        self.assertEqual(self.statuses_after(0.2, reads), [503] * 4)
        self.assertEqual(self.statuses_after(0, self.send(self.reader.agent, *PATHS)), [503] * 2)
        self.assertEqual(metric(self.reader.agent, "unavailable_total"), 6)

    def test_after_a_power_cut_the_first_agent_names_a_leader_and_its_read_waits_for_all(self):
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(15)
        self.cluster.crash(*self.cluster.machines)
        self.reader.start()
        self.assertEqual(ask(self.reader.agent, "status/leader").json, self.reader.agent.address)
        reads = self.send(self.reader.agent, "health/service/web")
        for other in self.others:  # the agent is first joining, then cut off, and then waits for the last member
            self.assertEqual(self.statuses_after(3, reads), [None])
            other.start()
        self.assertEqual(self.statuses_after(10, reads), [200])
        self.assertEqual(len(receive(reads[0]).json), 3)

    def stop_reader_in_running_cluster(self):
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(15)
        self.cluster.stop(self.reader)
        self.cluster.run(2)

    def test_a_restarted_agent_does_not_wait_for_members_that_left_meanwhile(self):
        leaving = self.cluster.add(2)
        self.stop_reader_in_running_cluster()
        self.cluster.stop(*leaving)
        self.cluster.run(20)  # gossip has stopped spreading their departure
        self.reader.start()
        reads = self.send(self.reader.agent, "health/service/web")
        self.assertEqual(self.statuses_after(4, reads), [200])
        self.assertEqual(len(receive(reads[0]).json), 3)

    def test_a_read_outlasts_the_wait_for_a_member_that_crashed_meanwhile(self):
        self.stop_reader_in_running_cluster()
        self.cluster.crash(self.others[-1])
        self.cluster.run(30)
        self.reader.start()
        reads = self.send(self.reader.agent, "health/service/web?passing")
        self.assertEqual(self.statuses_after(25, reads), [200])
        self.assertEqual(len(receive(reads[0]).json), 2)

    def test_a_lone_seed_answers_after_15_seconds_and_its_replacement_denies_no_key(self):
        seed = self.start_without_files(1)
        reads = self.send(seed, "kv/settings")
        self.assertEqual(self.statuses_after(14, reads), [None])
        self.assertEqual(self.statuses_after(2, reads), [404])

        _kv.put(seed, "settings")
        other = self.start_without_files(2, "--join", "10.9.0.1")
        self.assertEqual(self.statuses_after(5, self.send(other, "kv/settings")), [200])
        _network.drop("udp dport 7946")
        self.cluster.end_agents([seed], signal.SIGKILL)
        reads = self.send(self.start_without_files(1), "kv/settings")
        self.assertEqual(self.statuses_after(4, reads), [None])
        _network.drop()
        self.assertEqual(self.statuses_after(15, reads), [200])

    def test_a_leaving_agent_holds_no_read(self):
        self.reader.start()
        reads = self.send(self.reader.agent, *PATHS, "catalog/nodes?index=7")
        self.cluster.stop(self.reader)
        self.assertEqual(self.statuses_after(0, reads), [503] * 3)

        self.cluster.start(self.reader, *self.others)
        self.cluster.clock.run(5)
        self.cluster.cut(self.reader)  # so that its leave waits for 5 s
        self.reader.agent.signal(signal.SIGTERM)
        _network._agents.until(lambda: "leaving" in ask(self.reader.agent, "catalog/nodes?wait=1ms").text)
        reads = self.send(self.reader.agent, *PATHS, "catalog/nodes?index=7")
        self.assertEqual(self.statuses_after(0, reads), [503, 404, 503])  # it has the store, without that key

    def test_a_stalled_store_and_a_cut_are_reported_immediately(self):
        began = self.cluster.clock.uptime
        agent = self.start_without_files(1, "--profile", "local", "--kv-size", "2048")
        writer, _ = (self.start_without_files(number, "--profile", "local", "--join", "10.9.0.1") for number in (2, 3))
        self.assertEqual(self.statuses_after(4, self.send(agent, *PATHS)), [200, 404])
        for number in range(10):
            _kv.put(writer, f"large/{number}", "v" * 1000)
        self.cluster.run(1)
        self.assertEqual(self.statuses_after(0, self.send(agent, *PATHS)), [200, 503])
        _network.drop("udp dport 7946")
        self.cluster.run(14)
        self.assertLess(self.cluster.clock.uptime - began, 25)
        self.assertEqual(self.statuses_after(0, self.send(agent, "health/service/web")), [503])

    def test_waiting_reads_are_limited_and_abandoned_reads_give_way(self):
        self.reader.start()
        reads = self.send(self.reader.agent, *["kv/settings"] * HELD_MAX)
        refused = ask(self.reader.agent, "kv/settings")
        self.assertEqual(refused.status, 503)
        self.assertRegex(refused.text, "^too many reads")
        reads.pop().close()
        self.cluster.run(1)
        reads += self.send(self.reader.agent, "kv/settings")
        self.others[0].start()
        self.assertEqual(self.statuses_after(10, reads), [404] * HELD_MAX)


class BlockingReads(Reads):
    def setUp(self):
        super().setUp()
        self.cluster.start(*self.cluster.machines)
        self.cluster.run(15)

    def with_index(self, path):
        return f"{path}?index={ask(self.reader.agent, path).index}"

    def register(self, machine, name):
        self.assertEqual(ask(machine.agent, "agent/service/register", "PUT", {"Name": name, "Port": 81}).status, 200)

    def run_until_catalog_has_status(self, status):
        for _ in range(60):
            self.cluster.run(1)
            if ask(self.reader.agent, "catalog/nodes?wait=1ms").status == status:
                return
        self.fail(f"no status {status}")

    def test_they_outlast_a_short_cut_and_then_report_its_changes(self):
        paths = [self.with_index(f"health/service/{name}") for name in ("own", "remote", "unchanged")]
        reads = self.send(self.reader.agent, *paths)
        self.cluster.cut(self.reader)
        self.run_until_catalog_has_status(503)
        reads += self.send(self.reader.agent, *paths)
        self.register(self.reader, "own")
        self.register(self.others[0], "remote")
        self.assertEqual(self.statuses_after(2, reads), [None] * 6)
        self.cluster.cut()
        self.run_until_catalog_has_status(200)
        self.assertEqual(self.statuses_after(3, reads), [200, 200, None] * 2)
        self.assertEqual([len(receive(read).json) for read in reads[:2]], [1, 1])
        self.assertEqual(self.statuses_after(40, reads[2::3]), [None] * 2)  # they have their whole wait again

    def test_in_a_long_cut_they_fail_after_their_wait_or_30_seconds_unless_they_read_keys(self):
        path = self.with_index("health/service/db")
        reads = self.send(self.reader.agent, path, self.with_index("kv/settings"))
        self.cluster.cut(self.reader)
        self.run_until_catalog_has_status(503)
        reads += self.send(self.reader.agent, f"{path}&wait=5s")
        self.assertEqual(self.statuses_after(4, reads), [None, None, None])
        self.assertEqual(self.statuses_after(2, reads), [None, None, 503])
        self.assertEqual(self.statuses_after(22, reads), [None, None, 503])
        self.assertEqual(self.statuses_after(3, reads), [503, None, 503])

    def test_a_watcher_of_all_checks_rests_while_it_asks_the_agents_in_turn(self):
        index = ask(self.reader.agent, "health/state/any").index
        for machine in self.others:
            reads = self.send(machine.agent, f"health/state/any?index={index}")
            self.assertEqual(self.statuses_after(2, reads), [None])
            self.register(machine, "db")
            self.assertEqual(self.statuses_after(3, reads), [200])
            former, index = index, receive(reads[0]).index
            self.assertGreater(index, former)


if __name__ == "__main__":
    _network.main()
