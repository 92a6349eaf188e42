"""`selkie demo --web-ui`: each view has something to show, and nothing is left. slow_demo_web_ui.py waits longer."""

import signal
import unittest

import _browser
import _demo
from _agents import DEADLINE, _selkie, until


class WebUi(_demo.Case):
    def test_each_view_has_something_to_show_and_then_the_leader_crashes(self):
        self.start_web_ui()
        self.assertEqual([member["status"] for member in self.get("members")["members"]], ["alive"] * 5)
        self.assertGreaterEqual(len(self.get("kv?prefix=config/")["entries"]), 2)
        until(lambda: [job["state"] for job in self.get("jobs")["jobs"]] == ["succeeded"])
        until(lambda: {row["name"] for row in self.get("services")["services"]} == {"web", "api", "cache"})
        until(lambda: self.leader() and self.get("status")["healthy"])

        self.read_until("^eve is killed")
        self.assertFalse(self.get("status")["healthy"])
        until(lambda: self.leader() in ("bob", "dan"))
        self.stop_web_ui(signal.SIGINT)

    def test_a_browser_logs_in_with_the_printed_password(self):
        browser = self.enterContext(_browser.Browser())
        self.start_web_ui()
        browser.enable_login_dialog()
        browser.password = self.password
        browser.open(self.url)
        browser.wait_for_text("ann", "web", selector="body")

    def test_each_demo_has_its_own_password(self):
        self.start_web_ui()
        first = self.password
        self.start_web_ui()
        self.assertNotEqual(self.password, first)
        self.password = first
        self.assertIn("authentication required", self.get("members")["error"])

    def test_nothing_is_left_when_the_terminal_closes(self):
        self.start_web_ui()
        self.stop_web_ui(signal.SIGHUP)

    def test_nothing_is_left_after_an_interrupt_during_the_start(self):
        self.start(_selkie.SELKIE, "demo", "--web-ui")
        until(lambda: _demo.agents_of(self.folder))
        self.stop_web_ui(signal.SIGINT)

    def test_nothing_is_left_when_the_reader_of_the_output_exits(self):
        self.start(_selkie.SELKIE, "demo", "--web-ui")
        self.demo.stdout.close()
        self.demo.wait(DEADLINE)
        self.nothing_is_left()

    def test_the_demo_has_no_flags_for_another_agent(self):
        self.assertNotRegex(_selkie.run("help", "demo")[1], "--socket|--json")


if __name__ == "__main__":
    unittest.main()
