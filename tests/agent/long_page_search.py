"""The web UI's search, in Chromium, and what survives an update or is shared with a URL."""

import signal
import unittest

import _page
from _agents import until

FAILS = "--check", "tcp", "--check-failures", "1", "--check-grace", "0"
SELECT = """{
    const range = new Range(), walker = document.createTreeWalker(document.querySelector('%s'), NodeFilter.SHOW_TEXT);
    const word = '%s';
    while (!walker.nextNode().data.includes(word));
    range.setStart(walker.currentNode, walker.currentNode.data.indexOf(word));
    range.setEnd(walker.currentNode, range.startOffset + word.length);
    getSelection().removeAllRanges();
    getSelection().addRange(range);
}"""


class Search(_page.Case):
    def test_it_finds_what_was_asked(self):
        browser = self.browser
        first = self.start("a-1", "--tag", "team=card payments", "--tag", "zone=a", "--election", "cron quorum=1")
        second = self.start("a-2", "--tag", "team=card payments", "--tag", "zone=ab")
        third = self.start("a-10", "--tag", "team=card", "--service", "web:10.0.0.10:80")
        first.run("register", "web:1", *FAILS)
        first.run("register", "db:5432", "--service-tag", "canary")
        second.run("register", "web:10.0.0.100:80")
        second.run("register", "db:1", "--id", "pg-main", *FAILS)
        third.run("drain", "web")
        first.run("run", "--one", "backup", "--tag", "zone=a", "--", "true")
        until(lambda: len(first.json("services", "--state", "failing")["services"]) == 2, first)
        version = first.json("info")["version"]
        self.view("view=members", "pg-main", selector="#table")
        until(lambda: browser.text("#table").count(version) == 3)
        everybody = ["a-1", "a-2", "a-10"]
        searches = {
            "a-1": ["a-1"],
            "a-": everybody,
            "zone=a": ["a-1"],
            "no:zone": ["a-10"],
            "zone=": ["a-1", "a-2"],
            "team=car": [],
            "service=we": [],
            "tag=can": [],
            "state=alive": everybody,
            "10.0.0.1": [],
            "10.0.0.10": ["a-10"],
            "10.0.0.10:8": [],
            "10.0.0.": ["a-2", "a-10"],
            "team=card payments zone=ab": ["a-2"],
            'zone=a "team=card payments"': ["a-1"],
            "failing": ["a-1", "a-2"],
            "service=web failing": ["a-1"],
            "failing db": ["a-2"],
            "service=web service=db": ["a-1", "a-2"],
            "tag=canary": ["a-1"],
            "tag=canary failing": [],
            "draining": ["a-10"],
            "pg-main": ["a-2"],
            version: everybody,
            f"version={version} zone=a": ["a-1"],
        }
        for text, names in searches.items():
            self.assertEqual(browser.search(text), names, text)
        others = ("we", "services", "web"), ("cro", "elections", "cron"), ("job=backup", "jobs", "backup")
        for text, kind, name in others:
            browser.search(text)
            self.assertEqual(browser.texts(f"#{kind} tbody th"), [name])

    def test_it_finds_each_problem_and_failure_that_the_views_show(self):
        first = self.start("a-1", is_patient=False)
        second = self.start("a-2", is_patient=False)
        first.run("register", "web:1", *FAILS)
        first.until_prints("web +failing", "services")
        first.run("drain", "--all")
        second.signal(signal.SIGKILL)
        self.view("view=members", "failed", "in maintenance", selector="#table")
        for text, names in ("problem", ["a-2"]), ("service=web failing", ["a-1"]), ("draining", ["a-1"]):
            self.assertEqual(self.browser.search(text), names, text)
            self.assertEqual(self.browser.texts("#services tbody th"), ["web"], text)

    def test_a_shared_search_order_or_grouping_opens_as_it_was(self):
        browser = self.browser
        for name, zone, rack in ("a-1", "a", 1), ("a-2", "a", 2), ("b-1", "b", 2):
            self.start(name, "--tag", f"zone={zone}", "--tag", f"rack={rack}", "--tag", "note=x&y #1")
        self.view("", "zone=b", selector="#groups")
        browser.focus("#group-by")
        browser.press("ArrowUp")
        browser.wait_for_text("rack=2", selector="#groups")
        browser.reload()
        browser.wait_for_text("rack=2 2 alive", selector="#groups")
        browser.activate("#groups a", "rack=2")
        browser.wait_for_text("2 of 3 members", selector="#found")
        self.assertEqual(browser.search("note=x&y #1 a-"), ["a-1", "a-2"])
        for _ in range(2):
            browser.activate("#table thead button", "Member")
        shared = browser.value("location.href")
        browser.open("about:blank")
        browser.open(shared)
        until(lambda: browser.texts("#table tbody th") == ["a-2", "a-1"])
        self.assertEqual(browser.value("document.getElementById('search').value"), "note=x&y #1 a-")

    def test_selected_text_and_the_focus_survive_an_update(self):
        browser, first = self.browser, self.start("a-1", "--tag", "order=1")
        second = self.start("a-2", "--tag", "order=2")
        self.view("member=a-2", "Alive since", selector="#subject-state")
        browser.value(SELECT % ("#subject-state", "since"))
        before = browser.text("#subject-state")
        until(lambda: browser.text("#subject-state") != before)  # its age has changed
        self.assertEqual(browser.value("String(getSelection())"), "since")

        self.view("view=members&sort=tags", "order=2", selector="#table")
        browser.focus("#table a", "a-2")
        browser.value(SELECT % ("#table", second.address))
        for agent, order, rows in (second, 0, ["a-2", "a-1"]), (first, "-", ["a-1", "a-2"]):
            agent.run("tags", "set", f"order={order}")
            until(lambda: browser.texts("#table tbody th") == rows)
            self.assertEqual(browser.value("String(getSelection())"), second.address)
            self.assertEqual(browser.texts("a:focus"), ["a-2"])


if __name__ == "__main__":
    unittest.main()
