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
    (r"member data in \| (\S+) ms \| (\S+) ms", "docs/comparison.md", r"change of data, ms \| (\S+) \| (\S+)"),
    (r"killed process in \| (\S+) s \| (\S+) s", "docs/comparison.md", r"killed process, s \| (\S+) \| (\S+)"),
    (r"the process \| (\S+) MiB \| (\S+) MiB", "docs/comparison.md", r"resident memory at rest, MiB \| (\S+) \| (\S+)"),
    (r"with 10 members \| (\S+) \| (\S+)", "docs/dev/performance.md", r"in each Ack \| (\S+) / (\S+)"),
    (r"with 1,000 members \| (\S+) \| (\S+)", "docs/dev/performance.md", r"in each Ack (?:\|[^|]*){2}\| (\S+) / (\S+)"),
]

# The words in the README, which gives a size in KB, and the row and column of docs/firmware.md that give it in bytes.
FLASH, FLASH_WITH_LTO, HEAP_WITH_32, STACK = 0, 1, 3, 6
SIZES = [
    (r"(\d+) KB of flash", "plain build", FLASH),
    (r"\| flash [^|]*\| (\S+) KB", "plain build", FLASH_WITH_LTO),
    (r"\| heap [^|]*\| (\S+) KB", "plain build", HEAP_WITH_32),
    (r"\| stack [^|]*\| (\S+) KB", "plain build", STACK),
    (r"\| flash [^|]*\|[^|]*\| (\S+) KB", "foca, in Rust", FLASH_WITH_LTO),
    (r"\| heap [^|]*\|[^|]*\| (\S+) KB", "foca, in Rust", HEAP_WITH_32),
    (r"\| stack [^|]*\|[^|]*\| (\S+) KB", "foca, in Rust", STACK),
]


def find(pattern, page):
    return set(re.findall(pattern, " ".join((_tree.SOURCE / page).read_text().split())))


complaints = []
for in_readme, page, in_page in FIGURES:
    repeated, measured = find(in_readme, "README.md"), find(in_page, page)
    if not measured or repeated != measured:
        complaints.append(f"{in_readme}: the README has {sorted(repeated)}, and {page} has {sorted(measured)}")
for in_readme, row, column in SIZES:
    (size,) = find(rf"\| {row} (?:\|[^|]*){{{column}}}\| ([\d,]+) \|", "docs/firmware.md")
    size_kb = int(size.replace(",", "")) / 1000
    if find(in_readme, "README.md") not in ({f"{size_kb:.0f}"}, {f"{size_kb:.1f}"}):
        complaints.append(f"{in_readme}: the README does not have the {size} bytes of docs/firmware.md")

WITHOUT_MEASUREMENTS = ("| question |", "| limit | parts |", "| operation | what it does |")
paragraphs = (_tree.SOURCE / "docs/dev/performance.md").read_text().split("\n\n")
for table, caption in zip(paragraphs, paragraphs[1:]):
    is_measured = table.startswith("|") and not table.startswith(WITHOUT_MEASUREMENTS)
    if is_measured and not re.fullmatch(r"\*.* version \d.*\*", caption):
        complaints.append(f"docs/dev/performance.md: no version follows the table {table.splitlines()[0]}")
_tree.finish(complaints, len(FIGURES) + len(SIZES), "figures")
