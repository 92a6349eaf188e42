"""The web UI's header and overview, in Chromium."""

import signal
import unittest

import _jobs
import _page
from _agents import until
from _credentials import write_secret
from _page import MARKUP

TABS = "overview", "services", "members", "elections", "jobs", "store", "events"
RECORD_OVERVIEWS = """window.overviews = [];
    const read = (id) => document.getElementById(id).textContent;
    new MutationObserver(() => overviews.push([read('summary'), read('counts')]))
        .observe(document.getElementById('view'), {subtree: true, childList: true, characterData: true})"""
# A link within a sentence is as high as its line, and the button of a command has a larger area than its box.
SMALL_TARGETS = """[...document.querySelectorAll('a, button:not(.copy, .more), input, select')]
    .filter((e) => e.checkVisibility() && getComputedStyle(e).display !== 'inline' && !e.closest('.advice'))
    .filter((e) => e.offsetHeight < 44).map((e) => e.outerHTML)"""


class Overview(_page.Case):
    def test_it_shows_a_crash_on_one_screen(self):
        browser = self.browser
        first = self.start("web-1", "--cluster", "shop", "--tag", "zone=a", "--service", "web:80", is_patient=False)
        flags = "--cluster", "shop", "--service", "web:80"
        second = self.start("db-1", *flags, "--tag", "zone=b", is_patient=False)
        marked = self.start(MARKUP, *flags, "--tag", f"zone={MARKUP}", is_patient=False)
        self.view("", "Healthy: all 3 members are alive. The live members agree on the member list.", "web 3/3", MARKUP)
        browser.wait_for_text("shop", "web-1", selector="#about")
        self.assertEqual(browser.texts(".badge"), [])
        browser.check_widths("calm")

        marked.run("drain", "--all", "--reason", MARKUP)
        browser.wait_for_text(f"{MARKUP} is in maintenance: {MARKUP}")
        browser.value(RECORD_OVERVIEWS)
        browser.hold("v1/members")  # the findings of this refresh are then older than its member list
        first.run("tags", "set", "rack=1")
        browser.wait_until_holding()
        second.signal(signal.SIGKILL)
        until(lambda: "failed" in first.members().values(), first)
        browser.release()
        browser.wait_for_text("db-1 failed")
        for headline, counts in browser.value("overviews"):
            self.assertEqual("db-1 failed" in headline, "1failed" in counts, (headline, counts))
        browser.wait_for_text("2\nalive", "1\nfailed", selector="#counts")
        browser.wait_for_text("db-1 failed", "began maintenance", "This agent started", selector="#incidents")
        self.assertTrue(browser.texts(".lane .failed") and browser.texts(".lane .draining"))
        for tab in "members", "services", "events":
            self.wait_for_badge(tab, "1")
        self.assertIn("1 failed", browser.value("document.title"))
        self.assertNotIn("weight=0", browser.value("document.body.innerText"))
        browser.resize(1280, 720)
        self.assertEqual(browser.value("document.documentElement.scrollHeight"), 720)
        browser.check_widths("crash")

    def test_the_banner_has_the_colour_of_the_worst_finding(self):
        first = self.start("web-1", "--service", "web:80", is_patient=False)
        second = self.start("db-1", "--service", "db:5432", is_patient=False)
        self.view("", "db 1/1")
        second.signal(signal.SIGKILL)
        self.browser.wait_for_text("db-1 failed", selector="#headline")
        self.browser.wait_for_text("db has no instance in use", selector="#findings")
        self.assertRegex(first.run("status")[1], r"(?s)^warning: db-1 failed.*\ncritical: db has no")
        self.wait_for_mark("#summary", "failed")

    def test_it_has_the_findings_of_the_status_and_commands_to_copy(self):
        browser, name = self.browser, "`reboot`<b>"
        agent = self.start(name, "--service", "web:80")
        agent.run("register", "api:7000", "--", "false")
        agent.run("run", "--one", "backup", "--", "false")
        _jobs.import_record(agent, "reports", interval_s=3600, started_ago_s=2 * 3600)
        agent.run("drain", "--all")
        status = _page.json_of(agent, "/v1/status")["findings"]
        self.view("", *(finding["text"] for finding in status), selector="#summary")
        self.wait_for_badge("overview", str(sum(each["severity"] in ("warning", "critical") for each in status)))
        self.assertEqual(browser.texts("#summary code"), ["selkie undrain --all"])  # a name is never a command
        self.assertEqual(browser.texts("#summary b"), [])
        self.assertIn("/docs/", agent.run("status")[1])
        self.assertNotIn("/docs/", browser.text("#summary"))  # a browser cannot open the agent's files
        browser.value("addEventListener('copy', () => window.copied = String(getSelection()))")
        browser.activate("#summary .copy")
        self.assertEqual(browser.value("window.copied"), "selkie undrain --all")
        browser.activate("#summary a", "backup")
        browser.wait_for_text("backup", selector="#subject")

    def test_each_view_opens_with_the_keyboard_and_has_targets_for_a_thumb(self):
        browser = self.browser
        agent = self.start("web-1", "--service", "web:80", "--tag", "zone=a", "--election", "cron quorum=1")
        agent.run("run", "--one", "backup", "--", "true")
        browser.resize(360, 780)
        self.view("", "web 1/1")
        for tab in TABS:
            browser.focus("#search")
            for _ in range(2 + TABS.index(tab)):  # the button Pause comes first
                browser.press("Tab")
            browser.press("Enter")
            until(lambda: browser.texts("#subject:focus") == [tab.capitalize()])
            until(lambda: "Waiting" not in browser.text("#view"))
            self.assertEqual(browser.value("document.querySelector('#navigation [aria-current]').id"), f"tab-{tab}")
            self.assertEqual(browser.value(SMALL_TARGETS), [], tab)

    def test_a_member_with_a_local_problem_is_marked(self):
        browser, settings = self.browser, write_secret(self.agents.folder / "agent.conf", "tag zone=a\n")
        self.start("web-1", "--kv", "off")
        second = self.start("web-2", "--config", settings)
        settings.write_text("servce web:80\n")
        second.run("reload")
        self.view("", "web-2", selector="#groups .warning")
        triangles = "[...document.querySelectorAll('.suspect')].filter((mark) => !mark.closest('#counts')).length"
        self.assertEqual(browser.value(triangles), 0)  # no member is suspect
        browser.activate("#summary a", "web-2")
        browser.wait_for_text("web-2", "reload-failed", "selkie status", selector="#subject-banner")
        self.assertEqual(browser.search("problem"), ["web-2"])
        browser.wait_for_text("problem: reload-failed", selector="#table")
        self.assertEqual(browser.errors, [])  # an agent without a store is not asked for jobs


if __name__ == "__main__":
    unittest.main()
