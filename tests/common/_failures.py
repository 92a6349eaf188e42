"""What Python tests print when they fail or are skipped."""


import sys
import unittest

SKIPPED = 77

explanations = []  # functions that print what may explain a failure, while the processes of the test still run


class Result(unittest.TextTestResult):
    passed = 0

    def addSuccess(self, test):
        super().addSuccess(test)
        self.passed += 1

    def addError(self, test, err):
        super().addError(test, err)
        explain(test)

    def addFailure(self, test, err):
        super().addFailure(test, err)
        explain(test)

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        if err is None:
            self.passed += 1  # the case itself is no success if another of its subtests is skipped
        else:
            explain(subtest)


def explain(test):
    for explanation in explanations:
        print(f"\n---- when {test} failed ----", flush=True)
        explanation()


class Runner(unittest.TextTestRunner):
    resultclass = Result

    def run(self, test):
        result = super().run(test)
        for skipped, why in result.skipped:
            print(f"skipped: {skipped.id()}: {why}", flush=True)
        if result.skipped and result.wasSuccessful() and not result.passed:
            sys.exit(SKIPPED)
        return result


unittest.runner.TextTestRunner = Runner
