"""Lets agents see a new boot of the kernel, in the mount namespace that _network.main gives the test."""

import os
import tempfile
import uuid

import _network

BOOT_ID = "/proc/sys/kernel/random/boot_id"


def change_id(test, text=None):
    """It lasts until the end of the test case."""
    assert "SELKIE_TEST_NETWORK" in os.environ
    file = test.enterContext(tempfile.NamedTemporaryFile("w"))
    print(uuid.uuid4() if text is None else text, file=file, flush=True)
    _network.run("mount", "--bind", file.name, BOOT_ID)
    test.addCleanup(_network.run, "umount", BOOT_ID)
