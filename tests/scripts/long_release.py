"""scripts/release puts the amalgamation among the files of a release. Its slow steps are replaced by empty scripts."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

import _selkie

REAL = ["include", "src", "LICENSE", "CHANGELOG.md", ".gitignore", "scripts/release", "scripts/amalgamate"]
BUILT = ["build/packages/selkie.deb", "build/static/selkie-linux-amd64"]
COMMIT = "git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm test"


@unittest.skipUnless(shutil.which("git"), "git is not installed")
class Release(unittest.TestCase):
    def test_it_has_the_amalgamation_with_checksums(self):
        tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in [*BUILT, *(f"scripts/{path.name}" for path in _selkie.SOURCE.glob("scripts/*"))]:
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_text("#!/bin/sh\n")
            (tree / name).chmod(0o755)
        for name in REAL:
            (shutil.copytree if (_selkie.SOURCE / name).is_dir() else shutil.copy)(_selkie.SOURCE / name, tree / name)
        subprocess.run(f"{COMMIT} && scripts/release", shell=True, cwd=tree, check=True, stdout=subprocess.DEVNULL)
        (release,) = tree.glob("build/selkie-*")
        checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=release, text=True)
        self.assertLessEqual({"./selkie.c: OK", "./selkie.h: OK"}, set(checked.splitlines()))


if __name__ == "__main__":
    unittest.main()
