"""The package for Python: it is installed as its README says, and its members and the README's cache run."""

import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = os.environ["SELKIE_SOURCE_DIR"]
sys.path.append(os.path.join(SOURCE, "tests", "examples"))

import _terminal
import test_cache

NEEDED = "cffi setuptools wheel venv ensurepip"


def find_python():
    """An interpreter that can build the package without a network, or None."""
    modules = NEEDED.replace(" ", ", ")
    program = f"import {modules}, os, sysconfig; os.stat(sysconfig.get_path('include') + '/Python.h')"
    for python in (sys.executable, "/usr/bin/python3"):
        if shutil.which(python) and subprocess.run([python, "-c", program], stderr=subprocess.DEVNULL).returncode == 0:
            return python
    return None


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}:\n{done.stdout}")


def copy_tree(to):
    """The source tree, in which the package can be built without leaving anything in ours."""
    for name in os.listdir(SOURCE):
        if name not in (".git", "build", "python"):
            os.symlink(os.path.join(SOURCE, name), os.path.join(to, name))
    made = shutil.ignore_patterns("build", "*.egg-info", "__pycache__")
    shutil.copytree(os.path.join(SOURCE, "python"), os.path.join(to, "python"), ignore=made)


def setUpModule():
    global python, cache
    builder = find_python()
    if builder is None:
        raise unittest.SkipTest(f"no Python with its headers and {NEEDED} (Debian: python3-dev python3-cffi"
                                " python3-setuptools python3-wheel python3-venv)")
    folder = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(folder.cleanup)
    copy_tree(folder.name)
    run(builder, "-m", "venv", "--system-site-packages", f"{folder.name}/venv")
    python = f"{folder.name}/venv/bin/python3"
    os.environ["CFLAGS"] = "-O0 -g0"  # optimising the whole library would take most of this test's time
    run(python, "-m", "pip", "install", "--no-index", "--no-build-isolation", f"{folder.name}/python")
    cache = f"{folder.name}/cache.py"
    with open(os.path.join(SOURCE, "python", "README.md")) as page, open(cache, "w") as file:
        file.write(re.findall(r"^```python\n(.*?)^```$", page.read(), re.M | re.S)[-1])


class Package(unittest.TestCase):
    def test_members(self):
        run(python, "-X", "dev", os.path.join(SOURCE, "tests", "python", "_members.py"))

    def test_programs_of_earlier_releases(self):
        programs = sorted(glob.glob(os.path.join(SOURCE, "tests", "api", "*", "python", "*.py")))
        self.assertTrue(programs)
        for program in programs:
            with self.subTest(program=program):
                run(python, "-X", "dev", program)


class Cache(test_cache.Cache):
    """The test of the cache in C, with one member of that and the others in Python."""

    has_c = False

    def start(self, *arguments):
        if not self.has_c:
            self.has_c = True
            return super().start(*arguments)
        process = _terminal.start(self, python, cache, self.key.name, *arguments, stdin=subprocess.PIPE)
        self.addCleanup(process.stdin.close)
        return process


if __name__ == "__main__":
    unittest.main()
