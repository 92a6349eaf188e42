"""The routes of the agent's API are the ones that docs/api.md describes."""

import re
import unittest

from _agents import _selkie


class Routes(unittest.TestCase):
    def test_the_manual_lists_exactly_the_routes_of_the_agent(self):
        source = (_selkie.SOURCE / "agent/api/api.c").read_text()
        manual = (_selkie.SOURCE / "docs/api.md").read_text()
        routes = set(re.findall(r'\{"([A-Z]+)", "(/v1/[^"]*)"', source))
        first_cells = " ".join(re.findall(r"^\|([^|]*)\|", manual, re.M))
        self.assertGreater(len(routes), 20)
        self.assertEqual(set(re.findall(r"`([A-Z]+) (/v1/[^`?]*)", first_cells)), routes)

    def test_the_manual_names_the_routes_that_only_tcp_has(self):
        source = (_selkie.SOURCE / "agent/api/api.c").read_text()
        manual = (_selkie.SOURCE / "docs/api.md").read_text()
        paths = re.findall(r'\{"GET", "(/(?!v1/)[^"]*)"', source)
        self.assertIn("/metrics", paths)
        for path in paths:
            self.assertRegex(manual, f"`(GET )?{path}`")


if __name__ == "__main__":
    unittest.main()
