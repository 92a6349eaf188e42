"""The README's figures are those of the pages that measure them, rounded. Tables of figures name the version."""

import math
import re

import _tree

COMPARISON, PERFORMANCE = "docs/comparison.md", "docs/dev/performance.md"
KILLED = r"killed process after \| # s \| Serf and memberlist # s"
CRASHED = r"crashed machine after \| # s \| Serf and memberlist # s"
WINS = r"ahead under # of the \d+ faults, and Consul under #"
FAULTS = r"of the # faults"
UNCOUNTED = {"none", "restart", "restart-deploy"}
LEAD_POINTS = 2
FOCA_SIZES = 3

# The words in the README, the page, and the words there. Each # stands for a figure.
COUNTS = [
    (r"# simulated members\]", PERFORMANCE, r"was tested has # simulated members"),
    (r"# real agents", PERFORMANCE, r"cluster of real agents has #"),
    (r"compare # kinds of fault", COMPARISON, FAULTS),
    (r"with Consul under # of them, and more under #", COMPARISON, WINS),
]
ROUNDED = [
    (r"# MiB of memory", COMPARISON, r"resident memory, MiB \| #"),
    (r"an agent \| # MiB \| Serf # MiB", COMPARISON, r"resident memory, MiB \| # \| #"),
    (r"Consul # MiB", COMPARISON, r"memory of an agent \| \S+ MiB \| # MiB"),
    (r"Consul's clients lost # %", COMPARISON, r"`infra2-deploy` \|[^|]*\| 0.0 / 0.0 \| #"),
    (r"DNS after \| # s \| Consul # s", COMPARISON, r"answers after \| # s \| # s"),
    (r"new data after \| # ms \| memberlist # ms", COMPARISON, r"change of data, ms \| # \| #"),
    (r"with updates \| # \| foca #", PERFORMANCE, r"in each Ack \| # / #"),
    (r"with 1,000 members \| # \| foca #", PERFORMANCE, r"in each Ack (?:\|[^|]*){2}\| # / #"),
    (r"four new broadcasts \| # \| foca #", PERFORMANCE, r"replace queued ones \| # / #"),
    (r"known tiny broadcasts \| # \| foca #", PERFORMANCE, r"known broadcasts of 4 bytes \| # / #"),
]
# The words in the README, and those of two tables of the comparison. Of their times, selkie's longer one and the
# shorter one of the others count.
MEASURED_TWICE = [
    (KILLED, r"killed process, s \| # \| #", r"killed agent, s \| # \| #"),
    (CRASHED, r"crashed machine, s \| # \| #", r"machine has crashed, s \| # \| #"),
]
# The words in the README, and a part of the names of the faults whose worst result they give.
WORST_LOSSES = [
    (r"blocked, where selkie lost up to # %", "udp"),
    (r"short, where selkie lost up to # %", "pauses"),
]


def read(page):
    return " ".join((_tree.SOURCE / page).read_text().replace("**", "").split())


def find(pattern, page):
    match = re.search(pattern.replace("#", r"(\d+(?:[.,]\d+)*)"), read(page))
    return [float(figure.replace(",", "")) for figure in match.groups()] if match else []


def rounded(figures):
    """To whole numbers with at most two significant digits. A half rounds up, whereas round(2.5) is 2."""
    return [round(math.nextafter(figure, math.inf), min(0, 2 - len(str(int(figure))))) for figure in figures]


def read_faults():
    """For each fault with a winner, the percentages of both clients with selkie and with Consul."""
    rows = re.findall(r"\| `([\w-]+)` \|[^|]*\|([^|]*)\|([^|]*)\|", read(COMPARISON))
    return {name: [list(map(float, re.findall(r"[\d.]+", cell))) for cell in cells] for name, *cells in rows}


def read_foca_wins():
    """For each operation and each size of the cluster, whether foca needs fewer instructions."""
    section = read(PERFORMANCE).partition("### Beside foca")[2].replace(",", "")
    cells = [int(foca) < int(selkie) for selkie, foca in re.findall(r"(\d+) / (\d+)", section)]
    return [cells[first : first + FOCA_SIZES] for first in range(0, len(cells), FOCA_SIZES)]


def is_ahead(percentages, others):
    return any(round(other - own, 1) > LEAD_POINTS for own, other in zip(percentages, others))


def check(pattern, expected, page="README.md"):
    found = find(pattern, page)
    if not expected or found != expected:
        complaints.append(f"{pattern}: {page} has {found}, but its source gives {expected}")


complaints = []
for in_readme, page, in_page in COUNTS:
    check(in_readme, find(in_page, page))
for in_readme, page, in_page in ROUNDED:
    check(in_readme, rounded(find(in_page, page)))
for in_readme, *in_tables in MEASURED_TWICE:
    selkie_times, other_times = zip(*(find(in_table, COMPARISON) for in_table in in_tables), strict=True)
    check(in_readme, rounded([max(selkie_times), min(other_times)]))
check(r"# KB of flash", rounded(size / 1000 for size in find(r"\| plain build \| #", "docs/firmware.md")))

foca_wins = read_foca_wins()
among_ten = sum(row[0] for row in foca_wins)
check(r"for # of # operations", [among_ten, len(foca_wins)])
check(r"the other #, and for all # with 1,000", [len(foca_wins) - among_ten, sum(not row[-1] for row in foca_wins)])

faults = read_faults()
for in_readme, word in WORST_LOSSES:
    worst = max(max(selkie) for name, (selkie, _) in faults.items() if word in name)
    check(in_readme, rounded([worst]))
wins = sum(is_ahead(selkie, consul) for selkie, consul in faults.values())
losses = sum(is_ahead(consul, selkie) for selkie, consul in faults.values())
check(WINS, [wins, losses], COMPARISON)
if wins + losses != len(faults):
    complaints.append(f"{COMPARISON} has {len(faults)} faults with a winner, but {wins} wins and {losses} losses")
rows = re.findall(r"\| `([\w-]+)` \|", read("bench/README.md").partition("### Faults")[2].partition("###")[0])
check(FAULTS, [len(set(rows) - UNCOUNTED)], COMPARISON)

for page in COMPARISON, PERFORMANCE:
    paragraphs = (_tree.SOURCE / page).read_text().split("\n\n")
    for table, caption in zip(paragraphs, paragraphs[1:]):
        is_measured = table.startswith("|") and not table.startswith("| question |")
        if is_measured and not re.fullmatch(r"(?is)\*.*\bversion \d.*\*", caption):
            complaints.append(f"{page}: no version follows the table {table.splitlines()[0]}")
_tree.finish(complaints, len(COUNTS) + len(ROUNDED) + len(MEASURED_TWICE) + len(WORST_LOSSES), "figures")
