"""The settings of Sphinx, and an extension that shows the entries of the reference and links their names."""

from __future__ import annotations

import json
import pathlib
import posixpath
import re
from collections.abc import Iterator
from typing import Any

from docutils import nodes
from pygments.lexers.special import TextLexer
from sphinx import addnodes
from sphinx.directives import ObjectDescription
from sphinx.domains import Domain, ObjType

basics = (pathlib.Path(__file__).parents[1] / "include/selkie/basics.h").read_text()
project = "selkie"
release = ".".join(re.findall(r"#define SELKIE_VERSION_\w+ (\d+)", basics))
extensions = ["myst_parser"]
myst_heading_anchors = 6
myst_ref_domains = ["std"]
highlight_language = "none"
smartquotes = False  # it would turn --flag into a dash
html_theme = "furo"
html_title = f"selkie {release}"
html_static_path = ["style.css"]
html_css_files = ["style.css"]
html_copy_source = html_show_copyright = html_show_sphinx = html_use_index = False

NAME = re.compile(r"(?:struct |enum )?\w[\w/-]*(?:\.\w+)*(?:\(1\))?")
UNLINKED = (nodes.literal_block, nodes.raw, nodes.reference, nodes.title, addnodes.pending_xref, addnodes.desc_name)
MAJOR_KINDS = ["function", "macro", "struct", "enum", "type", "opaque type", "variable", "class", "method"]
MINOR_KINDS = ["flag", "field", "attribute", "enumerator"]  # the search lists them last
targets: dict[str, list[str]] = {}  # name: kind, page, anchor


class Entry(ObjectDescription):
    """Each line of the argument is: kind @@ anchor @@ signature @@ note."""

    def handle_signature(self, line: str, node: Any) -> str:
        kind, anchor, signature, note = (part.strip() for part in line.split("@@"))
        name = re.split("[-.]", anchor)[-1]
        if name in ("__init__", "__new__"):
            name = anchor.split(".")[1]
        declared = re.search(rf"\b{name}(?=[()\[:]| =|$)", signature)  # and not a type with the same name
        start = declared.start() if declared else signature.index(name)
        before, after = signature[:start], signature[start + len(name) :]
        node += [nodes.Text(before), addnodes.desc_name(name, name)]
        if len(signature) > 90 and after.startswith("("):
            node += nodes.inline("", "(")
            parameters = re.split(r"(?<=,) (?![^\[(]*[\]]|[^(]*\)[,)])", after[1:])
            node += [nodes.inline("", f"{text} ", classes=["parameter"]) for text in parameters]
        else:
            node += nodes.Text(after)
        if note:
            node += nodes.inline("", note, classes=["note"])
        node["ids"].append(anchor)
        node["label"] = f"{kind} {name}" if kind in ("struct", "enum", "class") else name
        node["is_listed"] = kind in ("function", "class", "method", "struct", "enum") and "__" not in anchor
        return anchor

    def _object_hierarchy_parts(self, node: Any) -> tuple[str, ...]:
        return tuple(node["ids"])

    def _toc_entry_name(self, node: Any) -> str:
        return str(node["label"]) if node["is_listed"] else ""


class Names(Domain):
    """Offers the names of the reference to the search."""

    name = label = "reference"
    object_types = {kind: ObjType(kind) for kind in MAJOR_KINDS + MINOR_KINDS}

    def get_objects(self) -> Iterator[tuple[str, str, str, str, str, int]]:
        for name, (kind, page, anchor) in targets.items():
            if kind in self.object_types:
                yield name, name, kind, page, anchor, 2 if kind in MINOR_KINDS else 1

    def get_type_name(self, kind: Any, primary: bool = False) -> str:
        return str(kind.lname)

    def merge_domaindata(self, *_: Any) -> None:
        """It has no state."""


def find_target(name: str, page: str, is_code: bool) -> list[str] | None:
    spellings = [name, f"struct {name}", f"enum {name}", name.removeprefix("struct "), name.removeprefix("include/")]
    spellings.append(re.sub(r"^host\.", "selkie_host.", name))
    if page.startswith(("python/", "reference/python/")) and (is_code or "." in name):
        spellings += [f"selkie.{name}", f"selkie.{name.replace('cluster.', 'Cluster.')}"]
    if is_code and name.endswith(".h"):
        spellings.append(f"selkie/{name}")
    return next((targets[one] for one in spellings if one in targets and one != "selkie"), None)


def link(content: Any, target: list[str], page: str) -> Any:
    _, other, anchor = target
    uri = posixpath.relpath(f"{other}.html", posixpath.dirname(page) or ".") + f"#{anchor}" * bool(anchor)
    return nodes.reference("", "", content, refuri=uri, internal=True)


def ancestors(node: Any) -> Iterator[Any]:
    while (node := node.parent) is not None:
        yield node


def link_names(app: Any, document: Any, page: str) -> None:
    """Links each name of a function, type, header, command or file to its page."""
    for text in list(document.findall(nodes.Text)):
        if any(isinstance(ancestor, UNLINKED) for ancestor in ancestors(text)):
            continue
        parent, content = text.parent, text.astext()
        if isinstance(parent, nodes.literal):
            name = re.sub(r"\(.*\)$", "", content)
            if page == "docs/commands":
                name = " ".join(name.split()[:2])
            if target := find_target(name, page, True):
                parent.parent.replace(parent, link(parent.deepcopy(), target, page))
            continue
        is_code = any(isinstance(ancestor, addnodes.desc_signature) for ancestor in ancestors(text))
        parts, end = [], 0
        for match in NAME.finditer(content):
            if match[0] != "selkie" and (target := find_target(match[0], page, is_code)):
                label = nodes.Text(match[0]) if is_code else nodes.literal("", match[0])
                if page.startswith("reference/") and match[0].endswith(".md"):
                    label = nodes.Text(app.env.titles[target[1]].astext())
                parts += [nodes.Text(content[end : match.start()]), link(label, target, page)]
                end = match.end()
        if parts:
            parent.replace(text, [*parts, nodes.Text(content[end:])])


def setup(app: Any) -> None:
    targets.update(json.loads(pathlib.Path(app.srcdir, "targets.json").read_text()))
    app.add_domain(Names)
    app.add_lexer("vectors", TextLexer)  # the test vectors of protocol/engine.md
    app.add_directive("entry", Entry)
    app.connect("doctree-resolved", link_names)
