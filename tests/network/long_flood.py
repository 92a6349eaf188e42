"""One agent gets 20,000 random datagrams, and as many that came before."""

import _flood
import _network


class Flood(_flood.Flood):
    datagrams = 20_000


if __name__ == "__main__":
    _network.main()
