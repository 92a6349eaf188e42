"""The cuts of slow_site_gossip.py with 30 agents, of which an isolated agent notices the failures one at a time."""

import _network
import slow_site_gossip


class GossipCut(slow_site_gossip.GossipCut):
    AGENT_COUNT = 30


if __name__ == "__main__":
    _network.main()
