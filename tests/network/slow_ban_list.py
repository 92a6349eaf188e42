"""The ban list of docs/kv.md on three machines: its handler and its commands, while bans keep arriving."""

import unittest

import _manual
import _network
from _network import _agents, _selkie


class BanList(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())
        self.folder = self.network.agents.folder
        self.script = self.folder / "apply-bans"
        self.script.write_text(_manual.block("docs/kv.md", "#!/usr/bin/env python3"))
        self.script.chmod(0o755)
        self.agents = [self.start(self.network.add_host(f"10.0.0.{number}/24")) for number in (1, 2, 3)]
        self.until_banned(set())

    def start(self, host):
        line = _manual.block("docs/kv.md", "on kv:ban/=").replace("/etc/selkie/apply-bans", str(self.script))
        line = line.replace("/var/lib/selkie/banned", f"{self.folder}/{host}-banned")
        (config := self.folder / f"{host}.conf").write_text(line)
        flags = "--config", config, "--kv-file", self.folder / f"{host}.kv", "--join", "10.0.0.1,10.0.0.2"
        return self.network.start_member(host, *flags, name=host)

    def succeed(self, agent, *words):
        code, _, error = _selkie.run(*words, "--socket", agent.socket)
        self.assertEqual(code, 0, error)

    def ban(self, agent, address, ttl="1h"):
        command = _manual.block("docs/kv.md", "selkie kv set --ttl 1h ban/203.0.113.9").removeprefix("selkie")
        self.succeed(agent, *command.replace("203.0.113.9", address).replace("1h", ttl).split())

    def ban_many(self, agents, subnet):
        addresses = [f"{subnet}.{number}" for number in range(1, 61)]
        for number, address in enumerate(addresses):
            self.ban(agents[number % len(agents)], address)
        return set(addresses)

    def until_banned(self, addresses, agents=None):
        files = [self.folder / f"{agent.namespace}-banned" for agent in agents or self.agents]
        _agents.until(lambda: all(file.exists() and set(file.read_text().split()) == addresses for file in files))

    def test_all_machines_follow_bans_their_expiry_and_their_removal(self):
        first, second, _ = self.agents
        for key in ("ban/", "ban/203.0.113.0/24", "ban/203.0.113.1 203.0.113.2", "ban/2001:db8::1"):
            self.succeed(first, "kv", "set", key, "not an IPv4 address")
        self.succeed(first, "kv", "set", "--ephemeral", "ban/203.0.113.3", "ssh")
        banned = self.ban_many(self.agents, "192.0.2")
        self.until_banned(banned)
        self.ban(second, "192.0.2.1", ttl="1s")
        self.until_banned(banned - {"192.0.2.1"})
        self.succeed(second, *_manual.block("docs/kv.md", "selkie kv delete --prefix").commands[0].split()[1:])
        self.until_banned(set())

    def test_a_machine_keeps_its_list_while_its_agent_is_dead_and_then_catches_up(self):
        *others, dead = self.agents
        before = self.ban_many(self.agents, "192.0.2")
        self.until_banned(before)
        self.network.kill(dead)
        self.succeed(others[0], "kv", "delete", "ban/192.0.2.1")
        after = (before - {"192.0.2.1"}) | self.ban_many(others, "198.51.100")
        self.until_banned(after, others)
        self.until_banned(before, [dead])
        self.start(dead.namespace)
        self.until_banned(after)

    def test_both_sides_of_a_partition_ban_and_their_lists_merge(self):
        *majority, alone = self.agents
        self.ban(alone, "203.0.113.9")
        self.until_banned({"203.0.113.9"})
        self.network.divide(majority, [alone])
        self.network.agree("divided", majority, [alone])
        self.succeed(alone, "kv", "delete", "ban/203.0.113.9")
        here, there = self.ban_many([alone], "192.0.2"), self.ban_many(majority, "198.51.100")
        self.until_banned(here, [alone])
        self.until_banned(there | {"203.0.113.9"}, majority)
        self.network.filter()
        self.until_banned(here | there)


if __name__ == "__main__":
    _network.main()
