"""How selkie starts, signals and ends commands."""

import unittest

import _selkie
from _processes import Handler, Job, Leader, Register  # noqa: F401

if _selkie.PORTABLE:
    del Leader  # it refuses: test_leader_command.py

if __name__ == "__main__":
    unittest.main()
