"""Arrows run one way: each folder includes only what it stands on, by its full name ("engine/members.h")."""

import re

import _tree

PUBLIC = {"selkie"}
FREESTANDING = {"stddef.h", "stdint.h", "stdbool.h", "limits.h"}

# What `selkie sim` builds on.
SCENARIO = PUBLIC | {"cli", "lab/chart", "lab/scenario"}
RESULT = SCENARIO | {"lab/result"}

# folder or file: the folders that it may include from, and the headers of the system (None: any). "command" is that
# folder with all below it, "command/" the folder alone.
MAY = {
    "include/selkie": (PUBLIC, FREESTANDING),
    "src/base": ({"base"} | PUBLIC, FREESTANDING),
    "src/engine": ({"engine", "base"} | PUBLIC, FREESTANDING),
    "src/codec": ({"codec", "base"} | PUBLIC, FREESTANDING),
    "src/platform": ({"platform"} | PUBLIC, None),
    "src/parts": ({"platform", "base"} | PUBLIC, None),
    "src/node": ({"node", "base"} | PUBLIC, None),
    "src/uv": ({"uv", "platform", "base"} | PUBLIC, None),
    "src/thread": ({"thread", "platform", "base"} | PUBLIC, None),
    "src/sim": ({"sim/", "base"} | PUBLIC, None),
    "src/sim_node": ({"sim_node", "base"} | PUBLIC, None),
    "src/sim/checks": ({"sim/", "sim/checks", "base"} | PUBLIC, None),
    "src/sim/conform": ({"sim/", "sim/conform", "base"} | PUBLIC, None),
    "src/cli": ({"cli", "base"} | PUBLIC, None),
    "agent": ({"cli", "agent", "base"} | PUBLIC, None),
    "commands": ({"cli", "agent", "commands", "base"} | PUBLIC, None),
    "lab": ({"cli", "lab"} | PUBLIC, None),
    "lab/chart": ({"cli", "lab/chart"}, None),
    "lab/scenario": (SCENARIO, None),
    "lab/result": (RESULT, None),
    "lab/run": (RESULT | {"lab/run"}, None),
    "lab/page": (RESULT | {"lab/page"}, None),
    "examples": (PUBLIC, None),
    "contrib": (PUBLIC, None),
    "fuzz": (
        PUBLIC | {"fuzz", "base", "engine", "node", "uv", "cli", "agent", "commands", "tests/agent", "tests/common"},
        None,
    ),
    "bench": (PUBLIC | {"bench", "common"}, None),
    "bench/query.c": (PUBLIC | {"node"}, None),
    "bench/api.c": (PUBLIC | {"bench", "agent", "common"}, None),
    "bench/rotation.c": ({"bench", "catalog"}, None),
    "tests/base": ({"base", "common"} | PUBLIC, None),
    "tests/engine": ({"engine", "base", "common"} | PUBLIC, None),
    "tests/codec": ({"codec", "base", "common"} | PUBLIC, None),
    "tests/parts": ({"parts", "common"} | PUBLIC, None),
    "tests/node": ({"node", "common", "base"} | PUBLIC, None),
    "tests/unequal_swarm": ({"swarm", "common"} | PUBLIC, None),
    "tests/node_swarm": ({"node_swarm", "node", "swarm", "common"} | PUBLIC, None),
    "tests/discovery_swarm": ({"node_swarm", "agent", "common"} | PUBLIC, None),
    "tests/network": ({"node"} | PUBLIC, None),
    "tests/uv": ({"uv", "common", "base"} | PUBLIC, None),
    "tests/thread": ({"thread", "platform", "base", "common"} | PUBLIC, None),
    "tests/sim": ({"sim", "common"} | PUBLIC, None),
    "tests/sim_node": ({"swarm", "common"} | PUBLIC, None),  # for the random numbers of the swarms
    "tests/cli": ({"cli", "common"} | PUBLIC, None),
    "tests/agent": ({"cli", "agent", "common", "base"} | PUBLIC, None),
    "tests/jobs": ({"cli", "agent", "common", "base", "swarm", "jobs"} | PUBLIC, None),
    "tests/catalog": ({"cli", "agent", "common", "base"} | PUBLIC, None),
    "tests/lab": ({"cli", "lab", "common"} | PUBLIC, None),
    "tests/model": ({"model", "common"} | PUBLIC, None),
    "bench/firmware": (PUBLIC | {"bench"}, FREESTANDING | {"stdio.h", "string.h"}),  # of tests/firmware/libc
    "tests/cluster/test_foca_bump.c": ({"common", "examples"} | PUBLIC, None),
    "tests/cluster/test_foca_identity.c": ({"common", "examples"} | PUBLIC, None),
    "tests/codec/test_foca_example.c": ({"codec", "common", "examples"} | PUBLIC, None),
    "tests/plain/test_first_program.c": ({"common", "examples"} | PUBLIC, None),
    "tests/firmware": (PUBLIC, FREESTANDING | {"stdarg.h", "stdio.h", "stdlib.h", "string.h"}),  # see its libc/
    "tests/common": (PUBLIC, None),
}

# All other folders of tests are users; what several of them and the benchmarks need is in tests/common. A folder below
# one that is listed follows its rules.
USERS = (PUBLIC | {"common"}, None)

# These folders are installed, or are compiled with the installed headers.
INSTALLED_ONLY = ("include/selkie", "tests/upgrade/program", "examples")

# The doors through which a folder sees more of the system than others of its kind.
DOORS = {
    "src/base/allocator.h": {"stdlib.h"},
    "src/base/memory.h": {"string.h"},
    "include/selkie/inet.h": {"sys/socket.h"},
    "include/selkie/sim.h": {"stdio.h"},
    "include/selkie/uv.h": {"uv.h"},
}


def rules_of(name):
    while name not in MAY and "/" in name:
        name = name.rpartition("/")[0]
    return MAY.get(name, USERS if name == "tests" else None)


def is_below(folder, layer):
    return folder + "/" == layer if layer.endswith("/") else (folder + "/").startswith(layer + "/")


def complain(path, line, include, quoted):
    folder = _tree.name_of(path.parent)
    rules = rules_of(_tree.name_of(path))
    if rules is None:
        return f"nobody said what {folder} may include"
    layers, system = rules
    first = include.split("/")[0]
    if ".." in include.split("/"):
        return "reaches out of its folder"
    if include.startswith("selkie/private/") and folder in INSTALLED_ONLY:
        return "is not installed"
    if not quoted and first not in PUBLIC:
        allowed = system is None or include in system or include in DOORS.get(_tree.name_of(path), ())
        return None if allowed else "is not a header of the freestanding language"
    if "/" not in include and folder.startswith(("tests/", "examples", "bench/")) and (path.parent / include).exists():
        return None
    if include == "selkie.h" and folder.endswith(("examples", "/firmware")):  # the amalgamation
        return None
    if not any(is_below(include.rpartition("/")[0], layer) for layer in layers):
        return f"is not below {folder}"
    return None


complaints = []
files = _tree.c_files("include", "src", "agent", "commands", "lab", "examples", "contrib", "fuzz", "bench", "tests")
for path in files:
    for number, line in enumerate(path.read_text().splitlines(), 1):
        match = re.match(r'\s*#\s*include\s+([<"])([^>"]+)[>"]', line)
        if match:
            complaint = complain(path, line, match.group(2), match.group(1) == '"')
            if complaint:
                complaints.append(f"{_tree.name_of(path)}:{number}: {match.group(2)} {complaint}")
_tree.finish(complaints, len(files), "files' includes")
