"""Turns plain comments and docstrings into reStructuredText, and collects the entries of the reference."""

from __future__ import annotations

import dataclasses
import itertools
import re
import textwrap

ROW = re.compile(r"(\S.*?) {2,}(\S.*)")
SECTION = re.compile(r"-+ (.*?) -+")


@dataclasses.dataclass
class Item:
    """A public name."""

    kind: str
    name: str  # such as "struct selkie_host" or "selkie_host.send"
    signature: str
    note: str = ""  # the comment beside the declaration
    members: list[Entry] = dataclasses.field(default_factory=list)

    @property
    def anchor(self) -> str:
        return self.name.replace(" ", "-")


@dataclasses.dataclass
class Entry:
    """A comment, and the names that it describes."""

    text: str
    items: list[Item] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Reference:
    pages: dict[str, str] = dataclasses.field(default_factory=dict)
    targets: dict[str, tuple[str, str, str]] = dataclasses.field(default_factory=dict)  # name: kind, page, anchor
    errors: list[str] = dataclasses.field(default_factory=list)

    def render(self, page: str, entry: Entry) -> str:
        """Returns the markup of an entry, and makes its names the targets of links."""
        if section := SECTION.fullmatch(entry.text):
            return f".. rubric:: {section[1]}\n\n"
        if not entry.items:
            return prose(entry.text)
        has_one_note = len({item.note for item in entry.items}) == 1
        signatures = []
        body = prose(entry.text) + (prose(entry.items[0].note) if has_one_note else "")
        for item in entry.items:
            self.targets[item.name] = (item.kind, page, item.anchor)
            note = "" if has_one_note else item.note.replace("`", "")
            signatures.append(" @@ ".join([item.kind, item.anchor, item.signature, note]))
            body += "".join(self.render(page, member) for member in item.members)
        return ".. entry:: " + "\n           ".join(signatures) + "\n\n" + textwrap.indent(body, "   ")


def heading(title: str, underline: str = "=") -> str:
    return f"{title}\n{underline * len(title)}\n\n"


def toctree(pages: list[str]) -> str:
    return ".. toctree::\n   :hidden:\n\n" + "".join(f"   /{page}\n" for page in pages) + "\n"


def code(text: str, language: str) -> str:
    return f".. code-block:: {language}\n   :force:\n\n{textwrap.indent(text, '   ')}\n\n"


def inline(text: str) -> str:
    """Escapes everything but `code` and *terms*."""
    parts = re.split("`+", re.sub("::$", ":", " ".join(text.split())))
    parts[::2] = [re.sub(r"([\\*_|:.)-])", r"\\\1", part) for part in parts[::2]]
    parts[::2] = [re.sub(r"(?<= )\\\*(\w+)\\\*", r"*\1*\\ ", part) for part in parts[::2]]
    parts[1::2] = [f"\\ ``{part}``\\ " for part in parts[1::2]]
    return "".join(parts).removeprefix("\\ ").removesuffix("\\ ")


def table(block: str) -> str:
    """Two aligned columns become a table. Anything more complex keeps its layout."""
    rows = [ROW.fullmatch(re.sub(r"\n +", " ", row)) for row in re.split(r"\n(?=\S)", block)]
    cells = [(row[1], row[2]) for row in rows if row and "  " not in row[2]]
    if len(cells) < len(rows):
        return code(block, "text")
    lines = [f"   * - ``{term}``\n     - {inline(text)}\n" for term, text in cells]
    return ".. list-table::\n   :class: terms\n\n" + "".join(lines) + "\n"


def prose(text: str, language: str = "c") -> str:
    """Paragraphs, lists that begin with "- ", tables that are indented by 2, and code that is indented by 4."""
    text = re.sub(r"^:param (\w+): ", r"  \1  ", text, flags=re.M)  # the parameters of a docstring become a table
    result = ""
    for paragraph in filter(str.strip, text.split("\n\n")):
        paragraph, *bullets = re.split(r"(?:^|\n)- ", paragraph.strip("\n"))
        for is_indented, lines in itertools.groupby(paragraph.splitlines(), lambda line: line.startswith("  ")):
            block = "\n".join(lines)
            if all(line.startswith("    ") for line in block.splitlines()):
                result += code(textwrap.dedent(block), language if "(" in block else "text")
            elif is_indented or all(map(ROW.fullmatch, block.splitlines())):
                result += table(textwrap.dedent(block))
            else:
                result += inline(block) + "\n\n"
        result += "".join(f"- {inline(bullet)}\n" for bullet in bullets) + "\n"
    return result
