"""The checks of the ABI in long_api.py, with the headers of older releases."""

import unittest

import long_api

setUpModule = long_api.setUpModule


class OlderBinaries(long_api.Binaries):
    releases = long_api.OLDER


if __name__ == "__main__":
    unittest.main()
