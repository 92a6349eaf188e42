"""The same sources give the same packages for Debian, in another directory and with another umask."""

import pathlib
import shutil
import tempfile
import unittest

import _selkie
from _command import call


def build(tree, **options):
    call(tree / "scripts/packages", **options)
    return {package.name: package.read_bytes() for package in tree.glob("build/packages/*.deb")}


@unittest.skipUnless(shutil.which("dh"), "there is no debhelper: scripts/setup packages installs it")
class SameBytes(unittest.TestCase):
    def test_two_directories_give_the_same_bytes(self):
        here = build(_selkie.SOURCE)
        self.assertGreaterEqual(len(here), 3)
        with tempfile.TemporaryDirectory() as directory:
            tree = pathlib.Path(directory, "elsewhere/selkie")
            shutil.copytree(_selkie.SOURCE, tree, ignore=shutil.ignore_patterns("build", ".git", "__pycache__"))
            elsewhere = build(tree, umask=0o077)
        self.assertEqual([name for name in here if here[name] != elsewhere.get(name)], [])


if __name__ == "__main__":
    unittest.main()
