"""The figures that the README repeats are those of the pages that measure them."""

import re

import _tree

# The words in the README, the page, and the words there.
FIGURES = [
    (r"(\d+) KB of code on a Cortex-M4", "docs/engine.md", r"\| Cortex-M4 \| (\d+) KB"),
    (r"(\d+) KB of memory for 32 members", "docs/engine.md", r"\| Cortex-M4 \|[^|]*\|[^|]*\| (\d+) KB"),
    (r"after a pause of (\d+) s", "docs/dev/performance.md", r"after a pause of (\d+) s"),
    (r"crashed machine in \|[^|]*\|[^|]*\| (\d+) s", "docs/comparison.md", r"left the answers after \|[^|]*\| (\d+)\."),
]


def find(pattern, page):
    return set(re.findall(pattern, " ".join((_tree.SOURCE / page).read_text().split())))


complaints = []
for in_readme, page, in_page in FIGURES:
    repeated, measured = find(in_readme, "README.md"), find(in_page, page)
    if not measured or repeated != measured:
        complaints.append(f"{in_readme}: the README has {sorted(repeated)}, and {page} has {sorted(measured)}")
_tree.finish(complaints, len(FIGURES), "figures")
