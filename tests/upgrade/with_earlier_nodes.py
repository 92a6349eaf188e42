"""Nodes of commit 86b5a87 and of this version form one encrypted cluster: builds both, and lets them run in
program/mixed_nodes.c."""

import os
import pathlib
import subprocess
import sys
import tempfile

import _earlier

COMMIT = "86b5a87"
SEEDS = range(1, 21)

# Calls that go to the version of their node.
CALLS = "new join receive wake free leave found find_ add_key use_key send_event send_query answer".split()


def compile_node(source, output, *arguments):
    """Compile all that a node needs from this source tree, with further arguments for the compiler."""
    files = [path for part in ("base", "engine", "codec", "parts", "node") for path in source.glob(f"src/{part}/*.c")]
    flags = ["-std=c11", "-D_GNU_SOURCE", "-O1", "-I", source / "include", "-I", source / "src", "-I", source / "tests"]
    command = [os.environ.get("SELKIE_CC", "cc"), *flags, *files, *arguments, "-lsodium", "-lm", "-ldl", "-o", output]
    _earlier.run(*command)


def main():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        library, program = folder / "old.so", folder / "mixed_nodes"
        compile_node(_earlier.source(folder, COMMIT), library, "-shared", "-fPIC", "-Wl,-Bsymbolic")
        root = _earlier.ROOT
        wrapped = ["selkie_schedule_push", *(f"selkie_node_{call}" for call in CALLS)]
        compile_node(root, program, root / "tests/upgrade/program/mixed_nodes.c", root / "tests/common/network.c",
                     *(f"-Wl,--wrap={name}" for name in wrapped))
        failures = [seed for seed in SEEDS if subprocess.run([program, library, str(seed)], check=False).returncode]
    print(f"{len(failures)} of {len(SEEDS)} seeds failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
