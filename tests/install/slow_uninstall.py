"""cmake/uninstall.cmake removes the listed files and nothing else, whatever characters the prefix has."""

import os
import pathlib
import tempfile
import unittest

import _selkie
from _command import call

PREFIXES = [
    "home/josé",
    os.fsdecode(b"home/jos\xe9"),  # not UTF-8
    "opt/with a space",
    "opt/[new]",  # a pattern for file(GLOB)
    "opt/a[b",  # these two are syntax in the lists of CMake
    "opt/a;b",
]
INSTALLED = ["bin/selkie", "include/selkie/node.h", "share/doc/selkie/docs/dns.md", "share/doc/selkie/README.md"]


class Uninstall(unittest.TestCase):
    def check(self, root, prefix):
        others = {root / "bin/selkie", root / prefix / "include/selkie/own.h"}
        for file in *others, *(root / prefix / name for name in INSTALLED):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.touch()
        manifest = root / "manifest"
        manifest.write_bytes(os.fsencode("\n".join(f"/{prefix}/{name}" for name in INSTALLED)))
        script, environment = _selkie.SOURCE / "cmake/uninstall.cmake", {**os.environ, "DESTDIR": str(root)}
        call("cmake", f"-DMANIFEST={manifest}", "-P", script, env=environment, errors="replace")
        self.assertEqual({path for path in root.rglob("*") if path.is_file()}, others)
        self.assertEqual(os.listdir(root / prefix / "share/doc"), [])

    def test_it_removes_only_what_was_installed(self):
        for prefix in PREFIXES:
            with self.subTest(ascii(prefix)), tempfile.TemporaryDirectory() as root:
                self.check(pathlib.Path(root), prefix)


if __name__ == "__main__":
    unittest.main()
