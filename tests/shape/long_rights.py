"""The table in src/node/credentials/rights.h names every file that checks a right, and no other."""

import re

import _tree

NODE = _tree.SOURCE / "src/node"

table = re.findall(r'X\((\w+), +"[^"]+", +\w+, +((?:"[^"]*"[\s\\]*)+)\)', (NODE / "credentials/rights.h").read_text())
texts = {
    path.relative_to(NODE).as_posix(): _tree.without_comments(path.read_text())
    for path in _tree.c_files("src/node")
    if path.stem != "rights"
}
complaints = []
for right, column in table:
    if right in ("ALL", "NONE"):  # nothing needs these
        continue
    listed = set(re.findall(r"[\w/]+\.[ch]", column))
    found = {name for name, text in texts.items() if re.search(rf"\bRIGHT_{right}\b", text)}
    complaints += [f"{name} checks RIGHT_{right}: add it to the table in rights.h" for name in sorted(found - listed)]
    complaints += [f"rights.h lists {name} for RIGHT_{right}, but it has no check" for name in sorted(listed - found)]
    if not found:
        complaints.append(f"nothing checks RIGHT_{right}")
complaints += [f"{name} checks a right by its text" for name, text in texts.items() if "selkie_rights_allow" in text]
_tree.finish(complaints, len(table), "rights")
