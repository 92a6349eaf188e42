"""Holds the pages of docs/protocol and the tests together.

Each rule of the protocol must be named by at least one test, in a comment `/* Rules: P6.1, P6.14 */`, and each rule
that a test or the code in src names must exist. A retired number is never used again.
"""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
RULE = re.compile(r"\bP(\d+)\.(\d+)\b")
DEFINITION = re.compile(r"^- \*\*P(\d+)\.(\d+)\*\* ", re.MULTILINE)
SECTION = re.compile(r"^## (\d+)\. ", re.MULTILINE)
RETIRED = {(7, 34), (32, 34), (36, 1), (36, 25), (36, 26), (36, 27), *((36, number) for number in range(42, 47))}
TAG = re.compile(r"/\*[\s*]*Rules:(.*?)\*/", re.DOTALL)


def numbers(pattern, text):
    return [(int(section), int(number)) for section, number in pattern.findall(text)]


def name(rule):
    return "P%d.%d" % rule


def numbering_faults(page, rules):
    """Rules must be numbered 1, 2, 3 ... inside the section whose number they bear."""
    text, where = page.read_text(encoding="utf-8"), page.relative_to(ROOT)
    section, last = 0, 0
    for line in text.splitlines():
        if heading := SECTION.match(line):
            section, last = int(heading.group(1)), 0
        for rule in numbers(DEFINITION, line):
            while (section, last + 1) in RETIRED:
                last += 1
            if rule != (section, last + 1):
                yield f"{where}: {name(rule)} stands where {name((section, last + 1))} should"
            last = rule[1]
    for rule in sorted(set(numbers(RULE, text)) - set(rules)):
        yield f"{where}: refers to {name(rule)}, which does not exist"


def tags_of_tests():
    """Each rule that tests name, with the files that do."""
    named = {}
    for path in sorted((ROOT / "tests").rglob("*.c")):
        for tag in TAG.findall(path.read_text(encoding="utf-8")):
            for rule in numbers(RULE, tag):
                named.setdefault(rule, set()).add(path.relative_to(ROOT).as_posix())
    return named


def tag_faults(rules, named):
    for rule in sorted(set(named) - set(rules)):
        yield f"{', '.join(sorted(named[rule]))}: names {name(rule)}, which does not exist"
    for rule in sorted(set(rules) - set(named)):
        yield f"no test names {name(rule)}"


def citation_faults(rules):
    for path in sorted((ROOT / "src").rglob("*.[ch]")):
        for rule in sorted(set(numbers(RULE, path.read_text(encoding="utf-8"))) - set(rules)):
            yield f"{path.relative_to(ROOT)}: cites {name(rule)}, which does not exist"


def main():
    pages = sorted((ROOT / "docs" / "protocol").glob("*.md"))
    rules = [rule for page in pages for rule in numbers(DEFINITION, page.read_text(encoding="utf-8"))]
    if len(rules) < 100:
        print(f"docs/protocol: only {len(rules)} rules found: has its form changed?")
        return 1
    named = tags_of_tests()
    faults = [fault for page in pages for fault in numbering_faults(page, rules)]
    faults += [f"{name(rule)} is defined twice" for rule in sorted(set(rules)) if rules.count(rule) > 1]
    faults += [*tag_faults(rules, named), *citation_faults(rules)]
    for fault in faults:
        print(fault)
    print(f"{len(rules)} rules, {len(set(rules) & set(named))} of them with a test, {len(faults)} faults")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
