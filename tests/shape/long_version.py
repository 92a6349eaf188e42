"""The version of the headers is also that of the changelogs, and of the package with the shared libraries. The build,
pkg-config and Python read it from there."""

import re

import _tree


def found(path, pattern):
    match = re.search(pattern, (_tree.SOURCE / path).read_text(), re.M)
    return match.group(1) if match else None


header = (_tree.SOURCE / "include/selkie/basics.h").read_text()
numbers = re.findall(r"^#define SELKIE_VERSION_\w+ (\d+)$", header, re.M)
version = ".".join(numbers)
soname = ".".join(numbers[:2] if numbers[0] == "0" else numbers[:1])
told = [
    ("CHANGELOG.md", r"^## ([\d.]+)", version),
    ("debian/changelog", r"\A\w+ \(([\d.]+)\)", version),
    ("debian/control", r"^Package: libselkie([\d.]+)$", soname),
    ("debian/control", r"^Depends: libselkie([\d.]+) ", soname),
]
complaints = [
    f"{path}: {found(path, pattern)} instead of {wanted}"
    for path, pattern, wanted in told
    if found(path, pattern) != wanted
]
for kind in ("install", "lintian-overrides"):
    if not (_tree.SOURCE / f"debian/libselkie{soname}.{kind}").exists():
        complaints.append(f"debian/ has no libselkie{soname}.{kind}")
_tree.finish(complaints, len(told), "places")
