"""The package installs from a Git URL and passes its tests with other Pythons than Debian's, each with the newest
setuptools and cffi that conda-forge has for it. Remove build/pythons to get newer versions."""

import pathlib
import re
import unittest

import _conda
import _install

SOURCE = pathlib.Path(_install.SOURCE)
OLDEST = re.search(r'requires-python = ">=([\d.]+)"', (SOURCE / "pyproject.toml").read_text())[1]


class Versions(unittest.TestCase):
    def check(self, name, package):
        prefix = SOURCE / "build/pythons" / name
        _conda.install(prefix, package, *_install.NEEDED.split())
        url = _install.commit(_install.copy_tree())
        python = _install.install(f"{prefix}/bin/python3", url, _install.PREBUILT)
        _install.assert_programs_pass(self, _install.start_programs(python, _install.PACKAGE_TESTS))

    def test_the_oldest(self):
        self.check("oldest", f"python={OLDEST}")

    def test_the_newest(self):
        self.check("newest", "python")

    def test_a_free_threaded_one(self):
        self.check("free-threaded", "python-freethreading")


if __name__ == "__main__":
    unittest.main()
