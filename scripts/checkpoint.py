"""What has passed in a phase of scripts/test, and at which commit, so that a later run can resume the phase.

A run can be killed at any time, so nothing depends on its end: a checkpoint is saved when the phase starts, and the log
of ctest has the tests that have passed since then."""

from __future__ import annotations

import dataclasses
import json
import pathlib

import ctest_results

FILE = "checkpoint.json"


def save(directory: pathlib.Path, passed: list[ctest_results.Test], commit: str) -> None:
    """Replace the earlier results of a phase. Tests that pass from now on do so at `commit`."""
    directory.mkdir(parents=True, exist_ok=True)
    for log in ctest_results.logs_in(directory):  # first, or their tests could get the wrong commit
        log.unlink()
    temporary = directory / f"{FILE}.new"
    temporary.write_text(json.dumps({"commit": commit, "passed": [dataclasses.asdict(test) for test in passed]}))
    temporary.replace(directory / FILE)


def load(directory: pathlib.Path) -> list[ctest_results.Test]:
    """The tests that have passed. Without a usable checkpoint there are none, so the phase begins anew."""
    try:
        saved = json.loads((directory / FILE).read_text())
        commit = saved["commit"]
        passed = [ctest_results.Test(**fields) for fields in saved["passed"]]
    except (FileNotFoundError, ValueError, KeyError, TypeError):
        return []
    for log in ctest_results.logs_in(directory):
        passed += [dataclasses.replace(test, commit=commit) for test in ctest_results.passed_in(log)]
    return passed
