"""A sample that no test reads protects nothing."""

import importlib
import unittest

from _samples import SAMPLES, UPGRADE_STEPS, Case


class Readers(unittest.TestCase):
    def test_each_sample_has_a_reader(self):
        for program in SAMPLES.parent.glob("long_*.py"):
            importlib.import_module(program.stem)
        test_names = unittest.defaultTestLoader.getTestCaseNames
        tests = [getattr(case, name) for case in Case.__subclasses__() for name in test_names(case)]
        read = {sample for test in tests for sample in test.samples}
        samples = {path.relative_to(SAMPLES).as_posix() for path in SAMPLES.rglob("*") if path.is_file()}
        self.assertEqual(read, samples)
        self.assertLessEqual(UPGRADE_STEPS.keys(), samples)


if __name__ == "__main__":
    unittest.main()
