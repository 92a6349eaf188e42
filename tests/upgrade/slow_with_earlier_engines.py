"""Engines of the previous release and of this version form one cluster, also with their plain builds: runs each pair
in program/mixed_cluster.c."""

import itertools
import os
import pathlib
import subprocess
import sys
import tempfile

import _earlier

SEEDS = range(1, 101)


def agrees(program, old, new, seed):
    """Run one cluster. Print what it did if its members did not agree in time."""
    result = subprocess.run([program, old, new, str(seed)], stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode != 0:
        print(f"{old.name} and {new.name}, seed {seed}: exit status {result.returncode}\n{result.stdout}")
    return result.returncode == 0


def engines(folder, name, tree):
    """The full and the plain engine of a source tree, as shared libraries."""
    amalgamation = folder / name
    _earlier.run(sys.executable, "-B", tree / "scripts/amalgamate", amalgamation, stdout=subprocess.DEVNULL)
    compiler = [os.environ.get("SELKIE_CC", "cc"), "-O1", "-shared", "-fPIC", amalgamation / "selkie.c"]
    full, plain = folder / f"{name}-full.so", folder / f"{name}-plain.so"
    _earlier.run(*compiler, "-o", full)
    _earlier.run(*compiler, "-DSELKIE_PLAIN", "-o", plain)
    return full, plain


def main():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        old = engines(folder, "old", _earlier.source(folder, _earlier.PREVIOUS))
        new = engines(folder, "new", _earlier.ROOT)
        program = _earlier.link(folder / "mixed_cluster", _earlier.ROOT, [], _earlier.PROGRAMS / "mixed_cluster.c")
        runs = list(itertools.product(old, new, SEEDS))
        failures = [run for run in runs if not agrees(program, *run)]
    print(f"{len(failures)} of {len(runs)} clusters failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
