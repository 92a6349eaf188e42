"""The tests of selkie-uv and selkie-thread pass with the versions of libuv in docs/dev/testing.md. conda-forge has
their headers and libraries."""

import os
import re
import sys
import unittest

import _conda
import _selkie
import _skips
from _command import call

sys.path.insert(0, str(_selkie.SOURCE / "scripts"))
import ctest_results  # noqa: E402

DIRECTORY = _selkie.SOURCE / "build/libuv"
PAGE = (_selkie.SOURCE / "docs/dev/testing.md").read_text()
VERSIONS = re.search(r"with libuv ([\d.]+) and ([\d.]+\d)", PAGE).groups()


class Libuv(unittest.TestCase):
    def check(self, version):
        prefix, build = DIRECTORY / version, DIRECTORY / "build"
        _conda.install(prefix, f"libuv={version}")
        (build / "CMakeCache.txt").unlink(missing_ok=True)
        options = ["-DSELKIE_REQUIRE_ALL=OFF", "-DSELKIE_BUILD_AGENT=OFF", f"-DCMAKE_PREFIX_PATH={prefix}"]
        call("cmake", "--preset", "debug", "-B", build, *options, cwd=_selkie.SOURCE)
        call("cmake", "--build", build, "--target", "tests_uv", "tests_thread", "-j", os.environ.get("JOBS", "2"))
        self.assertIn(f"{prefix}/lib/libuv.so", call("ldd", build / "tests/uv/test_uv"))
        results = build / "results.xml"
        selection = ["-R", "/(uv|thread)/(test|long)_"]
        call("ctest", "--test-dir", build, *selection, "-j", "4", "--timeout", "600", *ctest_results.options(results))
        _skips.report(self, [f"{test.name}: {skip}" for test in ctest_results.read(results) for skip in test.skips])

    def test_the_oldest(self):
        self.check(VERSIONS[0])

    def test_the_newest(self):
        self.check(VERSIONS[1])


if __name__ == "__main__":
    unittest.main()
