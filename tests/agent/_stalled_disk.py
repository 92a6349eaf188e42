"""A disk that hangs, for one file of an agent. tests/common/stalled_disk.c says how to make it hang."""

import os
import pathlib
import subprocess
import tempfile
import unittest


def build():
    """Call it in setUpModule. Returns the library."""
    library = unittest.enterModuleContext(tempfile.TemporaryDirectory()) + "/stalled_disk.so"
    source = pathlib.Path(__file__).resolve().parents[1] / "common/stalled_disk.c"
    subprocess.run([os.environ.get("SELKIE_CC", "cc"), "-shared", "-fPIC", "-o", library, source], check=True)
    return library


def environment(library, path):
    sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    return {"LD_PRELOAD": library, "STALLED_PATH": str(path), "ASAN_OPTIONS": sanitizer}
