"""The alert that is new in version 0.11. The variable SELKIE names the program."""

import os
import pathlib
import unittest


class Alerts(unittest.TestCase):
    def test_routes_and_silences_can_name_the_alert_for_crash_loops(self):
        rules = pathlib.Path(os.environ["SELKIE"]).parents[1] / "share/selkie/selkie.rules.yml"
        self.assertIn("alert: SelkieServiceFlaps\n", rules.read_text())


if __name__ == "__main__":
    unittest.main()
