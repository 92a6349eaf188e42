"""What tests of the static program and its packages share."""

import os
import subprocess
import sys
import unittest

import _selkie
from _command import call

import _network


def build(*architectures):
    """The static programs for these architectures. Skips the tests where they cannot be built."""
    scripts = _selkie.SOURCE / "scripts"
    check = subprocess.run([scripts / "setup", "--check", "static"], capture_output=True, text=True)
    if check.returncode != 0:
        raise unittest.SkipTest(check.stderr.strip())
    for architecture in architectures:
        call(scripts / "static", architecture)
    return [_selkie.SOURCE / f"build/static/selkie-linux-{architecture}" for architecture in architectures]


def build_or_exit(*architectures):
    """The same before any test runs."""
    try:
        return build(*architectures)
    except unittest.SkipTest as reason:
        print(f"skipped: {reason}")
        sys.exit(_network.SKIPPED)


def main():
    """Run the tests of the program in a network of their own. The build downloads packages, so it comes before that."""
    if "SELKIE_TEST_NETWORK" not in os.environ:
        build_or_exit("amd64", "arm64")
    _network.main()
