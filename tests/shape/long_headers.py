"""Each public header compiles alone with all warnings: as C11 and C++17 with gcc and clang, and as C23 and C++23."""

import shutil

import _tree

COMPILERS = [
    ("gcc", "c", _tree.C11),
    ("clang", "c", _tree.C11),
    ("g++", "c++", _tree.CXX17),
    ("clang++", "c++", _tree.CXX17),
    ("gcc", "c", _tree.C23),
    ("g++", "c++", _tree.CXX23),
]

SYSTEM = {"uv.h": ["-D_POSIX_C_SOURCE=200809L"]}  # what the header of libuv requires in strict C11

complaints = []
compiled = 0
for header in sorted((_tree.SOURCE / "include" / "selkie").glob("*.h")):
    source = f'#include "selkie/{header.name}"\n#include "selkie/{header.name}"\n'
    for compiler, language, options in COMPILERS:
        if not shutil.which(compiler):
            print(f"skipped: {compiler}: it is not installed")
            continue
        code, text = _tree.run(
            compiler,
            *options,
            *SYSTEM.get(header.name, []),
            "-I",
            _tree.SOURCE / "include",
            "-fsyntax-only",
            "-x",
            language,
            "-",
            input=source,
        )
        compiled += 1
        if code != 0:
            complaints.append(f"{compiler}: {text}")
_tree.finish(complaints, compiled, "compilations")
