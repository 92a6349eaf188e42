"""Which agents accept a write after a failed read, in cuts and on their own. See also agent/long_consul_defaults.py."""

import signal

import _network

import _consul_api
import _kv
from _agents import until
from _consul_api import EVERYTHING, ask
from _network import drop

GOSSIP = "udp dport 7946"


class Defaults(_consul_api.Case):
    def setUp(self):
        super().setUp()
        _network.run("ip", "link", "set", "lo", "up")
        drop()

    def start_at(self, number, *flags):
        state = self.agents.folder / f"m{number}"
        files = "--snapshot", f"{state}.snapshot", "--kv-file", f"{state}.kv"
        return self.start(f"m{number}", *EVERYTHING, *files, *flags, bind=f"127.0.0.{number}:7946")

    def write_after_failed_read(self, agent):
        self.assertEqual(ask(agent, "kv/color?wait=1ms").status, 503)
        return ask(agent, "kv/color", "PUT", "default").status

    def test_a_single_agent_accepts_the_write(self):
        self.assertEqual(self.write_after_failed_read(self.start_at(2, "--join", "127.0.0.2")), 200)

    def test_a_failed_read_is_forgotten_once_reads_work(self):
        agent = self.start_at(2, "--join", "127.0.0.2")
        self.assertEqual(ask(agent, "kv/color?wait=1ms").status, 503)
        until(lambda: ask(agent, "kv/size").status == 404, agent)
        agent.run("join", "127.0.0.3")  # that machine does not run yet
        self.put(agent, "kv/color", "blue")

    def test_the_first_machine_refuses_writes_only_until_the_second_runs(self):
        first = self.start_at(1, "--join", "127.0.0.1,127.0.0.2")
        self.assertEqual(_kv.run(first, "get", "size")[0], 5)  # it waits for its seeds
        self.assertEqual(ask(first, "kv/size", "PUT", "default").status, 503)

        # With a store of its own, it refuses only a key whose read has failed.
        self.assertEqual(_kv.run(first, "init")[0], 0)
        self.assertEqual(_kv.run(first, "set", "size", "1")[0], 0)
        self.assertEqual(_kv.run(first, "get", "size")[:2], (0, b"1"))
        self.assertEqual(self.write_after_failed_read(first), 503)
        self.put(first, "kv/size", "2")

        self.start_at(2, "--join", "127.0.0.1")
        until(lambda: ask(first, "kv/color").status == 404, first)
        self.put(first, "kv/color", "blue")

        # A later partition does not bring the refusal back.
        drop(GOSSIP)
        until(lambda: "failed" in first.members().values(), first)
        self.put(first, "kv/color", "green")
        self.assertEqual(ask(first, "kv/color?raw").text, "green")

    def test_an_agent_that_restarts_in_a_cut_reads_its_file_and_reports_other_keys(self):
        seed, agent = self.start_at(1), self.start_at(2, "--join", "127.0.0.1")
        _kv.until_synced(seed, agent)
        _kv.put(agent, "color", "real", wait=True)
        agent.signal(signal.SIGTERM)
        agent.exit_code()
        drop(GOSSIP)
        agent = self.start_at(2)  # only its snapshot says that it has a cluster
        self.assertEqual(_kv.run(agent, "get", "color")[:2], (0, b"real"))
        self.assertEqual(self.write_after_failed_read(agent), 503)
        self.put(agent, "kv/meter", "42")
        drop()
        until(lambda: _kv.values(seed) == {"color": "real", "meter": "42"}, seed)

    def test_the_only_seed_refuses_the_write_while_it_catches_up(self):
        member = self.start_at(1)
        _kv.until_synced(member)
        _kv.put(member, "color", "real" * 1000)
        drop("udp length > 600")
        seed = self.start_at(2, "--join", "127.0.0.2")
        member.run("join", seed.address)
        until(lambda: len(seed.members()) == 2, seed)
        self.assertEqual(self.write_after_failed_read(seed), 503)


if __name__ == "__main__":
    _network.main()
