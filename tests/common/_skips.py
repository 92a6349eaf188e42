"""The skips of a test program that another test runs. ctest sees only the output of the parent."""

import re

from _failures import SKIPPED

PASSED_OR_SKIPPED = (0, SKIPPED)


def reasons_in(status, output):
    reasons = re.findall(r"^skipped: (?:__main__\.)?(.*)", output, re.M)
    has_skipped = status == SKIPPED or re.search(r"^OK \(.*skipped=", output, re.M)  # the summary of plain unittest
    return ["no reason given"] if has_skipped and not reasons else reasons


def report(case, reasons):
    """Skips one subtest for each reason, so that an allowed skip cannot hide another."""
    for number, reason in enumerate(reasons, 1):
        with case.subTest(skip=number):
            case.skipTest(reason)
