"""The C reference, from the plain comments of the public headers.

A comment describes the declarations that follow it, up to the next empty line or comment. A comment beside a
declaration describes only that declaration. A field may instead be named in another comment of its header."""

from __future__ import annotations

import pathlib
import re
import subprocess
import textwrap
from collections.abc import Iterator

from markup import SECTION, Entry, Item, Reference, heading, inline, prose, toctree

CONCEPTS = {
    "Running a member": {"thread": "In a thread", "uv": "On a libuv loop", "node": "The node"},
    "Features of a member": {
        "credential": "Credentials",
        "node_errors": "Errors",
        "life_cycle": "Life cycle",
        "messages": "Messages",
        "requests": "Requests",
        "owners": "Key ownership",
        "election": "Elections",
        "services": "Services",
        "kv": "Key-value store",
        "propagation": "Propagation latency",
        "node_members": "Members and their changes",
        "node_stats": "Counters of a node",
    },
    "Utilities": {"basics": "Basics", "inet": "Addresses and sockets", "key_file": "Key files", "file": "Files"},
    "Simulation": {"sim_node": "Simulated nodes", "sim": "The simulator"},
    "The protocol engine": {
        "selkie": "The engine",
        "config": "Configuration of an engine",
        "data_hooks": "Signed member data",
        "queue": "Output queue",
        "schedule": "Timers and clocks",
        "codec": "Codecs",
        "bytes": "Readers and writers",
        "stats": "Counters of an engine",
    },
}
ATTRIBUTES = {"SELKIE_API", "SELKIE_CHECK"}  # for the compiler, and not for programs
PLAIN_FIELDS = {  # they mean the same everywhere
    "struct_size": "the size of this struct. In a struct that you fill, set it to `sizeof`, or use SELKIE_INIT",
    "ctx": "passed to your functions",
    "opaque": "private",
}
COMMENT = r"/\*(?:[^*]|\*(?!/))*\*/"


def active_lines(text: str) -> Iterator[str]:
    """The lines that the preprocessor keeps if no macro is defined."""
    active = [True]
    for line in text.replace("\\\n", "").splitlines(keepends=True):
        if line.startswith("#if"):
            active.append(line.startswith(("#ifndef", "#if !")))
        elif line.startswith("#else"):
            active[-1] = not active[-1]
        elif line.startswith("#endif"):
            active.pop()
        elif all(active) and not re.match(r"#include|#undef|#define SELKIE_\w+_H$", line):
            yield line


def expand_lists(text: str) -> str:
    """Replaces each use of an X macro by its enumerators or fields, with their texts as comments."""
    lists = "".join(re.findall(r"^#define \w+\(X\b.*\n", text, re.M))

    def expand(match: re.Match[str]) -> str:
        template = re.findall(r"^#define SELKIE_X\((.*?)\) (.*)", text[: match.start()], re.M)[-1]
        note = "class_: text" if "class_" in template[0] else "text"
        source = f"{lists}#define SELKIE_X({template[0]}) {template[1]} @{note}@\n{match[0]}"
        expanded = subprocess.check_output(["cc", "-E", "-P", "-"], input=source, text=True)
        return re.sub(r"@(.*?)@", r"/* \1 */\n", expanded.replace('"', "")).strip()

    text = re.sub(r"^ +\w+\(SELKIE_X\)$", expand, text, flags=re.M)
    text = re.sub(r"^(#define \w+\(X\).*\n)\n(?=enum|struct)", r"\1", text, flags=re.M)  # they share a comment
    return re.sub(r"^#define SELKIE_(X|ONE_MORE)\(.*\n", "", text, flags=re.M)


def name_chapters(text: str, header: str, texts: dict[str, str]) -> str:
    """Replaces the numbers of chapters by their titles, because a page does not show all chapters of a header."""

    def replace(match: re.Match[str]) -> str:
        titles = dict(re.findall(r"/\* -+ (\d+) (\w+)", texts[match[1] or header]))
        return re.sub(r"\d+", lambda number: f'"{titles[number[0]]}"', match[0])

    text = re.sub(r"\bchapters? \d+(?: and \d+)?(?: of (?:selkie/)?(\w+)\.h)?", replace, text)
    text = re.sub(r"^ \* Chapters: .*?( \*/)?$", lambda match: match[1] or " *", text, flags=re.M)
    return re.sub(r"(/\* -+ )\d+ ", r"\1", text)


def comment_text(comment: str) -> str:
    return re.sub(r"\n *\* ?", "\n", comment[2:-2]).strip()


def split(text: str, end: str) -> Iterator[tuple[str, list[tuple[str, str]]]]:
    """Yields each comment with its declarations, and with the comments beside them. `end` ends a declaration."""
    declaration = rf"#(?:(?!/\*).)*|(?:\{{(?:{COMMENT}|[^}}])*\}}|(?!/\*)[^{end}{{])+{end}?"
    token = re.compile(rf"(\s*)(?:({COMMENT})|(?=\S)({declaration}) *({COMMENT})?)")
    comment = ""
    declarations: list[tuple[str, str]] = []
    for space, leading, source, beside in token.findall(re.sub(r"\s+$", "", text)):
        if leading or "\n\n" in space or not comment:
            if comment or declarations:
                yield comment, declarations
            comment, declarations = comment_text(leading), []
        if source:
            declarations.append((source.strip().removesuffix(end), " ".join(comment_text(beside).split())))
    yield comment, declarations


def signature_of(source: str) -> str:
    return " ".join(re.sub(r"^SELKIE_API |\sSELKIE_CHECK$", "", source).split())


def declared_name(source: str) -> str:
    """The name of a function, function pointer, field, variable or enumerator."""
    match = re.match(r"[^(]*\(\*(\w+)\)\(|.*?(\w+) *(?:[(\[=]|$)", source, re.S)
    assert match, source
    return match[1] or match[2]


def members_of(owner: str, body: str, is_enum: bool) -> list[Entry]:
    entries = []
    for comment, declarations in split(body, "," if is_enum else ";"):
        items = []
        for source, note in declarations:
            source = signature_of(source)
            if note.startswith("private"):
                continue
            if is_enum:
                items.append(Item("enumerator", declared_name(source), source, note))
            else:
                first, *others = [source] if "(" in source else source.split(", ")
                base_type = first[: first.rindex(declared_name(first))].rstrip("* ")
                for field in [first, *(f"{base_type} {other}" for other in others)]:
                    name = declared_name(field)
                    items.append(Item("field", f"{owner}.{name}", field, note or PLAIN_FIELDS.get(name, "")))
        if items:
            entries.append(Entry(comment, items))
    return entries


def item_of(source: str, note: str, header: str) -> Item:
    if macro := re.fullmatch(r"#define (\w+)(\(.*?\))? *(.*)", source):
        name, parameters, value = macro.groups("")
        wrapped = re.search(rf"^SELKIE_API ([^;(]*\b{name})_\(([^;]*)\)[^;]*;", header, re.M)
        if wrapped:  # the macro only adds the size of a struct
            kept = [one for one in wrapped[2].split(",") if declared_name(one) in re.findall(r"\w+", parameters)]
            return Item("function", name, signature_of(f"{wrapped[1]}({','.join(kept)})"), note)
        return Item("macro", name, f"#define {name}{parameters or ' ' + value}", note)
    if compound := re.fullmatch(r"(struct|enum) (\w+) \{(.*)\}", source, re.S):
        kind, name, body = compound.groups()
        return Item(kind, f"{kind} {name}", f"{kind} {name}", note, members_of(name, body, kind == "enum"))
    signature = signature_of(source)
    name = declared_name(signature)
    if re.fullmatch(r"(typedef )?struct \w+( \w+)?", signature):
        return Item("opaque type", name, signature, note)
    if signature.startswith("typedef"):
        return Item("type", name, signature, note)
    return Item("function" if "(" in signature else "variable", name, signature, note)


class Headers:
    def __init__(self, directory: pathlib.Path) -> None:
        paths = sorted(directory.glob("*.h"))
        texts = {path.stem: expand_lists("".join(active_lines(path.read_text()))) for path in paths}
        self.texts = {header: name_chapters(text, header, texts) for header, text in texts.items()}
        self.all = "".join(self.texts.values())

    def is_listed(self, item: Item, header: str) -> bool:
        """Several headers may declare an opaque type. It belongs to the header of its constructor."""
        if item.kind != "opaque type":
            return not item.name.endswith("_") and item.name not in ATTRIBUTES
        if f"struct {item.name} {{" in self.all:
            return False
        constructor = f" {item.name}_new("
        return constructor in self.texts[header] or constructor not in self.all

    def node_function(self, item: Item) -> str:
        """The function that a function of selkie/thread.h wraps, or "". They have the same name, and the same result
        unless the wrapper returns an error code."""
        if item.kind != "function" or not item.name.startswith("selkie_thread_"):
            return ""
        name = item.name.replace("selkie_thread_", "selkie_node_")
        result = item.signature.partition(item.name)[0]
        pattern = "[^;(]*" if result == "int " else re.escape(result)
        is_declared = re.search(rf"SELKIE_API {pattern}{name}_?\(", self.all)
        return name if is_declared else ""

    def entries(self, header: str) -> Iterator[Entry]:
        text = self.texts[header]
        for comment, declarations in split(text, ";"):
            items = [item_of(source, note, text) for source, note in declarations]
            items = [item for item in items if self.is_listed(item, header)]
            for item in items:
                wrapped = self.node_function(item)
                if wrapped and wrapped not in comment:
                    item.note = item.note or f"See {wrapped}."
                if item.kind == "opaque type" and not comment:
                    item.note = item.note or "An opaque handle."
            if items or not declarations:
                yield Entry(comment, items)


def undocumented(entry: Entry, comments: str) -> Iterator[str]:
    for item in entry.items:
        if not entry.text and not item.note:
            if item.kind == "field":
                stem = item.name.partition(".")[2].removesuffix("_size")  # the size of `payload` needs no words
                if not re.search(rf"\b{stem}\b", comments):
                    yield item.name
            elif item.kind != "enumerator":  # the comment of its enum describes it
                yield item.name
        for member in item.members:
            yield from undocumented(member, comments)


def add_header(reference: Reference, headers: Headers, header: str, title: str) -> str:
    """Adds the page of a header, and returns its first sentence."""
    page = f"reference/c/{header}"
    reference.targets[f"selkie/{header}.h"] = ("header", page, "")
    introduction, *entries = headers.entries(header)
    comments = " ".join(re.findall(COMMENT, headers.texts[header]))
    text = heading(f"{title} ({header}.h)") + prose(f"    #include <selkie/{header}.h>\n\n{introduction.text}")
    for entry in entries:
        if section := SECTION.fullmatch(entry.text):
            text += heading(section[1], "-")
        else:
            text += reference.render(page, entry)
        for name in undocumented(entry, comments):
            reference.errors.append(f"include/selkie/{header}.h: {name} has no comment")
    reference.pages[page] = text
    return re.split(r"(?<=\.)\s", introduction.text)[0]


def add_to(reference: Reference, root: pathlib.Path) -> None:
    headers = Headers(root / "include/selkie")
    index = heading("C reference") + textwrap.dedent(
        """\
        Start with selkie/thread.h, or with selkie/uv.h if your program has a libuv loop. :doc:`/docs/programs` has
        complete programs, and :doc:`/docs/library` explains how to build and link them.

        """
    )
    for concept, titles in CONCEPTS.items():
        index += heading(concept, "-") + ".. list-table::\n\n"
        for header, title in titles.items():
            summary = add_header(reference, headers, header, title)
            index += f"   * - :doc:`{header}`\n     - {inline(summary)}\n"
        index += "\n"
    listed = [header for titles in CONCEPTS.values() for header in titles]
    pages = toctree([f"reference/c/{header}" for header in listed])
    reference.pages["reference/c/index"] = index.replace("\n\n", "\n\n" + pages, 1)
    for header in sorted(headers.texts.keys() - set(listed)):
        reference.errors.append(f"include/selkie/{header}.h is missing from CONCEPTS in site/c_reference.py")
