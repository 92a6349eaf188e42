"""The static program starts, signals and ends commands as the usual one does."""

import unittest

import _static

from _processes import Command, Handler, Job, Leader, Register  # noqa: F401

if __name__ == "__main__":
    (Command.program,) = _static.build_or_exit("amd64")  # setUpModule would not run for classes of another module
    unittest.main()
