#!/usr/bin/python3
"""Build the documentation site in DIRECTORY/html: site/build.py BUILD DIRECTORY

BUILD has the program selkie and its manual pages. This script copies the Markdown files to DIRECTORY/source, adds the
generated pages, runs Sphinx, and checks the links of the result."""

from __future__ import annotations

import html
import json
import os
import pathlib
import posixpath
import re
import shutil
import subprocess
import sys
import textwrap
import urllib.parse
from collections.abc import Iterator

sys.dont_write_bytecode = True  # keeps the source tree clean

import c_reference
import python_reference
from markup import Reference, code, heading, inline, toctree

ROOT = pathlib.Path(__file__).resolve().parents[1]
WITH_PAGES = ("agent", "bench", "contrib", "docs", "examples", "lab", "python", "src")
MARKDOWN = ["*.md", "tests/*.md", "tests/*/*.md", *(f"{top}/**/*.md" for top in WITH_PAGES)]
LANGUAGES = {".c": "c", ".h": "c", ".py": "python", ".yaml": "yaml", ".yml": "yaml", ".cmake": "cmake"}
SECTION = re.compile(r'<h(\d)[^>]*id="(.*?)">(.*?)</h\d>(.*?)(?=<h\d|\Z)', re.S)  # in the output of mandoc
DIRECTORIES = {"include/selkie": "reference/c/index"}
# The pages that have other pages below them in the sidebar, and the files that list those.
NAVIGATION = {
    "index.md": "site/navigation.rst",
    "docs/protocol/README.md": "site/navigation-protocol.rst",
    "CONTRIBUTING.md": "site/navigation-development.rst",
}


def link_to_page(match: re.Match[str]) -> str:
    """Turns the path of a page, in a manual page, into a link with its title."""
    title = (ROOT / f"{match[1]}.md").read_text().partition("\n")[0].removeprefix("# ").replace("`", "")
    return f'<a href="../../{match[1]}.html">{html.escape(title)}</a>'


def add_commands(reference: Reference, build: pathlib.Path) -> None:
    """A page for each manual page, and for the settings of the simulator."""
    pages = []
    for path in sorted((build / "man/man1").glob("*.1"), key=lambda path: path.stem):
        if path.read_text().startswith(".so"):
            continue
        fragment = subprocess.check_output(["mandoc", "-Thtml", "-Ofragment,man=%N.html", path], text=True)
        fragment = re.sub(r'<table class="(head|foot)">.*?</table>|</?section[^>]*>', "", fragment, flags=re.S)
        fragment = re.sub(r'<a class="Xr" href="(?!selkie)[^"]*">(.*?)</a>', r"\1", fragment)
        fragment = fragment.replace('<div class="manual-text">', "").rpartition("</div>")[0]
        if path.stem != "selkie":  # which explains the paths themselves
            fragment = re.sub(r'<span class="Pa">([\w/-]+)\.md</span>', link_to_page, fragment)
        command, page = path.stem.replace("-", " ", 1), f"reference/commands/{path.stem}"
        text = heading(command)
        for level, anchor, title, body in SECTION.findall(fragment):
            title = " ".join(html.unescape(re.sub("<.*?>", "", title)).split())
            if title != "NAME":
                text += heading(title.capitalize() if title.isupper() else title, "-" if level == "1" else "~")
            text += ".. raw:: html\n\n" + textwrap.indent(f'<div class="man" id="{anchor}">{body}</div>\n\n', "   ")
        reference.pages[page] = text
        reference.targets[f"{path.stem}(1)"] = reference.targets[command] = ("manual page", page, "")
        for flag in re.findall(r'<dt id="([^"~]*)"><a[^>]*><code class="Fl">--\1<', fragment):
            if flag not in ("help", "json", "socket"):
                reference.targets[f"{command} --{flag}"] = ("flag", page, flag)
        pages.append(page)
    index = heading("Manual pages") + toctree(pages).replace(":hidden:", ":maxdepth: 1")
    reference.pages["reference/commands/index"] = index
    summary = subprocess.check_output([build / "selkie", "help", "engine"], text=True)
    reference.pages["reference/settings"] = heading("Settings of the simulator") + code(summary, "text")
    reference.targets["selkie help engine"] = ("manual page", "reference/settings", "")
    reference.targets["selkie help settings"] = ("manual page", "docs/settings", "")


def add_source(reference: Reference, name: str) -> str:
    """Adds a page that shows a file of the repository, and returns the page."""
    page = f"files/{name}"
    language = LANGUAGES.get(posixpath.splitext(name)[1], "text")
    head = f":orphan:\n\n{heading(inline(name))}:download:`Download </{name}>`\n\n"
    reference.pages[page] = head + code((ROOT / name).read_text(), language)
    reference.targets[name] = ("file", page, "")
    return page


def staged_name(name: str) -> str:
    return "index.md" if name == "README.md" else name


def relink(reference: Reference, name: str, files: dict[str, bytes]) -> str:
    """Returns a Markdown file whose links to headers, manual pages and other files lead to their pages."""

    def replace(match: re.Match[str]) -> str:
        directory = posixpath.dirname(name)
        target = posixpath.normpath(posixpath.join(directory, match[1]))
        known = re.sub(r"^packaging/man/(.*)\.mdoc$", r"selkie-\1(1)", target.removeprefix("include/"))
        if target in DIRECTORIES:
            target = DIRECTORIES[target] + ".rst"
        elif not (ROOT / target).is_file() or target.endswith(".md"):
            target = staged_name(target)  # Sphinx reports it if it is broken
        elif target.endswith((".png", ".svg")):
            files[target] = (ROOT / target).read_bytes()
        elif known in reference.targets:
            target = reference.targets[known][1] + ".rst"
        else:
            target = add_source(reference, target) + ".rst"
        return posixpath.relpath(target, directory or ".")

    return re.sub(r"(?<=\]\()([\w./-]+)(?=[#)])", replace, (ROOT / name).read_text())


def sources(reference: Reference) -> dict[str, bytes]:
    """The files that Sphinx reads."""
    files: dict[str, bytes] = {}
    for name in sorted(path.relative_to(ROOT).as_posix() for pattern in MARKDOWN for path in ROOT.glob(pattern)):
        files[staged_name(name)] = relink(reference, name, files).encode()
        reference.targets[name] = ("file", staged_name(name).removesuffix(".md"), "")
    for name, navigation in NAVIGATION.items():
        files[name] += f"\n```{{eval-rst}}\n{(ROOT / navigation).read_text()}```\n".encode()
    for page, text in reference.pages.items():
        files[f"{page}.rst"] = text.encode()
        if page.startswith("files/"):
            files[page.removeprefix("files/")] = (ROOT / page.removeprefix("files/")).read_bytes()
    files["targets.json"] = json.dumps(reference.targets).encode()
    return files


def broken_links(directory: pathlib.Path) -> Iterator[str]:
    """Also finds what Sphinx does not check: generated links, and resources that a page loads from the network."""
    pages = {str(path): path.read_text() for path in directory.rglob("*.html")}
    anchors = {page: {"", *re.findall(r' id="([^"]*)"', text)} for page, text in pages.items()}
    for page, text in pages.items():
        for tag, url in sorted(set(re.findall(r'<(\w+)[^<>]* (?:href|src)="([^"]*)"', text))):
            parts = urllib.parse.urlsplit(url)
            target = os.path.normpath(os.path.join(os.path.dirname(page), parts.path)) if parts.path else page
            if parts.scheme or parts.netloc:
                if tag != "a":
                    yield f"{page} loads {url} from the network"
            elif not os.path.isfile(target) or urllib.parse.unquote(parts.fragment) not in anchors.get(target, {""}):
                yield f"{page}: broken link {url}"


def main(build: pathlib.Path, directory: pathlib.Path) -> int:
    reference = Reference()
    c_reference.add_to(reference, ROOT)
    python_reference.add_to(reference, ROOT)
    add_commands(reference, build)

    # An incremental build would not repeat the warnings of unchanged pages.
    source, output = directory / "source", directory / "html"
    for folder in (source, output):
        shutil.rmtree(folder, ignore_errors=True)
    for name, content in sources(reference).items():
        (source / name).parent.mkdir(parents=True, exist_ok=True)
        (source / name).write_bytes(content)
    options = ["-q", "-W", "--keep-going", "-j", "auto", "-c", str(ROOT / "site"), "-d", str(source / ".doctrees")]
    status = subprocess.call([sys.executable, "-B", "-m", "sphinx", *options, source, output])
    for sheet in output.glob("_static/**/*.css"):  # Debian's Furo imports a file that only Debian's web servers have
        sheet.write_text(re.sub(r"@import url\((/|http)[^)]*\);", "", sheet.read_text()))
    errors = [*reference.errors, *broken_links(output)]
    print(*errors, f"selkie: {output}/index.html{' has errors' if status or errors else ''}", sep="\n")
    return 1 if status or errors else 0


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*(pathlib.Path(argument).resolve() for argument in sys.argv[1:])))
