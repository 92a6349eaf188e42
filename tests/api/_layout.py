"""The names that a program gets from the headers."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess


def names(headers: pathlib.Path, header: str) -> set[str]:
    """The functions, types, constants and macros that a program gets by including one header."""
    command = [os.environ.get("SELKIE_CC", "cc"), "-E", "-P", "-dD", "-I", str(headers), f"{headers}/selkie/{header}"]
    text = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    return {name for name in re.findall(r"\b(?:selkie|SELKIE)_\w+", text) if not name.endswith("_H")}
