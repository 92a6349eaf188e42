"""Links in the pages lead to files and headings that exist, and the indexes of docs and tests are complete."""

import re

import _tree

LINK = re.compile(r"\]\(([^)\s]+)\)")
HEADING = re.compile(r"^#+ (.*)$", re.M)


def prose(text):
    """The page without its code, which may have brackets and # of its own."""
    text = re.sub(r"^```.*?^```$", "", text, flags=re.M | re.S)
    return re.sub(r"^    .*$", "", text, flags=re.M)


def anchors(text):
    """The anchors that forges make of headings."""
    found, seen = set(), {}
    for heading in HEADING.findall(prose(text)):
        name = re.sub(r"[^\w\- ]", "", re.sub(r"\]\([^)]*\)", "", heading).lower()).replace(" ", "-")
        count = seen.get(name, 0)
        seen[name] = count + 1
        found.add(f"{name}-{count}" if count else name)
    return found


def complaint(page, link):
    path, _, anchor = link.partition("#")
    target = (page.parent / path).resolve() if path else page
    if not target.exists():
        return f"{link}: there is no such file"
    if anchor and target.suffix == ".md" and anchor not in anchors(target.read_text()):
        return f"{link}: there is no such heading"
    return None


def missing_from_indexes():
    docs, tests = _tree.SOURCE / "docs", _tree.SOURCE / "tests"
    linked = LINK.findall((docs / "README.md").read_text())
    for page in sorted([*docs.glob("*.md"), *docs.glob("dev/*.md")]):
        name = page.relative_to(docs).as_posix()
        if name != "README.md" and name not in linked:
            yield f"docs/README.md does not list {name}"
    index = (tests / "README.md").read_text()
    directories = {path.parent.name for path in _tree.files() if path.parent.parent == tests}
    for name in sorted(directories):
        if f"`{name}/`" not in index:
            yield f"tests/README.md does not list {name}/"


complaints = list(missing_from_indexes())
links = 0
pages = [path for path in _tree.files() if path.suffix == ".md" or path.name == "openapi.yaml"]
for page in pages:
    text = prose(page.read_text()) if page.suffix == ".md" else page.read_text()  # YAML indents its prose
    text = re.sub(r"`[^`\n]*`", "", text)
    for link in LINK.findall(text):
        if "://" in link or link.startswith("mailto:"):
            continue
        links += 1
        found = complaint(page, link)
        if found:
            complaints.append(f"{_tree.name_of(page)}: {found}")
print(f"{links} links")
_tree.finish(complaints, len(pages), "pages")
