"""The former names of the C API appear only where they are implemented, tested or listed. The compiler finds those in
code, because the project builds with SELKIE_NO_DEPRECATED; this also finds those in comments and pages."""

import re

import _tree

NAME = re.compile(r"\b(?:selkie|SELKIE)_\w*[a-zA-Z]\b")
FIELD = r"\bhost\.(?:look_up|asked|answered|search|store|leader)\b"
HEADERS = sorted((_tree.SOURCE / "include/selkie").glob("*.h"))
EXEMPT = re.compile(r"tests/|fuzz/|python/|CHANGELOG\.md|docs/(older-forms|upgrading)\.md|.*deprecated\w*\.[ch]")
# The unnamed election runs inside the node, and reports to every layer.
ALLOWED = re.compile(r"(src/(node/leader|thread|sim_node)|include|docs/protocol).*(leader|_lead)|src.*COMPLAINT_SIZE")


def names_in(headers):
    return set(NAME.findall(" ".join(_tree.without_comments(header.read_text()) for header in headers)))


deprecated = [header for header in HEADERS if header.name.startswith("deprecated")]
former = names_in(deprecated) - names_in(set(HEADERS) - set(deprecated))
pattern = re.compile(rf"\b(?:{'|'.join(former)})\b|{FIELD}")
complaints = []
files = [path for path in _tree.files() if path.suffix in (".c", ".h", ".md") and not EXEMPT.match(_tree.name_of(path))]
for path in files:
    uses = {f"{_tree.name_of(path)}: {name}" for name in pattern.findall(path.read_text())}
    complaints += [f"{use} is deprecated" for use in sorted(uses) if not ALLOWED.match(use)]
_tree.finish(complaints, len(files), "files")
