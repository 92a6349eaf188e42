"""One agent gets a million random datagrams, and as many that came before."""

import _flood
import _network


class Flood(_flood.Flood):
    datagrams = 1_000_000


if __name__ == "__main__":
    _network.main()
