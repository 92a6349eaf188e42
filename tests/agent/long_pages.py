"""Each command has a manual page that says what its help says, and no page names other commands or flags."""

import pathlib
import re
import subprocess
import tempfile
import unittest

from _agents import _selkie

COMMANDS = re.findall(r"^  ([a-z-]+)  ", _selkie.run("help")[1].partition("Topics")[0], re.M)
MANUAL = [_selkie.SOURCE / "README.md", *sorted(_selkie.SOURCE.glob("docs/*.md"))]


class Pages(unittest.TestCase):
    def test_each_command_has_a_manual_page_with_its_flags_and_an_example(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([_selkie.SOURCE / "scripts/manual-pages", "--without-sim", _selkie.SELKIE, folder], check=True)
        for command in set(COMMANDS) - {"sim", "help", "version"}:
            self.assertIn(f".Xr selkie-{command} 1", (folder / "selkie.1").read_text())
            page = (folder / f"selkie-{command}.1").read_text()
            examples = page.partition(".Sh EXAMPLES\n")[2].partition("\n.Sh ")[0]
            self.assertIn(f"selkie {command}", examples, "network/slow_man_pages runs the examples")
            for flag in re.findall(r"^  -(-[a-z-]+)", _selkie.run("help", command)[1], re.M):
                self.assertRegex(page, rf"(?m)^\.It Fl {flag}( |$)", command)

    def test_the_help_lists_each_command_once_in_short_groups_and_begins_with_status(self):
        groups = _selkie.run("help")[1].partition("\nTopics")[0].split("\n\n")[1:]
        for group in groups:
            self.assertRegex(group.rstrip("\n"), r"\A[A-Z].*(\n  [a-z].*){2,8}\Z")
        self.assertEqual((COMMANDS[0], len(COMMANDS)), ("status", len(set(COMMANDS))))

    def test_a_command_with_two_letters_swapped_is_suggested(self):
        for command in ("status", "stats", "credential", "credentials", "drain", "keys", "join", "run"):
            for i in range(len(command) - 1):
                typed = command[:i] + command[i + 1] + command[i] + command[i + 2 :]
                self.assertIn(f"did you mean {command}?", _selkie.run(typed)[2])

    def test_the_page_of_settings_is_current(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([_selkie.SOURCE / "scripts/manual-pages", "--settings", _selkie.SELKIE, folder], check=True)
        page = (_selkie.SOURCE / "docs/settings.md").read_text()
        self.assertEqual(page, (folder / "settings.md").read_text(), "run `make settings`")
        declared = re.findall(r"^  --([a-z-]+)", _selkie.run("help", "agent")[1], re.M)
        self.assertEqual([*re.findall(r"^\| `([a-z-]+)", page, re.M), "help"], declared)
        needs_restart = dict(re.findall(r"^\| `([a-z-]+).*? \| (yes|no) \|", page, re.M))
        self.assertEqual([needs_restart[name] for name in ("join", "name", "tag", "http")], ["no", "yes", "no", "yes"])

    def test_the_manual_page_has_each_variable_of_the_page_of_handlers(self):
        manual_page = (_selkie.SOURCE / "packaging/man/agent.mdoc").read_text()
        listed = re.search(r"^\.It Ev SELKIE_EVENT$.*?^\.El", manual_page, re.M | re.S)[0]
        rows = "".join(re.findall(r"^\| `SELKIE_.*", (_selkie.SOURCE / "docs/handlers.md").read_text(), re.M))
        self.assertTrue(rows)
        self.assertLessEqual(set(re.findall(r"SELKIE_\w+", rows)), set(re.findall(r"SELKIE_\w+", listed)))

    def test_pages_name_commands_and_flags_that_exist(self):
        flags = {command: re.findall(r"^  (--[a-z-]+)", _selkie.run("help", command)[1], re.M) for command in COMMANDS}
        named = 0
        for page in MANUAL:
            text = page.read_text().replace("\\\n", " ")  # a command can go on in the next line
            for command, arguments in re.findall(r"(?:`|^ {4,})selkie ([a-z-]+)([^`\n]*)", text, re.M):
                named += 1
                self.assertIn(command, [*COMMANDS, "help"], page)
                for flag in re.findall(r"(?<= )--[a-z-]+", re.split("  #| -- ", arguments)[0]):
                    self.assertIn(flag, flags[command], f"{page}: selkie {command}{arguments}")
        self.assertGreater(named, 50)


if __name__ == "__main__":
    unittest.main()
