"""Agents keep every confirmed write and delete, and end with the same entries: after kills at random moments, a
partition with writes on both sides, a full disk, and a power cut for all. An agent reports a catch-up that was cut
short.

SELKIE_KV_KILLS sets the number of kills, and SELKIE_KV_SEED repeats the random choices of a run."""

import contextlib
import json
import os
import random
import signal
import time
import unittest

import _network
from _kv_load import Load
from _network import _agents

import _kv

KILLS = int(os.environ.get("SELKIE_KV_KILLS", 20))
SEED = int(os.environ.get("SELKIE_KV_SEED", random.randrange(10**9)))
MEMBERS = 5
SEEDS = ",".join(f"10.0.0.{number}" for number in range(1, MEMBERS + 1))


class Store(unittest.TestCase):
    def setUp(self):
        print(f"seed {SEED}", flush=True)
        self.network = self.enterContext(_network.Network())
        self.members, self.load, self.draw = self.network.members, Load(SEED), random.Random(SEED)
        self.hosts = [self.network.add_host(f"10.0.0.{number}/24") for number in range(1, MEMBERS + 1)]
        self.files = {host: self.network.agents.folder / f"{host}.kv" for host in self.hosts}

    def start(self, *hosts):
        for host in hosts:
            snapshot = self.network.agents.folder / f"{host}.snapshot"
            flags = ("--join", SEEDS, "--snapshot", snapshot, "--kv-file", self.files[host])
            self.network.start_member(host, *flags, name=host)

    def member(self, host):
        return next(member for member in self.members if member.namespace == host)

    def export(self, member, *flags):
        code, out, err = member.run("kv", "export", *flags)
        self.assertEqual(code, 0, err)
        return out

    def check(self, what):
        """All agents export the same entries, and these have every confirmed write or its replacement."""

        def agreed_export():
            exports = {self.export(member) for member in self.members}
            return len(exports) == 1 and exports.pop()

        self.network.agree(what)
        export = _agents.until(agreed_export, *self.members)
        total = sum(map(len, self.load.writes.values()))
        print(f"  {self.load.confirmed()} of {total} writes confirmed, {export.count('load/')} entries", flush=True)
        self.assertEqual(self.load.violations(export), [])
        for member in self.members:
            self.assertNotIn("damaged", member.text())
        return export

    def kill_all(self):
        for member in self.members:
            member.signal(signal.SIGKILL)
        for member in self.members:
            member.exit_code()

    def check_own_file(self, host):
        """Without any other member, an agent has the writes that it has confirmed."""
        self.members.clear()
        self.start(host)
        self.assertEqual(self.load.violations(self.export(self.members[0], "--stale"), via=host), [])
        self.kill_all()
        self.members.clear()

    def test_kills_at_random_moments(self):
        self.start(*self.hosts)
        kills = 0
        with self.load.running(self.members):
            while kills < KILLS:
                self.load.until_confirmed(10)
                time.sleep(self.draw.uniform(0, 0.3))
                victims = self.draw.sample(self.members, self.draw.choice((1, 1, 1, 2, 3)))
                kills += len(victims)
                for victim in victims:
                    self.network.kill(victim)
                time.sleep(self.draw.choice((0, 0, 0.1, 0.5, 2)))
                self.start(*(victim.namespace for victim in victims))
        self.check(f"{kills} kills")

    def test_a_partition_with_writes_on_both_sides(self):
        self.start(*self.hosts)
        with self.load.running(self.members):
            self.load.until_confirmed(200)
        self.check("before the partition")
        sides = self.members[:2], self.members[2:]
        self.network.divide(*sides)
        with self.load.running(*sides):
            self.network.agree("the sides part", *sides)
            for side in sides:
                self.load.until_confirmed(40, via=side[0].namespace)
            for key, order in (("load/conflict/a", sides), ("load/conflict/b", sides[::-1])):
                for side in order:
                    self.load.write(side[0], key, side[0].namespace)
                    time.sleep(0.1)
            self.assertNotEqual(self.export(sides[0][0]), self.export(sides[1][0]))
        self.network.filter()
        self.check("the partition heals")

    def test_a_full_disk(self):
        host, disk = self.hosts[0], self.network.agents.folder / "disk"
        disk.mkdir()
        _network.run("mount", "-t", "tmpfs", "-o", "size=4m", "none", disk)
        self.addCleanup(_network.run, "umount", "--lazy", disk)
        self.files[host] = disk / "kv"
        self.start(*self.hosts)
        with self.load.running(self.members):
            self.load.until_confirmed(20, via=host)
        with contextlib.suppress(OSError), open(disk / "large", "wb", buffering=0) as file:
            while True:
                file.write(bytes(4096))
        code, _, err = self.member(host).run("kv", "set", "--wait", "large", "x" * 10000)
        self.assertEqual(code, 1, err)
        _agents.until(lambda: "no space left on device" in self.member(host).text())
        with self.load.running(self.members[1:]):
            self.load.until_confirmed(100)
            self.network.kill(self.member(host))
            self.start(host)
            self.load.until_confirmed(100)
        self.assertNotEqual(self.load.write(self.member(host), "load/refused", "x"), 200)
        self.check("a restart with a full disk")
        (disk / "large").unlink()
        _agents.until(lambda: self.load.write(self.member(host), "load/stored", "x") == 200)
        export = self.check("the disk has space again")
        self.kill_all()
        self.members.clear()
        self.start(host)
        self.assertEqual(self.export(self.member(host), "--stale"), export)

    def test_all_restart(self):
        self.start(*self.hosts)
        with self.load.running(self.members):
            self.load.until_confirmed(300)
            self.kill_all()
        for host in self.hosts:
            self.check_own_file(host)
        self.start(*self.draw.sample(self.hosts, MEMBERS))
        export = self.check("all were killed")
        for member in self.members:
            member.signal(signal.SIGTERM)
        self.assertEqual([member.exit_code() for member in self.members], [0] * MEMBERS)
        self.members.clear()
        self.start(*self.draw.sample(self.hosts, MEMBERS))
        self.assertEqual(self.check("all were stopped"), export)

    def test_a_catch_up_that_is_cut_short_is_reported_and_goes_on_when_the_source_returns(self):
        source, late = self.hosts[:2]
        self.start(source)
        self.assertEqual(_kv.run(self.member(source), "init")[0], 0)
        entries = json.dumps([{"key": str(number), "value": 8000 * "v"} for number in range(200)]).encode()
        self.assertEqual(_kv.run(self.member(source), "import", "--stale", "-", data=entries)[0], 0)
        _kv.until_synced(self.member(source))
        self.network.filter("udp length > 600 limit rate over 20 kbytes/second drop")
        self.start(late)
        agent = self.member(late)
        _agents.until(lambda: _kv.status(agent)["entries"] > 0, agent)
        self.network.kill(self.member(source))
        _agents.until(lambda: _kv.status(agent)["waits_for_seeds"], agent)
        self.assertEqual(_kv.run(agent, "init")[0], 0)
        code, _, err = _kv.run(agent, "export")
        self.assertEqual((code, "catch-up was cut short" in err), (1, True), err)
        self.assertEqual(_kv.run(agent, "export", "--stale")[0], 0)
        self.assertIn("\nselkie_kv_catch_ups_cut_short_total 1\n", agent.run("stats", "--prometheus")[1])
        self.network.filter()
        self.start(source)
        _agents.until(lambda: _kv.status(agent)["entries"] == 200, agent)
        self.assertEqual(len(_kv.values(agent)), 200)


if __name__ == "__main__":
    _network.main()
