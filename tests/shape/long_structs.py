"""Structs that programs get from the library can be copied, so their size changes only with the SONAME. The sizes are
in structs.txt, for 64 bits."""

import os
import pathlib
import re
import tempfile

import _tree

HEADERS = sorted((_tree.SOURCE / "include/selkie").glob("*.h"))
SIZES = pathlib.Path(__file__).with_name("structs.txt")
FILLED = {"selkie_broadcasts"}  # only programs put one into selkie_options


def versioned_structs():
    """The body of each struct that starts with its size."""
    found = {}
    for header in HEADERS:
        text = _tree.without_comments(header.read_text())
        for name, body in re.findall(r"^struct (selkie_\w+) \{\n(.*?)^\};", text, re.M | re.S):
            if re.match(r"\s*size_t struct_size;", body):
                found[name] = body
    return found


def handed_out(structs):
    """Programs get what a function returns, what their own functions are called with, and all that is in it."""
    given = set()
    for header in HEADERS:
        text = _tree.without_comments(header.read_text())
        given |= set(re.findall(r"SELKIE_API const struct (\w+) \*", text))
        for parameters in re.findall(r"\(\*\w+\)\(([^;]*)\);", text):
            given |= set(re.findall(r"struct (\w+) \*", parameters))
    candidates = set(structs) - FILLED
    given &= candidates
    while True:
        inside = {name for outer in given for name in re.findall(r"^\s*(?:const )?struct (\w+) ", structs[outer], re.M)}
        if inside & candidates <= given:
            return sorted(given)
        given |= inside & candidates


def sizes_of(names):
    with tempfile.TemporaryDirectory() as work:
        source, program = pathlib.Path(work, "sizes.c"), pathlib.Path(work, "sizes")
        lines = [f'#include "selkie/{header.name}"\n' for header in HEADERS if header.name != "uv.h"]
        lines += ["#include <stdio.h>\nint main(void) {\n"]
        lines += [f'printf("{name} %zu\\n", sizeof(struct {name}));\n' for name in names]
        source.write_text("".join([*lines, "return 0;\n}\n"]))
        code, text = _tree.run("cc", "-I", _tree.SOURCE / "include", source, "-o", program)
        return _tree.run(program)[1].splitlines() if code == 0 else [text]


def declarations(*definitions):
    includes = [f"-include{header}" for header in HEADERS if header.name != "uv.h"]
    code, text = _tree.run("cc", "-E", "-P", "-I", _tree.SOURCE / "include", *definitions, *includes, "-xc", os.devnull)
    assert code == 0, text
    return text


structs = versioned_structs()
names = handed_out(structs)
now, before = sizes_of(names), SIZES.read_text().splitlines()
known = [line.split()[0] for line in before]
complaints = [f"structs.txt has `{line}`: a new field needs a new SONAME" for line in before if line not in now]
complaints += [f"add `{line}` to tests/shape/structs.txt" for line in now if line.split()[0] not in known]

# A program may have other definitions than its library. If they ever change a struct, such a pair must fail to link.
if declarations() != declarations("-DSELKIE_PLAIN", "-DSELKIE_IDENTITY_MAX=8"):
    complaints.append("SELKIE_PLAIN or SELKIE_IDENTITY_MAX changes a declaration in the public headers")

# A copy of a member starts as a copy of the struct, so a pointer that it does not redirect would dangle.
copying = (_tree.SOURCE / "src/node/members/member_copy.c").read_text()
complaints += [
    f"selkie_node_copy_member does not copy `{field}`"
    for field in re.findall(r"\*(\w+)[;,]", structs["selkie_node_member"])
    if f"copy->{field} = " not in copying
]
_tree.finish(complaints, len(names), "structs")
