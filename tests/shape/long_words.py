"""The tree stands alone: no path of the machine that it was written on is in it, and what it says of its own names is
true."""

import re

import _tree

FOREIGN = re.compile(r"/hom[e]/|/roo[t]/")


def text_of(path):
    try:
        return path.read_text()
    except UnicodeDecodeError:
        return ""


complaints = []
files = _tree.files()
for path in files:
    for number, line in enumerate(text_of(path).splitlines(), 1):
        if FOREIGN.search(line):
            complaints.append(f"{_tree.name_of(path)}:{number}: {line.strip()}")

# A page that names a function that does not exist is wrong. Names of files and build targets are names too.
code = [path for path in files if path.suffix in (".h", ".c", ".txt", ".cmake", ".in")]
known = set(re.findall(r"\bselkie_\w+", " ".join(text_of(path) for path in code)))
counters = "".join((_tree.SOURCE / "include/selkie" / name).read_text() for name in ("stats.h", "node_stats.h"))
known |= {f"selkie_{name}{end}" for name in re.findall(r"^ +X\((\w+), ", counters, re.M) for end in ("", "_total")}
metrics = text_of(_tree.SOURCE / "packaging/man/stats.mdoc")  # a test of the agent compares this list with /metrics
known |= set(re.findall(r"^\.It Cm (selkie_\w+)", metrics, re.M))
for path in files:
    if path.suffix == ".md" and path.name != "CHANGELOG.md":  # the changelog also has removed names
        for name in sorted(set(re.findall(r"\bselkie_[a-z0-9_]*[a-z0-9]", text_of(path)))):
            if name not in known and name + "_" not in known:
                complaints.append(f"{_tree.name_of(path)}: there is no {name}")
_tree.finish(complaints, len(files), "files")
