"""Packages of conda-forge, for tests with versions that Debian lacks."""

import shutil
import unittest

from _command import call


def install(prefix, *packages):
    """Installs the packages into the prefix, which later runs reuse, or skips the test."""
    complete = prefix / "installed.txt"  # an interrupted download leaves the directory behind
    if complete.exists() and complete.read_text().split() == list(packages):
        return
    if not shutil.which("micromamba"):
        raise unittest.SkipTest(f"no {packages[0]} from conda-forge: there is no micromamba")
    shutil.rmtree(prefix, ignore_errors=True)
    call("micromamba", "create", "-qyp", prefix, "--override-channels", "-c", "conda-forge", *packages)
    complete.write_text("\n".join(packages))
