"""The product links its lists with base/list.h. The table in docs/dev/architecture.md names the exceptions,
and its section names each search tree."""

import re

import _tree

STRUCT = re.compile(r"^struct (\w+) \{$(.*?)^\};", re.M | re.S)

page = (_tree.SOURCE / "docs/dev/architecture.md").read_text()
section = page.partition("\n## Containers\n")[2].partition("\n## ")[0]
exceptions = ("src/base/", *re.findall(r"^\| `(\S+)` \|", section, re.M))
complaints = [f"the exception {name} does not exist" for name in exceptions if not (_tree.SOURCE / name).exists()]
sources = _tree.c_files("src", "agent", "commands")
files = [path for path in sources if not _tree.name_of(path).startswith(exceptions)]
for path in files:
    for name, fields in STRUCT.findall(_tree.without_comments(path.read_text())):
        if re.search(rf"\b(selkie_)?{name} \*[^;()]*(?<=\*)(next|prev)", fields):
            complaints.append(f"{_tree.name_of(path)}: struct {name} is linked by hand; use base/list.h")
for path in sources:
    name = _tree.name_of(path)
    if re.search(r"\b(tsearch|treap_\w+)\(", path.read_text()) and f"`{name[:-1]}" not in section:
        complaints.append(f"{name} has a search tree that docs/dev/architecture.md does not name")
_tree.finish(complaints, len(files), "files")
