"""The static program starts, signals and ends commands as the usual one does."""

import _static

from _processes import Command, Handler, Job, Leader, Register  # noqa: F401


def setUpModule():
    (Command.program,) = _static.build("amd64")


if __name__ == "__main__":
    _static.main()
