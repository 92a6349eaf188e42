"""Builds the C library from the enclosing source tree, and links it statically into the package."""

from __future__ import annotations

import os
import pathlib
import re
import shutil
import subprocess
import sys
import sysconfig

from setuptools import setup  # type: ignore[import]
from setuptools.command.build_ext import build_ext  # type: ignore[import]

TREE = pathlib.Path(__file__).resolve().parents[1]
HEADER = TREE / "include" / "selkie" / "basics.h"
LIBRARIES = ["selkie-thread", "selkie-uv", "selkie-node", "selkie"]  # in link order
WITHOUT = ["TESTS", "COMMAND", "EXAMPLES", "LAB", "AGENT"]


def version() -> str:
    numbers = re.findall(r"^#define SELKIE_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)$", HEADER.read_text(), re.M)
    return ".".join(numbers)


class BuildWithLibrary(build_ext):
    def run(self) -> None:
        if shutil.which("cmake") is None:
            sys.exit("selkie: the C library needs cmake (Debian: cmake gcc make libuv1-dev libsodium-dev)")
        if not pathlib.Path(sysconfig.get_path("include"), "Python.h").is_file():
            sys.exit("selkie: the headers of Python are missing (Debian: python3-dev)")
        build = pathlib.Path(self.build_temp).resolve() / "library"
        options = [f"-DSELKIE_BUILD_{part}=OFF" for part in WITHOUT]
        options += ["-DSELKIE_BUILD_UV=ON", "-DSELKIE_BUILD_NODE=ON"]  # fail if a dependency is missing
        configure = ["cmake", "-S", str(TREE), "-B", str(build), *options]
        make = ["cmake", "--build", str(build), "-j", str(os.cpu_count() or 1), "--target", LIBRARIES[0]]
        for command in (configure, make):
            if subprocess.run(command).returncode != 0:
                sys.exit("selkie: the C library cannot be built: see the errors above")
        for extension in self.extensions:
            extension.extra_objects = [str(build / "src" / f"lib{name}.a") for name in LIBRARIES]
        super().run()


if not HEADER.is_file():
    sys.exit(f"selkie: {HEADER} is missing: run pip 21.3 or later on python/ in selkie's source tree")
setup(version=version(), cmdclass={"build_ext": BuildWithLibrary}, cffi_modules=["native.py:ffi"])
