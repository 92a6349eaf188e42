"""The product asserts with SELKIE_ASSERT, because assert vanishes in release builds."""

import re

import _tree

files = _tree.c_files("src", "agent", "commands")
complaints = [
    f"{_tree.name_of(path)}: use SELKIE_ASSERT of base/panic.h instead of assert"
    for path in files
    if re.search(r"\bassert\(", _tree.without_comments(path.read_text()))
]
_tree.finish(complaints, len(files), "files")
