"""Engines of the previous release and of this version form one cluster: runs both in program/mixed_cluster.c."""

import pathlib
import subprocess
import sys
import tempfile

import _earlier

SEEDS = range(1, 301)


def agrees(program, old, new, seed):
    """Run one cluster. Print what it did if its members did not agree in time."""
    result = subprocess.run([program, old, new, str(seed)], stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode != 0:
        print(f"seed {seed}: exit status {result.returncode}\n{result.stdout}")
    return result.returncode == 0


def main():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        prefix = _earlier.current(folder)
        old, new = (_earlier.library(version, "libselkie.so") for version in (_earlier.previous(), prefix))
        program = _earlier.link(folder / "mixed_cluster", prefix, [], _earlier.PROGRAMS / "mixed_cluster.c")
        failures = [seed for seed in SEEDS if not agrees(program, old, new, seed)]
    print(f"{len(failures)} of {len(SEEDS)} seeds failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
