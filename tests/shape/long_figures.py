"""The figures that the README repeats are those of the pages that measure them. Tables of figures name the version."""

import re

import _tree

# The words in the README, the page, and the words there.
FIGURES = [
    (r"(\d,\d+) simulated members\]", "docs/dev/performance.md", r"was tested has (\S+) simulated members"),
    (r"(\d+) real agents", "docs/dev/performance.md", r"cluster of real agents has \[(\d+)"),
    (r"up to (\d+) % of the requests", "docs/comparison.md", r"`agent-pauses` falls from (\d+) %"),
    (r"(\d+) of (\d+) faults", "docs/comparison.md", r"under (\d+) of the (\d+) faults"),
    (r"DNS in \(mean\) \| (\S+) s \|[^|]*\| (\S+) s", "docs/comparison.md", r"answers after \| (\S+) s \| (\S+) s"),
]

# The words in the README, which gives flash in KB, and the row of docs/engine.md that gives it in bytes.
FLASH = [(r"(\d+) KB of flash", "plain build")]


def find(pattern, page):
    return set(re.findall(pattern, " ".join((_tree.SOURCE / page).read_text().split())))


complaints = []
for in_readme, page, in_page in FIGURES:
    repeated, measured = find(in_readme, "README.md"), find(in_page, page)
    if not measured or repeated != measured:
        complaints.append(f"{in_readme}: the README has {sorted(repeated)}, and {page} has {sorted(measured)}")
for in_readme, row in FLASH:
    (flash,) = find(rf"\| {row} \| ([\d,]+) \|", "docs/engine.md")
    if find(in_readme, "README.md") != {str(round(int(flash.replace(",", "")) / 1000))}:
        complaints.append(f"{in_readme}: the README does not have the {flash} bytes of docs/engine.md")

WITHOUT_MEASUREMENTS = ("| question |", "| limit | parts |", "| operation | what it does |")
paragraphs = (_tree.SOURCE / "docs/dev/performance.md").read_text().split("\n\n")
for table, caption in zip(paragraphs, paragraphs[1:]):
    is_measured = table.startswith("|") and not table.startswith(WITHOUT_MEASUREMENTS)
    if is_measured and not re.fullmatch(r"\*.* version \d.*\*", caption):
        complaints.append(f"docs/dev/performance.md: no version follows the table {table.splitlines()[0]}")
_tree.finish(complaints, len(FIGURES) + len(FLASH), "figures")
