"""The Python package installs from a wheel, a source distribution and a Git URL, and then runs without the sources.
Only the source distribution compiles the library, because it has the fewest files."""

import glob
import shutil
import unittest

import _install
from _install import EXAMPLES, OFFLINE, PREBUILT, run

CLUSTER = """
import importlib.metadata, sys, selkie
assert selkie.__file__.startswith(sys.prefix), selkie.__file__
assert importlib.metadata.version("selkie-cluster") == selkie.__version__
options = {"bind": "127.0.0.1:0", "keys": selkie.keygen(), "join_timeout": 60}
server = selkie.BlockingCluster(**options)
server.on_request("shout")(lambda request: request.payload.upper())
with server, selkie.BlockingCluster(server.members[0].address, **options) as client:
    print(client.request(server.members[0].address, "shout", "hey", timeout=60))
"""

# setuptools finds the hook in the metadata of the installed distributions.
BUILD_WITHOUT_CFFI = """
import importlib.machinery, sys
finder = importlib.machinery.PathFinder
find = finder.find_distributions
finder.find_distributions = lambda *context: (found for found in find(*context) if found.metadata["Name"] != "cffi")
import setuptools.build_meta
setuptools.build_meta.build_wheel(sys.argv[1])
"""


class Install(unittest.TestCase):
    def setUp(self):
        self.builder = _install.find_python()
        self.tree, self.output = _install.copy_tree(), _install.make_directory()

    def must_run_a_cluster(self, python):
        shutil.rmtree(self.tree, ignore_errors=True)
        self.assertEqual(run(python, "-I", "-c", CLUSTER, cwd=self.output), "b'HEY'\n")

    def test_a_wheel_runs_and_has_types_for_the_examples(self):
        run(self.builder, "-m", "pip", "wheel", "--no-deps", *OFFLINE, "-w", self.output, self.tree, env=PREBUILT)
        (wheel,) = glob.glob(f"{self.output}/selkie_cluster-*-cp39-abi3-*.whl")
        python = _install.install(self.builder, wheel)
        self.must_run_a_cluster(python)
        if shutil.which("mypy") is None:
            self.skipTest("mypy is not installed")
        _install.find_python("aiohttp")
        run("mypy", "--strict", "--python-executable", python, *glob.glob(f"{EXAMPLES}/*.py"), cwd=self.output)

    def test_a_source_distribution_has_all_sources(self):
        build = f"import setuptools.build_meta as backend; backend.build_sdist({self.output!r})"
        run(self.builder, "-c", build, cwd=self.tree)
        shutil.rmtree(self.tree)
        (sdist,) = glob.glob(f"{self.output}/selkie?cluster-*.tar.gz")
        self.must_run_a_cluster(_install.install(self.builder, sdist))

    def test_a_git_url_needs_no_subdirectory(self):
        self.must_run_a_cluster(_install.install(self.builder, _install.commit(self.tree), PREBUILT))

    def test_without_the_hook_of_cffi_the_build_fails_and_says_why(self):
        with self.assertRaisesRegex(AssertionError, "selkie: setuptools cannot find cffi"):
            run(self.builder, "-c", BUILD_WITHOUT_CFFI, self.output, cwd=self.tree, env=PREBUILT)
        self.assertEqual(glob.glob(f"{self.output}/*.whl"), [])


if __name__ == "__main__":
    unittest.main()
