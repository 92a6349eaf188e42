"""Whether the web UI is live, stale, paused or logged out, in Chromium."""

import signal
import time
import unittest

import _page
from _agents import until
from _credentials import write_secret
from _page import SET_HIDDEN, TOKEN

BREAK_STREAM = """const realFetch = fetch;
    fetch = async (url, options) =>
        url.includes('v1/events') ? new Response('', {status: 503}) : realFetch(url, options)"""
RECORD_LIVE_VIEWS = """window.liveViews = [];
    new MutationObserver(() => document.getElementById('connection').textContent === 'live' &&
        liveViews.push(document.getElementById('view').textContent))
        .observe(document.body, {subtree: true, childList: true, characterData: true})"""


class Liveness(_page.Case):
    def test_a_frozen_agent_is_not_live_although_no_request_has_failed(self):
        browser, agent = self.browser, self.start("web-1")
        self.view("member=web-1", "Alive", "Details")
        browser.value("AbortSignal.timeout = () => undefined")  # so the page cannot wait for a timeout
        agent.signal(signal.SIGSTOP)
        browser.wait_for_text("The agent is not responding. Showing data from", "Last known: Alive", selector="#view")
        self.wait_for_mark("#subject-banner", "left")
        self.assertIn("stale", browser.text("#connection"))
        browser.check_widths("stale")
        agent.signal(signal.SIGCONT)
        browser.wait_for_text("live", selector="#connection")
        agent.signal(signal.SIGKILL)
        self.assertNotRegex(self.view("", "The agent is not responding."), "Healthy|0 s")

    def test_an_agent_that_answers_polls_is_responding(self):
        browser, agent = self.browser, self.start("web-1", "--service", "web:80")
        self.view("view=events", "This agent started")
        browser.value(f"{BREAK_STREAM}; {SET_HIDDEN % 'false'}")  # which opens a new stream
        browser.wait_for_text("The stream of events is interrupted", selector="#view")
        agent.run("drain", "web")
        self.view("", "web has no instance in use")
        browser.wait_for_text("polling", selector="#connection")
        for fragment, card in ("", "#timeline"), ("service=web", "#history"):
            self.assertNotIn("has no such", self.view(fragment, "events is interrupted", selector=card))

    def test_a_pause_holds_through_sorting(self):
        browser, first = self.browser, self.start("web-1", "--service", "web:80")
        self.view("view=members", "web:80", first.json("info")["version"])
        browser.activate("#pause")
        self.assertIn("paused", browser.value("document.title"))
        before = browser.text("#navigation") + browser.text("#table tbody")
        self.start("web-2")
        first.run("drain", "web")
        time.sleep(2)  # longer than the page needs to show a change, and enough for its clocks to move
        browser.activate("#table thead button", "Member")
        self.assertEqual(browser.text("#navigation") + browser.text("#table tbody"), before)
        browser.value(RECORD_LIVE_VIEWS)
        browser.hold("v1/members")
        browser.activate("#pause")
        browser.wait_until_holding()
        browser.activate("#table thead button", "Member")  # which draws
        browser.release()
        browser.wait_for_text("web-2", "draining", selector="#table")
        until(lambda: browser.value("liveViews.length"))
        self.assertEqual({"draining" in text for text in browser.value("liveViews")}, {True})

    def test_each_change_of_view_ends_a_pause(self):
        browser = self.browser
        self.start("web-1")
        self.view("", "web-1")
        for tab in "services", "events", "members", None:
            browser.activate("#pause")
            browser.wait_for_text("paused", selector="#connection")
            if tab:
                browser.activate(f"#tab-{tab}")
            else:
                browser.search("web")
            browser.wait_for_text("live", selector="#connection")


class Login(_page.Case):
    def test_a_replaced_token_hides_the_cluster_until_the_next_login(self):
        browser, token = self.browser, write_secret(self.agents.folder / "token", TOKEN)
        agent = self.start("vault-1", "--http-view-token", token)
        browser.enable_login_dialog()
        browser.password = "a-wrong-token-0123"
        self.view("", "refused", "any user name", "http-view-token", selector="#login")
        browser.check_widths("login")
        browser.password = TOKEN
        browser.activate("#log-in")
        browser.activate("#groups a", "vault-1")

        for number, is_paused in enumerate((False, True)):
            browser.wait_for_text("vault-1", selector="#subject")
            browser.wait_for_text("live", selector="#connection")
            if is_paused:
                browser.activate("#pause")
            browser.dialogs.clear()
            token.write_text(f"{TOKEN}-{number}")
            agent.run("reload")
            browser.wait_for_text("has refused the token", selector="#login")
            self.assertNotIn("vault-1", browser.value("document.documentElement.outerHTML"))
            self.assertEqual(browser.dialogs, [])  # a dialog would keep the page waiting, with all its data
            browser.password = token.read_text()
            browser.activate("#log-in")
            browser.wait_for_text("vault-1", selector="#subject")
            self.assertEqual([dialog.partition("#")[0] for dialog in browser.dialogs], [self.url])


if __name__ == "__main__":
    unittest.main()
