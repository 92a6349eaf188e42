"""An agent under rules of FreeBSD and gVisor, which tests/common/other_systems.c lists."""

import os
import subprocess

import _selkie


def environment(directory):
    """Builds the library in that directory."""
    library, source = directory / "other_systems.so", _selkie.SOURCE / "tests/common/other_systems.c"
    subprocess.run([os.environ.get("SELKIE_CC", "cc"), "-shared", "-fPIC", "-o", library, source], check=True)
    sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    return {"LD_PRELOAD": str(library), "ASAN_OPTIONS": sanitizer}
