"""What a compiled program has taken from the headers: offsets and sizes of fields, constants, names of functions."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

ALLOCATED_BY_LIBRARY = {"selkie_news", "selkie_members"}  # so they can grow, although they have no struct_size
PRINTER = r"""#include <stdio.h>
static const struct { const char *name; long long value; } rows[] = {ROWS};
int main(void) {
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        printf("%s = %lld\n", rows[i].name, rows[i].value);
}
"""


def includes(headers: pathlib.Path) -> str:
    return "".join(f'#include "selkie/{path.name}"\n' for path in sorted(headers.glob("selkie/*.h")))


def preprocessed(headers: pathlib.Path) -> str:
    command = [os.environ.get("SELKIE_CC", "cc"), "-E", "-P", "-I", str(headers), "-x", "c", "-"]
    return subprocess.run(command, input=includes(headers), stdout=subprocess.PIPE, text=True, check=True).stdout


def functions(headers: pathlib.Path) -> set[str]:
    return set(re.findall(r'visibility\("default"\)\)\)[^;]*?\b(selkie_\w+)\(', preprocessed(headers)))


def names(headers: pathlib.Path, header: str) -> set[str]:
    """The functions, types, constants and macros that a program gets by including one header."""
    command = [os.environ.get("SELKIE_CC", "cc"), "-E", "-P", "-dD", "-I", str(headers), f"{headers}/selkie/{header}"]
    text = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    return {name for name in re.findall(r"\b(?:selkie|SELKIE)_\w+", text) if not name.endswith("_H")}


def fields(body: str) -> Iterator[str]:
    for declaration in body.split(";")[:-1]:
        pointer_to_function = re.search(r"\(\*(\w+)\)", declaration)
        if pointer_to_function:
            yield pointer_to_function[1]
        else:
            yield from re.findall(r"(\w+)\s*(?:,|$)", re.sub(r"\[.*?\]", "", declaration.strip()))


def expressions(text: str) -> Iterator[str]:
    for name, body in re.findall(r"struct (selkie_\w+) \{([^{}]*)\}", text):
        can_grow = name in ALLOCATED_BY_LIBRARY or ("struct_size" in body and "reserved_" not in body)
        if not can_grow:
            yield f"sizeof(struct {name})"
        for field in fields(body):
            if not field.startswith("reserved_"):
                yield f"offsetof(struct {name}, {field})"
                yield f"sizeof ((struct {name} *)0)->{field}"
    for body in re.findall(r"enum selkie_\w+ \{([^{}]*)\}", text):
        yield from (name for name in re.findall(r"\bSELKIE_\w+", body) if not name.endswith("_COUNT"))


def program(headers: pathlib.Path) -> str:
    """A C program that prints the layout of all that these headers declare, with the headers that it is built with."""
    rows = "".join(f'{{"{value}", (long long)({value})}},\n' for value in expressions(preprocessed(headers)))
    return includes(headers) + PRINTER.replace("ROWS", rows)
