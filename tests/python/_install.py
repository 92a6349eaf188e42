"""Installs the Python package into virtual environments, with Debian's build tools and without a network."""

import concurrent.futures
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import _skips

SOURCE = os.environ["SELKIE_SOURCE_DIR"]
EXAMPLES = os.path.join(SOURCE, "examples", "python")
PACKAGE_TESTS = "python/package/[!_]*.py"
NEEDED = "cffi setuptools wheel pip"
OFFLINE = ("--no-index", "--no-build-isolation", "--no-cache-dir")
BUILT_FROM = "pyproject.toml setup.py MANIFEST.in LICENSE CMakeLists.txt cmake include src python".split()

# Optimising the whole library would take most of the time. The build type Release would override the flags.
os.environ.update(CFLAGS="-O0 -g0", CMAKE_BUILD_TYPE="None")

# The environments of an installation that uses the library of this build, and of one that compiles the library.
PREBUILT = {"SELKIE_PREBUILT": os.environ["SELKIE_BUILD_DIR"], **os.environ}
FROM_SOURCE = {**os.environ, "SELKIE_PREBUILT": ""}

# No sanitizer sees the binding. With these variables, glibc overwrites all memory that is freed, so a later read fails.
CHECKED_MALLOC = {"MALLOC_PERTURB_": "165", "GLIBC_TUNABLES": "glibc.malloc.tcache_count=0"}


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


def run_command(command, statuses, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    if done.returncode not in statuses:
        raise AssertionError(f"{' '.join(command)}:\n{done.stdout}")
    return done


def run(*command, **options):
    return run_command(command, [0], **options).stdout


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


def commit(tree):
    """Makes the tree a Git repository, and returns its URL for pip."""
    if not shutil.which("git"):
        raise unittest.SkipTest("git is not installed")
    git = ("git", "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false")
    for command in (["init"], ["add", "."], ["commit", "-m", "all"]):
        run(*git, *command, cwd=tree)
    return f"git+file://{tree}"


def install(builder, what, env=FROM_SOURCE):
    """Returns the interpreter of a new virtual environment with the package. It uses the pip of the system."""
    directory = make_directory()
    run(builder, "-m", "venv", "--system-site-packages", "--without-pip", directory)
    python = f"{directory}/bin/python3"
    output = run(python, "-m", "pip", "install", "--verbose", *OFFLINE, what, cwd=directory, env=env)
    if re.search(r"DeprecationWarning|DEPRECATION", output):
        raise AssertionError(f"the build uses something that is deprecated:\n{output}")
    run(python, "-c", "import selkie", cwd=directory)
    return python


def start_programs(python, pattern):
    """Starts the test programs that match a pattern below tests/. Returns the future result of each program."""
    programs = glob.glob(f"{SOURCE}/tests/{pattern}")
    assert programs, pattern
    pool = concurrent.futures.ThreadPoolExecutor(len(programs))  # they mostly wait
    unittest.addModuleCleanup(pool.shutdown)
    env = {**os.environ, **CHECKED_MALLOC}
    return {
        program: pool.submit(run_command, [python, "-X", "dev", program], _skips.PASSED_OR_SKIPPED, env=env)
        for program in sorted(programs)
    }


def assert_programs_pass(case, runs):
    for program, future in runs.items():
        with case.subTest(program=program):
            done = future.result()
            case.assertNotRegex(done.stdout, r"Traceback|Warning: |never retrieved")
            _skips.report(case, _skips.reasons_in(done.returncode, done.stdout))
