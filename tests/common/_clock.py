"""A wall clock that is wrong for some processes only, through libfaketime."""

import pathlib
import unittest

FAKETIME = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)
HOUR = 3600
YEAR = 365 * 24 * HOUR


class Clock:
    """Processes that get `environment` see each change of the clock at once."""

    def __init__(self, path):
        if FAKETIME is None:
            raise unittest.SkipTest("libfaketime is missing")
        self.path = path
        self.environment = {
            "LD_PRELOAD": str(FAKETIME),
            "FAKETIME_TIMESTAMP_FILE": str(path),
            "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        }
        self.set_error(0)

    def set_error(self, seconds):
        new = self.path.with_suffix(".new")
        new.write_text(f"{seconds:+}\n")
        new.replace(self.path)
