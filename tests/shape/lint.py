"""The static analyser finds nothing, also when it follows all paths."""

import shutil
import sys

import _tree

for tool in ("clang-format", "clang-tidy", "shellcheck", "flake8", "mypy"):
    if not shutil.which(tool):
        _tree.skip(f"no {tool} here (scripts/setup lint)")
code, text = _tree.run(_tree.SOURCE / "scripts" / "lint", "--thorough", "analyser")
if code != 0:
    print(text)
sys.exit(code != 0)
