"""With a quorum, only the larger part of a divided network has a leader, and none before the other part lost its."""

import re
import unittest

import _network
from _network import _agents


def leader_of(member):
    """Its name, and its term. None: there is none."""
    leader = member.leader_of("db")
    return leader and (leader["name"], leader["term"])


def agree(members, after=0):
    """Wait until all know the same leader, with a higher term than this."""

    def find():
        found = {leader_of(member) for member in members}
        return len(found) == 1 and None not in found and min(found)[1] > after and found.pop()

    return _agents.until(find, *members)


def last(member, end):
    """When its log last said this, in UTC."""
    return max(entry["time"] for entry in _network.entries(member.log.read_bytes()) if end in entry["message"])


class Leader(unittest.TestCase):
    def test_only_the_part_with_the_quorum_has_a_leader(self):
        network = self.enterContext(_network.Network())
        for number in range(1, 6):
            host = network.add_host(f"10.0.0.{number}/24")
            flags = ("--election", "db quorum=3", "--join", "10.0.0.1,10.0.0.2")
            network.start_member(host, *flags, "--name", host)
        members = network.members
        name, term = agree(members)
        first = next(member for member in members if member.namespace == name)
        smaller = [first, next(member for member in members if member != first)]
        larger = [member for member in members if member not in smaller]

        network.divide(smaller, larger)
        _agents.until(lambda: [leader_of(member) for member in smaller] == [None, None], *smaller)
        second, later = agree(larger, term)
        chosen = next(member for member in larger if member.namespace == second)
        self.assertLess(last(first, "there is no leader"), last(chosen, f"leads, term {later}"))
        # Whether voters count as missing depends on which of them had received their seats before the partition.
        too_few = re.compile("2 candidates are alive, and the quorum is 3|start enough new voters for the quorum")
        _agents.until(lambda: too_few.search(first.run("leader", "db")[2]), first)

        network.filter()
        self.assertEqual(agree(members), (second, later))


if __name__ == "__main__":
    _network.main()
