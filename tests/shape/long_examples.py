"""Every C block of the pages comes from an example that a test runs. A line before the block says where it comes from:

    <!-- example: examples/member.c -->        the whole file
    <!-- example: examples/member.c#join -->   what is between the lines `/* example: join */` and `/* end: join */`

Blocks of a file must be equal to it, so that what is read is what is compiled and run. examples/README.md lists each
example."""

import re
import textwrap

import _tree

BLOCK = re.compile(r"(?:^<!-- example: (?P<mark>\S+) -->\n+)?^```c\n(?P<code>.*?)^```$", re.M | re.S)


def region(path, name):
    text = (_tree.SOURCE / path).read_text()
    if not name:
        return text
    match = re.search(rf"^[ ]*/\* example: {name} \*/\n(.*?)^[ ]*/\* end: {name} \*/$", text, re.M | re.S)
    return textwrap.dedent(match.group(1)) if match else None


def is_run(path):
    """A test names the program, or a program that includes this header."""
    source = _tree.SOURCE / path
    users = [other for other in source.parent.glob("*.c") if f'"{source.name}"' in other.read_text()]
    names = "|".join(program.stem for program in users or [source])
    call = re.compile(rf'(?:"examples"(?:,| /) |example\(|program = )"(?:{names})"')
    directories = ("examples", "agent", "python/package")
    tests = [test for name in directories for test in _tree.SOURCE.glob(f"tests/{name}/*.py")]
    return any(call.search(test.read_text()) for test in tests)


def complain(mark, code):
    if mark is None:
        return "does not say where it comes from (<!-- example: ... -->)"
    path, _, name = mark.partition("#")
    if not (_tree.SOURCE / path).is_file():
        return f"{path} does not exist"
    if not is_run(path):
        return f"no test of tests/examples, tests/agent or tests/python/package runs {path}"
    wanted = region(path, name)
    if wanted is None:
        return f"{path} has no part {name}"
    return None if wanted.strip("\n") == code.strip("\n") else f"differs from {mark}"


complaints = []
blocks = 0
pages = [path for path in _tree.files() if path.suffix == ".md"]
for page in pages:
    text = page.read_text()
    for match in BLOCK.finditer(text):
        blocks += 1
        complaint = complain(match.group("mark"), match.group("code"))
        if complaint:
            line = text.count("\n", 0, match.start("code"))
            complaints.append(f"{_tree.name_of(page)}:{line}: {complaint}")
examples = _tree.SOURCE / "examples"
index = (examples / "README.md").read_text()
for example in sorted([*examples.rglob("*.[ch]"), *examples.rglob("*.py")]):
    if f"]({example.relative_to(examples)})" not in index:
        complaints.append(f"examples/README.md does not list {example.name}")
print(f"{blocks} blocks")
_tree.finish(complaints, len(pages), "pages")
