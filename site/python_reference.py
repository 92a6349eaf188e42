"""The Python reference, from the docstrings of the names in selkie.__all__, and the "#:" comments beside attributes.
It reads the sources without importing them, because that would need the compiled extension."""

from __future__ import annotations

import ast
import copy
import pathlib
import re
from collections.abc import Iterator

from markup import Entry, Item, Reference, heading, prose, toctree

# A class is on the first page whose pattern matches its name or that of a base class.
PAGES = {
    "cluster": ("Cluster", "Cluster"),
    "blocking": ("BlockingCluster", "BlockingCluster"),
    "notifications": ("Notifications", "Notification"),
    "kv": ("Kv and BlockingKv", r"\w*Kv\w*"),
    "errors": ("Exceptions", "Error|ErrorCode"),
    "values": ("Values and types", ".*"),
}


def current_arguments(function: ast.FunctionDef | ast.AsyncFunctionDef) -> ast.arguments:
    decorators = " ".join(map(ast.unparse, function.decorator_list))
    older = re.findall(r"accepts_older_keyword\('(\w+)'", decorators)
    arguments = copy.copy(function.args)
    kept = [index for index, argument in enumerate(arguments.kwonlyargs) if argument.arg not in older]
    arguments.kwonlyargs = [arguments.kwonlyargs[index] for index in kept]
    arguments.kw_defaults = [arguments.kw_defaults[index] for index in kept]
    return arguments


def signature_of(function: ast.FunctionDef | ast.AsyncFunctionDef, name: str) -> str:
    parameters = re.sub(r"^(self|cls)\b(, )?", "", ast.unparse(current_arguments(function))).replace("=", " = ")
    result = ast.unparse(function.returns) if function.returns else ""
    if any(ast.unparse(decorator).endswith("property") for decorator in function.decorator_list):
        return f"property {name}: {result}"
    if function.name in ("__init__", "__new__"):
        return f"{name}({parameters})"
    return f"{'async ' * isinstance(function, ast.AsyncFunctionDef)}{name}({parameters}) -> {result}"


class Package:
    def __init__(self, directory: pathlib.Path) -> None:
        self.definitions: dict[str, ast.stmt] = {}
        self.lines: dict[str, list[str]] = {}  # of the file that has a definition
        modules = {path.stem: path.read_text() for path in sorted(directory.glob("*.py"))}
        self.docstring = ast.get_docstring(ast.parse(modules["__init__"])) or ""
        for text in modules.values():
            for node in ast.parse(text).body:
                name = ast.unparse(node.targets[0]) if isinstance(node, ast.Assign) else getattr(node, "name", "")
                if not isinstance(self.definitions.get(name), ast.ClassDef):
                    self.definitions[name] = node
                    self.lines[name] = text.splitlines()
        self.public = self.literal("__all__")

    def literal(self, name: str) -> list[str]:
        return list(ast.literal_eval(ast.unparse(self.definitions[name]).partition("= ")[2]))

    def lineage(self, name: str) -> list[ast.ClassDef]:
        """The class, after those of its base classes that the package defines."""
        node = self.definitions.get(name)
        if not isinstance(node, ast.ClassDef):
            return []
        return [ancestor for base in node.bases for ancestor in self.lineage(ast.unparse(base))] + [node]

    def members(self, name: str) -> Iterator[tuple[str, Entry]]:
        """Yields the members of a class and of its private base classes, each with the title of its section."""
        for owner in reversed(self.lineage(name)):
            if owner.name != name and owner.name in self.public:
                continue
            lines = self.lines[owner.name]
            for node in owner.body:
                titles = re.findall(r"# ---- (.*) ----", "\n".join(lines[owner.lineno : node.lineno]))
                section = titles[-1] if titles else ""
                if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
                    shown = name if node.name in ("__init__", "__new__") else node.name
                    item = Item("method", f"selkie.{name}.{node.name}", signature_of(node, shown))
                    yield section, Entry(ast.get_docstring(node) or "", [item])
                elif isinstance(node, (ast.Assign, ast.AnnAssign)):
                    signature = ast.unparse(node).partition(" = dataclasses.field")[0]
                    note = lines[node.lineno - 1].partition("  #: ")[2]
                    field = re.split("[: ]", signature)[0]
                    kind = "enumerator" if field.isupper() else "attribute"
                    yield section, Entry(note, [Item(kind, f"selkie.{name}.{field}", signature)])

    def public_bases(self, name: str) -> Iterator[str]:
        """The base classes, with each private one replaced by its own base classes."""
        for base in map(ast.unparse, self.lineage(name)[-1].bases):
            if base in self.public or base not in self.definitions:
                yield base
            else:
                yield from self.public_bases(base)

    def class_entry(self, name: str) -> Entry:
        node = self.lineage(name)[-1]
        bases = list(self.public_bases(name))
        item = Item("class", f"selkie.{name}", f"class selkie.{name}" + f"({', '.join(bases)})" * bool(bases))
        sections: dict[str, dict[str, Entry]] = {"": {}}
        for section, entry in self.members(name):
            member = entry.items[0].name.rpartition(".")[2]
            is_special = member.startswith("__") and bool(entry.text)
            is_public = is_special or not member.startswith("_")
            if is_public:
                first = sections.setdefault(section, {}).setdefault(member, entry)
                first.text = first.text or entry.text  # of the method that it overrides or overloads
        for section, entries in sections.items():
            item.members += [Entry(f"---- {section} ----")] * bool(section) + list(entries.values())
        return Entry(ast.get_docstring(node) or "", [item])

    def entry(self, name: str) -> Entry:
        node = self.definitions[name]
        if isinstance(node, ast.FunctionDef):
            item = Item("function", f"selkie.{name}", signature_of(node, f"selkie.{name}"))
            return Entry(ast.get_docstring(node) or "", [item])
        return self.class_entry(name)

    def aliases(self, signatures: str) -> list[Entry]:
        """The type aliases that these signatures use, directly or through other aliases."""
        found: dict[str, str] = {}
        pending = re.findall(r"\b[A-Z][a-z]\w*", signatures)
        for name in pending:
            if name not in found and isinstance(self.definitions.get(name), ast.Assign):
                found[name] = ast.unparse(self.definitions[name])
                pending += re.findall(r"\b[A-Z][a-z]\w*", found[name])
        return [Entry("", [Item("type alias", f"selkie.{name}", found[name])]) for name in sorted(found)]


def add_to(reference: Reference, root: pathlib.Path) -> None:
    package = Package(root / "python/selkie")
    texts = {page: heading(title) for page, (title, _) in PAGES.items()}
    signatures = ""
    for name in sorted(package.public, key=lambda name: len(package.lineage(name))):  # base classes first
        family = [name, *(owner.name for owner in package.lineage(name))]
        page = next(page for page in PAGES if any(re.fullmatch(PAGES[page][1], one) for one in family))
        entry = package.entry(name)
        texts[page] += reference.render(f"reference/python/{page}", entry)
        for member in (entry, *entry.items[0].members):
            for item in member.items:
                signatures += f" {item.signature}"
                if not member.text and item.kind != "enumerator":  # the docstring of its class describes it
                    reference.errors.append(f"python/selkie: {item.name} is not documented")
    texts["values"] += heading("Type aliases", "-")
    texts["values"] += "Signatures use these names. The package does not export them.\n\n"
    for alias in package.aliases(signatures):
        texts["values"] += reference.render("reference/python/values", alias)
    pages = {f"reference/python/{page}": text for page, text in texts.items()}
    index = heading("Python reference") + prose(package.docstring, "python") + "The guide is :doc:`/python/README`.\n\n"
    reference.pages.update(pages)
    reference.pages["reference/python/index"] = index + toctree(list(pages)).replace(":hidden:", ":maxdepth: 2")
