"""The three layers have the same features: node.h with uv.h, thread.h, and the Python package.

The calls, callbacks and options of each layer are read from its source. A feature that has the same name on all layers
needs nothing else. Every other name must be in features.txt, which names its counterparts or says why there are none.

Names lose the prefixes selkie_node_, selkie_thread_ and selkie_, and the suffix _us. `NAME=` is an option, `host.NAME`
a field of struct selkie_host, `on.NAME` a kind of notification, and `kv_NAME` in Python a method of `cluster.kv`."""

import ast
import re

import _tree

NOT_THE_NODE = "basics bytes codec config inet schedule selkie stats".split()  # the engine and utilities


def read_headers(header, is_wanted):
    """Returns the declarations of a header and of those that it includes."""
    include = _tree.SOURCE / "include"
    code, text = _tree.run("cc", "-E", "-I", include, include / "selkie" / header)
    assert code == 0, text
    parts = re.split(r'^# \d+ "(.*)".*$', text, flags=re.M)
    files = [re.search(r"include/selkie/(\w+)\.h$", path) for path in parts[1::2]]
    return "".join(part for file, part in zip(files, parts[2::2]) if file and is_wanted(file[1]))


def calls_of(text):
    """Returns the parameters of each function."""
    found = re.findall(r"\bselkie_(?:node_|thread_)?(\w+?)_?\(([^;]*);", text)
    return dict(found)


def fields_of(text, struct):
    body = re.search(rf"struct selkie_{struct} {{(.*?)}};", text, re.S)[1]
    body = re.sub(r"\(\*(\w+)\)\([^;]*", r"\1", body)
    names = re.findall(r"(\w+?)(?:_us)?(?:\[[^]]*\])?\s*[,;]", body)
    return {name for name in names if name != "struct_size"}


def options_of(text, *structs):
    return {f"{name}=" for struct in structs for name in fields_of(text, f"{struct}_options")}


def python_classes():
    package = _tree.SOURCE / "python" / "selkie"
    modules = [ast.parse(path.read_text()) for path in package.glob("*.py")]
    return {item.name: item for module in modules for item in module.body if isinstance(item, ast.ClassDef)}


def methods_of(*names):
    items = [item for name in names for item in CLASSES[name].body]
    return {item.name: item for item in items if isinstance(item, (ast.FunctionDef, ast.AsyncFunctionDef))}


def is_notification(name):
    bases = [ast.unparse(base) for base in CLASSES[name].bases]
    return "Notification" in bases or "Incoming" in bases


def python_names(cluster, kv):
    arguments = methods_of("BaseCluster")["__init__"].args
    names = {f"{argument.arg}=" for argument in arguments.args[1:] + arguments.kwonlyargs}
    names |= {name for name in methods_of("BaseCluster", cluster) if not name.startswith("_")}
    names |= {f"kv_{name}" for name in methods_of("BaseKv", kv) if not name.startswith("_")}
    return names | {f"on.{name}" for name in CLASSES if is_notification(name) and name != "Incoming"}


def exists_in_a_python_class(name):
    """For `Member.tags`."""
    owner, _, attribute = name.partition(".")
    return owner in CLASSES and re.search(rf"^    (def )?{attribute}[:(]", ast.unparse(CLASSES[owner]), re.M)


CLASSES = python_classes()
node_text = read_headers("uv.h", lambda name: name not in NOT_THE_NODE)
thread_text = read_headers("thread.h", lambda name: name == "thread")
node = {*calls_of(node_text), *options_of(node_text, "node", "uv")}
node |= {f"host.{name}" for name in fields_of(node_text, "host")}
thread = {*calls_of(thread_text), *options_of(thread_text, "thread")}
thread |= {f"on.{kind}" for kind in re.findall(r"SELKIE_THREAD_NOTIFY_(\w+) =", thread_text)}
python = python_names("Cluster", "Kv")

# A program with a thread passes the node's options in `node`, and calls the functions that need no node directly.
shared = options_of(node_text, "node")
shared |= {name for name, takes in calls_of(node_text).items() if not re.search(r"selkie_(node|uv) \*", takes)}

layers = {"node.h": node, "thread.h": thread | shared, "Python": python}
unlisted = {"node.h": set(node), "thread.h": set(thread), "Python": set(python)}
for names in unlisted.values():
    names -= set.intersection(*layers.values())

blocking = python_names("BlockingCluster", "BlockingKv")
complaints = [f"Python: {name} exists only with asyncio, or only without" for name in python ^ blocking]
table = (_tree.SOURCE / "tests" / "shape" / "features.txt").read_text()
for row in re.findall(r"^[^#\s].*(?:\n +.*)*", table, re.M):
    cells, _, reason = row.partition(":")
    if len(cells.split("|")) != len(layers) or ("-" in cells and not reason.strip()):
        complaints.append(f"features.txt: expected three cells, and a reason if one of them is `-`: {row}")
    for (layer, names), cell in zip(layers.items(), cells.split("|")):
        listed = set(cells.split("|")[0].split() if cell.strip() == '"' else cell.split() or ["(nothing)"])
        unlisted[layer] -= listed
        for name in listed - names - {"-"}:
            if layer != "Python" or not exists_in_a_python_class(name):
                complaints.append(f"features.txt: {layer} has no {name}")
for layer, names in unlisted.items():
    complaints += [f"{layer}: {name} is not on all layers, and not in features.txt" for name in sorted(names)]
_tree.finish(complaints, min(map(len, layers.values())), "names on the smallest layer")
