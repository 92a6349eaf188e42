"""The checks of the ABI in long_api.py, with the headers of older releases from the history of the clone."""

import pathlib
import sys
import unittest

import long_api

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "upgrade"))
import _earlier  # noqa: E402

COMMITS = {
    "0.2": "cf4a4946",
    "0.3": "b6a0e4a6",
    "0.4": "43e69f99",
    "0.5": "3aaa9c95",
    "0.6": "499b78a1",
    "0.7": "2e01496e",
    "0.8": "90c16d56",
    "0.9": "29461fec",
    "0.10": "90771027",
    "0.11": "a3f12b3a",
    "0.12": "a126b55b",
}
setUpModule = long_api.setUpModule


class OlderBinaries(long_api.Binaries):
    releases = long_api.OLDER

    @classmethod
    def setUpClass(cls):
        cls.sources = {release: _earlier.source(cls.work, COMMITS[release]) for release in cls.releases}

    def headers_of(self, version):
        return self.sources[version.name] / "include"


if __name__ == "__main__":
    unittest.main()
