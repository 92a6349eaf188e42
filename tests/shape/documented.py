"""Each field of a public struct is described: by a comment beside it or before it, or by name in another comment of its
header."""

import re

import _tree

STRUCT = re.compile(r"^struct (selkie_\w+) \{\n(.*?)^\};", re.M | re.S)
PLAIN = {"struct_size", "ctx", "opaque", "reserved_pointers", "reserved_numbers"}  # mean the same everywhere


def fields(body):
    """The name of each field, and whether a comment stands beside it or right before it."""
    without = re.sub(r"/\*.*?\*/", lambda match: re.sub(r"[^\n]", " ", match[0]), body, flags=re.S)
    end = 0
    for match in re.finditer(r"[^;]*;", without):
        declaration = match[0]
        name = re.search(r"\(\*(\w+)\)\(|(\w+)(?:\[[^\]]*\])?;$", declaration)
        line_end = body.find("\n", match.end())
        around = body[end:line_end]
        end = line_end
        yield (name[1] or name[2]), "/*" in around


complaints = []
count = 0
for header in sorted((_tree.SOURCE / "include/selkie").glob("*.h")):
    if header.name.startswith("deprecated"):
        continue
    text = re.sub(r"SELKIE_RENAMED_\(((?:[^,()]|\([^()]*\))*),[^;]*;", r"\1;", header.read_text())
    comments = " ".join(re.findall(r"/\*.*?\*/", text, re.S))
    for struct, body in STRUCT.findall(text):
        if "SELKIE_X" in body:  # a list of counters, each with a text
            continue
        for field, is_described in fields(body):
            count += 1
            stem = field.removesuffix("_size")  # the size of `payload` needs no words
            if field not in PLAIN and not is_described and not re.search(rf"\b{stem}\b", comments):
                complaints.append(f"{header.name}: struct {struct}: {field} has no description")
_tree.finish(complaints, count, "fields")
