"""The documentation site builds, and its build fails for each kind of mistake."""

import html
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import _selkie

sys.path.insert(0, str(_selkie.SOURCE / "tests/agent"))
from _agents import until  # noqa: E402
from _browser import Browser  # noqa: E402

HEADERS = list(_selkie.SOURCE.glob("include/selkie/*.h"))

# The text of the reference.
ABSENT = [
    r"See selkie_node_next\b",
    r"docs/[\w-]+\.md",
    r"[Cc]hapters?:? \d|\d Members",
]
PRESENT = ["See selkie_node_kv_get.", "class selkie.Rejected(Error)", "raise_term(term: int, *, election: str) -> None"]

# A file, what is appended to it, and the error that the build must report.
MISTAKES = [
    ("docs/limits.md", "\n[a](no-page.md)\n", "limits.md.*not found: no-page.md"),
    ("docs/limits.md", "\n[a](kv.md#no-heading)\n", "limits.md.*not found: kv.md#no-heading"),
    ("docs/limits.md", "\n[a](../examples/no_file.c)\n", "limits.md.*not found: ../examples/no_file.c"),
    ("docs/limits.md", '\n<a href="kv.html#no-anchor">a</a>\n', "limits.html: broken link kv.html#no-anchor"),
    ("docs/limits.md", '\n<img src="https://selkie.example/a.png">\n', "limits.html loads .* from the network"),
    ("docs/unlisted.md", "# Unlisted\n", "unlisted.md.*isn't included in any toctree"),
    ("include/selkie/unlisted.h", "/* A header. */\n", "unlisted.h is missing from CONCEPTS"),
    ("include/selkie/kv.h", "\nSELKIE_API int selkie_bare(void);\n", "selkie_bare has no comment"),
    ("include/selkie/kv.h", "\n#define SELKIE_BARE 1\n", "SELKIE_BARE has no comment"),
    ("include/selkie/kv.h", "\n/* A. */\nstruct selkie_a {\n    int bare;\n};\n", "selkie_a.bare has no comment"),
    ("python/selkie/_cluster.py", "\n    def bare(self): ...\n", "Cluster.bare is not documented"),
]

# Pages with long lines of code, the widths of a phone and of common screens, and the blocks that a page cuts off.
WITH_CODE = ["index", "docs/getting-started", "docs/engine", "docs/discovery", "reference/commands/selkie-agent"]
WITH_CODE += [f"docs/protocol/{page}" for page in ("engine", "node", "messages", "elections", "store", "credentials")]
PHONE_WIDTH = 390
WIDTHS = [1024, 1280, 1366, 1920]
CUT_OFF = """[...document.querySelectorAll('article pre, article .Bd')]
    .filter(block => block.scrollWidth > block.clientWidth + 1 || block.getBoundingClientRect().right > innerWidth)
    .map(block => block.innerText.slice(0, 40))"""
# On a phone, a block keeps its lines, and scrolls by itself. These blocks do not.
WRAPPED_OR_STUCK = """[...document.querySelectorAll('article pre')]
    .filter(block => {
        block.scrollLeft = block.scrollWidth;
        const showsEnd = block.scrollLeft + block.clientWidth + 1 >= block.scrollWidth;
        const fits = block.getBoundingClientRect().right <= innerWidth;
        return getComputedStyle(block).whiteSpace != 'pre' || !showsEnd || !fits;
    })
    .map(block => block.innerText.slice(0, 40))"""


def build(source, directory):
    command = [source / "site/build.py", _selkie.BUILD, directory]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


class Site(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_it_builds_and_has_each_standard_function(self):
        done = build(_selkie.SOURCE, self.folder)
        self.assertEqual(done.returncode, 0, done.stdout)
        pages = "".join(path.read_text() for path in self.folder.glob("html/reference/c/*.html"))
        entries = set(re.findall(r'<dt class="sig[^>]* id="(selkie_\w+)"', pages))
        headers = "".join(f'#include "{path}"\n' for path in HEADERS)
        command = ["cc", "-E", "-I", _selkie.SOURCE / "include", "-"]
        declared = subprocess.check_output(command, input=headers, text=True)
        functions = set(re.findall(r'visibility\("default"\)\)\)[^;(]*\b(selkie_\w+?)_?\(', declared))
        self.assertGreater(len(functions), 200)
        self.assertEqual(functions - entries, {"selkie_init"})  # its macro is SELKIE_INIT
        pages += "".join(path.read_text() for path in self.folder.glob("html/reference/python/*.html"))
        text = html.unescape(re.sub("<.*?>", "", pages))
        for pattern in ABSENT:
            self.assertEqual(re.findall(pattern, text), [])
        for phrase in PRESENT:
            self.assertTrue(phrase in text, phrase)
        self.check_that_no_code_is_cut_off()

    def check_that_no_code_is_cut_off(self):
        with Browser() as browser:
            for page in WITH_CODE:
                url = (self.folder / f"html/{page}.html").as_uri()
                browser.open(url)
                until(lambda: browser.value("document.readyState == 'complete' && location.href") == url)
                for width in WIDTHS:
                    browser.resize(width, 900)
                    self.assertEqual(browser.value(CUT_OFF), [], f"{page} at {width} pixels")
                browser.resize(PHONE_WIDTH, 900)
                self.assertEqual(browser.value(WRAPPED_OR_STUCK), [], page)

    def test_each_mistake_fails_the_build(self):
        source = self.folder / "selkie"
        shutil.copytree(_selkie.SOURCE, source, ignore=shutil.ignore_patterns("build", ".git", "corpus"))
        for name, text, _ in MISTAKES:
            with open(source / name, "a") as file:
                file.write(text)
        done = build(source, self.folder)
        self.assertEqual(done.returncode, 1)
        for _, _, error in MISTAKES:
            self.assertRegex(done.stdout, error)


if __name__ == "__main__":
    unittest.main()
