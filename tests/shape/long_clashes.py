"""No two layers define one name. Without objcopy, as on macOS, the hidden names of the static libraries stay global:
a linker then refuses the program, or calls the wrong function."""

import collections
import sys

import _tree

LAYERS = "base engine codec parts sim node sim_node uv thread cli".split()
PROGRAMS = ["agent", "commands", "lab"]  # each links the layers, but not the other


def defined_names(directory):
    """Returns the global functions and variables of the objects in a directory."""
    objects = sorted(directory.rglob("*.o"))
    if not objects:
        return set()
    code, text = _tree.run("nm", "-P", "-g", "--defined-only", *objects)
    if code != 0:
        sys.exit(f"nm {directory}: {text}")
    rows = [line.split() for line in text.splitlines()]
    return {row[0] for row in rows if len(row) > 2 and row[1] in "TDBR" and not row[0].startswith("_")}


owners = collections.defaultdict(list)
for layer in LAYERS:
    for name in defined_names(_tree.BUILD / "src" / "CMakeFiles" / f"selkie_{layer}.dir"):
        owners[name].append(layer)
if not owners:
    sys.exit(f"{_tree.BUILD} has no objects")
complaints = [f"{name} is in {' and '.join(layers)}" for name, layers in sorted(owners.items()) if len(layers) > 1]
for program in PROGRAMS:
    for name in sorted(defined_names(_tree.BUILD / program) & owners.keys()):
        complaints.append(f"{name} is in {program} and {owners[name][0]}")
_tree.finish(complaints, len(owners), "names")
