"""The web UI's reachability test and propagation latency, in Chromium, compared with `selkie reachability`.
network/long_page_names.py has the tests that need a firewall."""

import signal
import unittest

import _loopback
import _page


class Network(_page.Case):
    def run_test(self, *parts):
        self.browser.activate("#test-reachability")
        self.browser.wait_for_text(*parts, selector="#reachability")

    def test_a_frozen_member_counts_as_in_the_command(self):
        browser, samples = self.browser, ("--propagation-every", "1s")
        first = self.start("web-1", *samples)
        _, frozen = (self.start(name, *samples) for name in ("db-1", "db-2"))
        self.view("view=network", "3 alive", "reached a sample of 2 members", "p50 up to", "All 3 responding members")
        self.run_test("2 of 2 other members answered", "3 of 3 members reach all others", "yes")
        self.wait_for_mark("#paths .state", "alive")
        browser.check_widths("network")

        frozen.signal(signal.SIGSTOP)
        self.run_test("These did not: db-2", "Testing")
        printed = first.run("reachability", "--all")[1].splitlines()
        browser.wait_for_text(printed[-1], "db-1 and web-1 receive nothing from db-2", selector="#reachability")
        self.assertEqual(printed[-1], "0 of 3 members reach all others")
        self.assertEqual(browser.value("document.activeElement.id"), "test-reachability")

        first.signal(signal.SIGKILL)
        first.exit_code()
        self.run_test("The test failed")
        self.assertNotRegex(browser.text("#reachability"), "Pinging|db-|members reach")

    def test_an_agent_that_has_not_joined_reports_no_success(self):
        agent = self.start("web-1", "--join", _loopback.member_address())
        self.view("view=network", "Run test")
        self.run_test(agent.run("reachability", "--all")[2].partition("warning: the ")[2].strip(), "incomplete")
        self.assertEqual(self.browser.texts("#reachability .alive"), [])


if __name__ == "__main__":
    unittest.main()
