"""The frozen scripts that wait too long for `make test`."""

import unittest

import test_api

setUpModule = test_api.setUpModule


class SlowAgents(test_api.Agents):
    directory = "slow"


if __name__ == "__main__":
    unittest.main()
