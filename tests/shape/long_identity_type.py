"""SELKIE_IDENTITY_TYPE compiles only for a struct that the engine can compare and send as it is, in C and in C++."""

import pathlib
import shutil
import tempfile

import _tree

ACCEPTED = ["uint8_t port[2], generation[8]; char role;", "char name[7], port, generation[1];"]
REFUSED = [
    "uint8_t port[2]; uint64_t generation;",  # a native number loses at its 256th step
    "uint8_t port[2]; uint16_t generation[2];",
    "uint8_t port[2], generation;",
    "uint8_t port[2], generation[4]; uint16_t role;",  # the engine's tables do not align identities
    "uint16_t port; uint8_t generation[3];",  # padding would reach the wire
    "uint8_t port[2], role, generation[4];",
    "uint8_t generation[4], port[2];",
]
COMPILERS = [("cc", "-xc", "-std=c11"), ("c++", "-xc++", "-std=c++17")]


def compiles(compiler, fields):
    with tempfile.TemporaryDirectory() as folder:
        source = pathlib.Path(folder, "type.c")
        source.write_text(f"""#include "selkie/selkie.h"
            struct id {{ {fields} }};
            struct selkie_identity_type type = SELKIE_IDENTITY_TYPE(struct id, port, generation);""")
        warnings = ["-Wall", "-Wextra", "-Wpedantic", "-Wconversion", "-Werror"] if fields in ACCEPTED else []
        return _tree.run(*compiler, *warnings, "-fsyntax-only", "-I", _tree.SOURCE / "include", source)[0] == 0


complaints = [
    f"{compiler[0]} {'refuses' if fields in ACCEPTED else 'accepts'} `{fields}`"
    for compiler in COMPILERS
    if shutil.which(compiler[0])
    for fields in ACCEPTED + REFUSED
    if compiles(compiler, fields) != (fields in ACCEPTED)
]
_tree.finish(complaints, len(ACCEPTED + REFUSED), "structs")
