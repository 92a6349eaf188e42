"""The blocks of commands, settings and output in the manual, for the tests that run them.

Call `block`, `blocks`, `file` and `section` with literal arguments: tests/shape/long_blocks.py finds these calls, and
reports the blocks that no test reads."""

import functools
import pathlib
import re

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PAGES = [
    path.relative_to(SOURCE).as_posix()
    for pattern in ("README.md", "docs/*.md", "lab/docs/*.md", "contrib/nginx/README.md", "contrib/redis/README.md")
    for path in sorted(SOURCE.glob(pattern))
]


class Block(str):
    """Its text without indentation. `path` is the last file that the paragraph before it names, or None."""

    page = line = section = path = None

    @property
    def commands(self):
        """Its lines, without comments and empty lines, and with continued lines joined."""
        lines = re.sub(r"\\\n *", "", self).splitlines()
        return [line.split(" #")[0].strip() for line in lines if line]

    @property
    def chain(self):
        """Its commands without `&&`, for a test that runs them one by one and stops at a failure, as the block must."""
        *first, last = self.commands
        if not all(command.endswith(" &&") for command in first):
            raise AssertionError(f"{self.page}:{self.line}: the block goes on after a command has failed")
        return [*(command.removesuffix(" &&") for command in first), last]


@functools.cache
def parse(page):
    """Indented and fenced blocks, except those of C and Python, which have tests of their own."""
    text = (SOURCE / page).read_text()
    found, position, heading, paragraph, margin = [], 0, None, "", 0
    while position < len(text):
        fenced = re.compile(r"(?:<!--.*\n+)? *```(.*)\n((?:.*\n)*?) *```\n+").match(text, position)
        indented = re.compile(rf"(?: {{{margin + 4}}}.*\n+)+").match(text, position)
        match = fenced or indented or re.compile(r"(?:.+\n?)*\n*").match(text, position)
        if not fenced and not indented:
            paragraph = match[0]
            heading = paragraph.strip("# \n") if paragraph.startswith("#") else heading
            last_start = re.findall(r"^(?: *(?:\d+\.|-) +)", paragraph, re.M) or re.findall(r"^ *", paragraph)
            margin = len(last_start[-1])  # a block in a list is indented further
        elif not fenced or fenced[1] not in ("c", "python"):
            code = fenced[2] if fenced else re.sub(rf"(?m)^ {{{margin + 4}}}", "", match[0])
            block = Block(code.rstrip("\n") + "\n")
            block.page, block.line, block.section = page, text.count("\n", 0, position) + 1, heading
            block.path = [None, *re.findall(r"`(/[^` ]+)`", paragraph)][-1]
            found.append(block)
        position = match.end()
    return found


def select(page, is_wanted, description):
    found = [block for block in parse(page) if is_wanted(block)]
    if not found:
        raise AssertionError(f"{page} has no block {description}")
    return found


def blocks(page, start):
    """The blocks of a page that begin with this text."""
    return select(page, lambda block: block.startswith(start), f"that begins with {start!r}")


def block(page, start):
    """The first block of a page that begins with this text."""
    return blocks(page, start)[0]


def file(page, path):
    """What a page puts into a file."""
    return select(page, lambda block: block.path == path, f"for {path}")[0]


def section(page, heading):
    """The blocks between this heading and the next."""
    return select(page, lambda block: block.section == heading, f"under {heading!r}")


def key_passes():
    """The lines of the key file in each pass of docs/key-rotation.md, such as ["old", "new"]."""
    rows = re.findall(r"^\| \d \|([^|]*\|[^|]*)\|", (SOURCE / "docs/key-rotation.md").read_text(), re.M)
    return [re.findall(r"(old|new) key", row) for row in rows]
