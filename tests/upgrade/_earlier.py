"""Builds of earlier versions, from the history of this clone."""

import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(os.environ.get("SELKIE_SOURCE_DIR", pathlib.Path(__file__).resolve().parents[2]))
PREVIOUS = "cf4a4946"  # the last release, version 0.2
SKIPPED = 77


def run(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, **options)


def source(folder, commit):
    """The source tree of a commit, in this folder. Ends the test where the commit is missing."""
    asked = shutil.which("git") and subprocess.run(["git", "-C", ROOT, "cat-file", "-e", commit], capture_output=True)
    if not asked or asked.returncode != 0:
        print(f"skipped: commit {commit}: {'this clone lacks it' if asked else 'git is not installed'}")
        sys.exit(SKIPPED)
    tree = folder / f"source-{commit}"
    tree.mkdir()
    archive = run("git", "-C", ROOT, "archive", commit, stdout=subprocess.PIPE)
    run("tar", "-x", "-C", tree, input=archive.stdout)
    return tree


def build(folder, tree, target, *flags):
    """Build a target of a source tree in this folder."""
    flags = ("-DCMAKE_BUILD_TYPE=Release", "-DSELKIE_BUILD_TESTS=OFF", "-DSELKIE_BUILD_EXAMPLES=OFF", *flags)
    run("cmake", "-S", tree, "-B", folder, *flags, stdout=subprocess.DEVNULL)
    run("cmake", "--build", folder, "--target", target, "-j", str(os.cpu_count()), stdout=subprocess.DEVNULL)
