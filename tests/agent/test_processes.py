"""How selkie starts, signals and ends commands."""

import unittest

from _processes import Handler, Job, Leader, Register  # noqa: F401

if __name__ == "__main__":
    unittest.main()
