"""The manual lists exactly the differences from Consul that the comparisons of histories tolerate."""

import re
import runpy

import _tree

table = runpy.run_path(_tree.SOURCE / "tests/consul/_tolerated.py")["TABLE"]
rows = {f"| {name} | {consul} | {selkie} |" for name, (consul, selkie) in table.items()}
page = (_tree.SOURCE / "docs/protocol/consul.md").read_text()
section = page.split("## Differences over time\n")[1].split("\n## ")[0]
documented = set(re.findall(r"^\|.*", section, re.M)[2:])
tests = "".join(path.read_text() for path in (_tree.SOURCE / "tests/consul").glob("*.py"))
used = set(re.findall(r'\btolerated\("(.*?)"\)', tests))

complaints = [f"protocol/consul.md lacks the row {row}" for row in rows - documented]
complaints += [f"_tolerated.py lacks the row {row}" for row in documented - rows]
complaints += [f"_tolerated.py lacks a row for {name!r}" for name in used - table.keys()]
complaints += [f"no comparison needs the row {name!r}" for name in table.keys() - used]
_tree.finish(complaints, len(table), "differences")
