"""Members tell whom they do not reach, if packets are lost in one direction of one path, or if they are large."""

import itertools
import json
import re
import time
import unittest

import _network


def ask(member):
    """Whom each member misses, by names."""
    answer = json.loads(member.run("reachability", "--all", "--json")[1])["members"]
    names = {each["address"]: each["name"] for each in answer}
    return {each["name"]: each["misses"] and [names[address] for address in each["misses"]] for each in answer}


class Paths(unittest.TestCase):
    def until(self, expected, member):
        """A busy machine can be too slow for one answer."""
        deadline = time.monotonic() + _network._agents.DEADLINE
        while (seen := ask(member)) != expected:
            self.assertLess(time.monotonic(), deadline, seen)

    def test_one_direction_is_cut(self):
        with _network.Network() as network:
            network.start(4)
            network.agree("all joined")
            names = [f"member-{number}" for number in range(1, 5)]
            self.until({name: [] for name in names}, network.members[0])

            network.cut((network.members[1:2], network.members[2:3]))
            self.until({name: [names[2]] if name == names[1] else [] for name in names}, network.members[0])
            line = r"member-2 10\.0\.0\.2:7946 does not reach member-3\n"
            network.members[0].until_prints(line, "reachability", "--all")

    def test_no_end_of_a_cut_path_names_the_wrong_direction(self):
        with _network.Network() as network:
            network.start(3)
            network.agree("all joined")
            _, sender, receiver = network.members
            network.cut(([sender], [receiver]))
            right = r"member-2 \S+ does not reach member-3|member-3 \S+ receives nothing from member-2"
            for member in network.members:
                out = member.until_prints(right, "reachability", "--all")
                self.assertNotRegex(out, r"does not reach member-2|receives nothing from member-3")

    def test_large_packets_are_lost_in_one_direction(self):
        with _network.Network() as network:
            network.start(2)
            network.agree("all joined")
            one, two = network.members
            network.filter(f'oifname "{two.namespace}" ip length > 1230 drop')
            one.until_prints(r"are lost:\nmember-2 \S+ answers only small pings\nRepair", "reachability")
            two.until_prints(r"are lost:\nmember-1 \S+ answers only small pings\nRepair", "reachability")
            two.until_prints(r"are lost:\nmember-1 \S+ does not reach member-2\nRepair", "reachability", "--all")
            self.assertEqual((one.run("reachability")[0], one.run("reachability", "--all", "--json")[0]), (1, 1))

    def test_a_small_mtu_is_reported_and_the_setting_repairs_the_store(self):
        until, mtu, value = _network._agents.until, 1230, "x" * 5000
        with _network.Network() as network:
            network.start(3)
            one, _, far = members = list(network.members)
            for member in members:
                until(lambda: member.run("wait", "--members", "3", "--synced")[0] == 0)
            for member in members:  # the filter would see a batch of UDP segmentation offload as one large packet
                _network.run("ip", "-n", member.namespace, "link", "set", "eth0", "gso_max_segs", "1")
            # A port with a small MTU would not do: a bridge with netfilter fragments the datagrams of a batch.
            network.filter(*(f'{port} "{far.namespace}" ip length > {mtu} drop' for port in ("iifname", "oifname")))
            self.assertEqual(one.run("kv", "set", "page", value)[0], 0)
            report = r"(?s)member-3 \S+ does not reach member-\d and member-\d\n.*lower max-datagram-size"
            one.until_prints(report, "reachability", "--all")
            stats = (_network._agents.request(member, "GET", "stats")[1] for member in itertools.cycle(members))
            until(lambda: next(stats)["node"]["kv_link_timeouts"])
            until(lambda: any(re.search('"warning".*large datagrams', member.text()) for member in members))
            self.assertNotIn(value, far.run("kv", "get", "page")[1])

            for member in members:
                member.process.terminate()
                member.exit_code()
                flags = "--max-datagram-size", mtu - 48, "--join", "10.0.0.1,10.0.0.2"
                restarted = network.start_member(member.namespace, *flags, name=member.log.stem)
                restarted.until_prints(value, "kv", "get", "page")
            until(lambda: restarted.run("reachability")[0] == restarted.run("reachability", "--all")[0] == 0)


if __name__ == "__main__":
    _network.main()
