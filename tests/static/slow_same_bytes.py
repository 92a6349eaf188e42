"""The same sources give the same packages, in another folder and with another time zone and umask."""

import os
import pathlib
import shutil
import tempfile
import unittest

import _selkie
import _static
from _command import call


def setUpModule():
    _static.build("amd64")


class SameBytes(unittest.TestCase):
    def test_two_folders_give_the_same_bytes(self):
        here = _selkie.SOURCE / "build/static"
        call(_selkie.SOURCE / "scripts/pack", "amd64")
        with tempfile.TemporaryDirectory() as folder:
            other = pathlib.Path(folder, "elsewhere/selkie")
            shutil.copytree(_selkie.SOURCE, other, ignore=shutil.ignore_patterns("build", ".git", "__pycache__"))
            call(other / "scripts/pack", "amd64", env={**os.environ, "TZ": "Asia/Tokyo"}, umask=0o077)
            files = [path for path in (other / "build/static").iterdir() if path.name.startswith("selkie-")]
            self.assertEqual(len(files), 4)  # the program, its notices, the archive and the RPM
            for file in files:
                self.assertTrue(file.read_bytes() == (here / file.name).read_bytes(), file.name)


if __name__ == "__main__":
    unittest.main()
