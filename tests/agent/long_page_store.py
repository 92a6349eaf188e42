"""The web UI's view of the store, in Chromium. Only the token of `http-token` reveals an entry."""

import signal
import unittest

import _agents
import _page
from _agents import until
from _credentials import write_secret
from _page import MARKUP, TOKEN

VIEW_TOKEN = "fedcba9876543210"
FETCHED = "performance.getEntriesByType('resource').map(({name}) => name)"


class Store(_page.Case):
    def start_with_tokens(self, token, *flags):
        flags += "--http-token", write_secret(self.agents.folder / "token", TOKEN)
        flags += "--http-view-token", write_secret(self.agents.folder / "view-token", VIEW_TOKEN)
        agent = self.start("web-1", *flags)
        self.url = self.url.replace("//", f"//:{token}@")
        return agent

    def test_the_full_token_sees_the_entries_as_text(self):
        browser, agent = self.browser, self.start_with_tokens(TOKEN)
        agent.run("kv", "set", f"a/{MARKUP.replace(' ', '/')}", MARKUP)
        _agents.request(agent, "POST", "kv/set", {"key": "b/bytes", "value_base64": "//4="})
        agent.run("run", "--one", "backup", "--", "true")  # which writes reserved keys
        self.view("view=store", "synced", MARKUP, "2 bytes, not text")
        self.assertEqual(browser.texts("#entries tbody th"), [f"a/{MARKUP.replace(' ', '/')}", "b/bytes"])
        browser.check_widths("store")
        self.view("view=store&prefix=sel", "selkie's own keys", "selkie/", selector="#entries")
        self.view("view=store", "b/bytes")

        entries = [{"key": f"c/{number:03}", "value": 1000 * "x"} for number in range(250)]
        for start in range(0, len(entries), 50):
            _agents.request(agent, "POST", "kv/import", {"entries": entries[start : start + 50]})
        browser.type("#prefix", "c/")
        browser.wait_for_text("c/000", "the first 200 entries", selector="#entries")
        browser.type("#prefix", "24")
        until(lambda: browser.texts("#entries tbody th") == [entry["key"] for entry in entries[240:]])
        browser.reload()
        browser.wait_for_text("c/240", selector="#entries")
        self.assertEqual(browser.value("document.getElementById('prefix').value"), "c/24")

    def assert_sees_no_entry(self, agent):
        agent.run("kv", "set", "password", "hunter2 " * 230)
        self.view("view=store", "synced", "1.9 KiB of 2 KiB", "The store is 94 % full", "http-token")
        self.wait_for_badge("store", "1")
        self.assertNotRegex(self.browser.text("body"), "hunter2|password")
        self.assertEqual([url for url in self.browser.value(FETCHED) if "v1/kv" in url], [])
        self.assertNotIn("hunter2", self.view("view=events", "This agent started"))

    def test_the_view_token_sees_no_entry(self):
        agent = self.start_with_tokens(VIEW_TOKEN, "--kv-size", "2KiB")
        self.assert_sees_no_entry(agent)
        self.assertEqual(_page.get(agent, "/v1/kv", Authorization=f"Bearer {VIEW_TOKEN}")[0], 403)

    def test_a_browser_without_a_token_sees_no_entry(self):
        self.assert_sees_no_entry(self.start("web-1", "--kv-size", "2KiB"))

    def test_the_view_has_the_problems_of_the_store(self):
        flags = "--kv-file", self.agents.folder / "kv"
        with _agents.Agents() as earlier:
            staging = earlier.start("--cluster", "staging", *flags)
            staging.run("kv", "set", "a", "1")
            staging.signal(signal.SIGTERM)
            staging.exit_code()
        reason = self.start("web-1", *flags).json("info")["kv"]["unsynced_reason"]
        self.view("view=store", "had another cluster name or key, and is kept aside", f"not synced: {reason}")


if __name__ == "__main__":
    unittest.main()
