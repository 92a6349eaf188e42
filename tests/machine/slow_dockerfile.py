"""The Dockerfile, built with buildah. slow_recipes.py runs its image under Docker."""

import pathlib
import shutil
import tempfile
import unittest

import _images
import _manual
import _selkie


def variables(settings):
    """Only the Dockerfile's image has other programs than selkie, so the search paths differ."""
    return {variable for variable in settings["Env"] if not variable.startswith("PATH=")}


class Dockerfile(unittest.TestCase):
    def test_both_images_have_the_same_settings(self):
        built, released = _images.build_dockerfile(), _images.RELEASE_SCRIPT["CONFIG"]
        self.assertEqual(variables(built), variables(released))
        for name in "User", "Volumes", "Entrypoint", "Cmd", "ExposedPorts":
            self.assertEqual(built[name], released[name], name)

    def test_a_derived_image_installs_a_package_and_does_not_run_as_root(self):
        _images.build_dockerfile()
        context = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        check = 'RUN jq --version && test "$(id -u):$(id -g)" = 65532:65532\n'
        (context / "Dockerfile").write_text(_manual.block("docs/docker.md", "FROM selkie") + check)
        _images.buildah("build", "--layers", "--pull-never", context)

    def test_builds_and_keys_stay_out_of_the_build_context(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        context, copied = directory / "context", directory / "copied"
        for name in "src/a.c", "src/a.key", "cluster.key", "credential", "packaging/view.token", "build/a.o", ".git/a":
            (context / name).parent.mkdir(parents=True, exist_ok=True)
            (context / name).touch()
        shutil.copy(_selkie.SOURCE / ".dockerignore", context)
        (context / "Dockerfile").write_text("FROM scratch\nCOPY . .\n")
        _images.buildah("build", f"--output={copied}", context)
        self.assertEqual([path for path in copied.rglob("*") if path.is_file()], [copied / "src/a.c"])


if __name__ == "__main__":
    _images.skip_without()
    unittest.main()
