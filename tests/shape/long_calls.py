"""The files of a folder call each other in one direction only. Where the folder's README.md lists them, it does so from
the top down, and each calls only functions of files further down. Elsewhere no more than two files need each other.
Where the README.md has a table of modules, each subdirectory calls only the modules in its row, and these are
further down."""

import collections
import re

import _tree

LISTED = ["src/engine"]
OTHERS = [
    *("src/node", "src/base", "src/codec", "src/parts", "src/uv", "src/thread", "src/sim", "src/sim_node", "src/cli"),
    *("agent", "commands", "lab"),
]
MODULAR = ["src/node", "agent"]
BY_INCLUDES = ["agent"]  # the node's modules share one struct, and so their headers
TOP = "top level"
MOST = 2  # such as a server and its connections
FUNCTION = re.compile(r"^(\w[\w *]*?)\b(\w+)\([^;{}]*\) \{$", re.MULTILINE)
NAME = re.compile(r"(?<![.>\w])(?<!enum )(?<!struct )(?:\w+(?=\()|\w+_\w+)")  # called, or given as a value


class Folder:
    def __init__(self, name):
        self.name = name
        self.needs = collections.defaultdict(set)  # (function, its file) of other files, by file: "x" for x.c and x.h
        self.includes = collections.defaultdict(set)
        texts = collections.defaultdict(str)
        homes = collections.defaultdict(set)  # the file of each function that other files can call
        hidden = collections.defaultdict(set)
        for path in _tree.c_files(name):
            file = path.relative_to(_tree.SOURCE / name).with_suffix("").as_posix()
            if name in BY_INCLUDES:
                self.includes[file] |= set(re.findall(rf'#include "{name}/(\S+)\.h"', path.read_text()))
            text = _tree.without_comments(path.read_text())
            texts[file] += re.sub(r"^\w[\w ]*[ *]\w+\([^{};]*\);$|offsetof\(.*|^ +X\(.*", "", text, flags=re.MULTILINE)
            for kind, function in FUNCTION.findall(text):
                is_hidden = path.suffix == ".c" and kind.startswith("static")
                (hidden[file] if is_hidden else homes[function]).add(function if is_hidden else file)
        for file, text in texts.items():
            for function in set(NAME.findall(text)) & homes.keys() - hidden[file]:
                self.needs[file] |= {(function, home) for home in homes[function] if file not in homes[function]}
        self.files = set(texts)

    def reach(self, file):
        found, waiting = set(), [file]
        while waiting:
            new = {home for _, home in self.needs[waiting.pop()]} - found
            found |= new
            waiting += new
        return found

    def circles(self):
        reached = {file: self.reach(file) for file in self.files}
        found = {frozenset(other for other in reached[file] if file in reached[other]) for file in self.files}
        return [f"{self.name}: these need each other: {' '.join(sorted(c))}" for c in found if len(c) > MOST]

    def listed(self):
        """The files in the order of the folder's README.md."""
        text = (_tree.SOURCE / self.name / "README.md").read_text().partition("\n## Files\n")[2]
        rows = re.findall(r"^\| (`.*?) \|", text, re.MULTILINE)
        return re.findall(r"`(\w+)\.[ch]`", " ".join(rows))

    def upward(self):
        order = self.listed()
        wrong = [f"{self.name}/README.md lists {x} {order.count(x)} times" for x in self.files if order.count(x) != 1]
        wrong += [f"{self.name}/README.md lists {x}, which is not there" for x in order if x not in self.files]
        return sorted(wrong) or [
            f"{self.name}: {file} needs {function} of {home}, which stands further up in README.md"
            for file in order
            for function, home in sorted(self.needs[file])
            if order.index(home) < order.index(file)
        ]

    def modules(self):
        """The modules that each module may call, from the table in README.md."""
        text = (_tree.SOURCE / self.name / "README.md").read_text().partition("\n## Modules\n")[2].partition("\n## ")[0]
        rows = re.findall(rf"^\| (?:`(\w+)/`|({TOP})) \|.*\| (.*) \|$", text, re.MULTILINE)
        order = [name or top for name, top, _ in rows]
        return {
            order[index]: set(order[index + 1 :] if callees == "all below" else callees.split(", ")) - {"nothing"}
            for index, (_, _, callees) in enumerate(rows)
        }

    def forbidden(self):
        def module_of(file):
            return file.partition("/")[0] if "/" in file else TOP

        allowed, present = self.modules(), {module_of(file) for file in self.files}
        named = set(allowed).union(*allowed.values())
        wrong = [f"{self.name}/README.md has no row for the module {x}" for x in present - set(allowed)]
        wrong += [f"{self.name}/README.md names the module {x}, which is not there" for x in named - present]
        for index, module in enumerate(allowed):
            above = allowed[module].intersection(list(allowed)[:index])
            wrong += [f"{self.name}/README.md lets {module} use {x}, which is further up" for x in above]
        return sorted(wrong) or [
            f"{self.name}: {file} needs {function} of {home}, but README.md forbids {caller} to call {module_of(home)}"
            for file, caller in sorted((file, module_of(file)) for file in self.files)
            for function, home in sorted(self.needs[file] | {("the header", x) for x in self.includes[file]})
            if module_of(home) not in {caller, *allowed[caller]}
        ]


folders = [Folder(name) for name in LISTED + OTHERS]
complaints = [f"{folder.name}: there are no files" for folder in folders if not folder.files]
for folder in folders:
    complaints += folder.upward() if folder.name in LISTED else folder.circles()
    complaints += folder.forbidden() if folder.name in MODULAR else []
_tree.finish(complaints, sum(len(folder.files) for folder in folders), "files")
