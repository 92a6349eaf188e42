"""The Python package installs with the library of this build, and passes its tests."""

import unittest

import _install


class Package(unittest.TestCase):
    def test_the_programs_pass_without_warnings(self):
        python = _install.install(_install.find_python(), _install.copy_tree(), _install.PREBUILT)
        _install.assert_programs_pass(self, _install.start_programs(python, "python/package/test_*.py"))


if __name__ == "__main__":
    unittest.main()
