"""The table of `selkie members` and the web UI stay short after many members have left."""

import signal
import unittest

import _agents
import _browser
from _agents import until

LEFT = 52  # the table shows 20, and the web UI fetches up to 50
FETCHED = "performance.getEntriesByType('resource').map(({name}) => name.split('/v1/')[1])"


class ManyLeft(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        agents = cls.enterClassContext(_agents.Agents())
        cls.server = agents.start("--name", "server", "--http", "127.0.0.1:0", "--failed-after", "1m")
        for number in range(LEFT):
            worker = agents.start("--name", f"worker-{number}", "--kv", "off", join=cls.server)
            until(lambda: f"worker-{number}" in str(cls.server.json("members")), cls.server)
            worker.signal(signal.SIGTERM)
            worker.exit_code()
        until(lambda: cls.server.json("info")["members"]["left"] == LEFT, cls.server)

    def test_the_table_has_the_last_twenty_and_a_count(self):
        _, *rows, count = self.server.run("members")[1].splitlines()
        latest = [f"worker-{number}" for number in range(LEFT - 20, LEFT)]
        self.assertEqual([row.split()[0] for row in rows], ["server", *latest])
        self.assertIn(f"{LEFT - 20} more that left", count)
        for flags in (("--status", "left"), ("--name", "worker-*"), ("--json",)):
            self.assertEqual(self.server.run("members", *flags)[1].count("worker-"), LEFT)

    def test_the_web_ui_counts_them_and_fetches_them_only_for_a_search(self):
        browser = self.enterContext(_browser.Browser())
        browser.open(f"http://{self.server.json('info')['http']}/")
        browser.wait_for_text(str(LEFT), selector="#counts")
        browser.activate("#tab-members")
        browser.wait_for_text("server", selector="#table")
        lists = [path for path in browser.value(FETCHED) if path.startswith("members")]
        self.assertEqual({"status=alive" in path and "status=left" not in path for path in lists}, {True})
        browser.type("#search", "worker-7")
        browser.wait_for_text("worker-7", "left", selector="#table")
        self.assertEqual(browser.errors, [])


if __name__ == "__main__":
    unittest.main()
