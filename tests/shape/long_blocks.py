"""A test runs each block of commands, settings or output in the manual, unless a reason is given here. A test claims a
block by reading it with tests/common/_manual.py. Simple examples belong in tests/network/slow_manual.py."""

import ast
import re

import _manual
import _tree

# The page, the beginning of the blocks, and why no test runs them as they are written.
NOT_RUN = [
    ("docs/getting-started.md", "   member host1", "a diagram"),
    ("docs/platforms.md", "scripts/setup static", "installs on the machine; tests/static runs scripts/static"),
    ("docs/docker.md", "skopeo copy", "needs a registry; tests/static/slow_image.py copies the image to a directory"),
    ("docs/from-serf.md", "serf agent", "Serf's command, with a placeholder for its key"),
    ("docs/interop.md", "udp_agent", "needs foca's agent, a Rust program"),
    ("lab/docs/sim.md", "selkie sim: 10,000", "an error that depends on the free memory; see test_memory.c"),
    ("lab/docs/simulator.md", "renew: the result", "errors about faulty types; see long_conform.c"),
    ("lab/docs/tuning.md", "q = ", "a formula"),
]
READERS = {
    "block": lambda *arguments: [_manual.block(*arguments)],
    "_manual.block": lambda *arguments: [_manual.block(*arguments)],
    "_manual.file": lambda *arguments: [_manual.file(*arguments)],
    "_manual.blocks": _manual.blocks,
    "_manual.section": _manual.section,
}


def read_by(source):
    """The blocks that a test reads. A call that finds no block raises an error, long before its slow test would."""
    for call in ast.walk(ast.parse(source)):
        reader = isinstance(call, ast.Call) and READERS.get(ast.unparse(call.func))
        if reader and all(isinstance(argument, ast.Constant) for argument in call.args):
            yield from reader(*(argument.value for argument in call.args))


covered = [block for page, start, _ in NOT_RUN for block in _manual.blocks(page, start)]
for path in (_tree.SOURCE / "tests").glob("*/*.py"):
    source = path.read_text()
    if "_manual" in source:
        covered += read_by(source)
places = {(block.page, block.line) for block in covered}
everything = [block for page in _manual.PAGES for block in _manual.parse(page)]
complaints = [
    f"{block.page}:{block.line}: no test runs this block: {block.splitlines()[0]}"
    for block in everything
    if (block.page, block.line) not in places
]
# An interactive zsh takes such a comment for a command, which ends the chain.
complaints += [
    f"{block.page}:{block.line}: a comment follows &&, so the next line would run after a failure too"
    for block in everything
    if re.search(r"&& +#", block)
]
_tree.finish(complaints, len(everything), "blocks")
