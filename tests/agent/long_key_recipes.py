"""Recipes that create a key or a credential in the current directory keep the file when they are pasted again."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import _manual
import _selkie

# tests/kubernetes has the real program.
KUBECTL = 'kubectl() { echo "kubectl $*"; }\n'


def manifest_recipes():
    """The commands in the manifests' comments, each with the file that it makes a Secret of."""
    for manifest in sorted((_selkie.SOURCE / "packaging/kubernetes").glob("*.yaml")):
        for comment in re.findall(r"(?m)(?:^#     .*\n)+", manifest.read_text()):
            yield re.sub(r"(?m)^#", "", comment), re.search(r"--from-file=(\S+)", comment)[1]


class Recipes(unittest.TestCase):
    def use_new_directory(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def paste(self, recipe):
        """As in a terminal, a line that fails does not stop the next."""
        environment = {"SELKIE_AUTHORITY": "cluster.authority", "PATH": f"{_selkie.BUILD}:{os.environ['PATH']}"}
        environment |= _selkie.sanitizer_options()
        command = ["sh", "-c", KUBECTL + recipe]
        return subprocess.run(command, cwd=self.home, env=environment, capture_output=True, text=True).stdout

    def assert_pasting_keeps(self, recipe, name):
        secret = (self.home / name).read_text()
        self.assertNotEqual(secret, "")
        self.paste(recipe)
        self.assertEqual((self.home / name).read_text(), secret)

    def test_an_agent_in_a_terminal_keeps_its_key(self):
        keygen = _manual.section("docs/getting-started.md", "Run it in a terminal")[0].commands[0]
        self.use_new_directory()
        self.paste(keygen)
        self.assert_pasting_keeps(keygen, "cluster.key")

    def test_the_manifests_keep_their_key_and_their_credential(self):
        recipes = list(manifest_recipes())
        self.assertEqual(len(recipes), 4)
        for recipe, name in recipes:
            with self.subTest(recipe):
                self.use_new_directory()
                self.paste("selkie authority new cluster.authority")
                self.assertIn("create secret", self.paste(recipe))
                self.assert_pasting_keeps(recipe, name)

    def test_the_manifests_create_no_empty_secret_if_selkie_fails(self):
        for recipe, _ in manifest_recipes():
            with self.subTest(recipe):
                self.use_new_directory()
                self.assertNotIn("create secret", self.paste("selkie() { false; }\n" + recipe))


if __name__ == "__main__":
    unittest.main()
