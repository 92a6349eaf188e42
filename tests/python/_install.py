"""Installs the Python package into virtual environments, with Debian's build tools and without a network."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = os.environ["SELKIE_SOURCE_DIR"]
EXAMPLES = os.path.join(SOURCE, "examples", "python")
NEEDED = "cffi setuptools wheel pip"
OFFLINE = ("--no-index", "--no-build-isolation", "--no-cache-dir")
BUILT_FROM = "pyproject.toml setup.py MANIFEST.in LICENSE CMakeLists.txt cmake include src python".split()

# Optimising the whole library would take most of the time. The build type Release would override the flags.
os.environ.update(CFLAGS="-O0 -g0", CMAKE_BUILD_TYPE="None")

# The environments of an installation that uses the library of this build, and of one that compiles the library.
PREBUILT = {"SELKIE_PREBUILT": os.environ["SELKIE_BUILD_DIR"], **os.environ}
FROM_SOURCE = {**os.environ, "SELKIE_PREBUILT": ""}


def find_python(modules=""):
    """Returns an interpreter that can build the package and has these modules too, or skips the test."""
    modules = f"{NEEDED} {modules}".split()
    program = (
        f"import importlib.util, os, sysconfig; assert all(map(importlib.util.find_spec, {modules}));"
        "os.stat(sysconfig.get_path('include') + '/Python.h')"
    )
    for python in (sys.executable, "/usr/bin/python3"):
        if shutil.which(python) and subprocess.run([python, "-c", program], stderr=subprocess.DEVNULL).returncode == 0:
            return python
    packages = " ".join(f"python3-{module}" for module in ("dev", *modules))
    raise unittest.SkipTest(f"no Python has its headers and the needed modules (Debian: {packages})")


def run(*command, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}:\n{done.stdout}")
    return done.stdout


def make_directory():
    """Returns a directory that is removed after the tests of the module."""
    directory = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(directory.cleanup)
    return directory.name


def copy_tree():
    """Returns a source tree in which the package can be built without leaving anything in ours."""
    tree = make_directory()
    for name in BUILT_FROM:
        if os.path.isdir(f"{SOURCE}/{name}"):
            made = shutil.ignore_patterns("*.egg-info", "__pycache__")
            shutil.copytree(f"{SOURCE}/{name}", f"{tree}/{name}", ignore=made)
        else:
            shutil.copy(f"{SOURCE}/{name}", tree)
    return tree


def install(builder, what, env=FROM_SOURCE):
    """Returns the interpreter of a new virtual environment with the package. It uses the pip of the system."""
    directory = make_directory()
    run(builder, "-m", "venv", "--system-site-packages", "--without-pip", directory)
    python = f"{directory}/bin/python3"
    run(python, "-m", "pip", "install", *OFFLINE, what, cwd=directory, env=env)
    run(python, "-c", "import selkie", cwd=directory)
    return python
