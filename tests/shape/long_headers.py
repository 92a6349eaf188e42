"""Each header in include/ compiles alone with all warnings: as C11 also with the distribution's older GCC, as C23, and
as C++17 to C++26."""

import pathlib
import shutil
import tempfile

import _tree

COMPILERS = [
    (_tree.SYSTEM_GCC, "c", _tree.C11),
    ("clang-22", "c", _tree.C11),
    ("gcc", "c", _tree.C23),
    *(("g++", "c++", _tree.cxx(standard)) for standard in _tree.CXX_STANDARDS),
    ("clang++-22", "c++", _tree.CXX17),
    ("clang++-22", "c++", _tree.CXX26),
]

SYSTEM = {"uv.h": "#undef _POSIX_C_SOURCE\n#define _POSIX_C_SOURCE 200809L\n"}  # libuv's header needs it in strict C

complaints = []
compiled = 0
with tempfile.TemporaryDirectory() as directory:
    sources = []
    for header in sorted((_tree.SOURCE / "include").rglob("*.h")):
        name = header.relative_to(_tree.SOURCE / "include").as_posix()
        sources.append(pathlib.Path(directory, f"{len(sources)}-{header.stem}.c"))
        sources[-1].write_text(SYSTEM.get(header.name, "") + f'#include "{name}"\n' * 2)
    for compiler, language, options in COMPILERS:
        if not shutil.which(compiler):
            print(f"skipped: {compiler}: it is not installed")
            continue
        flags = (*options, "-I", _tree.SOURCE / "include", "-fsyntax-only", "-x", language)
        code, text = _tree.run(compiler, *flags, *sources)
        compiled += len(sources)
        if code != 0:
            complaints.append(f"{compiler} {options[0]}: {text}")
_tree.finish(complaints, compiled, "compilations")
