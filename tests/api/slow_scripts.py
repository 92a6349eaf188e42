"""The frozen scripts that wait too long for `make test`."""

import unittest

import long_api

setUpModule = long_api.setUpModule


class SlowAgents(long_api.Agents):
    directory = "slow"


if __name__ == "__main__":
    unittest.main()
