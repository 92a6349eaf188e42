"""The leader is killed again and again on a network with 10 ms of delay. Each time exactly one handler gets `yes`."""

import os
import time
import unittest

import _network
from _network import _agents
from _slow_network import TUN, SlowNetwork

KILLS = 40
HANDLER = '#!/bin/sh\n[ "$SELKIE_IS_LEADER" = no ] || echo "$SELKIE_SELF_NAME $SELKIE_LEADER_TERM" >>"$1"\n'


@unittest.skipUnless(os.access(TUN, os.R_OK | os.W_OK), f"{TUN} is missing")
class Kills(unittest.TestCase):
    def start(self, host):
        flags = ("--election", "db quorum=2", "--join", "10.0.0.1,10.0.0.2,10.0.0.3")
        return self.network.start_member(host, *flags, "--on", f"leader:db={self.handler} {self.starts}", name=host)

    def leaders(self):
        """Name and term of each run of the handler that got `yes`."""
        return [(line.split()[0], int(line.split()[1])) for line in self.starts.read_text().splitlines()]

    def test_one_handler_starts_the_service_after_each_kill(self):
        self.network = network = self.enterContext(SlowNetwork(least=0.01, most=0.01, repeated=0))
        self.handler, self.starts = network.agents.folder / "handler", network.agents.folder / "starts"
        self.handler.write_text(HANDLER)
        self.handler.chmod(0o755)
        self.starts.touch()
        for number in range(1, 4):
            self.start(network.add_host(f"10.0.0.{number}/24"))
        _agents.until(self.leaders, *network.members)
        gaps = []
        for kill in range(1, KILLS + 1):
            network.agree("all joined")
            time.sleep(3.5 + kill * 0.137 % 1)  # the new voter may vote, and the kill hits another phase of the lease
            before = self.leaders()
            host, began = before[-1][0], time.monotonic()
            network.kill(next(member for member in network.members if member.namespace == host))
            _agents.until(lambda: self.leaders() != before, *network.members)
            gaps.append(time.monotonic() - began)
            self.start(host)
        terms = [term for _, term in self.leaders()]
        print(f"no leader after a kill: {sorted(gaps)[KILLS // 2]:.1f} s in the median, {max(gaps):.1f} s at most")
        self.assertEqual(len(terms), KILLS + 1, self.leaders())
        self.assertEqual(terms, sorted(set(terms)))


if __name__ == "__main__":
    _network.main()
