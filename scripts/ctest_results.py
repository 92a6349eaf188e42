"""The results of ctest, with what each test skipped and why."""

from __future__ import annotations

import dataclasses
import pathlib
import re
import xml.etree.ElementTree as ElementTree

LOG_ENTRY = re.compile(r'^\d+/\d+ Test: (\S+)\n(.*?)^"\1" end time: ', re.M | re.S)


@dataclasses.dataclass
class Test:
    name: str
    status: str  # passed, failed or skipped
    cpu_seconds: float = 0
    skips: list[str] = dataclasses.field(default_factory=list)  # a test that passed may have skipped some cases
    commit: str = ""  # in a checkpoint: at which it passed


def options(results: pathlib.Path) -> list[str]:
    """Make ctest write the file that `read` takes. By default it would cut the output, and with it the skips."""
    report = ["--output-junit", str(results), "--test-output-size-passed", str(1 << 26)]
    return [*report, "--output-on-failure", "--no-tests=error", "--no-label-summary"]


def skips_in(output: str) -> list[str]:
    """A test prints `skipped: WHAT: WHY`. A case of cmocka has printed its name before, and prints `skipped: WHY`."""
    skips, case = [], ""
    for line in output.splitlines():
        if line.startswith("[ RUN  "):
            case = f"{line.split()[-1]}: "
        elif line.startswith("[="):
            case = ""
        elif line.startswith("[  SKIPPED ]") and case:
            skips.append(f"{case}no reason given")
        elif line.startswith("skipped: "):
            skips.append(case + line.removeprefix("skipped: ").removeprefix("__main__."))
            case = ""
    return list(dict.fromkeys(skips))


def cpu_seconds_in(output: str) -> float:
    """tests/common/with-cpu-time ends with the output of the shell's `times`, such as 0m1.50s 0m0.20s."""
    _, heading, times = output.rpartition("CPU time of the shell and of the test")
    if not heading:
        return 0
    return sum(60 * int(minutes) + float(seconds) for minutes, seconds in re.findall(r"(\d+)m([\d.]+)s", times))


def read(results: pathlib.Path) -> list[Test]:
    tests = []
    for case in ElementTree.parse(results).iter("testcase"):
        output = case.findtext("system-out", "")
        skips = skips_in(output)
        status = "passed" if case.get("status") == "run" else "failed"
        # ctest also calls a test skipped if its program is missing.
        if any(skip.get("message", "").startswith("SKIP_") for skip in case.iter("skipped")):
            status, skips = "skipped", skips or ["no reason given"]
        tests.append(Test(case.get("name", ""), status, cpu_seconds_in(output), skips))
    return tests


def logs_in(directory: pathlib.Path) -> list[pathlib.Path]:
    """ctest appends each test to this log as it ends. The name has a suffix until the whole run has ended."""
    return list(directory.glob("Testing/Temporary/LastTest.log*"))


def passed_in(log: pathlib.Path) -> list[Test]:
    """The tests that have passed, also in an interrupted run, which leaves no file for `read`."""
    entries = LOG_ENTRY.findall(log.read_text(errors="replace"))
    return [
        Test(name, "passed", cpu_seconds_in(output), skips_in(output))
        for name, output in entries
        if output.endswith("-\nTest Passed.\n")
    ]


def summarize(tests: list[Test], allowed_skips: str | None) -> tuple[str, bool]:
    """The summary, whose last line is that of ctest, and whether all passed. `allowed_skips` has one regular expression
    per line, and any other skip fails its test. None allows all skips."""
    patterns = [".*"] if allowed_skips is None else re.findall(r"^[^#\n].*", allowed_skips, re.M)
    lines, failed, ran = [], [], 0
    for test in tests:
        skips = [f"{test.name}: {skip}" for skip in test.skips]
        forbidden = [skip for skip in skips if not any(re.fullmatch(pattern, skip) for pattern in patterns)]
        lines += [f"{'SKIPPED, which CI does not allow' if skip in forbidden else 'skipped'}: {skip}" for skip in skips]
        if forbidden or test.status == "failed":
            failed.append(test.name)
        ran += bool(forbidden) or test.status != "skipped"
    lines += [f"FAILED: {name}" for name in failed]
    if ran < len(tests):
        lines.append(f"{len(tests) - ran} tests skipped")
    percent = 100 * (ran - len(failed)) // max(ran, 1)
    lines.append(f"{percent}% tests passed, {len(failed)} tests failed out of {ran}")
    return "\n".join(lines), not failed
