"""Members that find each other on their network, without any address: --join lan."""

import re
import subprocess
import unittest

import _network
from _network import _agents, _selkie, run

PORT = 17946
COUNT = f"""table netdev questions {{ chain out {{
    type filter hook egress device eth0 priority 0;
    udp dport {PORT} counter; }}; }}"""


class Lan(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(_network.Network())

    def start(self, *addresses, flags=(), **options):
        return self.network.start_member(self.network.add_host(*addresses), "--join", "lan", *flags, **options)

    def test_members_of_one_network(self):
        first = self.start("10.0.0.1/24", flags=("--log-format", "text"))
        _agents.until(lambda: "--join 10.0.0.1\n" in first.text(), first)
        for number in range(2, 6):
            self.start(f"10.0.0.{number}/24")
        self.network.agree("joined by broadcast", within=60)

    def test_commands_warn_until_the_agent_has_met_a_member(self):
        member = self.start("10.0.0.1/24")
        self.assertEqual(member.run("wait", "--synced", "--timeout", f"{_agents.DEADLINE}s")[0], 0)
        statuses = {"services": 0, "kv set --wait a 1": 0, "kv get a": 0, "kv get b": 1, "kv list": 0}
        statuses |= {"kv delete --wait c": 0, "kv delete --wait --prefix d/": 0, "services --stale": 0}

        def expect(warns):
            self.assertEqual(member.json("info")["searching"], warns)
            for command, status in statuses.items():
                code, _, error = member.run(*command.split())
                self.assertEqual((code, "has not found another member" in error), (status, warns), command)

        expect(warns=True)
        self.assertRegex(member.run("status")[1], "^warning: .* meant to be alone, remove `join lan`")
        other = self.start("10.0.0.2/24")
        self.network.agree("joined by broadcast", within=60)
        self.assertEqual(other.run("wait", "--synced", "--timeout", f"{_agents.DEADLINE}s")[0], 0)
        expect(warns=False)
        self.assertEqual(other.run("leave")[0], 0)
        _agents.until(lambda: member.json("info")["members"]["left"] == 1, member)
        expect(warns=False)

    def test_ipv6_alone(self):
        for number in range(1, 4):
            self.start(f"fd00::{number}/64")
        self.network.agree("joined by multicast", within=60)

    def test_the_command_join(self):
        self.start("10.0.0.1/24")
        member = self.network.start_member(self.network.add_host("10.0.0.2/24"))
        joined = member.run("join", "lan", "--wait", f"{_agents.DEADLINE}s")
        self.assertEqual(joined, (0, "joined: the cluster has 2 members\n", ""))
        seed = member.json("info")["seeds"][0]
        self.assertEqual((seed["seed"], seed["address"]), ("lan", "10.0.0.1:7946"))
        self.assertEqual(member.run("leave")[0], 0)
        self.assertEqual(member.exit_code(), 0)

    def test_a_member_of_this_machine_alone(self):
        member = self.network.start_member(self.network.add_host("10.0.0.1/24"), "--bind", "127.0.0.1", "--join", "lan")
        _agents.until(lambda: "seed: lan: this node has a loopback address" in member.text(), member)
        self.assertIn("lan: this node has a loopback address", member.run("info")[1])

    def test_agents_on_one_machine(self):
        """They share the port for questions."""
        host = self.network.add_host("10.0.0.1/24")
        for port in (7946, 8001, 8002):
            self.network.start_member(host, "--join", "lan", "--bind", f":{port}")
        self.start("10.0.0.2/24")
        self.network.agree("joined on one machine", within=60)

    def test_an_interface_that_comes_later(self):
        self.start("10.0.0.1/24")
        member = self.start()
        self.assertIn("waiting for one", member.text())
        run("ip", "-n", member.namespace, "address", "add", "10.0.0.2/24", "dev", "eth0")
        self.network.agree("joined when there was an address", within=60)

    def test_clusters_with_other_keys(self):
        other_key = self.network.agents.folder / "other.key"
        other_key.write_text(_selkie.run("keygen")[1])
        other_key.chmod(0o600)
        own = [self.start(f"10.0.0.{number}/24") for number in (1, 2)]
        others = [self.start(f"10.0.0.{number}/24", flags=("--key", other_key)) for number in (3, 4)]
        self.network.agree("two clusters on one network", own, others, within=60)
        for member in (*own, *others):
            self.assertNotIn("decrypts", member.text())

    def test_it_needs_a_key(self):
        command = ["agent", "--trusted-network", "--bind", "127.0.0.1:0", "--join", "lan"]
        code, _, error = _selkie.run(*command, "--socket", self.network.agents.folder / "none.sock")
        self.assertEqual(code, 1)
        self.assertIn("--join lan: the seed lan needs a key", error)

    def questions(self, host):
        listed = subprocess.run(["ip", "netns", "exec", host, "nft", "list", "ruleset"], capture_output=True, text=True)
        return int(re.search(r"counter packets (\d+)", listed.stdout)[1])

    def test_nothing_is_sent_unless_it_is_asked_for(self):
        host = self.network.add_host("10.0.0.1/24")
        run("ip", "netns", "exec", host, "nft", COUNT)
        member = self.network.start_member(host, "--join", "10.0.0.2")
        _agents.until(lambda: "no answer from the seed" in member.text(), member)
        self.assertEqual(self.questions(host), 0)
        self.assertEqual(member.run("join", "lan", "--wait", "0s")[0], 0)
        _agents.until(lambda: self.questions(host) > 0, member)


if __name__ == "__main__":
    _network.main()
